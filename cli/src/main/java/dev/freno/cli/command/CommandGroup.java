package dev.freno.cli.command;

import picocli.CommandLine.ParameterException;

/** A command such as {@code freno config} that only groups subcommands, which are its annotated methods. */
public abstract class CommandGroup extends FrenoCommand {
    @Override
    protected final int run() {
        throw new ParameterException(spec.commandLine(), "Missing required subcommand");
    }
}
