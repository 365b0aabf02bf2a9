package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.cli.command.CommandGroup;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import picocli.CommandLine;
import picocli.CommandLine.Help;

/** {@code docs/commands.md} names all commands, and has the exit statuses of {@code freno change}. */
class CommandsPageTest {
    private final CommandLine freno = Freno.commandLine();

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

    @Test
    void pageHasTheExitStatusesOfChange() throws IOException {
        CommandLine change = findCommand("change");
        String statuses = change.getCommandSpec().usageMessage().exitCodeList().entrySet().stream()
                .map(status -> "| " + status.getKey() + " | " + status.getValue() + " |\n")
                .collect(Collectors.joining())
                .replaceAll("--[a-z][a-z-]*", "`$0`");

        GeneratedPage.assertBlockEquals(
                "commands.md", "rendered by CommandsPageTest", "| exit status | meaning |\n|---|---|\n" + statuses);
    }

    @ParameterizedTest
    @EnumSource
    void indexNamesExactlyTheCommandsOfEachTopic(HelpTopic topic) throws IOException {
        String row = Files.readAllLines(FrenoProcess.PROJECT.resolve("docs/commands.md")).stream()
                .filter(line -> line.startsWith("| " + topic.title + " |"))
                .findFirst()
                .orElseThrow();

        assertThat(Pattern.compile("`(.+?)`").matcher(row).results().map(code -> "freno " + code.group(1)))
                .containsExactlyInAnyOrderElementsOf(commandsOf(topic).stream()
                        .map(command -> command.getCommandSpec().qualifiedName())
                        .toList());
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
        assertThat(help)
                .containsSubsequence(
                        "freno change --dry-run", "Usage:", "--max-busy", "Rarely needed:", "Exit status:");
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
