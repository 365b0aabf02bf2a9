package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.cli.command.CommandGroup;
import dev.freno.cli.request.ConnectionFlags;
import dev.freno.cli.request.NodeCommand;
import java.io.IOException;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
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
    private final CommandLine freno = Freno.commandLine();
    private final StringBuilder page = new StringBuilder();

    /** A flag that means the same in several commands is described at the first of them. The others link to it. */
    private final Map<String, CommandSpec> firstCommandByFlagRow = new HashMap<>();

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
        page.append("\n| topic | commands |\n|---|---|\n");
        for (HelpTopic topic : HelpTopic.values()) {
            String links = commandsOf(topic).stream()
                    .map(CommandLine::getCommandSpec)
                    .map(spec -> linkTo(spec, spec.qualifiedName().substring("freno ".length())))
                    .collect(Collectors.joining(", "));
            page.append(row(topic.title, links));
        }
    }

    private void appendSharedFlagsAndStatuses() {
        CommandLine status = findCommand("status");
        page.append("\n## Node and login\n\nAll commands that send requests to a node take these flags:\n");
        appendFlagTable(
                "flag",
                status,
                status.getCommandSpec().options().stream()
                        .filter(option -> !option.hidden() && isConnectionFlag(option))
                        .toList());
        page.append("\nThey have these exit statuses, unless the command gives a status another meaning:\n");
        appendExitStatuses(sharedExitStatuses());
    }

    private void appendCommand(CommandLine command) {
        CommandSpec spec = command.getCommandSpec();
        page.append("\n### ").append(spec.qualifiedName()).append("\n\n");
        page.append(toMarkdown(spec.usageMessage().description())).append('\n');
        if (!synopsis(command).equals(spec.qualifiedName() + " [OPTIONS]")) {
            page.append("\n```usage\n").append(synopsis(command)).append("\n```\n");
        }

        List<ArgSpec> arguments = Stream.<ArgSpec>concat(
                        spec.positionalParameters().stream(),
                        spec.options().stream()
                                .filter(option -> !option.usageHelp() && !isConnectionFlag(option))
                                .sorted(Comparator.comparingInt(OptionSpec::order)))
                .filter(argument -> !argument.hidden())
                .toList();
        List<ArgSpec> newArguments = new ArrayList<>();
        List<String> linksToEarlierFlags = new ArrayList<>();
        for (ArgSpec argument : arguments) {
            CommandSpec earlier = firstCommandByFlagRow.putIfAbsent(flagRow(argument, command.getHelp()), spec);
            if (earlier != null) {
                String name = argument instanceof OptionSpec option ? option.longestName() : argument.paramLabel();
                linksToEarlierFlags.add(linkTo(earlier, name));
            } else {
                newArguments.add(argument);
            }
        }
        if (command.equals(findCommand("change"))) {
            for (ChangeHelp.FlagGroup group : ChangeHelp.FlagGroup.values()) {
                appendFlagTable(group.title, command, group.arguments(spec));
            }
        } else if (!newArguments.isEmpty()) {
            appendFlagTable("argument", command, newArguments);
        }
        boolean asksNode = spec.options().stream().anyMatch(CommandsPageTest::isConnectionFlag);
        if (asksNode) {
            linksToEarlierFlags.add("[node and login](#node-and-login)");
        }
        if (!linksToEarlierFlags.isEmpty()) {
            page.append("\nAlso: " + String.join(", ", linksToEarlierFlags) + ".\n");
        }
        List<String> statuses = spec.usageMessage().exitCodeList().entrySet().stream()
                .map(status -> status.getKey() + ":" + status.getValue())
                .filter(status -> !asksNode || !sharedExitStatuses().contains(status))
                .toList();
        if (!statuses.isEmpty() && !statuses.equals(sharedExitStatuses())) {
            appendExitStatuses(statuses);
        }
    }

    private void appendFlagTable(String title, CommandLine command, List<? extends ArgSpec> arguments) {
        page.append('\n').append(row(title, "meaning")).append("|---|---|\n");
        arguments.forEach(argument -> page.append(flagRow(argument, command.getHelp())));
    }

    private static String linkTo(CommandSpec command, String code) {
        return "[`" + code + "`](#" + command.qualifiedName("-") + ")";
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

    private static String flagRow(ArgSpec argument, Help help) {
        String label = help.parameterLabelRenderer()
                .renderParameterLabel(argument, Help.Ansi.OFF, List.of())
                .plainString();
        String usage = argument instanceof OptionSpec option
                ? String.join("`, `", option.names()) + label.replaceFirst("^(\\[?)=", " $1")
                : label;
        String required = argument.isOption() && argument.required() && argument.group() == null ? " Required." : "";
        return row("`" + usage.replace("|", "\\|") + "`", toMarkdown(argument.description()) + required);
    }

    private void appendExitStatuses(List<String> statuses) {
        page.append("\n| exit status | meaning |\n|---|---|\n");
        for (String status : statuses) {
            String[] parts = status.split(":", 2);
            page.append(row(parts[0], toMarkdown(parts[1])));
        }
    }

    private static String row(String name, String meaning) {
        return "| " + name + " | " + meaning + " |\n";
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
