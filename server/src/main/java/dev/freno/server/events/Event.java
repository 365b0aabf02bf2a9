package dev.freno.server.events;

import dev.freno.core.check.MetricCheckResult;
import dev.freno.core.primary.PrimaryLoad;
import dev.freno.core.reading.KnownProblem;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.reading.ReadingExplanation;
import dev.freno.core.rules.Rule;
import dev.freno.core.rules.RuleCommand;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.StoreKey;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/**
 * A change that is reported to operators, such as a host failing. Each event's text must be understandable without the
 * earlier events.
 *
 * <p>Immutable.
 */
public sealed interface Event {
    /**
     * The verified identity and address of the client that has sent a request.
     *
     * @param who the name of the user, token or certificate; null for an anonymous client
     * @param client the client's address: the TCP peer, or the address that a trusted proxy has forwarded
     * @param peer the address at the other end of the connection
     */
    record RequestSender(@Nullable String who, String client, String peer) {}

    /** The result of a command, as reported to operators. */
    sealed interface CommandOutcome {
        CommandOutcome DONE = new CommandApplied();

        /** The command has taken effect. */
        record CommandApplied() implements CommandOutcome {}

        /** The command was not carried out, and nothing has changed. */
        record CommandNotApplied(String why) implements CommandOutcome {}

        /** The command may or may not take effect, for example because its response timed out. */
        record CommandOutcomeUnknown(String why) implements CommandOutcome {}
    }

    /** The subject area of an event. Events are filtered and rate-limited by topic. */
    enum EventTopic {
        STORES,
        HOSTS,
        HOST_SOURCES,
        RULES,
        CONFIGURATION,
        ACCESS,
        GROUP
    }

    /**
     * The coarse category of an event, for scanning and filtering lists. The constants' names are part of the HTTP
     * contract.
     */
    enum EventKind {
        /** A store refuses writes because of a metric's value, such as the replication lag, or its primary is overloaded. */
        BEHIND,
        /** A host, a store or host discovery has begun to fail. */
        FAILING,
        /** A host, a store or host discovery has recovered. */
        OK,
        /** A manual action: a rule was set, removed or has expired, or a login or command was refused. */
        HAND,
        /**
         * A store's list of hosts has changed, an HTTP health check has included or excluded a host, or the store's
         * probe interval has changed because the store became idle or active.
         */
        HOSTS,
        GROUP,
        CONFIG
    }

    default EventTopic topic() {
        return switch (this) {
            case StoreEvent _ -> EventTopic.STORES;
            case HostEvent _ -> EventTopic.HOSTS;
            case HostDiscoveryEvent _ -> EventTopic.HOST_SOURCES;
            case RuleEvent _ -> EventTopic.RULES;
            case ConfigurationEvent _ -> EventTopic.CONFIGURATION;
            case AccessEvent _ -> EventTopic.ACCESS;
            case GroupEvent _ -> EventTopic.GROUP;
        };
    }

    /** Returns the coarse category of this event, for scanning and filtering lists of events. */
    default EventKind kind() {
        return switch (this) {
            case StoreRefusesWrites it
            when it.cause().reason().hasMeasuredValue() && it.primaryProblem() == null -> EventKind.BEHIND;
            case UnthrottledWriterDetected _, PrimaryOverloaded _ -> EventKind.BEHIND;
            case StoreRefusesWrites _,
                    HostProbeFailed _,
                    HostHealthCheckFailed _,
                    ReplicationConsumerAbandoned _,
                    HostDiscoveryFailed _ -> EventKind.FAILING;
            case StoreAllowsWrites _, HostRecovered _, HostDiscoveryRecovered _ -> EventKind.OK;
            case StoreBecameIdle _, StoreBecameActive _, HostHealthCheckChanged _, HostsChanged _, ServerForgotten _ ->
                EventKind.HOSTS;
            case RuleEvent _, LoginRefused _, RequestRefused _ -> EventKind.HAND;
            case ConfigurationEvent _, AccessChanged _ -> EventKind.CONFIG;
            case GroupEvent _ -> EventKind.GROUP;
        };
    }

    /** Returns the log level of this event. */
    default Level logLevel() {
        return switch (this) {
            case ConfigurationRefused _ -> Level.ERROR;
            case RuleCommandHandled it when !(it.outcome() instanceof CommandOutcome.CommandApplied) -> Level.WARN;
            case MemberReachabilityChanged it when !it.isReachable() -> Level.WARN;
            case StoreRefusesWrites _,
                    UnthrottledWriterDetected _,
                    PrimaryOverloaded _,
                    HostProbeFailed _,
                    HostHealthCheckFailed _,
                    HostDiscoveryFailed _ -> Level.WARN;
            case LoginRefused _, RequestRefused _ -> Level.WARN;
            case StoreEvent _,
                    HostEvent _,
                    HostDiscoveryEvent _,
                    RuleEvent _,
                    ConfigurationEvent _,
                    AccessEvent _,
                    GroupEvent _ -> Level.INFO;
        };
    }

    /** Describes the event in one sentence without a full stop, for the node's log. */
    String text();

    /**
     * Describes the event for readers outside this node's log, such as the event journal and webhooks.
     *
     * @param node this node's name in the group
     */
    default String textForJournalAndWebhooks(String node) {
        return text();
    }

    /** Returns the store that the event concerns, or null if there is none. */
    default @Nullable StoreKey store() {
        return null;
    }

    /** Returns the database host that the event concerns, or null if there is none. */
    default @Nullable InstanceKey host() {
        return null;
    }

    /** Returns the client that caused the event, or null if no client did, or the client is unknown. */
    default @Nullable RequestSender sender() {
        return null;
    }

    /** An event about a store as a whole, such as the store beginning to refuse writes. */
    sealed interface StoreEvent extends Event {}

    /**
     * A store has begun to refuse writes.
     *
     * @param cause the finding that makes the store refuse
     * @param unit the unit of the finding's value; null for a plain number
     * @param primaryProblem why freno cannot probe the primary or count its sessions, if that causes the refusal
     */
    record StoreRefusesWrites(
            StoreKey store,
            MetricCheckResult cause,
            @Nullable String unit,
            @Nullable String primaryProblem) implements StoreEvent {
        /** Creates the event of a refusal by a metric. */
        public StoreRefusesWrites(StoreKey store, MetricCheckResult cause, @Nullable String unit) {
            this(store, cause, unit, null);
        }

        @Override
        public String text() {
            return store + " refuses writes: "
                    + (cause.isAboutCapacity()
                            ? "it has a capacity, but its primary's sessions cannot be counted, because "
                                    + primaryProblem
                            : EventText.describeRefusalCause(cause, unit)
                                    + (primaryProblem == null ? "" : ", because " + primaryProblem));
        }

        @Override
        public @Nullable InstanceKey host() {
            return cause.host();
        }
    }

    /** A store accepts writes again, or for the first time. */
    record StoreAllowsWrites(StoreKey store, Duration refusedFor) implements StoreEvent {
        @Override
        public String text() {
            return store + " accepts writes after " + DurationText.formatInOneUnit(refusedFor);
        }
    }

    /** A store's primary has stayed overloaded while these apps asked to write. */
    record PrimaryOverloaded(StoreKey store, PrimaryLoad load, List<String> apps) implements StoreEvent {
        @Override
        public String text() {
            return store + ": " + EventText.describeOverload(load, apps);
        }
    }

    /** No client has been checking a store, so freno now probes the store's hosts less often. */
    record StoreBecameIdle(StoreKey store, Duration interval) implements StoreEvent {
        @Override
        public String text() {
            return store + ": no client asks about it, so its hosts are asked only every "
                    + DurationText.formatInOneUnit(interval);
        }
    }

    /** A client has checked a store that was idle, so freno probes the store's hosts at the normal interval again. */
    record StoreBecameActive(StoreKey store, Duration interval) implements StoreEvent {
        @Override
        public String text() {
            return store + ": a client asks about it, so its hosts are asked every "
                    + DurationText.formatInOneUnit(interval);
        }
    }

    /**
     * While a store refuses writes, a database account causes much of the write load, but its apps send no checks.
     *
     * @param apps the apps that write with the account
     * @param share the account's share of all writes, from 0 to 1
     * @param silentFor the time for which none of these apps has sent a check
     */
    record UnthrottledWriterDetected(
            StoreKey store, String account, List<String> apps, double share, Duration silentFor) implements StoreEvent {
        @Override
        public String text() {
            return store + ": " + EventText.describeUnthrottledWriter(account, apps, share, silentFor);
        }
    }

    /** An event about a single host of a store. */
    sealed interface HostEvent extends Event {}

    /**
     * The probes of a host have begun to fail, or the host refuses the login for a new reason.
     *
     * @param why the reason for operators, whose text may name database accounts
     */
    record HostProbeFailed(
            StoreKey store, InstanceKey host, String metric, ProbeFailureKind failure, ReadingExplanation why)
            implements HostEvent {
        /** Creates a host failure event whose reason is free text, without a known {@link KnownProblem}. */
        public HostProbeFailed(
                StoreKey store, InstanceKey host, String metric, ProbeFailureKind failure, String detail) {
            this(store, host, metric, failure, ReadingExplanation.of(detail));
        }

        /** Returns the reason for the host's failure as text. */
        public String detail() {
            return why.text();
        }

        @Override
        public String text() {
            return textWithReason(why.text());
        }

        /**
         * Describes the host's failure for the event journal and webhooks. The server's error text is omitted, because
         * it may name database accounts; only the diagnosed cause is shown.
         */
        @Override
        public String textForJournalAndWebhooks(String node) {
            KnownProblem cause = why.cause();
            return textWithReason(cause == null ? null : cause.descriptionAsClause());
        }

        private String textWithReason(@Nullable String reason) {
            return store + ": " + host + " has no" + EventText.formatMetricValueLabel(metric) + ": "
                    + failure.description() + (reason == null ? "" : " (" + reason + ")");
        }
    }

    /** The probes of a failing host succeed again. */
    record HostRecovered(StoreKey store, InstanceKey host, String metric, Duration failedFor) implements HostEvent {
        @Override
        public String text() {
            return store + ": " + host + " has a" + EventText.formatMetricValueLabel(metric) + " again after "
                    + DurationText.formatInOneUnit(failedFor);
        }
    }

    /** A host's HTTP health check has a new result, which includes the host in its store's metrics or excludes it. */
    record HostHealthCheckChanged(StoreKey store, InstanceKey host, boolean isCounted, String detail)
            implements HostEvent {
        @Override
        public String text() {
            return store + ": " + host + (isCounted ? " counts" : " does not count") + ": its HTTP check " + detail;
        }
    }

    /** A host's HTTP health check cannot be completed, so the host stays included in its store's metrics. */
    record HostHealthCheckFailed(StoreKey store, InstanceKey host, String detail) implements HostEvent {
        @Override
        public String text() {
            return store + ": " + host + " counts, though its HTTP check fails: " + detail;
        }
    }

    /**
     * A consumer of a primary's changes, such as a replication slot, is treated as abandoned, and no longer blocks
     * writes.
     */
    record ReplicationConsumerAbandoned(StoreKey store, InstanceKey host, String detail) implements HostEvent {
        @Override
        public String text() {
            return store + ": " + host + " " + detail + ". It does not count";
        }
    }

    /** An event about the host discovery of a store. */
    sealed interface HostDiscoveryEvent extends Event {}

    /**
     * A store's list of hosts has changed.
     *
     * @param hosts the new number of hosts
     * @param joined the added hosts; all hosts at the first discovery
     * @param kept names the hosts that stay although host discovery no longer lists them, and why; empty if there are
     *     none
     */
    record HostsChanged(StoreKey store, int hosts, List<InstanceKey> joined, List<InstanceKey> left, String kept)
            implements HostDiscoveryEvent {
        @Override
        public String text() {
            return store + " has " + EventText.formatCount(hosts, "host") + EventText.formatList(", joined: ", joined)
                    + EventText.formatList(", left: ", left) + (kept.isEmpty() ? "" : "; " + kept);
        }
    }

    /**
     * Host discovery has forgotten a server because of {@code ForgetAfterSeconds}.
     *
     * @param server its address, or its name if freno knows no address
     */
    record ServerForgotten(StoreKey store, String server, Duration absentFor) implements HostDiscoveryEvent {
        @Override
        public String text() {
            return store + ": freno has forgotten " + server + ", which was unreachable and not listed by any source"
                    + " for " + DurationText.formatInOneUnit(absentFor);
        }
    }

    /**
     * The host discovery of a store has failed.
     *
     * @param kept the number of previously discovered hosts, which stay in use
     */
    record HostDiscoveryFailed(StoreKey store, String source, String why, int kept) implements HostDiscoveryEvent {
        @Override
        public String text() {
            return store + ": cannot get hosts from " + source + ": " + why + "; "
                    + (kept == 0 ? "no hosts are known" : "the " + kept + " known hosts stay");
        }
    }

    /** The host discovery of a store works again after a failure. */
    record HostDiscoveryRecovered(StoreKey store, String source) implements HostDiscoveryEvent {
        @Override
        public String text() {
            return store + ": " + source + " names hosts again";
        }
    }

    /** An event about a rule: a throttle, an exemption or a skipped host. */
    sealed interface RuleEvent extends Event {}

    /**
     * A client has sent a command to change a rule, and has received a response. The event is published once per group:
     * by the leader, or by the node that received the command if no leader responded.
     */
    record RuleCommandHandled(RuleCommand command, RequestSender sender, CommandOutcome outcome) implements RuleEvent {
        @Override
        public String text() {
            return EventText.commandOutcomePrefix(outcome)
                    + EventText.describe(command)
                    + EventText.senderSuffix(command.origin());
        }

        /**
         * Describes the rule command for the event journal and webhooks, without its sender and reason, which an event
         * entry has in separate fields.
         */
        @Override
        public String textForJournalAndWebhooks(String node) {
            return EventText.commandOutcomePrefix(outcome) + EventText.describe(command);
        }
    }

    /** A rule has expired. Only the leader publishes this event. */
    record RuleExpired(Rule rule) implements RuleEvent {
        @Override
        public String text() {
            return EventText.describeExpiredRule(rule);
        }
    }

    /** An event about reloading the node's configuration. */
    sealed interface ConfigurationEvent extends Event {}

    /**
     * The configuration was reloaded and applied. Lists the added, changed and removed stores, and counts the others.
     */
    record ConfigurationReloaded(List<StoreKey> added, List<StoreKey> changed, List<StoreKey> removed, int unchanged)
            implements ConfigurationEvent {
        @Override
        public String text() {
            return "the configuration is reloaded" + EventText.formatList(", stores added: ", added)
                    + EventText.formatList(", changed: ", changed) + EventText.formatList(", removed: ", removed)
                    + ", unchanged: " + unchanged;
        }
    }

    /** A reloaded configuration was rejected, and the old one stays in force. The log lists the errors. */
    record ConfigurationRefused(int errors) implements ConfigurationEvent {
        @Override
        public String text() {
            return "the configuration is refused, and the old one stays in force; errors: " + errors;
        }
    }

    /** An event about logins and permissions. */
    sealed interface AccessEvent extends Event {}

    /**
     * A login has failed because of an invalid user name, password, token or certificate.
     *
     * @param why the reason, which never shows any credential except the name
     */
    record LoginRefused(RequestSender sender, String why) implements AccessEvent {
        @Override
        public String text() {
            return "a login" + EventText.senderSuffix(sender) + " is refused: " + why;
        }
    }

    /**
     * A command was rejected before execution, because it is invalid or its sender lacks the permission.
     *
     * @param request the HTTP method and target, as sent
     * @param why the reason that the sender received
     */
    record RequestRefused(RequestSender sender, String request, String why) implements AccessEvent {
        @Override
        public String text() {
            return request + EventText.senderSuffix(sender) + " is refused: " + why;
        }
    }

    /**
     * Logins were added or removed, or their credentials or permissions have changed. Anonymous access is listed under
     * the name {@code everybody}.
     */
    record AccessChanged(List<String> added, List<String> changed, List<String> removed) implements AccessEvent {
        @Override
        public String text() {
            return "logins have changed" + EventText.formatList(", added: ", added)
                    + EventText.formatList(", changed: ", changed) + EventText.formatList(", removed: ", removed);
        }
    }

    /** An event about the group of freno nodes: its leadership or its members. */
    sealed interface GroupEvent extends Event {}

    /** This node has become the leader of its group, or has lost the leadership. */
    record LeadershipChanged(boolean isLeader) implements GroupEvent {
        @Override
        public String text() {
            return isLeader ? "this node leads" : "this node no longer leads";
        }

        @Override
        public String textForJournalAndWebhooks(String node) {
            return node + (isLeader ? " leads" : " no longer leads");
        }
    }

    /** A group member has stopped responding to the leader, or responds again. Only the leader publishes this event. */
    record MemberReachabilityChanged(String member, boolean isReachable) implements GroupEvent {
        @Override
        public String text() {
            return member
                    + (isReachable
                            ? " answers the leader again"
                            : " does not answer the leader: it is down or cannot be reached");
        }
    }

    /**
     * Members, identified by address, were added to the group or removed from it. Only the leader publishes this event.
     */
    record MembersChanged(List<String> added, List<String> removed, List<String> members) implements GroupEvent {
        @Override
        public String text() {
            return "the group has " + EventText.formatCount(members.size(), "member")
                    + EventText.formatList(", added: ", added) + EventText.formatList(", removed: ", removed);
        }
    }
}
