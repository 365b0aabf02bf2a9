package dev.freno.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/** Writes a command line of {@code freno change} that does other work on the same database, ready to paste into a shell. */
final class AdvisedCommand {
    /** The options that describe the work itself. All others, such as the login and the replicas, still apply. */
    private static final Set<String> WORK =
            Set.of("--delete-from", "--move-to", "--update", "--set", "--where", "--table", "--file", "--name");

    private AdvisedCommand() {}

    /** Returns the command that was typed, with these arguments in place of its work. */
    static String of(ParseResult typed, List<String> work) {
        List<String> words = new ArrayList<>();
        for (OptionSpec option : typed.matchedOptionsSet()) {
            String name = option.longestName();
            if (WORK.contains(name)) {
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
        return Freno.name() + " change "
                + words.stream().map(AdvisedCommand::quote).collect(Collectors.joining(" "));
    }

    private static String quote(String word) {
        if (word.matches("[\\w@%+=:,./-]+")) {
            return word;
        }
        boolean isInertInDoubleQuotes = word.chars().noneMatch(letter -> "\"$`\\!".indexOf(letter) >= 0);
        return isInertInDoubleQuotes ? '"' + word + '"' : "'" + word.replace("'", "'\\''") + "'";
    }
}
