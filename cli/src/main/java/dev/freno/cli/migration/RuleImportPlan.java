package dev.freno.cli.migration;

import dev.freno.cli.terminal.DisplayFormat;
import dev.freno.core.rules.AppName;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides which throttles and skipped hosts {@code freno import-rules} copies from another node. Performs no I/O.
 *
 * @param isOriginal whether the rules come from the original freno, where some app names have another meaning
 * @param replaces whether imported rules replace existing rules for the same app or host
 * @param now the current time in epoch milliseconds
 */
record RuleImportPlan(boolean isOriginal, boolean replaces, long now) {
    private static final long MINUTE = TimeUnit.MINUTES.toMillis(1);

    /**
     * The time allowed for setting an imported rule. It is subtracted from the duration, so that the copy never
     * outlasts the source rule.
     */
    private static final long SLACK = TimeUnit.SECONDS.toMillis(5);

    /**
     * The tolerance within which two rules' expiry times count as equal, because imports round down to whole minutes.
     */
    private static final long SAME_END = MINUTE + 2 * SLACK;

    /** The longest duration of a rule that a node accepts: ten years. */
    private static final long MAX_MINUTES = TimeUnit.DAYS.toMinutes(3650);

    /** The app name that the original freno throttles for ten years at every start. */
    private static final String BUILT_IN = "abusing-app";

    /**
     * The import decision for one rule.
     *
     * @param minutes the duration of the copy, 0 for no expiry; only for {@link ImportOutcome#TAKEN}
     * @param why the explanation for the user
     */
    record ImportDecision(ThrottleOrSkipRule rule, ImportOutcome outcome, long minutes, String why) {
        ImportDecision(ThrottleOrSkipRule rule, ImportOutcome outcome, String why) {
            this(rule, outcome, 0, why);
        }

        /** Whether this rule differs between the two nodes, or exists on only one of them. */
        boolean differsBetweenNodes() {
            return outcome == ImportOutcome.TAKEN
                    || outcome == ImportOutcome.DIFFERENT
                    || outcome == ImportOutcome.ONLY_HERE;
        }
    }

    /** The outcome of importing one rule. Only {@link #TAKEN} changes the target node. */
    enum ImportOutcome {
        /** The rule is copied to the target node. */
        TAKEN,
        /** The target node already has an equivalent rule. */
        SAME,
        /** The target node has a different rule for the same app or host, and keeps it. */
        DIFFERENT,
        /** The rule is not suitable for import, for example because it expires within a minute. */
        LEFT_OUT,
        /** The rule exists only on the target node. */
        ONLY_HERE,
        /** The target node rejected the request to set the rule. */
        REFUSED
    }

    /**
     * Returns the import decision for each rule of the source node, and for each rule that only the target node has.
     */
    List<ImportDecision> decideImports(List<ThrottleOrSkipRule> there, List<ThrottleOrSkipRule> here) {
        Map<String, ThrottleOrSkipRule> left = new LinkedHashMap<>();
        // Ignore throttles set by alerts: they coexist with operators' throttles, and only Alertmanager ends them.
        here.stream().filter(rule -> !rule.isFromAlert()).forEach(rule -> left.put(rule.identityKey(), rule));
        Map<String, ThrottleOrSkipRule> strictest = new HashMap<>();
        there.stream()
                .filter(rule -> !rule.isFromAlert())
                .forEach(rule -> strictest.merge(rule.identityKey(), rule, this::pickStricterRule));
        List<ImportDecision> steps = new ArrayList<>();
        for (ThrottleOrSkipRule rule : there) {
            if (rule.isFromAlert()) {
                steps.add(new ImportDecision(
                        rule, ImportOutcome.LEFT_OUT, "no: set by an alert; point Alertmanager at this freno"));
                continue;
            }
            ThrottleOrSkipRule twin = strictest.getOrDefault(rule.identityKey(), rule);
            ThrottleOrSkipRule existing = twin.equals(rule) ? left.remove(rule.identityKey()) : null;
            String against = twin.equals(rule) ? reasonNotToImport(rule) : "this freno treats it as " + twin.name();
            if (against != null) {
                steps.add(new ImportDecision(rule, ImportOutcome.LEFT_OUT, "no: " + against));
            } else if (existing != null && areRulesEquivalent(rule, existing)) {
                steps.add(new ImportDecision(rule, ImportOutcome.SAME, "is here already"));
            } else if (existing == null || replaces) {
                steps.add(new ImportDecision(rule, ImportOutcome.TAKEN, remainingMinutes(rule), "yes"));
            } else {
                String ratio = existing.isHost() ? "" : DisplayFormat.formatRatio(existing.ratio()) + " ";
                String end = existing.isPermanent()
                        ? "without an end"
                        : "until " + DisplayFormat.localTime(existing.expiryMillis());
                String why = "no: here it is " + ratio + end + ", --replace changes that";
                steps.add(new ImportDecision(rule, ImportOutcome.DIFFERENT, why));
            }
        }
        left.values()
                .forEach(rule ->
                        steps.add(new ImportDecision(rule, ImportOutcome.ONLY_HERE, "is only here, and stays")));
        return steps;
    }

    /**
     * Picks the stricter of two rules whose names are different spellings of the same app or host. The import then
     * never releases an app that was throttled.
     */
    private ThrottleOrSkipRule pickStricterRule(ThrottleOrSkipRule one, ThrottleOrSkipRule other) {
        Comparator<ThrottleOrSkipRule> order = Comparator.<ThrottleOrSkipRule, Boolean>comparing(
                        rule -> reasonNotToImport(rule) == null)
                .thenComparingDouble(ThrottleOrSkipRule::ratio)
                .thenComparingLong(rule -> rule.isPermanent() ? Long.MAX_VALUE : rule.expiryMillis());
        return order.compare(other, one) > 0 ? other : one;
    }

    private static boolean areRulesEquivalent(ThrottleOrSkipRule rule, ThrottleOrSkipRule existing) {
        return rule.ratio() == existing.ratio()
                && rule.isPermanent() == existing.isPermanent()
                && Math.abs(rule.expiryMillis() - existing.expiryMillis()) <= SAME_END;
    }

    /** Returns the rule's remaining time, rounded down to whole minutes; 0 if the rule never expires. */
    private long remainingMinutes(ThrottleOrSkipRule rule) {
        return rule.isPermanent() ? 0 : Math.min(MAX_MINUTES, (rule.expiryMillis() - now - SLACK) / MINUTE);
    }

    /** Returns the reason why a rule cannot be imported, or null if it can. */
    private @Nullable String reasonNotToImport(ThrottleOrSkipRule rule) {
        String store = rule.store();
        if (rule.expiryMillis() == ThrottleOrSkipRule.UNPARSABLE_EXPIRY) {
            return "its expiry time cannot be parsed";
        } else if (!rule.isPermanent() && remainingMinutes(rule) < 1) {
            return "ends within a minute";
        } else if (rule.isHost()) {
            return rule.isPermanent() ? "this freno cannot skip a host permanently" : null;
        } else if (rule.ratio() < 0 || rule.ratio() > 1) {
            return "its ratio is " + DisplayFormat.formatNumber(rule.ratio());
        } else if (AppName.isInternal(rule.name())) {
            return "freno's own checks cannot be throttled";
        } else if (store != null && store.contains("/")) {
            return "was never in force: a store is named without its type";
        } else if (isOriginal && rule.name().equals(BUILT_IN)) {
            return "the original sets it at each start";
        } else if (isOriginal && AppName.normalize(rule.name()).equals(AppName.ALL)) {
            return "in the original this name is one app, here it would mean all apps";
        }
        return null;
    }
}
