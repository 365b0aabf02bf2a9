package dev.freno.cli.node;

import dev.freno.core.rules.Exemption;
import dev.freno.core.rules.Pause;
import dev.freno.core.rules.Rule;
import dev.freno.core.rules.Rules;
import dev.freno.core.rules.SkippedHost;
import dev.freno.core.rules.Throttle;
import dev.freno.server.config.StoreConfig;
import dev.freno.server.events.RuleCommandLine;
import dev.freno.server.group.StandaloneGroup;
import dev.freno.server.group.raft.RulesFile;
import dev.freno.server.net.ShellWords;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Warns of the rules that {@code freno serve --database} has saved, and that a node with a configuration file does not
 * read. The rules are not copied, because that node often runs as another user, or in a group with rules of its own.
 */
final class RulesLeftBehind {
    private RulesLeftBehind() {}

    /** Returns a warning for each file with unexpired rules, with the commands that set those rules again. */
    static List<String> findWarnings(List<StoreConfig> stores, Map<String, String> environment, long nowMillis) {
        return stores.stream()
                .flatMap(store ->
                        DatabaseStateDirectory.listDirectoriesOf(store.spec().key(), environment).stream())
                .distinct()
                .flatMap(directory -> describeFile(StandaloneGroup.rulesFileIn(directory), nowMillis).stream())
                .toList();
    }

    private static Optional<String> describeFile(Path file, long nowMillis) {
        Rules rules;
        try {
            rules = new RulesFile(file).read().withoutExpiredRules(nowMillis);
        } catch (IOException unreadable) {
            return Optional.of("warning: cannot read the rules of 'freno serve --database' in " + file + ": "
                    + unreadable.getMessage());
        }
        String commands = rules.allRules().stream()
                .filter(RulesLeftBehind::isOperatorsRule)
                .map(rule -> "  " + new RuleCommandLine(rule, nowMillis).format() + "\n")
                .collect(Collectors.joining());
        if (commands.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of("""
                warning: a node with a configuration file does not apply the rules that
                'freno serve --database' has saved, so throttled and paused jobs may write.
                If the new node replaces that one, keep those jobs stopped until you have
                started the new node and run:
                %sThen end this warning with:
                  rm %s""".formatted(commands, ShellWords.quote(file.toString())));
    }

    /**
     * Returns whether an operator has to set the rule again. Alertmanager sends its alerts again by itself, and a
     * command to forget a server concerns only the old node's list of known servers.
     */
    private static boolean isOperatorsRule(Rule rule) {
        return switch (rule) {
            case Throttle throttle -> throttle.alert() == null;
            case SkippedHost host -> !host.isForgetCommand();
            case Pause _, Exemption _ -> true;
        };
    }
}
