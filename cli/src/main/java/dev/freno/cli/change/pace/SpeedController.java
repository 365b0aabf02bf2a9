package dev.freno.cli.change.pace;

import java.time.Duration;

/**
 * Decides which share of the time a job may work, from samples of the number of the application's active sessions. The
 * speed falls while the samples are above the normal load plus a tolerance, and rises while they are below. Each sample moves
 * the speed only a little, so that noise cancels out.
 *
 * <p>Pure: time passes only through the durations of the samples. Not thread-safe.
 */
public final class SpeedController {
    /** The lowest share of the time that a job works, so that it also ends on a server that is always busy. */
    public static final double MIN_SPEED = 0.1;

    /** Above this number of working sessions, a job slows down whatever is normal. At twice as many, it is at a tenth. */
    private static final int CROWD = 20;

    /**
     * The same as {@link #CROWD}, for a number of working sessions that hardly varies. That is the sign of an exhausted
     * connection pool: requests then queue up in the application, where no sample can count them.
     */
    public static final int CONSTANT_CROWD = 6;

    /** How many samples it takes to tell whether their number varies. */
    private static final int SAMPLES_FOR_CHURN = 10;

    /** The application's mean latency may grow by this share. */
    private static final double TOLERATED_GROWTH = 0.2;

    private static final double TOLERATED_SESSIONS = 0.1;

    /** The logarithm of the speed changes by this much in a second, if the samples are one standard deviation off. */
    private static final double GAIN = 1.5;

    /** The variance that is assumed at least, because a sample is a whole number. */
    private static final double LEAST_VARIANCE = 0.25;

    /** One sample lowers the speed by at most this factor, because a disk can also stall without the job. */
    private static final double STRONGEST_CUT = 0.6;

    /** The speed can rise above 1 up to this value, so that noise does not cause pauses on a server with spare capacity. */
    private static final double HEADROOM = 1.5;

    /** The job continues at this speed when it first notices the application, before it has measured its own effect. */
    private static final double CAUTIOUS_SPEED = 0.5;

    /** A sample shows the normal load if the job has paused for at least this time. */
    private static final Duration SETTLING_TIME = Duration.ofMillis(100);

    /** A job that makes no long pauses pauses for this time now and then, to measure the normal load. */
    private static final Duration MEASURING_PAUSE = Duration.ofMillis(500);

    /** A job makes no measuring pause before it has run this many seconds, so a small job does not wait for one. */
    private static final double SHORT_JOB_SECONDS = 0.25;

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

    private final NormalLoad normal = new NormalLoad();
    private double speed = HEADROOM;
    private double seconds;
    private double nextMeasurementSeconds = SHORT_JOB_SECONDS;
    private boolean hasMeasured;
    private long samples;
    private int lastSample;
    private double churn;
    private double recentSessions;
    private int waitingSessions;
    private boolean isBackgroundQueryRunning;

    /**
     * Records how many sessions of the application are active.
     *
     * @param period the working time or the pause that this sample stands for
     * @param sinceChunk how long ago the last chunk ended; zero for a sample that stands for working time
     */
    public void recordSample(int sessions, Duration period, Duration sinceChunk) {
        double periodSeconds = period.toNanos() / 1e9;
        samples++;
        churn += samples == 1 ? 0 : (Math.abs(sessions - lastSample) - churn) * SMOOTHING;
        recentSessions += (sessions - recentSessions) * Math.max(SMOOTHING, 1.0 / samples);
        lastSample = sessions;

        boolean isSettled = !isBackgroundQueryRunning && sinceChunk.compareTo(SETTLING_TIME) >= 0;
        if (isSettled || !isApplicationNoticeable()) {
            normal.addSample(sessions);
        }
        normal.advance(periodSeconds);
        seconds += periodSeconds;
        if (isSettled) {
            scheduleNextMeasurement();
        }
        adjustSpeed(sessions, periodSeconds);
    }

    /** Whether short statements come and go. A number that stays the same, such as that of one long report, is no queue. */
    private boolean isApplicationNoticeable() {
        return churn > NOTICEABLE_CHURN;
    }

    private void scheduleNextMeasurement() {
        nextMeasurementSeconds =
                seconds + Math.clamp(seconds, LEAST_SECONDS_BETWEEN_MEASUREMENTS, MOST_SECONDS_BETWEEN_MEASUREMENTS);
        if (!hasMeasured && isApplicationNoticeable()) {
            hasMeasured = true;
            speed = Math.min(speed, CAUTIOUS_SPEED);
        }
    }

    private void adjustSpeed(int sessions, double periodSeconds) {
        double expected = isApplicationNoticeable()
                ? normal.sessions()
                : waitingSessions + normal.limitSuddenRise(sessions - waitingSessions);
        double limit = expected + TOLERATED_GROWTH * normal.shortSessions() + TOLERATED_SESSIONS;
        double deviations = (sessions - limit) / Math.sqrt(normal.variance() + LEAST_VARIANCE);
        double factor = Math.clamp(Math.exp(-GAIN * deviations * periodSeconds), STRONGEST_CUT, 1 / STRONGEST_CUT);
        speed = Math.clamp(Math.min(speed * factor, speedInCrowd()), MIN_SPEED, HEADROOM);
    }

    private double speedInCrowd() {
        double working = recentSessions - waitingSessions;
        // If n sessions come and go independently, consecutive samples differ by a little more than the root of n.
        double meanChurn = churn / (1 - Math.pow(1 - SMOOTHING, (double) samples));
        double constant = samples < SAMPLES_FOR_CHURN ? 0 : working - 2 * meanChurn * meanChurn;
        double excess = Math.max(working / CROWD, constant / CONSTANT_CROWD) - 1;
        return excess > 0 ? 1 - (1 - MIN_SPEED) * excess : HEADROOM;
    }

    /** Records how many of the sampled sessions wait for a lock or for their client, and so are no part of a crowd. */
    public void recordWaitingSessions(int sessions) {
        waitingSessions = sessions;
    }

    /**
     * Records whether the job runs a query beside its chunks, such as the count of its rows. That query continues during the
     * job's pauses, which then do not show the normal load.
     */
    public void recordBackgroundQuery(boolean isRunning) {
        isBackgroundQueryRunning = isRunning;
    }

    /** Whether a background query must end, because the application suffers, or its normal load is still unknown. */
    public boolean mustCancelBackgroundQuery() {
        return speed < LEAST_SPEED_BESIDE_QUERY || (isApplicationNoticeable() && !hasMeasured);
    }

    /** Whether the server has capacity to spare for a background query. */
    public boolean mayStartBackgroundQuery() {
        return speed >= 1 && !mustCancelBackgroundQuery();
    }

    /** Returns the share of the time, from {@link #MIN_SPEED} to 1, in which the job may work. */
    public double speed() {
        return Math.min(1, speed);
    }

    /** Returns how long the job must pause after a chunk. The caller takes samples during the pause. */
    public Duration pauseAfter(Duration chunk) {
        Duration pause =
                Duration.ofNanos((long) (Math.min(chunk.toNanos(), LONGEST_CHUNK.toNanos()) * (1 / speed() - 1)));
        boolean isMeasurementDue =
                !isBackgroundQueryRunning && isApplicationNoticeable() && seconds >= nextMeasurementSeconds;
        return isMeasurementDue && pause.compareTo(MEASURING_PAUSE) < 0 ? MEASURING_PAUSE : pause;
    }
}
