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
     * A configuration reload clears the host discovery failures of changed stores, except for failures more recent than
     * this. The reloaded store can report its failure just before the reload event arrives, and that failure must not
     * be lost.
     */
    private static final Duration RELOAD_GRACE = Duration.ofSeconds(1);

    private final Webhooks.SharedContext context;
    private final Worker worker;
    private final WebhookOutbox outbox;

    /**
     * The failures that have begun and not yet ended, keyed by what is failing: a store, a host, a store's host
     * discovery or a freno node. The webhook is notified once a failure has lasted for {@code AfterSeconds}.
     */
    private final Map<Object, Problem> problems = new LinkedHashMap<>();

    private volatile WebhookSettings settings;
    private @Nullable Moment withoutLeaderSince;
    private boolean isLackOfLeaderReported;

    /**
     * A failure that has begun and not yet ended, such as an unreachable replica. {@code isDue} is set once it has
     * lasted for {@code AfterSeconds}, when the leader notifies the webhook.
     */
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
                // The store allows writes again. If it refused them for AfterSeconds or longer, notify the webhook even
                // if this node did not see the refusal begin, because a previous leader may have reported the
                // beginning.
                endProblem(details.store(), event, entry, details.refusedFor().compareTo(settings.after()) >= 0);
            }
            case Event.SilentWriter details -> {
                // A database account that writes heavily without sending checks is reported once. Its delay
                // (AfterSeconds) counts from when the store began to refuse writes, so it is reported together with
                // that refusal or later.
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
                // After a configuration reload, forget the failures of removed stores. Keep the failures of a changed
                // store and its hosts, because no new event is published if they continue. The exception is host
                // discovery, which publishes its failure again after a reload.
                problems.values()
                        .removeIf(problem -> concernsAnyOf(details.removed(), problem)
                                || (problem.event instanceof Event.HostSourceFails
                                        && concernsAnyOf(details.changed(), problem)
                                        && at.nanos() - problem.lastSeen.nanos() >= RELOAD_GRACE.toNanos()));
                reportEvent(event, entry);
            }
            // When leadership changes, forget the failures of stores and freno nodes: only the leader monitors them,
            // and the new leader publishes them again. Failures of hosts and host discovery are kept, because every
            // node monitors those.
            case Event.LeadershipChanged _ ->
                problems.values()
                        .removeIf(problem ->
                                problem.event instanceof Event.StoreEvent || problem.event instanceof Event.GroupEvent);
            // Do not notify the webhook when freno merely slows down or resumes the probing of a store that no client
            // checks.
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

    /**
     * Stops tracking a failure that has ended, and notifies the webhook of the recovery if the failure lasted for
     * {@code AfterSeconds}.
     *
     * @param wasLong whether the event itself shows that the problem lasted long enough to be reported
     */
    private void endProblem(Object problemKey, Event event, Entry entry, boolean wasLong) {
        Problem problem = problems.remove(problemKey);
        if (wasLong || (problem != null && problem.isDue)) {
            reportEvent(event, entry);
        }
    }

    /**
     * Notifies the webhook of the failures that have now lasted for {@code AfterSeconds}. While the freno group has no
     * leader, the notifications are postponed.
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
     * Prevents notifications about failures that may have ended without a recovery event: a failing host or metric may
     * have been removed, and a store that is rarely probed because no client checks it may have recovered unnoticed.
     */
    private void reconcileWithStores(Moment now) {
        Map<StoreKey, StoreReport> reports = new HashMap<>();
        problems.forEach((problemKey, problem) -> {
            StoreKey store = problem.event.store();
            StoreReport report = store == null ? null : reports.computeIfAbsent(store, context.reports());
            if (report == null) {
                // There is no store state to compare with: the failure concerns a freno node, or a store that is not
                // served yet.
                return;
            }
            boolean isGone = problem.event instanceof Event.HostFails details && !isStillFailing(details, report);
            if (isGone || (problem.event instanceof Event.StoreEvent && report.dormant())) {
                problem.since = now;
            }
            if (isGone) {
                // Forget the host's failure only after the queued events have been handled. If the host's recovery
                // event is among them, the webhook must still be notified of the recovery.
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
     * Notifies the webhook when this node has been without a leader for too long, and when it has a leader again. Each
     * node sends this notification itself, because it cannot find out whether the other nodes have a leader.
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
        // Wait a few seconds before reporting a missing leader even if AfterSeconds is 0, because a normal leader
        // election takes a second or two.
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
     * Queues a webhook message about losing or regaining the leader. No event exists for this message, so it gets an
     * artificial event id that ends in 0, whereas real events are numbered from 1.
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
     * Returns the text "By alice. Reason: ..." for an operator's command, or an empty string for other events. The text
     * is appended to the webhook message, because chats do not display the event's JSON fields.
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
     * Returns whether an event occurs on this node only, such as a refused login, a configuration reload or a received
     * command. Even a follower sends such events to the webhook, because the leader does not see them.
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
