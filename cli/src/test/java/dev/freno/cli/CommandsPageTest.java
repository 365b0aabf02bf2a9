package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.cli.command.CommandGroup;
import dev.freno.cli.request.ConnectionFlags;
import dev.freno.cli.request.NodeCommand;
import java.io.IOException;
import java.lang.reflect.Field;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** {@code docs/commands.md} lists all commands with the flags and exit statuses of their picocli annotations. */
class CommandsPageTest {
    private static final String FLAGS_HEADER = "\n| argument or flag | meaning |\n|---|---|\n";

    private final CommandLine freno = Freno.commandLine();
    private final StringBuilder page = new StringBuilder();

    /** Returns the commands of a topic, with each subcommand of a group such as {@code freno config}. */
    private List<CommandLine> commandsOf(HelpTopic topic) {
        return topic.commands().stream()
                .filter(name -> !name.equals("help"))
                .map(this::findCommand)
                .filter(command -> !(command.getCommand() instanceof ExtraCommand))
                .flatMap(command -> Stream.concat(Stream.of(command), command.getSubcommands().values().stream()))
                .filter(command -> !(command.getCommand() instanceof CommandGroup))
                .toList();
    }

    private CommandLine findCommand(String name) {
        return Objects.requireNonNull(freno.getSubcommands().get(name));
    }

    private void appendIndex() {
        for (HelpTopic topic : HelpTopic.values()) {
            page.append("\n| ").append(topic.title).append(" | |\n|---|---|\n");
            for (CommandLine command : commandsOf(topic)) {
                CommandSpec spec = command.getCommandSpec();
                appendRow(
                        "[`" + spec.qualifiedName() + "`](#" + spec.qualifiedName("-") + ")",
                        toMarkdown(spec.usageMessage().description()[0]));
            }
        }
    }

    private void appendSharedFlagsAndStatuses() {
        CommandLine status = findCommand("status");
        page.append("\n## Node and login\n\nAll commands that send requests to a node take these flags:\n");
        page.append(FLAGS_HEADER);
        status.getCommandSpec().options().stream()
                .filter(option -> !option.hidden() && isConnectionFlag(option))
                .forEach(option -> appendArgument(option, status.getHelp()));
        page.append("\nThey have these exit statuses, unless the command lists its own:\n");
        appendExitStatuses(sharedExitStatuses());
    }

    private void appendCommand(CommandLine command) {
        CommandSpec spec = command.getCommandSpec();
        page.append("\n### ").append(spec.qualifiedName()).append("\n\n");
        page.append(toMarkdown(spec.usageMessage().description())).append('\n');
        page.append("\n```usage\n").append(synopsis(command)).append("\n```\n");

        List<ArgSpec> arguments = Stream.<ArgSpec>concat(
                        spec.positionalParameters().stream(),
                        spec.options().stream()
                                .filter(option -> !option.usageHelp() && !isConnectionFlag(option))
                                .sorted(Comparator.comparingInt(OptionSpec::order)))
                .filter(argument -> !argument.hidden())
                .toList();
        if (command.equals(findCommand("change"))) {
            for (ChangeHelp.FlagGroup group : ChangeHelp.FlagGroup.values()) {
                page.append("\n| ").append(group.title).append(" | |\n|---|---|\n");
                group.arguments(spec).forEach(argument -> appendArgument(argument, command.getHelp()));
            }
        } else if (!arguments.isEmpty()) {
            page.append(FLAGS_HEADER);
            arguments.forEach(argument -> appendArgument(argument, command.getHelp()));
        }
        List<String> statuses = spec.usageMessage().exitCodeList().entrySet().stream()
                .map(status -> status.getKey() + ":" + status.getValue())
                .toList();
        boolean hasOwnStatuses = !statuses.isEmpty() && !statuses.equals(sharedExitStatuses());
        if (spec.options().stream().anyMatch(CommandsPageTest::isConnectionFlag)) {
            page.append("\nSee also the flags ")
                    .append(hasOwnStatuses ? "" : "and exit statuses ")
                    .append("of [Node and login](#node-and-login).\n");
        }
        if (hasOwnStatuses) {
            appendExitStatuses(statuses);
        }
    }

    /** Returns the synopsis with one line for each form of the command, whatever the width of the terminal is. */
    private static String synopsis(CommandLine command) {
        CommandSpec spec = command.getCommandSpec();
        spec.usageMessage().autoWidth(false).width(1_000).abbreviateSynopsis(true);
        return command.getHelpFactory()
                .create(spec, Help.defaultColorScheme(Help.Ansi.OFF))
                .synopsis(0)
                .strip()
                .replaceAll("(?m)^ +", "");
    }

    private static boolean isConnectionFlag(OptionSpec option) {
        return option.userObject() instanceof Field field && field.getDeclaringClass() == ConnectionFlags.class;
    }

    private static List<String> sharedExitStatuses() {
        return List.of(NodeCommand.class.getAnnotation(Command.class).exitCodeList());
    }

    private void appendArgument(ArgSpec argument, Help help) {
        String label = help.parameterLabelRenderer()
                .renderParameterLabel(argument, Help.Ansi.OFF, List.of())
                .plainString();
        String usage = argument instanceof OptionSpec option
                ? String.join("`, `", option.names()) + label.replaceFirst("^(\\[?)=", " $1")
                : label;
        String required = argument.isOption() && argument.required() && argument.group() == null ? " Required." : "";
        appendRow("`" + usage.replace("|", "\\|") + "`", toMarkdown(argument.description()) + required);
    }

    private void appendExitStatuses(List<String> statuses) {
        page.append("\n| exit status | meaning |\n|---|---|\n");
        for (String status : statuses) {
            String[] parts = status.split(":", 2);
            appendRow(parts[0], toMarkdown(parts[1]));
        }
    }

    private void appendRow(String name, String meaning) {
        page.append("| ").append(name).append(" | ").append(meaning).append(" |\n");
    }

    /** Joins the lines of a help text, and formats flags, variables, URLs and lines with an example as code. */
    private static String toMarkdown(String... lines) {
        return Stream.of(lines)
                .flatMap(line -> Stream.of(line.split("%n|\n")))
                .map(String::strip)
                .filter(line -> !line.isEmpty())
                .map(line -> line.matches("(freno|source) .*[^.]")
                        ? "Example: `" + line + "`"
                        : line.replaceAll("[<*|]", "\\\\$0")
                                .replaceAll(
                                        "(?<![\\w-])--[a-z][a-z-]*|\\$[A-Z_]+|\\w+://[^ ]*[\\w/]|\\{chunk}", "`$0`"))
                .collect(Collectors.joining(" "));
    }

    @Test
    void pageListsAllCommandsWithTheirFlagsAndExitStatuses() throws IOException {
        appendIndex();
        appendSharedFlagsAndStatuses();
        for (HelpTopic topic : HelpTopic.values()) {
            page.append("\n## ").append(topic.title).append('\n');
            commandsOf(topic).forEach(this::appendCommand);
        }
        GeneratedPage.assertBlockEquals("commands.md", "rendered by CommandsPageTest", page.toString());
    }

    @Test
    void everyVisibleCommandBelongsToAHelpTopic() {
        CommandLine all = Freno.commandLine();
        assertThat(Stream.of(HelpTopic.values()).flatMap(topic -> topic.commands().stream()))
                .containsExactlyInAnyOrderElementsOf(all.getSubcommands().entrySet().stream()
                        .filter(command -> !command.getValue()
                                .getCommandSpec()
                                .usageMessage()
                                .hidden())
                        .map(Map.Entry::getKey)
                        .collect(Collectors.toCollection(TreeSet::new)));
    }

    @Test
    void helpOfChangeBeginsWithExamplesAndListsEachFlagOnce() {
        CommandLine change = findCommand("change");
        String help = change.getUsageMessage(Help.Ansi.OFF);
        assertThat(help).containsSubsequence("freno change --dry-run", "Usage:", "Rarely needed:", "Exit status:");
        assertThat(change.getCommandSpec().options())
                .filteredOn(option -> !option.hidden() && !option.usageHelp())
                .allSatisfy(option -> assertThat(help).containsOnlyOnce("\n  " + option.longestName() + " "));
    }

    /** Wider lines are broken in a usual terminal. */
    @Test
    void helpFitsInto80Columns() {
        String help = Freno.commandLine().getUsageMessage(CommandLine.Help.Ansi.OFF);
        assertThat(help.lines()).allMatch(line -> line.length() <= 80);
    }
}
