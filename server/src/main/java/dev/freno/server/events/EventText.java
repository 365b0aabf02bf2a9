package dev.freno.server.events;

import dev.freno.core.backlog.Backlog;
import dev.freno.core.check.CheckReason;
import dev.freno.core.check.MetricCheckResult;
import dev.freno.core.primary.PrimaryLoad;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.rules.Exemption;
import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.Pause;
import dev.freno.core.rules.Rule;
import dev.freno.core.rules.RuleCommand;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.rules.SkippedHost;
import dev.freno.core.rules.Throttle;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.MetricSpec;
import dev.freno.server.events.Event.CommandOutcome;
import dev.freno.server.events.Event.RequestSender;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Builds the phrases that describe stores, hosts and rules in events and in responses to commands. Stateless. */
public final class EventText {
    private static final int MAX_NAMED = 3;

    private static final int MAX_NAMED_APPS = 8;
    private static final String TIME_IS_OVER = ": its time has ended";

    private EventText() {}

    /** Describes a rule that has expired. */
    static String describeExpiredRule(Rule ended) {
        return switch (ended) {
            case Throttle rule
            when rule.alert() != null ->
                describeEndedAlertThrottle(rule.app(), rule.store()) + ": its alert was not repeated"
                        + (rule.origin().reason() == null
                                ? ""
                                : " (" + rule.origin().reason() + ")");
            case Throttle rule -> describeRuleNoLongerActive("throttled", rule.app(), rule.store()) + TIME_IS_OVER;
            case Exemption rule -> describeRuleNoLongerActive("exempt", rule.app(), rule.store()) + TIME_IS_OVER;
            case Pause rule -> describeEndedPause(rule.store()) + TIME_IS_OVER;
            case SkippedHost rule -> describeRuleNoLongerActive("skipped", rule.host(), null) + TIME_IS_OVER;
        };
    }

    /** Returns a phrase such as "17 active sessions, usually 2", followed by ", capacity 8" if there is one. */
    public static String describeSessions(PrimaryLoad load) {
        long active = Math.round(load.activeSessions());
        return active
                + (active == 1 ? " active session, " : " active sessions, ")
                + "usually " + Math.round(load.usualSessions())
                + (load.capacity() > 0 ? ", capacity " + load.capacity() : "");
    }

    static String describeOverload(PrimaryLoad load, List<String> apps) {
        return "the primary has been overloaded for "
                + DurationText.formatDuration(Math.round(1_000 * load.overloadedSeconds())) + ", with "
                + describeSessions(load) + "; apps at work: "
                + (apps.size() > MAX_NAMED_APPS ? Integer.toString(apps.size()) : describeApps(apps));
    }

    /**
     * Returns the names of all apps, or a phrase such as "12 apps" if they are too many. The list is never shortened, because
     * an operator would then suspect the named apps, and overlook the others.
     */
    public static String describeApps(Collection<String> apps) {
        return apps.size() > MAX_NAMED_APPS
                ? apps.size() + " apps"
                : String.join(apps.size() == 2 ? " and " : ", ", apps);
    }

    /** Describes a database account that writes to a store while its apps send no checks. */
    public static String describeUnthrottledWriter(
            String account, List<String> apps, double share, Duration silentFor) {
        return Math.round(share * 100) + " % of what is written comes from the account " + account + ", and no app "
                + String.join(" or ", apps.stream().limit(MAX_NAMED).toList()) + " has asked freno for "
                + (silentFor.toMinutes() < 2 ? silentFor.toSeconds() + " s" : DurationText.formatInOneUnit(silentFor));
    }

    /** Describes the effect of a command, without its sender and reason, which the caller shows separately. */
    public static String describe(RuleCommand command) {
        return switch (command) {
            case RuleCommand.ThrottleApp it when it.alert() != null -> describeAlertThrottle(it.app(), it.store());
            case RuleCommand.ThrottleApp it -> describeThrottle(it.app(), it.store(), it.ratio(), it.expiry());
            case RuleCommand.UnthrottleApp it
            when it.alert() != null -> describeEndedAlertThrottle(it.app(), it.store());
            case RuleCommand.UnthrottleApp it -> describeRuleNoLongerActive("throttled", it.app(), it.store());
            case RuleCommand.ExemptApp it -> describeExemption(it.app(), it.store(), it.expiry());
            case RuleCommand.UnexemptApp it -> describeRuleNoLongerActive("exempt", it.app(), it.store());
            case RuleCommand.PauseApps it -> describePause(it.pause());
            case RuleCommand.UnpauseApps it -> describeEndedPause(it.store());
            case RuleCommand.SkipHost it when it.forgottenHost() != null -> it.forgottenHost() + " is forgotten";
            case RuleCommand.SkipHost it -> it.host() + " is skipped" + expirySuffix(it.expiry());
            case RuleCommand.RecoverHost it -> describeRuleNoLongerActive("skipped", it.host(), null);
            case RuleCommand.DropExpired _ -> "ended rules are deleted";
        };
    }

    /** Lists the stores on which an app is still throttled or exempt after a rule was removed; "" if there are none. */
    public static String describeStoresWhereRuleRemains(String app, String what, List<String> stores) {
        String on = formatList(" on ", stores);
        return on.isEmpty() ? "" : " " + app + " is still " + what + on + ".";
    }

    /** Lists the other rules that still refuse an app's checks after a command; "" if there are none. */
    public static String describeRemainingThrottles(List<String> rules) {
        String by = formatList(" The rule for ", rules);
        return by.isEmpty() ? "" : by + " still refuses its checks.";
    }

    /** States that an existing throttle refuses a larger share of checks than the throttle that was just set. */
    public static String describeStricterThrottle(Throttle inForce) {
        return (inForce.alert() != null ? " An alert still refuses " : " Another rule for it still refuses ")
                + formatRatio(inForce.ratio()) + ".";
    }

    /**
     * Lists the apps to which a new throttle does not apply, because their own, milder throttles take precedence; "" if
     * there are none.
     */
    public static String describeLooserThrottles(List<String> rules) {
        String by = formatList(" These have rules of their own, which refuse less: ", rules);
        return by.isEmpty() ? "" : by + ".";
    }

    /**
     * Lists the {@code skip-host} rules that keep excluding a host after one such rule was removed; "" if there are
     * none.
     */
    public static String describeRemainingSkipRules(List<String> rules) {
        String by = formatList(" The rule for ", rules);
        return by.isEmpty() ? "" : by + " still leaves it out.";
    }

    /** Lists the stores from which {@code skip-host} excludes a host; "" if there are none. */
    public static String describeStoresSkippingHost(List<String> stores) {
        return stores.isEmpty() ? "" : formatList(" It is left out of ", stores) + ".";
    }

    /** Describes a throttle that is in force, including who set it. */
    public static String describe(Throttle rule) {
        return (rule.alert() != null
                        ? describeAlertThrottle(rule.app(), rule.store())
                        : describeThrottle(rule.app(), rule.store(), rule.ratio(), rule.expiry()))
                + senderSuffix(rule.origin());
    }

    /** Describes an exemption that is in force, including who set it. */
    public static String describe(Exemption rule) {
        return describeExemption(rule.app(), rule.store(), rule.expiry()) + senderSuffix(rule.origin());
    }

    /** Describes a pause that is in force, including who set it. */
    public static String describe(Pause rule) {
        return describePause(rule) + senderSuffix(rule.origin());
    }

    /** Describes a skip that is in force, including who set it. */
    public static String describe(SkippedHost rule) {
        return rule.host() + " is skipped" + expirySuffix(rule.expiry()) + senderSuffix(rule.origin());
    }

    private static String describePause(Pause rule) {
        String except = rule.exceptApps().isEmpty() ? "" : " except " + String.join(", ", rule.exceptApps());
        return "all apps" + except + " are paused" + storeSuffix(rule.store()) + expirySuffix(rule.expiry());
    }

    /** The text does not claim that apps may write, because another pause may still hold them. */
    private static String describeEndedPause(@Nullable String store) {
        return "the pause" + storeSuffix(store) + " is over";
    }

    /** Lists the pauses that still hold apps after a command; "" if there are none. */
    public static String describeRemainingPauses(List<Pause> pauses, String heldApps) {
        String on = formatList(
                " A pause still holds " + heldApps + " on ",
                pauses.stream()
                        .map(pause -> pause.store() == null ? "all stores" : pause.store())
                        .toList());
        return on.isEmpty() ? "" : on + ".";
    }

    private static String describeThrottle(
            String app, @Nullable String store, @Nullable Double ratio, @Nullable Expiry expiry) {
        String share = ratio == null || ratio == 1 ? "" : ", " + formatRatio(ratio) + " of its checks are refused";
        return app + " is throttled" + storeSuffix(store) + share + expirySuffix(expiry);
    }

    /** Describes a throttle set by an alert. No end time is shown, because each repetition of the alert extends it. */
    private static String describeAlertThrottle(String app, @Nullable String store) {
        return app + " is throttled" + storeSuffix(store) + " while an alert fires";
    }

    /**
     * Describes the end of a throttle that an alert had set. The text does not claim that the app is unthrottled,
     * because another rule may still throttle it.
     */
    private static String describeEndedAlertThrottle(String app, @Nullable String store) {
        return "the alert no longer holds " + app + storeSuffix(store);
    }

    private static String describeExemption(String app, @Nullable String store, Expiry expiry) {
        return app + " is exempt" + storeSuffix(store) + ": it may write although "
                + (store == null ? "a store" : "the store") + " is behind" + expirySuffix(expiry);
    }

    private static String describeRuleNoLongerActive(String what, String appOrHost, @Nullable String store) {
        return appOrHost + " is no longer " + what + storeSuffix(store);
    }

    private static String storeSuffix(@Nullable String store) {
        return store == null ? "" : " on " + store;
    }

    private static String expirySuffix(@Nullable Expiry expiry) {
        if (expiry == null) {
            return "";
        }
        return expiry.isPermanent()
                ? ", without an end"
                : ", until " + Instant.ofEpochMilli(expiry.epochMillis()).truncatedTo(ChronoUnit.SECONDS);
    }

    static String senderSuffix(RuleOrigin origin) {
        String who = origin.who() == null ? "" : " by " + origin.who();
        String from = origin.from() == null ? "" : " from " + origin.from();
        String why = origin.reason() == null ? "" : ": " + origin.reason();
        return who.isEmpty() && from.isEmpty() ? why : ", set" + who + from + why;
    }

    static String senderSuffix(RequestSender sender) {
        return (sender.who() == null ? "" : " by " + sender.who()) + " from " + sender.client();
    }

    static String commandOutcomePrefix(CommandOutcome outcome) {
        return switch (outcome) {
            case CommandOutcome.CommandApplied _ -> "";
            case CommandOutcome.CommandNotApplied it -> "not done (" + it.why() + "): ";
            case CommandOutcome.CommandOutcomeUnknown it -> "possibly done (" + it.why() + "): ";
        };
    }

    static String describeRefusalCause(MetricCheckResult cause, @Nullable String unit) {
        InstanceKey host = cause.host();
        String where = host == null ? "" : host + " ";
        ProbeFailureKind failure = cause.failure();
        if (cause.reason().hasMeasuredValue()) {
            String of = isDefaultMetric(cause.metric()) ? "" : " of " + cause.metric();
            String growing = cause.reason() == CheckReason.THRESHOLD_AHEAD ? " and growing" : "";
            String threshold = formatWithUnit(cause.threshold(), unit);
            // A value within 1 % above the threshold could look equal to it after rounding, so write "just above"
            // instead.
            boolean isJustAbove = cause.value() > cause.threshold() && cause.value() < 1.01 * cause.threshold();
            return isJustAbove
                    ? where + "is just above " + threshold + ", the threshold" + of
                    : where + "is at " + formatWithUnit(cause.value(), unit) + growing + ", the threshold" + of + " is "
                            + threshold;
        }
        String what = cause.reason() == CheckReason.NOT_COLLECTED_YET && !isDefaultMetric(cause.metric())
                ? cause.metric() + ": "
                : "";
        return failure == null
                ? what + cause.reason().name().toLowerCase(Locale.ROOT).replace('_', ' ')
                : where + "has no" + formatMetricValueLabel(cause.metric()) + ": " + failure.description();
    }

    static String formatMetricValueLabel(String metric) {
        return isDefaultMetric(metric) ? " value" : " value of " + metric;
    }

    /** Returns true if this is the name that a metric gets by default. Event texts omit that name. */
    private static boolean isDefaultMetric(String metric) {
        return metric.equals(MetricSpec.DEFAULT_NAME);
    }

    static String formatCount(int count, String thing) {
        return count + " " + thing + (count == 1 ? "" : "s");
    }

    static String formatList(String what, List<?> things) {
        if (things.isEmpty()) {
            return "";
        }
        String first = String.join(
                ", ", things.stream().limit(MAX_NAMED).map(Object::toString).toList());
        return what + first + (things.size() > MAX_NAMED ? " and " + (things.size() - MAX_NAMED) + " more" : "");
    }

    /**
     * Formats a number for people: a whole number without decimals, others with two decimals below 10, and else with
     * one.
     */
    public static String formatNumber(double value) {
        return value == Math.rint(value) && value < 1e15
                ? Long.toString((long) value)
                : String.format(Locale.ROOT, value < 10 ? "%.2f" : "%.1f", value);
    }

    /** Formats the ratio of a throttle with its decimals, because 99.9 % lets checks pass and 100 % does not. */
    private static String formatRatio(double ratio) {
        return BigDecimal.valueOf(Math.round(ratio * 100_000), 3)
                        .stripTrailingZeros()
                        .toPlainString() + " %";
    }

    /** Formats a metric's value for people, with its unit if the metric has one. */
    public static String formatWithUnit(double value, @Nullable String unit) {
        return switch (unit) {
            case null -> formatNumber(value);
            case "B" -> value < 1e9 ? Math.round(value / 1e6) + " MB" : formatNumber(value / 1e9) + " GB";
            case "%" -> Math.round(value * 100) + " %";
            default -> formatNumber(value) + " " + unit;
        };
    }

    /**
     * Returns a text such as "db2:3306 needs 0.6 s for 1.2 MB". The speed of a stalled replica is unknown, and the
     * primary's bytes may not have been counted during the whole stall.
     */
    public static String describeBacklog(Backlog backlog) {
        String seconds = String.format(Locale.ROOT, backlog.seconds() < 0.1 ? "%.2f s" : "%.1f s", backlog.seconds());
        String size = backlog.bytes() < 1e6
                ? (long) Math.ceil(backlog.bytes() / 1e3) + " kB"
                : String.format(Locale.ROOT, "%.1f MB", backlog.bytes() / 1e6);
        if (backlog.stalledFor() >= 1) {
            return backlog.host() + " lacks at least " + size + ", and has applied nothing for "
                    + DurationText.formatInOneUnit(Duration.ofMillis((long) (1e3 * backlog.stalledFor())));
        }
        return backlog.host() + " needs " + seconds + " for " + size;
    }

    /** Describes the first of a store's backlogs, which is the longest. Returns null if no replica lacks a write. */
    public static @Nullable String describeLongestBacklog(List<Backlog> backlogs) {
        return backlogs.stream()
                .filter(backlog -> backlog.bytes() > 0)
                .findFirst()
                .map(EventText::describeBacklog)
                .orElse(null);
    }
}
