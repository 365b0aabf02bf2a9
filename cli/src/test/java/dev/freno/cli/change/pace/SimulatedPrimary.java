package dev.freno.cli.change.pace;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;
import java.util.function.DoubleUnaryOperator;
import java.util.stream.DoubleStream;

/**
 * A queueing model of a primary, in simulated time. Requests arrive at random, wait for a pooled connection, and share the
 * cores with the jobs. A working job also slows down the disk, and the disk stalls now and then by itself. All times are in
 * seconds.
 */
final class SimulatedPrimary {
    private static final double SERVICE_TIME = 0.002;
    private static final double CHUNK_TIME = 0.05;
    private static final double COMMIT_TIME = 0.001;
    private static final double STALL_TIME = 0.02;
    private static final double TIME_BETWEEN_STALLS = 4;

    private final SplittableRandom random;
    private final int cores;
    private final DoubleUnaryOperator utilisationAt;
    private final List<Job> jobs = new ArrayList<>();
    private final List<Double> arrivalsOfRunning = new ArrayList<>();
    private final Deque<Double> arrivalsOfQueued = new ArrayDeque<>();
    private DoubleStream.Builder latencies = DoubleStream.builder();
    private double now;
    private double stallEnd;

    int poolSize = 16;

    /** How fast requests run while a job works, apart from their share of the cores. */
    double diskSpeedBesideJob = 0.8;

    /** The sessions that are idle in a transaction or wait for a lock. */
    int waitingSessions;

    /** Whether a job's samples include the other jobs, as on MySQL. */
    boolean countsOtherJobs;

    /** The sensitivity that the controllers of new jobs assume. */
    double sensitivity = 1;

    /** @param utilisationAt the share of the cores that the application needs, by time */
    SimulatedPrimary(long seed, int cores, DoubleUnaryOperator utilisationAt) {
        this.random = new SplittableRandom(seed);
        this.cores = cores;
        this.utilisationAt = utilisationAt;
    }

    private enum Phase {
        WORKING,
        COMMITTING,
        PAUSING
    }

    /** A job that either follows a controller, or works a fixed share of the time. */
    final class Job {
        final SpeedController controller = new SpeedController(sensitivity);
        private final double fixedSpeed;
        private Phase phase = Phase.WORKING;
        private double nextEvent = now + CHUNK_TIME;
        private boolean isSampleDue;
        private double pauseEnd;
        private double lastSample = now;
        private double nextRequestCount;
        double workedTime;
        double pausedTime;
        int samples;

        private Job(double fixedSpeed) {
            this.fixedSpeed = fixedSpeed;
        }

        double shareOfTimeWorked() {
            return workedTime / (workedTime + pausedTime);
        }

        private void step() {
            if (phase == Phase.WORKING) {
                phase = Phase.COMMITTING;
                nextEvent = now + COMMIT_TIME;
                takeSample(controller::recordSampleInChunk);
                return;
            }
            double nextSample = now + controller.sampleIntervalInPause().toNanos() / 1e9;
            if (phase == Phase.COMMITTING) {
                workedTime += CHUNK_TIME;
                double pause = fixedSpeed > 0
                        ? CHUNK_TIME * (1 / fixedSpeed - 1)
                        : controller.pauseAfter(toDuration(CHUNK_TIME)).toNanos() / 1e9;
                pausedTime += pause;
                pauseEnd = now + pause;
                nextSample = now + SpeedController.SETTLING_TIME.toNanos() / 1e9;
            } else if (isSampleDue) {
                takeSample(controller::recordSampleInPause);
            }
            isSampleDue = nextSample <= pauseEnd;
            phase = now < pauseEnd ? Phase.PAUSING : Phase.WORKING;
            nextEvent = now < pauseEnd ? Math.min(pauseEnd, nextSample) : now + CHUNK_TIME;
        }

        private void takeSample(BiConsumer<Integer, Duration> record) {
            int sessions = arrivalsOfRunning.size() + waitingSessions + (countsOtherJobs ? countWorkingJobs() : 0);
            controller.recordWaitingSessions(waitingSessions);
            record.accept(sessions, toDuration(now - lastSample));
            if (now >= nextRequestCount && controller.needsRequestCount()) {
                nextRequestCount = now + 1;
                controller.recordRecentRequests(arrivalsOfRunning.size());
            }
            lastSample = now;
            samples++;
        }
    }

    private static Duration toDuration(double seconds) {
        return Duration.ofNanos(Math.round(seconds * 1e9));
    }

    void stallFor(double seconds) {
        stallEnd = now + seconds;
    }

    int countQueuedRequests() {
        return arrivalsOfQueued.size();
    }

    Job startControlledJob() {
        return startJobAt(0);
    }

    Job startJobAt(double fixedSpeed) {
        jobs.add(new Job(fixedSpeed));
        return jobs.getLast();
    }

    private int countWorkingJobs() {
        int working = 0;
        for (Job job : jobs) {
            working += job.phase == Phase.WORKING ? 1 : 0;
        }
        return working;
    }

    /** Lets time pass. Afterwards, the jobs' times and {@link #takeP95} describe only this period. */
    SimulatedPrimary runFor(double seconds) {
        latencies = DoubleStream.builder();
        for (Job job : jobs) {
            job.workedTime = 0;
            job.pausedTime = 0;
            job.samples = 0;
        }
        for (double end = now + seconds; now < end; ) {
            double until = now < stallEnd ? Math.min(end, stallEnd) : end;
            for (Job job : jobs) {
                until = Math.min(until, job.nextEvent);
            }
            runNextRandomEvent(until);
            for (Job job : jobs) {
                if (job.nextEvent <= now) {
                    job.step();
                }
            }
        }
        return this;
    }

    private void runNextRandomEvent(double until) {
        int running = arrivalsOfRunning.size();
        int working = countWorkingJobs();
        double arrivalRate = utilisationAt.applyAsDouble(now) * cores / SERVICE_TIME;
        double speed =
                Math.min(1, (double) cores / Math.max(1, running + working)) * (working > 0 ? diskSpeedBesideJob : 1);
        double finishRate = now < stallEnd ? 0 : running * speed / SERVICE_TIME;
        double allRates = arrivalRate + finishRate + 1 / TIME_BETWEEN_STALLS;
        now = Math.min(until, now + random.nextExponential() / allRates);
        if (now == until) {
            return;
        }
        double choice = random.nextDouble(allRates);
        if (choice < arrivalRate) {
            arrivalsOfQueued.add(now);
        } else if (choice < arrivalRate + finishRate) {
            latencies.add(now - arrivalsOfRunning.remove(random.nextInt(running)));
        } else {
            stallEnd = Math.max(stallEnd, now + STALL_TIME);
        }
        if (arrivalsOfRunning.size() < poolSize && !arrivalsOfQueued.isEmpty()) {
            arrivalsOfRunning.add(arrivalsOfQueued.remove());
        }
    }

    /** Returns the p95 of the requests that ended in the last period. Call it only once for a period. */
    double takeP95() {
        double[] sorted = latencies.build().sorted().toArray();
        return sorted[(int) (sorted.length * 0.95)];
    }
}
