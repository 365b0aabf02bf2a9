package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** {@code docs/commands.md} lists all commands with the first line of their help. */
class CommandsPageTest {
    private static final Path PAGE = FrenoProcess.PROJECT.resolve("docs/commands.md");
    private static final String BEGIN = "<!-- begin: rendered by CommandsPageTest -->\n";
    private static final String END = "<!-- end -->";

    private static String rendered() {
        CommandLine all = Freno.commandLine();
        StringBuilder page = new StringBuilder();
        for (HelpTopic topic : HelpTopic.values()) {
            page.append("\n## ").append(topic.title).append("\n\n| command | what it does |\n|---|---|\n");
            for (String name : topic.commands()) {
                CommandLine command =
                        Objects.requireNonNull(all.getSubcommands().get(name));
                if (!(command.getCommand() instanceof ExtraCommand) && !name.equals("help")) {
                    put(page, command);
                }
            }
        }
        return page.append('\n').toString();
    }

    private static void put(StringBuilder page, CommandLine line) {
        CommandSpec command = line.getCommandSpec();
        if (command.subcommands().isEmpty()) {
            page.append("| `")
                    .append(command.qualifiedName())
                    .append("` | ")
                    .append(command.usageMessage().description()[0])
                    .append(" |\n");
        }
        command.subcommands().values().forEach(part -> put(page, part));
    }

    @Test
    void page_holdsAllCommands() throws IOException {
        String page = Files.readString(PAGE);
        int from = page.indexOf(BEGIN) + BEGIN.length();
        String expected = page.substring(0, from) + rendered() + page.substring(page.indexOf(END, from));
        Path written = Path.of("target", "golden", "commands.md");
        Files.createDirectories(written.getParent());
        Files.writeString(written, expected);

        assertThat(page).as("docs/commands.md, against cli/" + written).isEqualTo(expected);
    }

    @Test
    void everyCommand_hasATopic() {
        CommandLine all = Freno.commandLine();
        assertThat(Stream.of(HelpTopic.values()).flatMap(topic -> topic.commands().stream()))
                .containsExactlyInAnyOrderElementsOf(all.getSubcommands().entrySet().stream()
                        .filter(command -> !command.getValue()
                                .getCommandSpec()
                                .usageMessage()
                                .hidden())
                        .map(java.util.Map.Entry::getKey)
                        .collect(Collectors.toCollection(TreeSet::new)));
    }

    /** Wider lines are broken in a usual terminal. */
    @Test
    void listOfCommands_fitsIntoATerminal() {
        String help = Freno.commandLine().getUsageMessage(CommandLine.Help.Ansi.OFF);
        assertThat(help.lines()).allMatch(line -> line.length() <= 80);
    }
}
