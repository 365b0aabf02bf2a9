package dev.freno.cli.command;

import picocli.CommandLine.Option;

/** The help flag of every command: {@code --help}, {@code -h}, or {@code -help} as in the original freno. */
public final class HelpFlag {
    @Option(
            names = {"-help", "--help", "-h"},
            arity = "0..1",
            fallbackValue = "true",
            usageHelp = true,
            order = 60,
            description = "Print this help and exit.")
    boolean asked;
}
