package dev.freno.cli;

import java.util.List;
import java.util.function.UnaryOperator;
import picocli.CommandLine.Help;

/** The headings under which {@code freno --help} and the manual list the commands, in order. */
enum HelpTopic {
    JOBS("Run a job", "change jobs wait run check"),
    LOOK("See what happens, and why", "status explain watch events recent what-if"),
    RULES(
            "Hold an app, let it write, or leave out a host",
            "pause unpause throttle unthrottle exempt unexempt skip-host recover-host forget-host throttled"),
    NODES("Run nodes", "serve config access group health schema"),
    MOVING("Move from another freno", "compare import-rules"),
    MORE("More", "demo bench version completion man help");

    final String title;
    private final String commands;

    HelpTopic(String title, String commands) {
        this.title = title;
        this.commands = commands;
    }

    /** Returns the names of the commands under this heading. */
    List<String> commands() {
        return List.of(commands.split(" "));
    }

    /** Renders the command list of {@code freno --help}, with the first line of each command's description. */
    static String renderCommandList(Help help, UnaryOperator<String> summarizeCommand) {
        StringBuilder list = new StringBuilder();
        for (HelpTopic topic : values()) {
            list.append(String.format("%n%s:%n", topic.title));
            for (String name : topic.commands()) {
                String padding = " ".repeat(Math.max(1, 14 - name.length()));
                list.append("  ")
                        .append(help.colorScheme().commandText(name))
                        .append(padding)
                        .append(summarizeCommand.apply(name).replaceFirst("\\.$", ""))
                        .append(System.lineSeparator());
            }
        }
        return list.toString();
    }
}
