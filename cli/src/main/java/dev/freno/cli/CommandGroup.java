package dev.freno.cli;

import picocli.CommandLine.ParameterException;

/** A command such as {@code freno config} that only groups subcommands, which are its annotated methods. */
abstract class CommandGroup extends FrenoCommand {
    @Override
    final int run() {
        throw new ParameterException(spec.commandLine(), "Missing required subcommand");
    }
}
