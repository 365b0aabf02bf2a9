package dev.freno.server.features.webhooks;

import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.store.StoreKey;
import dev.freno.core.time.Moment;
import dev.freno.server.events.Entry;
import dev.freno.server.events.Event;
import dev.freno.server.events.Event.Topic;
import dev.freno.server.events.EventText;
import dev.freno.server.features.webhooks.Webhooks.Leader;
import dev.freno.server.net.Worker;
import dev.freno.server.stores.report.StoreReport;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Decides what one receiver gets: a problem when it has lasted for the configured time, and then its end; all else at once. Of the nodes of a
 * group, the one that leads reports. All is done on a thread of its own but {@link #publish}, {@link #apply} and {@link #close}.
 */
final class Webhook implements AutoCloseable {
    /** How many events may wait to be looked at. */
    static final int MAX_EVENTS = 10_000;

    /** The source of a changed store may publish a failure before the reload is published, but no longer before than this. */
    private static final Duration JUST_SEEN = Duration.ofSeconds(1);

    private final Webhooks.Parts parts;
    private final Worker worker;
    private final Outbox outbox;

    /** By what fails. */
    private final Map<Object, Problem> problems = new LinkedHashMap<>();

    private volatile WebhookSettings settings;
    private @Nullable Moment withoutLeaderSince;
    private boolean isLackOfLeaderReported;

    /** Something that fails, and whether it has lasted for long enough: then this node or another one has reported it. */
    private static final class Problem {
        private final Event event;
        private final Entry entry;
        private Moment since;
        private Moment lastSeen;
        private boolean isDue;

        private Problem(Event event, Entry entry, Moment since) {
            this.event = event;
            this.entry = entry;
            this.since = since;
            this.lastSeen = since;
        }
    }

    Webhook(WebhookSettings settings, Webhooks.Parts parts) {
        this.settings = settings;
        this.parts = parts;
        this.worker = new Worker("freno-webhook-" + settings.name(), parts.moments());
        this.outbox = new Outbox(settings, worker, parts);
        worker.repeatAfter(parts.pace().look(), this::look);
    }

    /** Has these settings from now on. */
    void apply(WebhookSettings latest) {
        if (!latest.equals(settings)) {
            settings = latest;
            worker.execute(() -> outbox.apply(latest));
        }
    }

    void publish(Event event, Entry entry) {
        boolean removes = event instanceof Event.ConfigurationReloaded || event instanceof Event.LeadershipChanged;
        if ((wants(event) || removes) && worker.waiting() < MAX_EVENTS) {
            Moment now = parts.moments().now();
            worker.execute(() -> accept(event, entry, now));
        }
    }

    private boolean wants(Event event) {
        return wants(event.topic());
    }

    private boolean wants(Topic topic) {
        return settings.topics().contains(topic.name().toLowerCase(Locale.ROOT));
    }

    private void accept(Event event, Entry entry, Moment at) {
        switch (event) {
            case Event.StoreRefuses it -> begin(it.store(), event, entry, at);
            case Event.StoreTakes it -> {
                problems.values()
                        .removeIf(problem -> problem.event instanceof Event.SilentWriter writer
                                && writer.store().equals(it.store()));
                // A leader before this one may have reported the refusal.
                end(it.store(), event, entry, it.refusedFor().compareTo(settings.after()) >= 0);
            }
            case Event.SilentWriter it -> {
                // It belongs to the refusal, and is reported with that or after it, once.
                Problem refusal = problems.get(it.store());
                Moment since = refusal == null ? at : refusal.since;
                problems.putIfAbsent(List.of(it.store(), "writer", it.account()), new Problem(event, entry, since));
            }
            case Event.HostFails it -> begin(List.of(it.store(), it.host(), it.metric()), event, entry, at);
            case Event.HostIsBack it -> end(List.of(it.store(), it.host(), it.metric()), event, entry, false);
            case Event.HostSourceFails it -> begin(List.of(it.store()), event, entry, at);
            case Event.HostSourceIsBack it -> end(List.of(it.store()), event, entry, false);
            case Event.MemberAnswers it -> {
                if (it.answers()) {
                    end(it.member(), event, entry, false);
                } else {
                    begin(it.member(), event, entry, at);
                }
            }
            case Event.MembersChanged it -> {
                it.removed().forEach(problems::remove);
                report(event, entry);
            }
            case Event.ConfigurationReloaded it -> {
                // A changed store and its hosts go on failing without another event. A source publishes it again.
                problems.values()
                        .removeIf(problem -> isAmong(it.removed(), problem)
                                || (problem.event instanceof Event.HostSourceFails
                                        && isAmong(it.changed(), problem)
                                        && at.nanos() - problem.lastSeen.nanos() >= JUST_SEEN.toNanos()));
                report(event, entry);
            }
            // Only the leader watches stores and members, and a new one publishes again what fails. Hosts and their
            // sources are always watched.
            case Event.LeadershipChanged _ ->
                problems.values()
                        .removeIf(problem ->
                                problem.event instanceof Event.StoreEvent || problem.event instanceof Event.GroupEvent);
            // Nobody has to get up for these.
            case Event.StoreDormant _, Event.StoreAwake _ -> {}
            default -> report(event, entry);
        }
    }

    private static boolean isAmong(List<StoreKey> stores, Problem problem) {
        return problem.event.store() != null && stores.contains(problem.event.store());
    }

    private void begin(Object what, Event event, Entry entry, Moment at) {
        problems.computeIfAbsent(what, _ -> new Problem(event, entry, at)).lastSeen = at;
        if (settings.after().isZero()) {
            look();
        }
    }

    /** @param wasLong whether it is known to have lasted for long enough to be reported */
    private void end(Object what, Event event, Entry entry, boolean wasLong) {
        Problem problem = problems.remove(what);
        if (wasLong || (problem != null && problem.isDue)) {
            report(event, entry);
        }
    }

    /** Reports what has lasted for long enough by now. While no node leads, it waits for the next leader. */
    private void look() {
        Moment now = parts.moments().now();
        Leader leader = parts.leader().get();
        lookForLeader(leader, now);
        followStores(now);
        for (Problem problem : leader == Leader.NOBODY ? List.<Problem>of() : List.copyOf(problems.values())) {
            Duration lasted = Duration.ofNanos(now.nanos() - problem.since.nanos());
            if (!problem.isDue && lasted.compareTo(settings.after()) >= 0) {
                problem.isDue = true;
                if (leader == Leader.HERE && wants(problem.event)) {
                    outbox.add(
                            problem.entry,
                            settings.after().isZero() || problem.event instanceof Event.SilentWriter
                                    ? ""
                                    : " This has lasted for " + EventText.time(lasted) + ".");
                }
            }
        }
    }

    /** Problems can end without an event: a dormant store may have recovered, and a host or its metric may be gone. */
    private void followStores(Moment now) {
        Map<StoreKey, StoreReport> reports = new HashMap<>();
        problems.forEach((what, problem) -> {
            StoreKey store = problem.event.store();
            StoreReport report = store == null ? null : reports.computeIfAbsent(store, parts.reports());
            if (report == null) {
                return; // about the group, or about a store that is not served yet
            }
            boolean isGone = problem.event instanceof Event.HostFails it && !fails(it, report);
            if (isGone || (problem.event instanceof Event.StoreEvent && report.dormant())) {
                problem.since = now;
            }
            if (isGone) {
                // Later, because the event that the host is back may be waiting to be handled.
                worker.execute(() -> problems.remove(what, problem));
            }
        });
    }

    private static boolean fails(Event.HostFails it, StoreReport report) {
        return report.state().spec().metrics().stream()
                .anyMatch(metric ->
                        metric.name().equals(it.metric()) && report.failsSinceNanos(metric, it.host()) != null);
    }

    /** Each node that sees no leader reports that. It does not know whether the others have one. */
    private void lookForLeader(Leader leader, Moment now) {
        if (leader != Leader.NOBODY) {
            if (isLackOfLeaderReported) {
                reportOfGroup(parts.node() + " sees a leader again.", now);
            }
            withoutLeaderSince = null;
            isLackOfLeaderReported = false;
            return;
        }
        Moment since = withoutLeaderSince == null ? now : withoutLeaderSince;
        withoutLeaderSince = since;
        Duration lasted = Duration.ofNanos(now.nanos() - since.nanos());
        // An election takes a second or two.
        boolean isLong = lasted.compareTo(settings.after()) >= 0
                && lasted.compareTo(parts.pace().collect()) >= 0;
        if (isLong && !isLackOfLeaderReported && wants(Topic.GROUP)) {
            isLackOfLeaderReported = true;
            reportOfGroup(
                    parts.node()
                            + " sees no leader, so it allows no writes. If the other nodes see none either, no app may"
                            + " write to any store.",
                    now);
        }
    }

    /** Those are no events of the node, whose numbers begin with 1. */
    private void reportOfGroup(String text, Moment at) {
        String id = Long.toString(at.epochMillis(), Character.MAX_RADIX) + "-0";
        outbox.add(new Entry(id, at.epochMillis(), Event.Kind.GROUP, Topic.GROUP, text, parts.node()), "");
    }

    /** Reports an event unless the leader does. */
    private void report(Event event, Entry entry) {
        boolean leadsElsewhere = parts.leader().get() == Leader.ELSEWHERE;
        if (wants(event) && (!leadsElsewhere || isOfOneNode(event))) {
            outbox.add(entry, origin(event) + (leadsElsewhere ? " Reported by " + parts.node() + "." : ""));
        }
    }

    /** Chats show only the sentences, and not who set a rule and why, which the event has beside its own. */
    private static String origin(Event event) {
        if (!(event instanceof Event.RuleCommanded commanded)) {
            return "";
        }
        RuleOrigin origin = commanded.command().origin();
        String who = origin.who() == null ? origin.from() : origin.who();
        String reason = origin.reason();
        return (who == null ? "" : " By " + who + ".")
                + (reason == null ? "" : " Reason: " + reason + (reason.endsWith(".") ? "" : "."));
    }

    /** Whether no other node of the group knows of it: each has its own configuration and logins. */
    private static boolean isOfOneNode(Event event) {
        return event instanceof Event.AccessEvent
                || event instanceof Event.ConfigurationEvent
                || event instanceof Event.RuleCommanded;
    }

    /** Gives up what waits. */
    @Override
    public void close() {
        outbox.close();
        worker.close(Duration.ZERO);
    }
}
