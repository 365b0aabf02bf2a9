package dev.freno.cli;

import dev.freno.cli.command.FrenoCommand;
import dev.freno.server.BuildInfo;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.ServiceLoader;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;
import picocli.CommandLine.Unmatched;

/**
 * A command from the separate demo package, such as {@code freno bench}, whose test tools do not belong on a production
 * server. {@link ServiceLoader} loads implementations, so each needs a public no-argument constructor.
 * {@link Command#name} gives the command's name.
 */
public interface ExtraCommand extends Callable<Integer> {
    /** Returns the class of the installed command with this name, or of a placeholder that prints how to install it. */
    static Class<?> findByName(String name) {
        return ServiceLoader.load(ExtraCommand.class).stream()
                .<Class<?>>map(ServiceLoader.Provider::type)
                .filter(type -> type.getAnnotation(Command.class).name().equals(name))
                .findFirst()
                .orElse(MissingCommandPlaceholder.class);
    }

    /** The placeholder for {@code freno demo} or {@code freno bench} if the demo package is not installed. */
    @Command(description = "Needs test tools that are not here yet; run it to add them.")
    final class MissingCommandPlaceholder implements ExtraCommand {
        @Spec
        private CommandSpec spec;

        @Unmatched
        private List<String> ignored = new ArrayList<>();

        @Override
        public Integer call() {
            String archive = "freno-demo-" + BuildInfo.read().version() + "*.tar.gz";
            Path home = Path.of(System.getProperty("java.home")).resolveSibling("");
            spec.commandLine().getErr().printf("""
                    %1$s demo and %1$s bench start databases and need test tools, which no server should hold. They are in
                    %2$s, beside the package that this freno is from. To add them:
                      tar -xzf %2$s -C %3$s
                    """, FrenoCommand.programName(), archive, home);
            return FrenoCommand.EXIT_FAILED;
        }
    }
}
