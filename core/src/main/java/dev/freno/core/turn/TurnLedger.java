package dev.freno.core.turn;

import dev.freno.core.turn.AppTurns.Turn;
import dev.freno.core.turn.TurnRule.Applied;
import dev.freno.core.turn.TurnRule.ChunkWeight;
import dev.freno.core.turn.TurnRule.Overshoot;
import dev.freno.core.turn.TurnRule.Target;
import dev.freno.core.turn.TurnRule.UsualDelay;
import dev.freno.core.turn.TurnRule.Window;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.ToDoubleFunction;

/**
 * Records the turns of one store from their grant until the replicas have applied them, and applies {@link TurnRule}.
 * The caller keeps the waiting workers, and grants a turn only if a plain check would be allowed.
 *
 * <p>Not thread-safe.
 */
public final class TurnLedger {
    /** The most workers whose turns are remembered. Beyond that, the oldest turn ends. */
    public static final int MAX_WORKERS = 10_000;

    /** The most turns in flight. Beyond that, the oldest ended turn counts as applied. */
    static final int MAX_IN_FLIGHT = 100_000;

    /** After this time without a turn in flight, the limits start small again, because the next job may have heavier chunks. */
    private static final double IDLE_SECONDS = 3;

    /** For how long after a worker had to wait the store counts as saturated. */
    private static final double SATURATED_SECONDS = 0.5;

    /** The lag threshold, in seconds, from which the reuse time is computed if a store has no replicas. */
    private static final double THRESHOLD_WITHOUT_REPLICAS = 1;

    private static final double NEVER = Double.NEGATIVE_INFINITY;

    /** The last turn of each worker that has not ended that turn itself, oldest first. */
    private final SequencedMap<String, Turn> openTurns = new LinkedHashMap<>();

    private final Deque<EndedTurn> unapplied = new ArrayDeque<>();
    /** The apps that have turns in flight or overdue. */
    private final Set<AppTurns> activeApps = new LinkedHashSet<>();

    private final PrimarySessions primary = new PrimarySessions();
    private Window storeWindow = Window.INITIAL;
    private UsualDelay usualDelay = UsualDelay.UNKNOWN;
    private long grantedTurns;
    private int running;
    private int appsInFlight;
    private boolean hasReplicas;
    private double latestLag;
    private double threshold;
    private Overshoot overshoot = Overshoot.NONE;
    private double grantedAt = NEVER;
    private double appliedAt = NEVER;
    private double drainUntil = NEVER;
    private double backlogUntil = NEVER;
    private double plainWriteAt = NEVER;
    private double windowFullAt = NEVER;
    private double normalPriorityWaitedAt = NEVER;

    /** An ended turn, and its place among the unapplied turns of its app and of the store at its end. */
    private record EndedTurn(Turn turn, double endedAt, double chunkTime, int placeInApp, int placeInStore) {
        double runTime() {
            return endedAt - turn.grantedAt();
        }
    }

    /** Returns what keeps a waiting worker of the app from a turn, and records that demand. */
    public TurnLimit requestRoom(AppTurns app, double now) {
        TurnLimit limit = findLimit(app, now);
        if (limit == TurnLimit.REPLICA) {
            windowFullAt = now;
        }
        if (limit == TurnLimit.REPLICA || limit == TurnLimit.PRIMARY) {
            recordActivity(app, now);
            app.activity = app.activity.waiting();
        }
        if (limit != TurnLimit.NONE && !app.isLowPriority) {
            normalPriorityWaitedAt = now;
        }
        return limit;
    }

    private TurnLimit findLimit(AppTurns app, double now) {
        if (app.isLowPriority && now - normalPriorityWaitedAt < SATURATED_SECONDS) {
            return TurnLimit.PRIORITY;
        }
        boolean storeHasRoom = appsInFlight < TurnRule.APPS_FOR_STORE_WINDOW || storeWindow.hasRoom(inFlight(), now);
        boolean hasRoom = app.window.hasRoom(weighTurnsInFlight(app), now) && storeHasRoom && now >= drainUntil;
        if (hasReplicas && !hasRoom && !mayMatchPlainWriters(app, now)) {
            return TurnLimit.REPLICA;
        }
        return app.running.isEmpty() || primary.requestRoom(running, now) ? TurnLimit.NONE : TurnLimit.PRIMARY;
    }

    /** Returns the app's turns in flight, each weighted by the mean chunk time of the app's unapplied turns. */
    private static double weighTurnsInFlight(AppTurns app) {
        int ended = app.inFlight - app.running.size();
        return ended > 0 ? app.inFlight * app.weight.weigh(app.unappliedChunkTime / ended) : app.inFlight;
    }

    /**
     * Returns whether the app gets an extra turn beyond its window. Each allowed plain check permits only one extra turn,
     * because gh-ost also polls while idle. Extra turns run one at a time. Silent workers may run several, because a
     * silent worker's turn lasts longer than its chunk.
     */
    private boolean mayMatchPlainWriters(AppTurns app, double now) {
        return !app.isLowPriority
                && (app.running.isEmpty() || !app.length.isKnown())
                && plainWriteAt > app.grantedAt
                && TurnRule.mayMatchPlainWriters(
                        inFlight() - app.running.size(), app.turnCost, overshoot, threshold, now);
    }

    /**
     * Starts a turn, for which {@link #requestRoom} has found no limit. Returns the turn's {@link TurnRule#reuseTime}.
     *
     * @param isUnlimited whether nothing has recently held the app back
     */
    public double grantTurn(AppTurns app, String worker, boolean isUnlimited, double now) {
        endTurn(worker, now);
        if (openTurns.size() >= MAX_WORKERS) {
            Turn oldest = openTurns.pollFirstEntry().getValue();
            stopRunning(oldest, now);
            oldest.app().overdue.remove(oldest);
        }
        recordActivity(app, now);
        if (app.inFlight == 0 && now - Math.max(app.grantedAt, app.appliedAt) > IDLE_SECONDS) {
            resetApp(app, now);
        }
        if (inFlight() == 0 && now - Math.max(grantedAt, appliedAt) > IDLE_SECONDS) {
            storeWindow = Window.INITIAL;
            usualDelay = UsualDelay.UNKNOWN;
            primary.resetLimit();
        }
        app.window = app.window.afterGrant(now);
        storeWindow = storeWindow.afterGrant(now);
        running++;
        addInFlight(app, 1);
        Turn turn = new Turn(app, ++grantedTurns, now, reuseTime(app, isUnlimited));
        app.running.add(turn);
        openTurns.put(worker, turn);
        activeApps.add(app);
        app.grantedAt = now;
        grantedAt = now;
        return turn.reuseTime();
    }

    private void recordActivity(AppTurns app, double now) {
        if (app.activity.resetsWindow(app.length, now)) {
            resetApp(app, now);
            boolean hasStorePaused = inFlight() == 0 && grantedAt == app.grantedAt;
            if (hasStorePaused) {
                usualDelay = UsualDelay.UNKNOWN;
            }
        }
        app.activity = app.activity.record(app.length, now);
    }

    /** Forgets what was learned from the chunks of the app's earlier job. */
    private void resetApp(AppTurns app, double now) {
        // The last turns of the earlier job would fill the small window until the new, longer timeout.
        while (!app.running.isEmpty()) {
            timeOutOldestTurn(app, now);
        }
        app.window = Window.INITIAL;
        app.weight = ChunkWeight.UNKNOWN;
        app.length = app.length.afterReset();
        app.turnCost = Double.POSITIVE_INFINITY;
        app.resetAt = now;
    }

    private double reuseTime(AppTurns app, boolean isUnlimited) {
        return app.length.limitReuse(
                hasReplicas
                        ? TurnRule.reuseTime(isUnlimited, running, latestLag, threshold)
                        : TurnRule.reuseTime(isUnlimited, running, 0, THRESHOLD_WITHOUT_REPLICAS));
    }

    /** Ends the worker's turn, if the worker has one. */
    public void endTurn(String worker, double now) {
        Turn turn = openTurns.remove(worker);
        if (turn == null) {
            return;
        }
        AppTurns app = turn.app();
        stopRunning(turn, now);
        recordActivity(app, now);
        app.length = app.length.afterEnd(now - turn.grantedAt());
        if (app.overdue.remove(turn)) {
            // The timeout came too early: the chunk may have committed only now, so the turn is in flight again.
            addInFlight(app, 1);
            awaitReplicas(turn, now);
        }
    }

    private void addInFlight(AppTurns app, int turns) {
        appsInFlight += Integer.signum(app.inFlight + turns) - Integer.signum(app.inFlight);
        app.inFlight += turns;
    }

    private void stopRunning(Turn turn, double now) {
        if (turn.app().running.remove(turn)) {
            running--;
            awaitReplicas(turn, now);
        }
    }

    private void awaitReplicas(Turn turn, double now) {
        AppTurns app = turn.app();
        double chunkTime = ChunkWeight.estimateChunkTime(now - turn.grantedAt(), turn.reuseTime(), threshold);
        if (app.overdue.contains(turn)) {
            // A timeout does not show a long chunk, because the worker may have exited.
            // If the worker ends the turn later, endTurn records the full time.
            chunkTime = Math.min(chunkTime, app.weight.provenChunkTime());
        }
        unapplied.add(new EndedTurn(turn, now, chunkTime, app.inFlight - app.running.size(), unapplied.size() + 1));
        app.unappliedChunkTime += chunkTime;
    }

    private void releaseTurn(EndedTurn ended) {
        addInFlight(ended.turn.app(), -1);
        ended.turn.app().unappliedChunkTime -= ended.chunkTime;
    }

    /** Ends the turns of workers that have been silent for too long. */
    public void expireTurns(double now) {
        for (AppTurns app : activeApps) {
            double timeout = now < backlogUntil ? app.length.timeoutWithBacklog(threshold) : app.length.timeout();
            while (!app.running.isEmpty() && now - app.running.getFirst().grantedAt() > timeout) {
                timeOutOldestTurn(app, now);
                app.length = app.length.afterTimeout();
            }
            while (!app.overdue.isEmpty() && now - app.overdue.getFirst().grantedAt() > app.length.longestChunkTime()) {
                app.overdue.removeFirst();
            }
        }
        while (unapplied.size() > MAX_IN_FLIGHT) {
            releaseTurn(unapplied.remove());
        }
        activeApps.removeIf(app -> app.inFlight == 0 && app.overdue.isEmpty());
    }

    private void timeOutOldestTurn(AppTurns app, double now) {
        app.overdue.add(app.running.getFirst());
        stopRunning(app.running.getFirst(), now);
    }

    /** Records that no replica is measured, so that only the primary limits the turns. */
    public void recordNoReplicas() {
        hasReplicas = false;
        unapplied.forEach(this::releaseTurn);
        unapplied.clear();
    }

    /**
     * Releases the turns that the replicas have applied, and adjusts the windows.
     *
     * @param lag the replicas have applied everything that was written until this long ago
     * @param lagThreshold positive
     */
    public void recordLag(double lag, double lagThreshold, double now) {
        hasReplicas = true;
        latestLag = lag;
        threshold = lagThreshold;
        overshoot = overshoot.record(lag, inFlight(), threshold, now);
        List<EndedTurn> applied = new ArrayList<>();
        while (!unapplied.isEmpty() && unapplied.element().endedAt < now - lag) {
            applied.add(unapplied.remove());
        }
        if (!applied.isEmpty()) {
            recordDelay(now - applied.getLast().endedAt, now);
            adjustWindows(applied, now);
        }
        if (unapplied.isEmpty()) {
            drainUntil = Math.min(drainUntil, now + TurnRule.MAX_IDLE_PAUSE);
        }
    }

    private void recordDelay(double delay, double now) {
        UsualDelay before = usualDelay;
        usualDelay = before.record(delay, threshold, now);
        if (new Target(usualDelay.seconds(), threshold, 0).showsBacklog(delay)) {
            backlogUntil = now + TurnRule.BACKLOG_MEMORY * threshold;
        }
        if (usualDelay.isClearlyAbove(before, threshold)) {
            activeApps.forEach(app -> app.window = app.window.forgetBacklog());
        }
        if (usualDelay.period() != before.period() && now - windowFullAt < SATURATED_SECONDS) {
            drainUntil = now + usualDelay.drainTime(delay, threshold);
        }
    }

    private void adjustWindows(List<EndedTurn> applied, double now) {
        appliedAt = now;
        int inFlight = inFlight() + applied.size();
        double usualWorkPerTurn = averageWorkPerTurn();
        ToDoubleFunction<AppTurns> workInFlight = app -> app.inFlight * app.length.workPerTurn(usualWorkPerTurn);
        double averageWork = activeApps.stream().mapToDouble(workInFlight).sum() / appsInFlight;
        Map<AppTurns, List<EndedTurn>> byApp = new LinkedHashMap<>();
        applied.forEach(ended ->
                byApp.computeIfAbsent(ended.turn.app(), _ -> new ArrayList<>()).add(ended));
        byApp.forEach((app, turns) -> {
            List<EndedTurn> ofPresentJob = turns.stream()
                    .filter(ended -> ended.turn.grantedAt() >= app.resetAt)
                    .toList();
            if (!ofPresentJob.isEmpty()) {
                double headroom =
                        TurnRule.headroomOfApp(app.isLowPriority, workInFlight.applyAsDouble(app), averageWork);
                adjustWindow(app, ofPresentJob, new Target(usualDelay.seconds(), threshold, headroom), now);
            }
            app.appliedAt = now;
            turns.forEach(this::releaseTurn);
        });
        Target target = new Target(usualDelay.seconds(), threshold, TurnRule.STORE_HEADROOM);
        storeWindow = storeWindow.adjust(measure(applied, inFlight, applied.getLast().placeInStore, now), target, now);
    }

    /**
     * Returns the mean work per turn of the apps whose workers end their turns, which is assumed for the other apps.
     * If all workers are silent, all apps get the same value, which cancels out.
     */
    private double averageWorkPerTurn() {
        return activeApps.stream()
                .filter(app -> app.length.isKnown())
                .mapToDouble(app -> app.length.workPerTurn(0))
                .average()
                .orElse(1);
    }

    private void adjustWindow(AppTurns app, List<EndedTurn> turns, Target target, double now) {
        Applied measured = measure(turns, app.inFlight, turns.getLast().placeInApp, now);
        double chunkTime = turns.stream().mapToDouble(EndedTurn::chunkTime).sum() / turns.size();
        app.weight = app.weight.afterApplied(
                chunkTime, turns.size() / app.window.size(), measured.delay() <= target.delay());
        app.window = app.window.adjust(measured, target, now);
        app.turnCost = TurnRule.estimateTurnCost(app.turnCost, measured);
        app.activity =
                app.activity.afterProbe(usualDelay.seconds(), turns.getLast().endedAt - turns.getFirst().endedAt);
    }

    private static Applied measure(List<EndedTurn> turns, int inFlight, int queued, double now) {
        EndedTurn last = turns.getLast();
        boolean isSilent = !last.turn.app().length.isKnown();
        return new Applied(turns.size(), inFlight, queued, last.runTime(), now - last.endedAt, isSilent);
    }

    /** Records that a check without a turn was allowed, whose client may now be writing. */
    public void recordPlainWrite(double now) {
        plainWriteAt = now;
    }

    /** Returns how many of the primary's active sessions may be running chunks. */
    public int possibleChunks() {
        return running + activeApps.stream().mapToInt(app -> app.overdue.size()).sum();
    }

    /**
     * Records a count of the primary's active sessions.
     *
     * @param chunksBefore the {@link #possibleChunks} when the query was sent
     */
    public void recordActiveSessions(int sessions, int chunksBefore, double now) {
        boolean isAtFloor = activeApps.stream().allMatch(app -> app.running.size() + app.overdue.size() <= 1);
        int ofApplication = Math.max(0, sessions - Math.max(chunksBefore, possibleChunks()));
        primary.recordSessions(ofApplication, running, isAtFloor, now);
    }

    /** Returns the number of turns that run, or that the replicas have not yet applied. */
    public int inFlight() {
        return running + unapplied.size();
    }
}
