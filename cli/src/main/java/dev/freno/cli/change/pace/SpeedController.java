package dev.freno.cli.change.pace;

import java.time.Duration;

/**
 * Decides which share of the time a job may work, by comparing the number of the application's active sessions during the
 * job's chunks with that during its pauses. The job runs at full speed while the difference is within a tolerance. At four
 * times the tolerance, it works a quarter of the time, so that the average over time is again within the tolerance.
 *
 * <p>Pure: time passes only through the durations of the samples. Not thread-safe.
 */
public final class SpeedController {
    /** The lowest share of the time that a job works, so that it also ends on a server that is always busy. */
    public static final double MIN_SPEED = 0.1;

    /** Above this number of working sessions, a job slows down whatever is normal. At twice as many, it is at a tenth. */
    static final int CROWD = 20;

    /** A crowd is reported after this time, which outlasts a burst, and suffices to recognise an exhausted pool. */
    private static final double SECONDS_OF_LASTING_CROWD = 5;

    /**
     * The same as {@link #CROWD}, for a number of working sessions that hardly varies. That is the sign of an exhausted
     * connection pool: requests then queue up in the application, where no sample can count them. Unlike {@link
     * PoolExhaustion}, this rule needs no privilege.
     */
    public static final int CONSTANT_CROWD = 6;

    /** How many samples it takes to tell whether their number varies. */
    private static final int SAMPLES_FOR_CHURN = 10;

    /**
     * A job may add this share to the normal count, plus {@link #TOLERATED_SESSIONS}. The samples show only about half of
     * the growth in latency, because requests also wait where no sample counts them, such as between two statements.
     */
    private static final double TOLERATED_GROWTH = 0.1;

    private static final double TOLERATED_SESSIONS = 0.05;

    /** One sample lowers the speed by at most this factor, because a disk can also stall without the job. */
    private static final double STRONGEST_CUT = 0.6;

    /** Beside an application, the speed rises by at most this factor in a second, so that a few lucky samples do no harm. */
    private static final double FASTEST_RISE = 1.5;

    /** Beside an application, a job keeps this speed until the samples show that it must be slower or may be faster. */
    private static final double CAUTIOUS_SPEED = 0.15;

    /** A sample shows the normal count if the job has paused for at least this time. */
    public static final Duration SETTLING_TIME = Duration.ofMillis(80);

    /** The time between two samples while the normal count is not well known. */
    public static final Duration SHORTEST_SAMPLE_INTERVAL = Duration.ofMillis(20);

    /** The time between two samples in a pause otherwise. Each sample costs the server about as much as a request. */
    private static final Duration USUAL_SAMPLE_INTERVAL = Duration.ofMillis(120);

    /** A job that makes no long pauses pauses for this time now and then, to measure the normal count. */
    private static final Duration MEASURING_PAUSE = Duration.ofMillis(500);

    /** This many samples in other pauses replace a measuring pause, which yields about as many. */
    private static final int SAMPLES_OF_MEASUREMENT = 20;

    /**
     * A job makes no measuring pause before its chunks have taken this time. So a small job does not wait for one, and the
     * chunks of a large job have grown to their full size.
     */
    private static final Duration SHORT_JOB = Duration.ofMillis(200);

    private static final double LEAST_SECONDS_BETWEEN_MEASUREMENTS = 2;
    private static final double MOST_SECONDS_BETWEEN_MEASUREMENTS = 10;

    /** The mean difference between consecutive samples above which the server counts as running short statements. */
    private static final double NOTICEABLE_CHURN = 0.25;

    /** The weight of the newest sample in {@link #churn} and {@link #recentSessions}. */
    private static final double SMOOTHING = 0.05;

    /** A longer step is followed by the pause for a step of this length. */
    private static final Duration LONGEST_CHUNK = Duration.ofSeconds(5);

    /** A background query of the job must end below this speed, and may begin again at full speed. */
    private static final double LEAST_SPEED_BESIDE_QUERY = 0.5;

    private final NormalSessions normal = new NormalSessions();
    private final PoolExhaustion pool = new PoolExhaustion();
    private final ExtraSessions extra;
    private double speed = 1;
    private double seconds;
    private double lastChunkSeconds;
    private double nextMeasurementSeconds;
    private boolean isInMeasuringPause;
    private int samplesSinceMeasurement;
    private Duration workedTime = Duration.ZERO;
    private boolean hasMeasured;
    private long samples;
    private int lastSample;
    private double churn;
    private double recentSessions;
    private int waitingSessions;
    private double secondsInCrowd;
    private boolean isBackgroundQueryRunning;

    /** @param sensitivity see {@link SessionCounter#sensitivity} */
    public SpeedController(double sensitivity) {
        this.extra = new ExtraSessions(normal, sensitivity);
    }

    /**
     * Records how many sessions of the application are active during a chunk, and adjusts the speed.
     *
     * @param elapsed the time since the previous sample of either kind
     */
    public void recordSampleInChunk(int sessions, Duration elapsed) {
        recordSample(sessions, elapsed);
        double sinceLastChunk = seconds - lastChunkSeconds;
        lastChunkSeconds = seconds;
        if (pool.isExhausted()) {
            return;
        }
        double extraSessions;
        if (!isApplicationNoticeable()) {
            normal.addSample(sessions);
            double working = recentSessions - waitingSessions;
            extraSessions = working - normal.limitSuddenRise(working);
        } else if (hasMeasured) {
            extra.addSample(sessions, sinceLastChunk);
            extraSessions = extra.estimate(toleratedSessions() / CAUTIOUS_SPEED);
        } else {
            extraSessions = 0;
        }
        moveSpeedTowards(toleratedSessions() / Math.max(toleratedSessions(), extraSessions), sinceLastChunk);
    }

    /**
     * Records how many sessions of the application are active when the job has paused for at least {@link #SETTLING_TIME}.
     *
     * @param elapsed the time since the previous sample of either kind
     */
    public void recordSampleInPause(int sessions, Duration elapsed) {
        recordSample(sessions, elapsed);
        if (isBackgroundQueryRunning || pool.isExhausted()) {
            return;
        }
        normal.addSample(sessions);
        samplesSinceMeasurement++;
        if (isInMeasuringPause || samplesSinceMeasurement >= SAMPLES_OF_MEASUREMENT) {
            samplesSinceMeasurement = 0;
            nextMeasurementSeconds = seconds
                    + Math.clamp(seconds, LEAST_SECONDS_BETWEEN_MEASUREMENTS, MOST_SECONDS_BETWEEN_MEASUREMENTS);
        }
        if (!hasMeasured && isApplicationNoticeable()) {
            hasMeasured = true;
            speed = Math.min(speed, CAUTIOUS_SPEED);
        }
    }

    private void recordSample(int sessions, Duration elapsed) {
        double elapsedSeconds = elapsed.toNanos() / 1e9;
        seconds += elapsedSeconds;
        samples++;
        churn += samples == 1 ? 0 : (Math.abs(sessions - lastSample) - churn) * SMOOTHING;
        recentSessions += (sessions - recentSessions) * Math.max(SMOOTHING, 1.0 / samples);
        lastSample = sessions;
        pool.addSample(sessions, seconds);
        boolean isCrowd = recentSessions - waitingSessions > CROWD && !pool.isExhausted();
        // A job that was held for a minute has taken no samples meanwhile.
        secondsInCrowd = isCrowd ? secondsInCrowd + Math.min(1, elapsedSeconds) : 0;
        // The normal count cannot be measured again now, so the last measurement stays valid.
        if (!isBackgroundQueryRunning && !pool.isExhausted()) {
            normal.advance(elapsedSeconds);
        }
    }

    /** Whether short statements come and go. A number that stays the same, such as that of one long report, is no queue. */
    public boolean isApplicationNoticeable() {
        return churn > NOTICEABLE_CHURN;
    }

    /** Returns the time between two samples during a pause. */
    public Duration sampleIntervalInPause() {
        return (normal.isSettled() || pool.isExhausted()) && !isInMeasuringPause
                ? USUAL_SAMPLE_INTERVAL
                : SHORTEST_SAMPLE_INTERVAL;
    }

    private double toleratedSessions() {
        return TOLERATED_GROWTH * normal.shortSessions() + TOLERATED_SESSIONS;
    }

    private void moveSpeedTowards(double target, double elapsedSeconds) {
        boolean isIdle = !isApplicationNoticeable() && recentSessions - waitingSessions < 1;
        double highest = isIdle ? 1 : speed * Math.pow(FASTEST_RISE, Math.min(1, elapsedSeconds));
        double next = Math.clamp(target, STRONGEST_CUT * speed, highest);
        speed = Math.max(MIN_SPEED, Math.min(next, speedInCrowd()));
    }

    private double speedInCrowd() {
        double working = recentSessions - waitingSessions;
        // If n sessions come and go independently, consecutive samples differ by a little more than the root of n.
        double meanChurn = churn / (1 - Math.pow(1 - SMOOTHING, (double) samples));
        double constant = samples < SAMPLES_FOR_CHURN ? 0 : working - 2 * meanChurn * meanChurn;
        double excess = Math.max(working / CROWD, constant / CONSTANT_CROWD) - 1;
        return excess > 0 ? 1 - (1 - MIN_SPEED) * excess : 1;
    }

    /**
     * Whether the number of working sessions has been above {@link #CROWD} for some seconds. An exhausted pool is no such
     * crowd, because it slows the job on a server of any size.
     */
    public boolean isSlowedByCrowd() {
        return secondsInCrowd >= SECONDS_OF_LASTING_CROWD;
    }

    /** Whether the application's pool may be exhausted, so that the caller should call {@link #recordRecentRequests}. */
    public boolean needsRequestCount() {
        return pool.needsRequestCount();
    }

    /** Records the result of {@link SessionCounter#countRecentRequests}. */
    public void recordRecentRequests(int requests) {
        pool.recordRecentRequests(requests);
        speed = pool.isExhausted() ? MIN_SPEED : speed;
    }

    /** Records how many of the sampled sessions sleep, or wait for a lock or for their client, and so are no part of a crowd. */
    public void recordWaitingSessions(int sessions) {
        waitingSessions = sessions;
    }

    /**
     * Records whether the job runs a query beside its chunks, such as the count of its rows. That query continues during the
     * job's pauses, which then do not show the normal count.
     */
    public void recordBackgroundQuery(boolean isRunning) {
        isBackgroundQueryRunning = isRunning;
    }

    /** Whether a background query must end, because the application suffers, or its normal count is still unknown. */
    public boolean mustCancelBackgroundQuery() {
        return speed < LEAST_SPEED_BESIDE_QUERY || (isApplicationNoticeable() && !hasMeasured);
    }

    /** Whether the server has capacity to spare for a background query. */
    public boolean mayStartBackgroundQuery() {
        return speed >= 1 && !mustCancelBackgroundQuery();
    }

    /** Returns the share of the time, from {@link #MIN_SPEED} to 1, in which the job may work. */
    public double speed() {
        return speed;
    }

    /** Records a chunk, and returns how long the job must pause after it. The caller takes samples during the pause. */
    public Duration pauseAfter(Duration chunk) {
        workedTime = workedTime.plus(chunk);
        Duration pause =
                Duration.ofNanos((long) (Math.min(chunk.toNanos(), LONGEST_CHUNK.toNanos()) * (1 / speed() - 1)));
        isInMeasuringPause = workedTime.compareTo(SHORT_JOB) > 0
                && !isBackgroundQueryRunning
                && !pool.isExhausted()
                && isApplicationNoticeable()
                && seconds >= nextMeasurementSeconds;
        return isInMeasuringPause && pause.compareTo(MEASURING_PAUSE) < 0 ? MEASURING_PAUSE : pause;
    }
}
