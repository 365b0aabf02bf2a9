package dev.freno.server.features.webhooks;

import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.store.StoreKey;
import dev.freno.core.time.Moment;
import dev.freno.server.events.Entry;
import dev.freno.server.events.Event;
import dev.freno.server.events.Event.Topic;
import dev.freno.server.events.EventText;
import dev.freno.server.features.webhooks.Webhooks.LeaderLocation;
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
 * Decides which events are sent to one webhook. A problem is reported once it has lasted for {@code AfterSeconds}, and
 * then its end is reported too. Other events are reported at once. In a group, the leader sends the reports. Everything
 * except {@link #publish}, {@link #apply} and {@link #close} runs on the webhook's own thread.
 */
final class Webhook implements AutoCloseable {
    /** Maximum number of events queued for the webhook's thread; further events are dropped. */
    static final int MAX_EVENTS = 10_000;

    /**
     * After a reload, a changed store's host discovery can report a failure before the reload event arrives. A failure
     * this recent is therefore kept.
     */
    private static final Duration RELOAD_GRACE = Duration.ofSeconds(1);

    private final Webhooks.SharedContext context;
    private final Worker worker;
    private final WebhookOutbox outbox;

    /** The ongoing problems, keyed by the failing store, host, host discovery or group member. */
    private final Map<Object, Problem> problems = new LinkedHashMap<>();

    private volatile WebhookSettings settings;
    private @Nullable Moment withoutLeaderSince;
    private boolean isLackOfLeaderReported;

    /** An ongoing failure, and whether it has lasted long enough to have been reported by this node or the leader. */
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

    Webhook(WebhookSettings settings, Webhooks.SharedContext context) {
        this.settings = settings;
        this.context = context;
        this.worker = new Worker("freno-webhook-" + settings.name(), context.moments());
        this.outbox = new WebhookOutbox(settings, worker, context);
        worker.repeatAfter(context.timing().checkInterval(), this::reportDueProblems);
    }

    /** Applies the webhook's settings after a configuration reload. */
    void apply(WebhookSettings latest) {
        if (!latest.equals(settings)) {
            settings = latest;
            worker.execute(() -> outbox.apply(latest));
        }
    }

    void publish(Event event, Entry entry) {
        boolean removes = event instanceof Event.ConfigurationReloaded || event instanceof Event.LeadershipChanged;
        if ((isSubscribedTo(event) || removes) && worker.waiting() < MAX_EVENTS) {
            Moment now = context.moments().now();
            worker.execute(() -> handleEvent(event, entry, now));
        }
    }

    private boolean isSubscribedTo(Event event) {
        return isSubscribedTo(event.topic());
    }

    private boolean isSubscribedTo(Topic topic) {
        return settings.topics().contains(topic.name().toLowerCase(Locale.ROOT));
    }

    private void handleEvent(Event event, Entry entry, Moment at) {
        switch (event) {
            case Event.StoreRefuses details -> beginProblem(details.store(), event, entry, at);
            case Event.StoreTakes details -> {
                problems.values()
                        .removeIf(problem -> problem.event instanceof Event.SilentWriter writer
                                && writer.store().equals(details.store()));
                // Report the end of a long refusal even without a record of its start, which a previous leader may have
                // reported.
                endProblem(details.store(), event, entry, details.refusedFor().compareTo(settings.after()) >= 0);
            }
            case Event.SilentWriter details -> {
                // An account that writes without checking is reported once, together with the store's refusal or after
                // it.
                Problem refusal = problems.get(details.store());
                Moment since = refusal == null ? at : refusal.since;
                problems.putIfAbsent(
                        List.of(details.store(), "writer", details.account()), new Problem(event, entry, since));
            }
            case Event.HostFails details ->
                beginProblem(List.of(details.store(), details.host(), details.metric()), event, entry, at);
            case Event.HostIsBack details ->
                endProblem(List.of(details.store(), details.host(), details.metric()), event, entry, false);
            case Event.HostSourceFails details -> beginProblem(List.of(details.store()), event, entry, at);
            case Event.HostSourceIsBack details -> endProblem(List.of(details.store()), event, entry, false);
            case Event.MemberAnswers details -> {
                if (details.answers()) {
                    endProblem(details.member(), event, entry, false);
                } else {
                    beginProblem(details.member(), event, entry, at);
                }
            }
            case Event.MembersChanged details -> {
                details.removed().forEach(problems::remove);
                reportEvent(event, entry);
            }
            case Event.ConfigurationReloaded details -> {
                // Keep the problems of a changed store and its hosts, which continue without a new event. Only host
                // discovery publishes its failure again.
                problems.values()
                        .removeIf(problem -> concernsAnyOf(details.removed(), problem)
                                || (problem.event instanceof Event.HostSourceFails
                                        && concernsAnyOf(details.changed(), problem)
                                        && at.nanos() - problem.lastSeen.nanos() >= RELOAD_GRACE.toNanos()));
                reportEvent(event, entry);
            }
            // Only the leader monitors stores and group members, and a new leader publishes their failures again. Hosts
            // and host discovery are monitored on every node, so their problems are kept.
            case Event.LeadershipChanged _ ->
                problems.values()
                        .removeIf(problem ->
                                problem.event instanceof Event.StoreEvent || problem.event instanceof Event.GroupEvent);
            // A store that becomes dormant or wakes up is not worth a notification.
            case Event.StoreDormant _, Event.StoreAwake _ -> {}
            default -> reportEvent(event, entry);
        }
    }

    private static boolean concernsAnyOf(List<StoreKey> stores, Problem problem) {
        return problem.event.store() != null && stores.contains(problem.event.store());
    }

    private void beginProblem(Object problemKey, Event event, Entry entry, Moment at) {
        problems.computeIfAbsent(problemKey, _ -> new Problem(event, entry, at)).lastSeen = at;
        if (settings.after().isZero()) {
            reportDueProblems();
        }
    }

    /** @param wasLong whether the event itself shows that the problem lasted long enough to be reported */
    private void endProblem(Object problemKey, Event event, Entry entry, boolean wasLong) {
        Problem problem = problems.remove(problemKey);
        if (wasLong || (problem != null && problem.isDue)) {
            reportEvent(event, entry);
        }
    }

    /**
     * Reports the problems that have now lasted for {@code AfterSeconds}. While the group has no leader, the reports
     * are postponed.
     */
    private void reportDueProblems() {
        Moment now = context.moments().now();
        LeaderLocation leader = context.leader().get();
        reportLeaderLoss(leader, now);
        reconcileWithStores(now);
        for (Problem problem : leader == LeaderLocation.NOBODY ? List.<Problem>of() : List.copyOf(problems.values())) {
            Duration lasted = Duration.ofNanos(now.nanos() - problem.since.nanos());
            if (!problem.isDue && lasted.compareTo(settings.after()) >= 0) {
                problem.isDue = true;
                if (leader == LeaderLocation.HERE && isSubscribedTo(problem.event)) {
                    outbox.add(
                            problem.entry,
                            settings.after().isZero() || problem.event instanceof Event.SilentWriter
                                    ? ""
                                    : " This has lasted for " + EventText.time(lasted) + ".");
                }
            }
        }
    }

    /**
     * Handles problems that can end without an event: a dormant store may have recovered, and a host or metric may have
     * been removed.
     */
    private void reconcileWithStores(Moment now) {
        Map<StoreKey, StoreReport> reports = new HashMap<>();
        problems.forEach((problemKey, problem) -> {
            StoreKey store = problem.event.store();
            StoreReport report = store == null ? null : reports.computeIfAbsent(store, context.reports());
            if (report == null) {
                return; // the problem concerns the group, or a store that is not served yet
            }
            boolean isGone = problem.event instanceof Event.HostFails details && !isStillFailing(details, report);
            if (isGone || (problem.event instanceof Event.StoreEvent && report.dormant())) {
                problem.since = now;
            }
            if (isGone) {
                // Remove the problem later, because the host's recovery event may still be in the queue.
                worker.execute(() -> problems.remove(problemKey, problem));
            }
        });
    }

    private static boolean isStillFailing(Event.HostFails details, StoreReport report) {
        return report.state().spec().metrics().stream()
                .anyMatch(metric -> metric.name().equals(details.metric())
                        && report.failsSinceNanos(metric, details.host()) != null);
    }

    /**
     * Reports that this node sees no leader, or sees one again. Every node reports this itself, because it cannot find
     * out whether the other nodes have a leader.
     */
    private void reportLeaderLoss(LeaderLocation leader, Moment now) {
        if (leader != LeaderLocation.NOBODY) {
            if (isLackOfLeaderReported) {
                queueGroupMessage(context.node() + " sees a leader again.", now);
            }
            withoutLeaderSince = null;
            isLackOfLeaderReported = false;
            return;
        }
        Moment since = withoutLeaderSince == null ? now : withoutLeaderSince;
        withoutLeaderSince = since;
        Duration lasted = Duration.ofNanos(now.nanos() - since.nanos());
        // Wait a few seconds even if AfterSeconds is 0, because a normal election takes a second or two.
        boolean isLong = lasted.compareTo(settings.after()) >= 0
                && lasted.compareTo(context.timing().collect()) >= 0;
        if (isLong && !isLackOfLeaderReported && isSubscribedTo(Topic.GROUP)) {
            isLackOfLeaderReported = true;
            queueGroupMessage(
                    context.node()
                            + " sees no leader, so it allows no writes. If the other nodes see none either, no app may"
                            + " write to any store.",
                    now);
        }
    }

    /**
     * Queues a message about the group that has no node event behind it. Its id ends in 0, because real events are
     * numbered from 1.
     */
    private void queueGroupMessage(String text, Moment at) {
        String id = Long.toString(at.epochMillis(), Character.MAX_RADIX) + "-0";
        outbox.add(new Entry(id, at.epochMillis(), Event.Kind.GROUP, Topic.GROUP, text, context.node()), "");
    }

    /** Queues an event for the webhook, unless another node is the leader and reports the event itself. */
    private void reportEvent(Event event, Entry entry) {
        boolean leadsElsewhere = context.leader().get() == LeaderLocation.ELSEWHERE;
        if (isSubscribedTo(event) && (!leadsElsewhere || isLocalEvent(event))) {
            outbox.add(entry, describeOrigin(event) + (leadsElsewhere ? " Reported by " + context.node() + "." : ""));
        }
    }

    /**
     * Returns sentences with the author and reason of a rule command, because chats show only the text and not the
     * event's fields.
     */
    private static String describeOrigin(Event event) {
        if (!(event instanceof Event.RuleCommanded commanded)) {
            return "";
        }
        RuleOrigin origin = commanded.command().origin();
        String who = origin.who() == null ? origin.from() : origin.who();
        String reason = origin.reason();
        return (who == null ? "" : " By " + who + ".")
                + (reason == null ? "" : " Reason: " + reason + (reason.endsWith(".") ? "" : "."));
    }

    /**
     * Returns whether only this node publishes the event, as for its own logins, configuration and received commands.
     */
    private static boolean isLocalEvent(Event event) {
        return event instanceof Event.AccessEvent
                || event instanceof Event.ConfigurationEvent
                || event instanceof Event.RuleCommanded;
    }

    /** Stops the webhook, and discards unsent events. */
    @Override
    public void close() {
        outbox.close();
        worker.close(Duration.ZERO);
    }
}
