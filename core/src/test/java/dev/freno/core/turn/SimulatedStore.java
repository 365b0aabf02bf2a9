package dev.freno.core.turn;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.function.DoubleUnaryOperator;
import java.util.function.IntToDoubleFunction;

/**
 * A primary, a replica that applies chunks one after the other, and a node, in simulated time.
 * The lengths of chunks and the intervals of probes have jitter.
 */
final class SimulatedStore {
    double seconds = 40;
    double threshold = 1;

    /** By time: what a chunk costs the replica, as a multiple of its time on the primary. */
    DoubleUnaryOperator slowness = _ -> 1;
    /** By time: a lag that the jobs do not cause. */
    DoubleUnaryOperator distance = _ -> 0;
    /** By the number of running chunks: the mean of the application's active sessions. */
    IntToDoubleFunction applicationSessions = _ -> 0.02;

    double positionInterval = 0.05;
    /** The share by which the length of a chunk varies. */
    double chunkJitter = 0.2;

    double measureLagFrom;
    double worstLag;

    private final SplittableRandom random;
    private final boolean givesTurns;
    private final double clockOffset;
    private final TurnLedger ledger = new TurnLedger();
    private final PriorityQueue<Event> events = new PriorityQueue<>(Comparator.comparingDouble(Event::at));
    private final List<App> apps = new ArrayList<>();
    private final Deque<App> rotation = new ArrayDeque<>();
    private double now = -10;
    private double replicaBusyUntil = now;
    private double appliedPosition = now;
    private double probedPosition = now;
    private int runningChunks;
    private int workerIds;

    private record Event(double at, Runnable action) {}

    final class App {
        AppTurns turns = new AppTurns(false);
        boolean takesTurns = givesTurns;
        boolean hasNewWorkerForEachChunk;
        /** Whether a worker starts further chunks during the reuse time of its turn, as freno's clients do. */
        boolean reusesTurns;

        double computeTime;
        double start;
        /** The workers exit at this time, without ending their turns. */
        double end = Double.POSITIVE_INFINITY;
        /** By time: for how long a worker pauses after its chunk. */
        DoubleUnaryOperator pause = _ -> 0;
        /** By time: the length of a chunk, as a multiple of the app's chunk time. */
        DoubleUnaryOperator chunkFactor = _ -> 1;

        private final Deque<String> waiting = new ArrayDeque<>();
        private int workers;
        private double chunkTime;
        private double appliedWork;
        private double limitedAt;
    }

    SimulatedStore(long seed, boolean givesTurns) {
        this.random = new SplittableRandom(seed);
        this.givesTurns = givesTurns;
        this.clockOffset = random.nextDouble(100, 200);
    }

    App addApp(int workers, double chunkTime) {
        App app = new App();
        app.workers = workers;
        app.chunkTime = chunkTime;
        apps.add(app);
        rotation.add(app);
        return app;
    }

    /** Adds a client that sends ten plain checks a second, and writes nothing. */
    void addIdlePoller() {
        repeat(0.1, () -> ledger.recordPlainWrite(clock()));
    }

    double appliedWork() {
        return apps.stream().mapToDouble(app -> app.appliedWork).sum();
    }

    double shareOfLastApp() {
        return apps.getLast().appliedWork / appliedWork();
    }

    SimulatedStore run() {
        for (App app : apps) {
            for (int i = 0; i < app.workers; i++) {
                schedule(app.start + random.nextDouble(0.02), () -> ask(app, "w" + workerIds++));
            }
        }
        repeat(positionInterval, () -> {
            double position = now;
            replicate(0, () -> appliedPosition = Math.max(appliedPosition, position));
        });
        repeat(0.05, () -> probedPosition = appliedPosition);
        repeat(0.05, () -> ledger.recordActiveSessions(countSessions(), ledger.possibleChunks(), clock()));
        repeat(0.01, () -> {
            ledger.expireTurns(clock());
            ledger.recordLag(now - probedPosition, threshold, clock());
            worstLag = now < measureLagFrom ? 0 : Math.max(worstLag, now - appliedPosition);
            startChunks();
        });
        while (now < seconds) {
            Event next = events.remove();
            now = next.at;
            next.action.run();
        }
        return this;
    }

    /** The application's sessions have a Poisson distribution. */
    private int countSessions() {
        int sessions = runningChunks;
        double mean = applicationSessions.applyAsDouble(runningChunks);
        for (double sum = random.nextExponential(); sum < mean; sum += random.nextExponential()) {
            sessions++;
        }
        return sessions;
    }

    private void ask(App app, String worker) {
        if (now >= app.end) {
            return;
        }
        ledger.endTurn(worker, clock());
        app.waiting.add(worker);
        startChunks();
    }

    private void startChunks() {
        boolean mayStartMore = now - probedPosition <= threshold;
        while (mayStartMore) {
            App next = findAppWithRoom();
            mayStartMore = next != null;
            if (mayStartMore) {
                admitWorker(next, next.waiting.remove());
                rotation.remove(next);
                rotation.add(next);
            }
        }
    }

    private App findAppWithRoom() {
        for (App app : rotation) {
            if (app.waiting.isEmpty()) {
                continue;
            }
            if (!app.takesTurns || ledger.requestRoom(app.turns, clock()) == TurnLimit.NONE) {
                return app;
            }
            app.limitedAt = now;
        }
        return null;
    }

    private void admitWorker(App app, String worker) {
        double reuseTime = 0;
        if (app.takesTurns) {
            reuseTime = ledger.grantTurn(app.turns, worker, now - app.limitedAt > 1, clock());
        } else {
            ledger.recordPlainWrite(clock());
        }
        runChunk(app, worker, app.reusesTurns ? now + reuseTime : now);
    }

    private void runChunk(App app, String worker, double reusableUntil) {
        runningChunks++;
        double chunkTime = app.chunkTime * app.chunkFactor.applyAsDouble(now);
        schedule(now + jitter(chunkTime, chunkJitter), () -> {
            runningChunks--;
            double factor = slowness.applyAsDouble(Math.max(now, replicaBusyUntil));
            replicate(jitter(chunkTime, chunkJitter) * factor, () -> app.appliedWork += chunkTime);
            String next = app.hasNewWorkerForEachChunk ? "w" + workerIds++ : worker;
            schedule(now + jitter(app.computeTime + 0.001) + app.pause.applyAsDouble(now), () -> {
                if (now < reusableUntil) {
                    runChunk(app, worker, reusableUntil);
                } else {
                    ask(app, next);
                }
            });
        });
    }

    private void replicate(double cost, Runnable onApplied) {
        replicaBusyUntil = Math.max(replicaBusyUntil, now + distance.applyAsDouble(now)) + cost;
        schedule(replicaBusyUntil, onApplied);
    }

    private void repeat(double interval, Runnable action) {
        schedule(now + jitter(interval), () -> {
            action.run();
            repeat(interval, action);
        });
    }

    private void schedule(double at, Runnable action) {
        events.add(new Event(at, action));
    }

    private double jitter(double seconds) {
        return jitter(seconds, 0.2);
    }

    private double jitter(double seconds, double share) {
        return seconds * random.nextDouble(1 - share, 1 + share);
    }

    private double clock() {
        return now + clockOffset;
    }
}
