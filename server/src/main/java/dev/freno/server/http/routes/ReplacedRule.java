package dev.freno.server.http.routes;

import dev.freno.core.rules.AppRule;
import dev.freno.core.rules.Exemption;
import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.Pause;
import dev.freno.core.rules.Rule;
import dev.freno.core.rules.RuleCommand;
import dev.freno.core.rules.Rules;
import dev.freno.core.rules.SkippedHost;
import dev.freno.core.rules.Throttle;
import dev.freno.server.events.EventText;
import dev.freno.server.net.ShellWords;
import dev.freno.server.responses.StatusResponse;
import java.math.BigDecimal;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A rule that an operator's command has overwritten. A hold of one minute can thus erase a team's permanent limit, so
 * the response names the earlier rule, and the command that sets it again.
 *
 * @param atMillis the time of the command, from which the rule's remaining time is counted
 */
record ReplacedRule(Rule rule, long atMillis) {
    private static final long MILLIS_PER_MINUTE = 60_000;

    /** Returns the rule that a command replaces among the active rules, or null. Rules of alerts are separate. */
    static @Nullable ReplacedRule find(RuleCommand command, Rules before) {
        Stream<? extends Rule> replaced =
                switch (before.expandToStoredNameVariants(command).getFirst()) {
                    case RuleCommand.ThrottleApp it when it.alert() == null -> findRuleOfApp(before.throttles(), it);
                    case RuleCommand.ExemptApp it -> findRuleOfApp(before.exemptions(), it);
                    case RuleCommand.PauseApps it -> Stream.ofNullable(before.findPauseChangedBy(it));
                    case RuleCommand.SkipHost it ->
                        before.skippedHosts().stream()
                                .filter(skip -> skip.host().equals(it.host()));
                    default -> Stream.empty();
                };
        return replaced.findFirst()
                .map(rule -> new ReplacedRule(rule, command.origin().atMillis()))
                .orElse(null);
    }

    private static Stream<? extends AppRule> findRuleOfApp(
            List<? extends AppRule> rules, RuleCommand.AppCommand command) {
        return rules.stream()
                .filter(rule -> rule.app().equals(command.app()) && Objects.equals(rule.scope(), command.scope()));
    }

    StatusResponse.Replacement toResponse() {
        String description =
                switch (rule) {
                    case Throttle throttle -> EventText.describe(throttle);
                    case Exemption exemption -> EventText.describe(exemption);
                    case Pause pause -> EventText.describe(pause);
                    case SkippedHost skip -> EventText.describe(skip);
                };
        return new StatusResponse.Replacement(
                "This replaces an earlier rule: " + description + ".", buildRestoreCommand());
    }

    private String buildRestoreCommand() {
        String common = formatOption("--for", formatRemainingTime())
                + formatOption("--reason", rule.origin().reason());
        return switch (rule) {
            case Throttle throttle ->
                formatCommand(
                        "throttle",
                        throttle.app(),
                        formatOption("--store", throttle.store())
                                + formatOption(
                                        "--ratio",
                                        BigDecimal.valueOf(throttle.ratio())
                                                .stripTrailingZeros()
                                                .toPlainString())
                                + common);
            case Exemption exemption ->
                formatCommand("exempt", exemption.app(), formatOption("--store", exemption.store()) + common);
            case Pause pause ->
                "freno pause" + formatOption("--store", pause.store())
                        + pause.exceptApps().stream()
                                .map(app -> formatOption("--except", app))
                                .collect(Collectors.joining())
                        + common;
            case SkippedHost skip -> formatCommand("skip-host", skip.host(), common);
        };
    }

    /** Rounds to the nearest minute, because a MySQL backend can extend a rule of the maximum duration by a second. */
    private String formatRemainingTime() {
        Expiry expiry = rule.expiry();
        return expiry.isPermanent()
                ? "0"
                : Math.max(1, Math.round((double) (expiry.epochMillis() - atMillis) / MILLIS_PER_MINUTE)) + "m";
    }

    private static String formatCommand(String verb, String name, String options) {
        String word = " " + ShellWords.quote(name);
        return "freno " + verb + (name.startsWith("-") ? options + " --" + word : word + options);
    }

    /** As a separate word, a value with a leading - or @ could be taken for a flag or for a file of arguments. */
    private static String formatOption(String flag, @Nullable String value) {
        return value == null
                ? ""
                : " " + flag + (value.startsWith("-") || value.startsWith("@") ? "=" : " ") + ShellWords.quote(value);
    }
}
