package dev.freno.cli;

import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_DESCRIPTION;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_EXIT_CODE_LIST;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_OPTION_LIST;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_SYNOPSIS;
import static picocli.CommandLine.Model.UsageMessageSpec.SECTION_KEY_SYNOPSIS_HEADING;

import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

/** Lays out {@code freno change --help}: two examples, the synopsis, the flags in groups, and the exit statuses. */
final class ChangeHelp {
    private static final String SECTION_KEY_EXAMPLES = "examples";
    private static final String SECTION_KEY_STATUS_HEADING = "statusHeading";

    private static final String EXAMPLES = """

            See what a delete would do, without changing anything:
              freno change --dry-run --database mysql://me@db1/shop \\
                "DELETE FROM orders WHERE created < '2020-01-01'"

            Update rows until 06:00; the same command continues the next night:
              freno change --until 06:00 --database postgresql://me@db1/shop \\
                "UPDATE users SET mail = lower(mail) WHERE mail <> lower(mail)"

            """;

    /** The headings under which the help lists the flags, in order. */
    enum FlagGroup {
        JOB("What to change", "--database --file --children-first --vacuum"),
        SAFETY("Guard against mistakes", "--dry-run --at-most"),
        TIME("When to stop", "--until --run-time"),
        SPEED(
                "How fast to go",
                "--max-lag --max-rate --max-busy --gentle --replica --subscriber --ignore --ignore-replicas"),
        OUTPUT("Output", "--quiet --json"),
        WITHOUT_SQL("Flags instead of a statement", "--delete-from --move-to --update --set --where"),
        SERVICE("With a freno service", "--freno --store --app --low-priority"),
        /** Lists every flag that no other group names. */
        RARE("Rarely needed", "");

        final String title;
        private final String flags;

        FlagGroup(String title, String flags) {
            this.title = title;
            this.flags = flags;
        }

        private List<String> flagNames() {
            return List.of(flags.split(" "));
        }

        /** Returns the visible arguments under this heading. The first group begins with the statement. */
        List<ArgSpec> arguments(CommandSpec change) {
            Stream<OptionSpec> options = this == RARE
                    ? change.options().stream().filter(option -> !option.hidden() && !isInNamedGroup(option))
                    : flagNames().stream().map(flag -> Objects.requireNonNull(change.findOption(flag), flag));
            return Stream.<ArgSpec>concat(this == JOB ? change.positionalParameters().stream() : Stream.of(), options)
                    .toList();
        }

        private static boolean isInNamedGroup(OptionSpec option) {
            return option.usageHelp()
                    || Stream.of(values()).anyMatch(group -> group.flagNames().contains(option.longestName()));
        }
    }

    private ChangeHelp() {}

    static void install(CommandLine change) {
        UsageMessageSpec usage = change.getCommandSpec().usageMessage();
        usage.sectionMap().put(SECTION_KEY_EXAMPLES, _ -> EXAMPLES);
        usage.sectionMap().put(SECTION_KEY_OPTION_LIST, ChangeHelp::renderFlagGroups);
        usage.sectionMap().put(SECTION_KEY_STATUS_HEADING, help -> help.createHeading("%nExit status:%n"));
        usage.sectionKeys(List.of(
                SECTION_KEY_DESCRIPTION,
                SECTION_KEY_EXAMPLES,
                SECTION_KEY_SYNOPSIS_HEADING,
                SECTION_KEY_SYNOPSIS,
                SECTION_KEY_OPTION_LIST,
                SECTION_KEY_STATUS_HEADING,
                SECTION_KEY_EXIT_CODE_LIST));
    }

    private static String renderFlagGroups(Help help) {
        StringBuilder text = new StringBuilder();
        for (FlagGroup group : FlagGroup.values()) {
            Help.TextTable table = createTable(help);
            for (ArgSpec argument : group.arguments(help.commandSpec())) {
                table.addRowValues(
                        renderUsage(help, argument), help.colorScheme().text(String.join(" ", argument.description())));
            }
            text.append(help.createHeading("%n%s:%n", group.title)).append(table);
        }
        return text.toString();
    }

    private static Help.TextTable createTable(Help help) {
        int flagWidth = 24;
        Help.TextTable table = Help.TextTable.forColumns(
                help.colorScheme(),
                new Help.Column(flagWidth, 2, Help.Column.Overflow.SPAN),
                new Help.Column(help.commandSpec().usageMessage().width() - flagWidth, 1, Help.Column.Overflow.WRAP));
        table.indentWrappedLines = 0;
        return table;
    }

    private static Help.Ansi.Text renderUsage(Help help, ArgSpec argument) {
        Help.ColorScheme colours = help.colorScheme();
        if (argument instanceof OptionSpec option) {
            return colours.optionText(option.longestName())
                    .concat(option.type() == boolean.class ? "" : " " + option.paramLabel());
        }
        return colours.parameterText(argument.paramLabel() + "...");
    }
}
