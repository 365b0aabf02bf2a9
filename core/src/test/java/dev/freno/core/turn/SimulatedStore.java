package dev.freno.core.turn;

import dev.freno.core.backlog.Backlog;
import dev.freno.core.backlog.BacklogEstimator;
import dev.freno.core.primary.CountSchedule;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.turn.SimulatedApp.Gate;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.IntSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import java.util.function.DoubleUnaryOperator;
import java.util.function.IntToDoubleFunction;

/** A primary, a replica, and a node that probes both, in simulated time. */
final class SimulatedStore {
    double seconds = 40;
    double threshold = 1;
    /** By time: what a chunk costs the replica, as a multiple of its time on the primary. */
    DoubleUnaryOperator slowness = _ -> 1;
    /** By time: the bytes that the replica applies in a second. This cost adds to the one from {@link #slowness}. */
    DoubleUnaryOperator bytesPerSecond = _ -> Double.POSITIVE_INFINITY;
    /** By time: a lag that the jobs do not cause. */
    DoubleUnaryOperator distance = _ -> 0;
    /** By the number of running chunks: the mean of the application's active sessions. */
    IntToDoubleFunction applicationSessions = _ -> 0.02;

    /** By the number of running chunks: how long the primary needs for a count of the sessions. */
    IntToDoubleFunction countTime = _ -> 0.001;

    /** The time that the network adds to a query of the primary. */
    DoubleSupplier roundTrip = () -> 0;
    /** How many kinds of probes use the connection of the counts, each for one round trip. */
    int probesOnConnection = 1;

    /** If set, the chunks share a disk with an application. */
    SimulatedPrimary primary;
    /** The time from a worker's request for a turn until the node has it. */
    double requestTime;
    /** The least time between two counts of the sessions while the turns need no frequent counts. A real node has 1 s. */
    double idleCountInterval;

    /** When the node begins to count sessions, as after a restart. */
    double countsFrom = Double.NEGATIVE_INFINITY;

    /** When another node, which has counted the sessions as a follower, takes over. */
    double electionAt = Double.POSITIVE_INFINITY;

    int appliers = 1;
    /** The interval of the primary's heartbeats, or of the probes of its position. */
    double positionInterval = 0.05;
    /** If positive, the replica updates its position only at this interval, as MySQL's parallel applier does. */
    double replicaStep;
    /** Whether only the apps write. Otherwise, each position of the primary has a small write of its own. */
    boolean isPrimaryQuiet;
    /** The share by which the duration and the cost of a chunk vary. */
    double chunkJitter = 0.2;
    /** The sigma of a further, log-normal variation of both. */
    double heavyTail;
    /** Whether speeds and shares are measured in bytes, and not in the chunks' time on the primary. */
    boolean isWorkInBytes;

    /** Whether the node can count the bytes that the primary writes. */
    boolean hasByteCounts = true;

    boolean hasForesight;
    double measureLagFrom;
    double measureWorkFrom;
    double worstLag;
    int runningChunks;
    int requests;
    int refusals;
    int primaryQueries;
    final IntSummaryStatistics chunksInOverload = new IntSummaryStatistics();
    final SimulatedTime time;

    private final boolean paces;
    TurnLedger ledger = new TurnLedger();
    private final List<SimulatedApp> apps = new ArrayList<>();
    private final SequencedMap<SimulatedApp, Deque<String>> waiting = new LinkedHashMap<>();
    private final Deque<Double> positions = new ArrayDeque<>();
    private final SequencedMap<SimulatedApp, Double> limitedAt = new LinkedHashMap<>();
    private SimulatedReplica replica;
    private double lackedAtLastStep = Double.POSITIVE_INFINITY;
    private double probedPosition;
    private BacklogEstimator backlog;
    private double uncountedBytes;
    private double bytesCountedAt;
    private double checkedAt = Double.NEGATIVE_INFINITY;
    private double burstUntil;
    private double backlogFill;
    private boolean isBacklogAGuess;
    private final Deque<Consumer<Boolean>> delayedChecks = new ArrayDeque<>();
    private int workerIds;
    private double sessionsCountedAt = Double.NEGATIVE_INFINITY;
    private double connectionFreeAt = Double.NEGATIVE_INFINITY;
    private CountSchedule schedule;
    private int workersWaitingForTurns;

    /** @param paces false for a node that only compares the lag with the threshold */
    SimulatedStore(long seed, boolean paces) {
        this.time = new SimulatedTime(seed);
        this.paces = paces;
        this.probedPosition = time.now;
    }

    SimulatedApp addApp(int workers, double chunkTime) {
        apps.add(new SimulatedApp(this, workers, chunkTime));
        return apps.getLast();
    }

    /** Adds a client that sends ten plain checks a second, and writes nothing. */
    void addIdlePoller() {
        time.repeat(0.1, this::checkPlainly);
    }

    double appliedWork() {
        return apps.stream()
                .filter(app -> app.gate != Gate.NONE)
                .mapToDouble(app -> app.appliedWork)
                .sum();
    }

    SimulatedApp lastApp() {
        return apps.getLast();
    }

    double shareOfLastApp() {
        return lastApp().appliedWork / appliedWork();
    }

    SimulatedStore run() {
        replica = new SimulatedReplica(appliers);
        apps.forEach(app -> time.after(app.start - time.now, app::startWorkers));
        time.repeat(positionInterval, this::probePrimary);
        if (replicaStep > 0) {
            time.repeat(replicaStep, () -> lackedAtLastStep = replica.oldestUnapplied(time.now));
        }
        backlog = new BacklogEstimator(new InstanceKey("db2", 3306), threshold);
        time.repeat(0.01 * threshold, this::countBytes);
        time.repeat(0.05, this::probeReplica);
        schedule = new CountSchedule(idleCountInterval);
        time.repeat(CountSchedule.FREQUENT_INTERVAL, this::countSessionsIfDue);
        time.repeat(0.01, this::runTimer);
        time.after(-time.now, () -> primaryQueries = 0);
        if (Double.isFinite(electionAt)) {
            startFollower();
        }
        time.runUntil(seconds);
        return this;
    }

    private void startFollower() {
        TurnLedger follower = new TurnLedger();
        time.repeat(1, () -> {
            if (time.now < electionAt) {
                follower.primary().recordCountAsFollower(drawActiveSessions(), time.clock());
            }
        });
        time.after(electionAt - time.now, () -> {
            ledger = follower;
            apps.forEach(app -> app.turns = new AppTurns(app.turns.isLowPriority));
        });
    }

    private void probePrimary() {
        if (!isPrimaryQuiet) {
            replicate(time.now, 100, 0);
        }
        primaryQueries++;
        positions.add(time.now);
        schedule.recordRoundTrip(roundTrip.getAsDouble());
    }

    private void probeReplica() {
        double oldestLacked = replicaStep > 0 ? lackedAtLastStep : replica.oldestUnapplied(time.now);
        while (!positions.isEmpty() && positions.element() < oldestLacked) {
            probedPosition = positions.remove();
        }
        backlog.recordProgress(time.clock() - (time.now - probedPosition), time.clock());
    }

    /** The node counts bytes only while jobs ask, and at each step only while a burst is likely. */
    private void countBytes() {
        if (!hasByteCounts || time.now <= 0) {
            uncountedBytes = 0;
            return;
        }
        boolean hasTurns = apps.stream().anyMatch(app -> time.clock() - app.turns.activeAt < 2);
        boolean isCounted = hasTurns
                || time.now < burstUntil
                || time.now - bytesCountedAt > (checkedAt > bytesCountedAt ? 0.015 : 0.065);
        double bytes = isCounted ? uncountedBytes : 0;
        if (isCounted) {
            primaryQueries++;
            bytesCountedAt = time.now;
            uncountedBytes = 0;
        }
        backlog.recordWrite(bytes, time.clock());
        Backlog estimate = backlog.estimate(time.clock());
        backlogFill = estimate.fill();
        isBacklogAGuess = estimate.isGuess();
        burstUntil = bytes > 0 && backlogFill >= 0.1 ? time.now + 2 : burstUntil;
    }

    private void runTimer() {
        answerDelayedChecks();
        ledger.expireTurns(time.clock());
        ledger.recordLag(time.now - probedPosition, threshold, backlogFill, time.clock());
        worstLag = time.now < measureLagFrom ? 0 : Math.max(worstLag, time.now - replica.oldestUnapplied(time.now));
        if (primary != null && primary.isOverloaded() && lastApp().chunks > 0) {
            chunksInOverload.accept(runningChunks);
        }
        admitWorkers();
    }

    /** Runs at the schedule's shortest interval, and counts if the schedule asks for no longer one. */
    private void countSessionsIfDue() {
        double interval = schedule.interval(ledger.primary().needsFrequentCounts(time.clock()));
        boolean isDue = interval == CountSchedule.FREQUENT_INTERVAL || time.now - sessionsCountedAt >= interval;
        if (time.now < countsFrom || !isDue || time.now < connectionFreeAt) {
            return;
        }
        sessionsCountedAt = time.now;
        primaryQueries++;
        int chunksBefore = ledger.possibleChunks();
        double networkTime = roundTrip.getAsDouble();
        connectionFreeAt = time.now + probesOnConnection * networkTime;
        crossNetwork(networkTime / 2, () -> {
            int sessions = drawActiveSessions();
            double queryTime = networkTime + countTime.applyAsDouble(runningChunks);
            crossNetwork(networkTime / 2, () -> {
                ledger.recordActiveSessions(sessions, chunksBefore, queryTime, time.clock());
                schedule.recordCount(queryTime, 1);
            });
        });
    }

    private void crossNetwork(double seconds, Runnable onArrival) {
        if (seconds == 0) {
            onArrival.run();
        } else {
            time.after(seconds, onArrival);
        }
    }

    /** The application's sessions have a Poisson distribution. */
    private int drawActiveSessions() {
        int sessions = runningChunks + (primary == null ? 0 : primary.activeSessions - primary.chunksWithoutSession());
        double mean = applicationSessions.applyAsDouble(runningChunks);
        for (double sum = time.random.nextExponential(); sum < mean; sum += time.random.nextExponential()) {
            sessions++;
        }
        return sessions;
    }

    String newWorkerId() {
        return "w" + workerIds++;
    }

    /** The node delays a check for up to 0.2 s instead of refusing it by a guess. */
    void sendPlainCheck(Consumer<Boolean> client) {
        if (!(paces && hasForesight && isBacklogAGuess)) {
            client.accept(checkPlainly());
            return;
        }
        delayedChecks.add(client);
        time.after(0.2, () -> {
            if (delayedChecks.remove(client)) {
                client.accept(checkPlainly());
            }
        });
    }

    /** The node allows one delayed check in each step. */
    private void answerDelayedChecks() {
        boolean isAllowed = false;
        while (!isAllowed && !isBacklogAGuess && !delayedChecks.isEmpty()) {
            isAllowed = checkPlainly();
            delayedChecks.remove().accept(isAllowed);
        }
    }

    private boolean checkPlainly() {
        burstUntil = time.now - checkedAt > 2 ? time.now + 2 : burstUntil;
        checkedAt = time.now;
        boolean isAllowed = isWithinThreshold() && !(paces && hasForesight && backlogFill >= 1);
        if (isAllowed) {
            ledger.recordPlainWrite(time.clock());
        }
        requests++;
        refusals += isAllowed ? 0 : 1;
        return isAllowed;
    }

    private boolean isWithinThreshold() {
        return time.now - probedPosition <= threshold;
    }

    void enqueue(SimulatedApp app, String worker) {
        requests++;
        if (requestTime == 0) {
            receiveRequest(app, worker);
        } else {
            time.after(requestTime, () -> receiveRequest(app, worker));
        }
    }

    private void receiveRequest(SimulatedApp app, String worker) {
        if (time.clock() - app.turns.activeAt > 1) {
            limitedAt.put(app, time.now);
        }
        ledger.endTurn(worker, false, time.clock());
        ledger.recordArrival(app.turns, time.clock());
        waiting.computeIfAbsent(app, _ -> new ArrayDeque<>()).add(worker);
        workersWaitingForTurns += app.gate == Gate.PLAIN ? 0 : 1;
        ledger.recordLag(time.now - probedPosition, threshold, backlogFill, time.clock());
        admitWorkers();
    }

    void reportDone(String worker) {
        requests++;
        ledger.endTurn(worker, true, time.clock());
        admitWorkers();
    }

    /** Serves the apps in rotation, as the node's queue does. */
    private void admitWorkers() {
        if (waiting.isEmpty() || !isWithinThreshold()) {
            return;
        }
        Deque<SimulatedApp> candidates = new ArrayDeque<>(waiting.keySet());
        while (!candidates.isEmpty()) {
            SimulatedApp app = candidates.remove();
            boolean takesTurns = paces && app.gate != Gate.PLAIN;
            if (takesTurns) {
                ledger.recordWaitingWorkers(workersWaitingForTurns, time.clock());
            }
            TurnLimit limit = takesTurns ? ledger.requestRoom(app.turns, time.clock()) : TurnLimit.NONE;
            if (takesTurns ? limit != TurnLimit.NONE : !checkPlainly()) {
                if (ledger.shortensReuse(limit)) {
                    limitedAt.put(app, time.now);
                }
                continue;
            }
            Deque<String> workers = waiting.remove(app);
            String worker = workers.remove();
            workersWaitingForTurns -= app.gate == Gate.PLAIN ? 0 : 1;
            boolean isUnlimited = time.now - limitedAt.getOrDefault(app, 0.0) > 1;
            app.work(worker, takesTurns ? ledger.grantTurn(app.turns, worker, isUnlimited, time.clock()) : 0);
            if (!workers.isEmpty()) {
                waiting.put(app, workers);
                candidates.add(app);
            }
        }
    }

    void write(SimulatedApp app, double duration, double bytes, Runnable afterCommit) {
        double beganAt = time.now;
        runningChunks++;
        Runnable commit = () -> {
            runningChunks--;
            double applyAt = Math.max(time.now, replica.busyUntil());
            double cost = duration * slowness.applyAsDouble(applyAt) + bytes / bytesPerSecond.applyAsDouble(applyAt);
            if (bytes > 0 && replicate(beganAt, bytes, vary(cost)) < seconds && time.now >= measureWorkFrom) {
                app.appliedWork += isWorkInBytes ? bytes : duration;
            }
            afterCommit.run();
        };
        if (primary == null) {
            time.after(vary(duration), commit);
        } else {
            primary.runChunk(vary(duration), commit);
        }
    }

    private double replicate(double beganAt, double bytes, double cost) {
        uncountedBytes += bytes;
        lackedAtLastStep = Math.min(lackedAtLastStep, time.now);
        return replica.receive(beganAt, time.now, distance.applyAsDouble(time.now), cost);
    }

    double vary(double seconds) {
        return time.jitter(seconds, chunkJitter) * time.heavyTail(heavyTail);
    }
}
