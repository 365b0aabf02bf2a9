package dev.freno.core.turn;

import dev.freno.core.primary.Count;
import dev.freno.core.primary.Demand;
import dev.freno.core.primary.PrimaryGate;
import dev.freno.core.turn.AppTurns.Turn;
import dev.freno.core.turn.Window.Applied;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;

/**
 * Records the turns of one store from their grant until the replicas have applied them, and finds what limits an app.
 * The caller keeps the waiting workers, and grants a turn only if the store is within its thresholds.
 *
 * <p>Not thread-safe.
 */
public final class TurnLedger {
    /** The most workers whose turns are remembered. Beyond that, the oldest turn ends. */
    public static final int MAX_WORKERS = 10_000;

    /** The most turns in flight. Beyond that, the oldest ended turn counts as applied. */
    static final int MAX_IN_FLIGHT = 100_000;

    /** With fewer apps in flight, the store's window does not apply, so the long turns of one app delay no other app. */
    private static final int APPS_FOR_STORE_WINDOW = 4;

    /** For how long after a worker had to wait the store counts as saturated. */
    private static final double SATURATED_SECONDS = 0.5;

    /** The last turn of each worker that has not ended that turn itself, oldest first. */
    private final SequencedMap<String, Turn> openTurns = new LinkedHashMap<>();

    private final Deque<EndedTurn> unapplied = new ArrayDeque<>();
    private final Set<AppTurns> appsInFlight = new LinkedHashSet<>();
    private final ReplicaModel replicas = new ReplicaModel();
    private final PrimaryGate primary = new PrimaryGate();
    private final PlainWriters plainWriters = new PlainWriters();
    private final SilentChunks silentChunks = new SilentChunks();
    private Window storeWindow = new Window();

    private boolean isPrimaryLimiting = true;
    private int running;
    private double waitedForReplicasAt = Double.NEGATIVE_INFINITY;
    private TurnLimit normalPriorityLimit = TurnLimit.NONE;
    private double normalPriorityWaitedAt = Double.NEGATIVE_INFINITY;

    /** An ended turn, and its place among the unapplied turns of its app and of the store at its end. */
    private record EndedTurn(Turn turn, double endedAt, double chunkTime, int placeInApp, int placeInStore) {
        double workTime() {
            return Math.min(endedAt - turn.grantedAt(), turn.reuseTime()) + chunkTime;
        }
    }

    /** Records that a worker has begun to wait for a turn. */
    public void recordArrival(AppTurns app, double now) {
        if (app.timeout.mayEndTurnsEarly(now)) {
            silentChunks.recordArrival();
        }
    }

    /** Records how many workers of all apps wait for a turn, because several workers need frequent counts of the sessions. */
    public void recordWaitingWorkers(int waiting, double now) {
        primary.recordWorkers(waiting + running, now);
    }

    /** Returns what keeps a waiting worker of the app from a turn, and records that demand. */
    public TurnLimit requestRoom(AppTurns app, double now) {
        if (app.mayBeNewJob(replicas.usualDelay(), now)) {
            resetApp(app, now);
        }
        TurnLimit limit = findLimit(app, now);
        app.activeAt = now;
        app.isWaiting = limit != TurnLimit.NONE;
        if (limit == TurnLimit.REPLICA) {
            waitedForReplicasAt = now;
        }
        if (app.isWaiting && !app.isLowPriority) {
            normalPriorityWaitedAt = now;
            normalPriorityLimit = limit;
        }
        return limit;
    }

    /**
     * Returns whether a refusal by {@link #requestRoom} should shorten the reuse of the app's next turns. A routine pause
     * must not, because shorter turns are more numerous, and so first fill the app's window and then inflate it.
     */
    public boolean shortensReuse(TurnLimit limit) {
        return limit != TurnLimit.PRIMARY || !primary.isLookingForHiddenQueue();
    }

    private TurnLimit findLimit(AppTurns app, double now) {
        // A job of low priority shares the primary's floor, because it may hold the lock that keeps the primary full.
        boolean sharesFloor = normalPriorityLimit == TurnLimit.PRIMARY && primary.isFloorDue(app.running.size(), now);
        if (app.isLowPriority && !sharesFloor && now - normalPriorityWaitedAt < SATURATED_SECONDS) {
            return TurnLimit.PRIORITY;
        }
        boolean hasRoom = replicas.hasRoom(now)
                && app.window.hasRoom(app.inFlight(), app.meanUnappliedChunkTime(), now)
                && (appsInFlight.size() < APPS_FOR_STORE_WINDOW || storeWindow.hasRoom(inFlight(), 0, now));
        if (replicas.isMeasured() && !hasRoom && !plainWriters.permitsExtraTurn(app, inFlight(), now)) {
            return TurnLimit.REPLICA;
        }
        Demand demand = new Demand(app.trial, app.running.size(), app.timeout.isLenient(now), running);
        return !isPrimaryLimiting || primary.requestRoom(demand, now) ? TurnLimit.NONE : TurnLimit.PRIMARY;
    }

    /** Forgets what was learned from the chunks of the app's earlier job. */
    private void resetApp(AppTurns app, double now) {
        List.copyOf(app.running).forEach(turn -> stopRunning(turn, now));
        app.reset(now);
        replicas.forgetUsualDelayIfIdle(inFlight() == 0 && now - app.activeAt > AppTurns.IDLE_SECONDS, now);
        if (inFlight() == app.inFlight() && now - app.grantedAt > AppTurns.IDLE_SECONDS) {
            storeWindow = new Window();
            primary.forgetLimit();
        }
    }

    /**
     * Starts a turn, for which {@link #requestRoom} has found no limit. Returns for how long the worker may start further
     * chunks without asking again.
     *
     * @param isUnlimited whether nothing has recently held the app back
     */
    public double grantTurn(AppTurns app, String worker, boolean isUnlimited, double now) {
        endTurn(worker, false, now);
        if (openTurns.size() >= MAX_WORKERS) {
            stopRunning(openTurns.pollFirstEntry().getValue(), now);
        }
        running++;
        if (app.timeout.meanRunTime() == 0 || app.timeout.mayEndTurnsEarly(now)) {
            silentChunks.recordGrant(now);
        }
        boolean isTimed = isPrimaryLimiting && primary.recordStart(app.trial, app.running.size() + 1, now);
        double reuseTime = isTimed ? 0 : replicas.reuseTime(isUnlimited, app.provenReuse, running);
        Turn turn = new Turn(app, worker, now, reuseTime, isTimed);
        openTurns.put(worker, turn);
        app.running.add(turn);
        appsInFlight.add(app);
        app.window.recordGrant(now);
        storeWindow.recordGrant(now);

        app.grantedAt = now;
        return turn.reuseTime();
    }

    /**
     * Ends the worker's turn, if the worker has one.
     *
     * @param isReported whether the worker has reported the end, and does not merely ask again
     */
    public void endTurn(String worker, boolean isReported, double now) {
        Turn turn = openTurns.remove(worker);
        if (turn == null || turn.grantedAt() < turn.app().resetAt) {
            return;
        }
        AppTurns app = turn.app();
        // After a pause, the threads of a pool may be starting a job with heavier chunks. A reset costs speed, so it
        // applies only if the replicas had limited the earlier job.
        // Scene: nextJobOnTheSameThreadsStartsWithASmallWindow.
        boolean wasIdle = !isReported && !app.running.contains(turn);
        if (wasIdle && isSaturated(app.grantedAt) && app.isResetDueAfterPause(replicas.usualDelay(), now)) {
            resetApp(app, now);
            return;
        }
        boolean wasPresumedGone = app.timeout.presumesExitedWorkers();
        if (app.timeout.meanRunTime() == 0) {
            silentChunks.forget(); // the app's first ended turn proves that its workers do not exit after each chunk
        }
        app.recordEnd(turn, isReported, now);
        if (wasPresumedGone) {
            resumeTimedOutTurns(app, now);
        }
        if (app.running.remove(turn)) {
            primary.recordEnd(app.trial, now - turn.grantedAt(), false, now);
            running--;
        }
        if (turn.isTimed()) {
            primary.recordChunkTime(app.trial, turn.grantedAt(), now);
        }
        // A turn that has timed out is in flight again, because its chunk may have committed only now.
        awaitReplicas(turn, now - turn.grantedAt(), now);
    }

    /**
     * Corrects the guess that an app's workers never end their turns: they are only slow. Their sessions on the primary
     * were counted as the application's. Scene: {@code slowQueriesOfAJobAreNotTakenForTheApplicationsSessions}.
     */
    private void resumeTimedOutTurns(AppTurns app, double now) {
        double since = Math.max(app.resetAt, now - app.timeout.seconds(now));
        running -= app.running.size();
        app.running.clear();
        openTurns.values().stream()
                .filter(turn -> turn.app() == app && turn.grantedAt() >= since)
                .forEach(app.running::add);
        running += app.running.size();
        primary.forgetRecentCounts();
    }

    /** Ends a turn without its worker. The turn's length shows nothing then, because the worker may have exited. */
    private void stopRunning(Turn turn, double now) {
        if (turn.app().running.remove(turn)) {
            running--;
            primary.recordEnd(turn.app().trial, turn.app().timeout.expectedRunTime(now), true, now);
            awaitReplicas(turn, turn.app().timeout.meanRunTime(), now);
        }
    }

    private void awaitReplicas(Turn turn, double runTime, double now) {
        AppTurns app = turn.app();
        double chunkTime = turn.estimateChunkTime(runTime);
        app.unapplied++;
        app.unappliedChunkTime += chunkTime;
        unapplied.add(new EndedTurn(turn, now, chunkTime, app.unapplied, unapplied.size() + 1));
        appsInFlight.add(app);
    }

    private void releaseTurn(EndedTurn ended) {
        AppTurns app = ended.turn.app();
        app.unapplied--;
        app.unappliedChunkTime -= ended.chunkTime;
        if (app.inFlight() == 0) {
            appsInFlight.remove(app);
        }
    }

    /** Ends the turns of workers that have been silent for too long. */
    public void expireTurns(double now) {
        boolean areReplicasBusy =
                storeWindow.isHolding(now) || replicas.target(0).showsQueue(replicas.lag());
        for (AppTurns app : appsInFlight) {
            boolean mayHoldWorkers = app.isWaiting || isSaturated(now) || app.timeout.meanRunTime() == 0;
            if (mayHoldWorkers && !app.running.isEmpty() && (app.unapplied == 0 || !areReplicasBusy)) {
                double silence = now - Math.max(app.grantedAt, app.endedAt);
                app.timeout.recordStandstill(
                        silence, now - app.running.getFirst().grantedAt(), now);
            }
            double timeout = app.timeout.seconds(now);
            while (!app.running.isEmpty() && now - app.running.getFirst().grantedAt() > timeout) {
                stopRunning(app.running.getFirst(), now);
            }
        }
        while (unapplied.size() > MAX_IN_FLIGHT) {
            releaseTurn(unapplied.remove());
        }
    }

    /** Records that no replica is measured, so that only the primary limits the turns. */
    public void recordNoReplicas() {
        replicas.recordNoReplicas();
        unapplied.forEach(this::releaseTurn);
        unapplied.clear();
    }

    /**
     * Releases the turns that the replicas have applied, and adjusts the windows.
     *
     * @param lag the replicas have applied everything that was written until this long ago
     * @param threshold positive
     * @param backlogFill the highest {@link dev.freno.core.backlog.Backlog#fill} of the replicas; 0 if it is unknown
     */
    public void recordLag(double lag, double threshold, double backlogFill, double now) {
        replicas.recordLag(lag, threshold, backlogFill);
        plainWriters.recordLag(lag, threshold, inFlight(), now);
        List<EndedTurn> applied = new ArrayList<>();
        while (!unapplied.isEmpty() && unapplied.element().endedAt < now - lag) {
            applied.add(unapplied.remove());
        }
        if (!applied.isEmpty()) {
            adjustWindows(applied, now);
            applied.forEach(this::releaseTurn);
        }
        if (lag > threshold) {
            for (AppTurns app : appsInFlight) {
                app.activeAt = now; // its workers wait for the gate, and not in the ledger
                app.timeout.recordOvershoot();
            }
        }
        if (unapplied.isEmpty()) {
            replicas.recordAllTurnsApplied(now);
        }
    }

    private boolean isSaturated(double now) {
        return now - waitedForReplicasAt < SATURATED_SECONDS;
    }

    private void adjustWindows(List<EndedTurn> applied, double now) {
        if (replicas.recordDelay(now - applied.getLast().endedAt, isSaturated(now), now)) {
            appsInFlight.forEach(app -> app.window.restart());
        }
        Map<AppTurns, List<EndedTurn>> ofPresentJobs = new LinkedHashMap<>();
        for (EndedTurn ended : applied) {
            if (ended.turn.grantedAt() >= ended.turn.app().resetAt) {
                ofPresentJobs
                        .computeIfAbsent(ended.turn.app(), _ -> new ArrayList<>())
                        .add(ended);
            }
        }
        Shares shares = new Shares(appsInFlight);
        ofPresentJobs.forEach((app, turns) -> {
            Applied measured = measure(turns, app.inFlight(), turns.getLast().placeInApp, now);
            Target target = replicas.target(shares.headroomOf(app));
            app.window.adjust(measured, target, replicas.delayByBacklog(measured.runTime()), now);
            double workTime =
                    turns.stream().mapToDouble(EndedTurn::workTime).min().orElseThrow();
            app.recordDelay(workTime, Math.max(measured.delay(), replicas.delayByBacklog(0)), target.threshold());
            app.turnCost = Math.min(app.turnCost, measured.delay() / Math.max(1, measured.queued() - 1));
        });
        Applied all = measure(applied, inFlight() + applied.size(), applied.getLast().placeInStore, now);
        storeWindow.adjust(all, replicas.target(Shares.STORE_HEADROOM), replicas.delayByBacklog(all.runTime()), now);
        replicas.forgetPeakOfBacklog();
    }

    private Applied measure(List<EndedTurn> turns, int inFlight, int queued, double now) {
        EndedTurn last = turns.getLast();
        double runTime = last.turn.app().timeout.expectedRunTime(now);
        double chunkTime = turns.stream().mapToDouble(EndedTurn::chunkTime).sum() / turns.size();
        return new Applied(turns.size(), inFlight, queued, runTime, chunkTime, now - last.endedAt, replicas.lag());
    }

    /** Records that a check without a turn was allowed, whose client may now be writing. */
    public void recordPlainWrite(double now) {
        plainWriters.recordAllowedCheck(now);
    }

    /** Returns how many of the primary's active sessions may be running chunks. */
    public int possibleChunks() {
        return running;
    }

    /**
     * Records a count of the primary's active sessions.
     *
     * @param chunksBefore the {@link #possibleChunks} when the query was sent
     */
    public void recordActiveSessions(int sessions, int chunksBefore, double queryTime, double now) {
        int turns = Math.max(chunksBefore, running);
        int chunks = Math.max(turns, silentChunks.estimate(sessions + turns, now));
        primary.recordCount(new Count(sessions, turns, chunks, queryTime), now);
    }

    /** Returns the gate of the store's primary, for its settings and reports. */
    public PrimaryGate primary() {
        return primary;
    }

    /** Sets whether the primary limits turns. If not, its sessions are only reported. */
    public void setPrimaryLimiting(boolean isLimiting) {
        isPrimaryLimiting = isLimiting;
    }

    /** Returns the number of turns that run, or that the replicas have not yet applied. */
    public int inFlight() {
        return running + unapplied.size();
    }
}
