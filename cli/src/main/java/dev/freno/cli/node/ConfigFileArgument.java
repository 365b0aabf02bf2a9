package dev.freno.cli.node;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The path of a configuration file, given either as a positional argument or with {@code --config}. */
final class ConfigFileArgument {
    @Spec(Spec.Target.MIXEE)
    private CommandSpec command;

    @Parameters(paramLabel = "FILE", arity = "0..1", description = NodeFlags.CONFIG)
    private @Nullable Path argument;

    @Option(
            names = {"-config", "--config"},
            paramLabel = "FILE",
            description = "The same.")
    private @Nullable Path flag;

    /**
     * Returns the configuration file that the user named, or null to use the default files.
     *
     * @throws ParameterException if both the argument and {@code --config} are given
     */
    @Nullable Path path() {
        if (argument != null && flag != null) {
            throw new ParameterException(command.commandLine(), "two configurations: " + argument + " and " + flag);
        }
        return argument == null ? flag : argument;
    }
}
