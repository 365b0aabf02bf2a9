package dev.freno.server.events;

import dev.freno.core.check.Finding;
import dev.freno.core.reading.Cause;
import dev.freno.core.reading.FailureKind;
import dev.freno.core.reading.Note;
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
    record Sender(@Nullable String who, String client, String peer) {}

    /** The result of a command, as reported to operators. */
    sealed interface Outcome {
        Outcome DONE = new Done();

        /** The command has taken effect. */
        record Done() implements Outcome {}

        /** The command was not carried out, and nothing has changed. */
        record NotDone(String why) implements Outcome {}

        /** The command may or may not take effect, for example because its response timed out. */
        record Unknown(String why) implements Outcome {}
    }

    /** The subject area of an event. Events are filtered and rate-limited by topic. */
    enum Topic {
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
    enum Kind {
        /** A store refuses writes because of a metric's value, such as the replication lag. */
        BEHIND,
        /** A host, a store or host discovery has begun to fail. */
        FAILING,
        /** A host, a store or host discovery has recovered. */
        OK,
        /** A manual action: a rule was set, removed or has expired, or a login or command was refused. */
        HAND,
        /** A store's list of hosts or its probe interval has changed. */
        HOSTS,
        GROUP,
        CONFIG
    }

    default Topic topic() {
        return switch (this) {
            case StoreEvent _ -> Topic.STORES;
            case HostEvent _ -> Topic.HOSTS;
            case HostDiscoveryEvent _ -> Topic.HOST_SOURCES;
            case RuleEvent _ -> Topic.RULES;
            case ConfigurationEvent _ -> Topic.CONFIGURATION;
            case AccessEvent _ -> Topic.ACCESS;
            case GroupEvent _ -> Topic.GROUP;
        };
    }

    /** Returns the coarse category of this event, for scanning and filtering lists of events. */
    default Kind kind() {
        return switch (this) {
            case StoreRefuses it when it.cause().reason().hasValue() -> Kind.BEHIND;
            case SilentWriter _ -> Kind.BEHIND;
            case StoreRefuses _, HostFails _, HostCheckFails _, HostAbandoned _, HostSourceFails _ -> Kind.FAILING;
            case StoreTakes _, HostIsBack _, HostSourceIsBack _ -> Kind.OK;
            case StoreDormant _, StoreAwake _, HostCheckChanged _, HostsChanged _ -> Kind.HOSTS;
            case RuleEvent _, LoginRefused _, RequestRefused _ -> Kind.HAND;
            case ConfigurationEvent _, AccessChanged _ -> Kind.CONFIG;
            case GroupEvent _ -> Kind.GROUP;
        };
    }

    /** Returns the log level of this event. */
    default Level level() {
        return switch (this) {
            case ConfigurationRefused _ -> Level.ERROR;
            case RuleCommanded it when !(it.outcome() instanceof Outcome.Done) -> Level.WARN;
            case MemberAnswers it when !it.answers() -> Level.WARN;
            case StoreRefuses _, SilentWriter _, HostFails _, HostCheckFails _, HostSourceFails _ -> Level.WARN;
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
    default String textForOthers(String node) {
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
    default @Nullable Sender sender() {
        return null;
    }

    /** An event about a store as a whole, such as the store beginning to refuse writes. */
    sealed interface StoreEvent extends Event {}

    /**
     * A store has begun to refuse writes.
     *
     * @param cause the finding that makes the store refuse
     * @param unit the unit of the finding's value; null for a plain number
     */
    record StoreRefuses(
            StoreKey store, Finding cause, @Nullable String unit) implements StoreEvent {
        @Override
        public String text() {
            return store + " refuses writes: " + EventText.cause(cause, unit);
        }

        @Override
        public @Nullable InstanceKey host() {
            return cause.host();
        }
    }

    /** A store accepts writes again, or for the first time. */
    record StoreTakes(StoreKey store, Duration refusedFor) implements StoreEvent {
        @Override
        public String text() {
            return store + " takes writes after " + EventText.time(refusedFor);
        }
    }

    /** A store has become dormant: no client checks it, so its hosts are probed only at a longer interval. */
    record StoreDormant(StoreKey store, Duration interval) implements StoreEvent {
        @Override
        public String text() {
            return store + ": no client asks about it, so its hosts are asked only every " + EventText.time(interval);
        }
    }

    /** A client has checked a dormant store, so its hosts are probed at the normal interval again. */
    record StoreAwake(StoreKey store, Duration interval) implements StoreEvent {
        @Override
        public String text() {
            return store + ": a client asks about it, so its hosts are asked every " + EventText.time(interval);
        }
    }

    /**
     * While a store refuses writes, a database account causes much of the write load, but its apps send no checks.
     *
     * @param apps the apps that write with the account
     * @param share the account's share of all writes, from 0 to 1
     * @param silentFor the time for which none of these apps has sent a check
     */
    record SilentWriter(StoreKey store, String account, List<String> apps, double share, Duration silentFor)
            implements StoreEvent {
        @Override
        public String text() {
            return store + ": " + EventText.silentWriter(account, apps, share, silentFor);
        }
    }

    /** An event about a single host of a store. */
    sealed interface HostEvent extends Event {}

    /**
     * The probes of a host have begun to fail, or the host refuses the login for a new reason.
     *
     * @param why the reason for operators, whose text may name database accounts
     */
    record HostFails(StoreKey store, InstanceKey host, String metric, FailureKind failure, Note why)
            implements HostEvent {
        /** Creates a host failure event whose reason is free text, without a known {@link Cause}. */
        public HostFails(StoreKey store, InstanceKey host, String metric, FailureKind failure, String detail) {
            this(store, host, metric, failure, Note.of(detail));
        }

        /** Returns the reason for the host's failure as text. */
        public String detail() {
            return why.text();
        }

        @Override
        public String text() {
            return textWith(why.text());
        }

        /**
         * Describes the host's failure for the event journal and webhooks. The server's error text is omitted, because
         * it may name database accounts; only the diagnosed cause is shown.
         */
        @Override
        public String textForOthers(String node) {
            Cause cause = why.cause();
            return textWith(cause == null ? null : cause.clause());
        }

        private String textWith(@Nullable String reason) {
            return store + ": " + host + " has no" + EventText.value(metric) + ": " + failure.text()
                    + (reason == null ? "" : " (" + reason + ")");
        }
    }

    /** The probes of a failing host succeed again. */
    record HostIsBack(StoreKey store, InstanceKey host, String metric, Duration failedFor) implements HostEvent {
        @Override
        public String text() {
            return store + ": " + host + " has a" + EventText.value(metric) + " again after "
                    + EventText.time(failedFor);
        }
    }

    /** A host's HTTP health check has a new result, which includes the host in its store's metrics or excludes it. */
    record HostCheckChanged(StoreKey store, InstanceKey host, boolean counts, String detail) implements HostEvent {
        @Override
        public String text() {
            return store + ": " + host + (counts ? " counts" : " does not count") + ": its HTTP check " + detail;
        }
    }

    /** A host's HTTP health check cannot be completed, so the host stays included in its store's metrics. */
    record HostCheckFails(StoreKey store, InstanceKey host, String detail) implements HostEvent {
        @Override
        public String text() {
            return store + ": " + host + " counts, though its HTTP check fails: " + detail;
        }
    }

    /**
     * A consumer of a primary's changes, such as a replication slot, is treated as abandoned, and no longer blocks
     * writes.
     */
    record HostAbandoned(StoreKey store, InstanceKey host, String detail) implements HostEvent {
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
            return store + " has " + EventText.counted(hosts, "host") + EventText.named(", joined: ", joined)
                    + EventText.named(", left: ", left) + (kept.isEmpty() ? "" : "; " + kept);
        }
    }

    /**
     * The host discovery of a store has failed.
     *
     * @param kept the number of previously discovered hosts, which stay in use
     */
    record HostSourceFails(StoreKey store, String source, String why, int kept) implements HostDiscoveryEvent {
        @Override
        public String text() {
            return store + ": cannot get hosts from " + source + ": " + why + "; "
                    + (kept == 0 ? "no hosts are known" : "the " + kept + " known hosts stay");
        }
    }

    /** The host discovery of a store works again after a failure. */
    record HostSourceIsBack(StoreKey store, String source) implements HostDiscoveryEvent {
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
    record RuleCommanded(RuleCommand command, Sender sender, Outcome outcome) implements RuleEvent {
        @Override
        public String text() {
            return EventText.outcome(outcome) + EventText.of(command) + EventText.by(command.origin());
        }

        /**
         * Describes the rule command for the event journal and webhooks, without its sender and reason, which an event
         * entry has in separate fields.
         */
        @Override
        public String textForOthers(String node) {
            return EventText.outcome(outcome) + EventText.of(command);
        }
    }

    /** A rule has expired. Only the leader publishes this event. */
    record RuleExpired(Rule rule) implements RuleEvent {
        @Override
        public String text() {
            return EventText.over(rule);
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
            return "the configuration is reloaded" + EventText.named(", stores added: ", added)
                    + EventText.named(", changed: ", changed) + EventText.named(", removed: ", removed)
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
    record LoginRefused(Sender sender, String why) implements AccessEvent {
        @Override
        public String text() {
            return "a login" + EventText.by(sender) + " is refused: " + why;
        }
    }

    /**
     * A command was rejected before execution, because it is invalid or its sender lacks the permission.
     *
     * @param request the HTTP method and target, as sent
     * @param why the reason that the sender received
     */
    record RequestRefused(Sender sender, String request, String why) implements AccessEvent {
        @Override
        public String text() {
            return request + EventText.by(sender) + " is refused: " + why;
        }
    }

    /**
     * Logins were added or removed, or their credentials or permissions have changed. Anonymous access is listed under
     * the name {@code everybody}.
     */
    record AccessChanged(List<String> added, List<String> changed, List<String> removed) implements AccessEvent {
        @Override
        public String text() {
            return "logins have changed" + EventText.named(", added: ", added) + EventText.named(", changed: ", changed)
                    + EventText.named(", removed: ", removed);
        }
    }

    /** An event about the group of freno nodes: its leadership or its members. */
    sealed interface GroupEvent extends Event {}

    /** This node has become the leader of its group, or has lost the leadership. */
    record LeadershipChanged(boolean leads) implements GroupEvent {
        @Override
        public String text() {
            return leads ? "this node leads" : "this node no longer leads";
        }

        @Override
        public String textForOthers(String node) {
            return node + (leads ? " leads" : " no longer leads");
        }
    }

    /** A group member has stopped responding to the leader, or responds again. Only the leader publishes this event. */
    record MemberAnswers(String member, boolean answers) implements GroupEvent {
        @Override
        public String text() {
            return member
                    + (answers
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
            return "the group has " + EventText.counted(members.size(), "member") + EventText.named(", added: ", added)
                    + EventText.named(", removed: ", removed);
        }
    }
}
