package dev.freno.cli.job;

import dev.freno.cli.command.FrenoCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/**
 * Builds a {@code freno change} command line that runs a suggested statement on the same database, quoted for a shell.
 */
final class AdvisedCommand {
    /**
     * The options that define which rows a job changes. All others, such as the login, are copied to the suggested
     * command.
     */
    private static final Set<String> JOB_OPTIONS =
            Set.of("--delete-from", "--move-to", "--update", "--set", "--where", "--table", "--file", "--name");

    private AdvisedCommand() {}

    /**
     * Returns the command line that the user typed, with the job's statement or table options replaced by {@code work}.
     */
    static String of(ParseResult typed, List<String> work) {
        List<String> words = new ArrayList<>();
        for (OptionSpec option : typed.matchedOptionsSet()) {
            String name = option.longestName();
            if (JOB_OPTIONS.contains(name)) {
                continue;
            }
            if (option.type() == boolean.class) {
                words.add(Boolean.TRUE.equals(option.getValue()) ? name : name + "=false");
            } else {
                for (String value : option.originalStringValues()) {
                    // The address of a service can contain a password, which must not end up in a log.
                    words.addAll(List.of(name, name.equals("--freno") ? value.replaceFirst("//.*@", "//") : value));
                }
            }
        }
        words.addAll(work);
        return FrenoCommand.programName() + " change "
                + words.stream().map(AdvisedCommand::quoteForShell).collect(Collectors.joining(" "));
    }

    private static String quoteForShell(String word) {
        if (word.matches("[\\w@%+=:,./-]+")) {
            return word;
        }
        boolean isInertInDoubleQuotes = word.chars().noneMatch(letter -> "\"$`\\!".indexOf(letter) >= 0);
        return isInertInDoubleQuotes ? '"' + word + '"' : "'" + word.replace("'", "'\\''") + "'";
    }
}
