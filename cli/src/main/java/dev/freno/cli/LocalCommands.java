package dev.freno.cli;

import dev.freno.cli.command.FrenoCommand;
import dev.freno.server.BuildInfo;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.Parameters;

/** The commands that describe freno itself: {@code version}, {@code completion} and {@code man}. */
final class LocalCommands {
    private LocalCommands() {}

    @Command(description = "Print the version.")
    static final class VersionCommand extends FrenoCommand {
        @Override
        protected int run() {
            out().println(BuildInfo.read());
            return EXIT_OK;
        }
    }

    @Command(description = {"Print the completion script for bash and zsh.", "source <(freno completion)"})
    static final class ShellCompletionCommand extends FrenoCommand {
        @Override
        protected int run() {
            unfilteredStdout().print(AutoComplete.bash("freno", Freno.commandLine()));
            return EXIT_OK;
        }
    }

    @Command(description = {"Write a manual page for each command.", "freno man man1 && man man1/freno-check.1"})
    static final class ManPageCommand extends FrenoCommand {
        private static final Comparator<OptionSpec> AS_IN_THE_HELP = Comparator.comparing(
                        (OptionSpec option) -> option.group() != null)
                .thenComparingInt(OptionSpec::order);

        @Parameters(paramLabel = "DIR", description = "Directory to write to; it is created if it is missing.")
        private Path directory = Path.of("");

        @Override
        protected int run() {
            try {
                Files.createDirectories(directory);
                writeManPages(Freno.commandLine());
                return EXIT_OK;
            } catch (IOException e) {
                return failWithExitCode(EXIT_FAILED, "cannot write to " + directory + ": " + e);
            }
        }

        private void writeManPages(CommandLine command) throws IOException {
            Files.writeString(
                    directory.resolve(command.getCommandSpec().qualifiedName("-") + ".1"), renderManPage(command));
            for (CommandLine part : command.getSubcommands().values()) {
                if (!part.getCommandSpec().usageMessage().hidden()) {
                    writeManPages(part);
                }
            }
        }

        /** Renders a command's man page in roff, from the same annotations as its {@code --help}. */
        private static String renderManPage(CommandLine line) {
            CommandSpec command = line.getCommandSpec();
            Help help = line.getHelp();
            String name = command.qualifiedName("-");
            String[] description = command.usageMessage().description();
            StringBuilder page = new StringBuilder(".TH " + escapeRoff(name.toUpperCase(Locale.ROOT)) + " 1\n");
            appendManPageSection(page, "NAME", escapeRoff(name) + " \\- " + escapeRoff(description[0]));
            appendManPageSection(
                    page,
                    "SYNOPSIS",
                    ".nf\n" + escapeRoff(help.synopsis(0).strip().replaceAll("(?m)^ +", "")) + "\n.fi");
            appendManPageSection(
                    page,
                    "DESCRIPTION",
                    escapeRoff(String.join("\n\n", description)).replace("\n\n", "\n.PP\n"));

            List<String> items = new ArrayList<>();
            Stream.concat(
                            command.positionalParameters().stream(),
                            command.options().stream().sorted(AS_IN_THE_HELP))
                    .filter(argument -> !argument.hidden())
                    .forEach(argument -> items.add(renderManPageArgument(argument, help)));
            appendManPageSection(page, "OPTIONS", String.join("\n", items));

            items.clear();
            for (CommandLine part : command.subcommands().values()) {
                CommandSpec spec = part.getCommandSpec();
                if (!spec.usageMessage().hidden()) {
                    String title = ".BR " + spec.qualifiedName("-") + " (1)";
                    items.add(renderManPageItem(title, spec.usageMessage().description()));
                }
            }
            appendManPageSection(page, "COMMANDS", String.join("\n", items));

            items.clear();
            command.usageMessage()
                    .exitCodeList()
                    .forEach((code, meaning) -> items.add(renderManPageItem(".B " + code, meaning)));
            appendManPageSection(page, "EXIT STATUS", String.join("\n", items));
            return page.toString();
        }

        private static void appendManPageSection(StringBuilder page, String title, String text) {
            if (!text.isEmpty()) {
                page.append(".SH ").append(title).append('\n').append(text).append('\n');
            }
        }

        private static String renderManPageArgument(ArgSpec argument, Help help) {
            String label = help.parameterLabelRenderer()
                    .renderParameterLabel(argument, Help.Ansi.OFF, List.of())
                    .toString();
            return switch (argument) {
                case OptionSpec option ->
                    renderManPageItem(
                            ".B " + escapeRoff(String.join(", ", option.names()) + label), option.description());
                case PositionalParamSpec parameter ->
                    renderManPageItem(".I " + escapeRoff(label), parameter.description());
                default -> "";
            };
        }

        private static String renderManPageItem(String title, String... description) {
            return ".TP\n" + title + "\n" + escapeRoff(String.join(" ", description));
        }

        /**
         * Escapes text for roff, where a leading dot or apostrophe starts a request, and a plain dash may become a
         * hyphen.
         */
        private static String escapeRoff(String text) {
            return text.replace("%n", "")
                    .replace("\\", "\\e")
                    .replace("-", "\\-")
                    .replaceAll("(?m)^([.'])", "\\\\&$1");
        }
    }
}
