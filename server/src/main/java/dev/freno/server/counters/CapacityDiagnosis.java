package dev.freno.server.counters;

import dev.freno.core.primary.PrimaryLoad;
import java.time.Duration;

/**
 * Finds out why the sessions of a primary fill its capacity. The result affects only reports. With a capacity of 4:
 *
 * <ul>
 *   <li>5 sessions, usually 5: the capacity is <em>too low</em> for the application, which is no overload.
 *   <li>Between 3 and 21 sessions, usually 1: workers with plain checks <em>overshoot</em>, because all of them start when a
 *       count shows room. That is an overload, although the sessions keep falling below the capacity.
 *   <li>Always 21 sessions, usually 1: a queue, as behind a lock. The load already reports that overload.
 * </ul>
 *
 * <p>Not thread-safe.
 */
final class CapacityDiagnosis {
    /** Counts of a healthy application rarely exceed its usual sessions by this factor, plus a few sessions. */
    private static final double HIGH_FACTOR = 1.5;

    private static final double FEW_SESSIONS = 2;

    /** The weight of a sample in a rising usual number. The first second of a stall must not become usual. */
    private static final double RISE_WEIGHT = 0.2;

    /** The sessions must drain and rise again this often, because a single peak may be a lock. */
    private static final int REFILLS_OF_OVERSHOOT = 3;

    /** Sessions that stay above the capacity for this many seconds are no longer those of overshooting workers. */
    private static final int MAX_DRAIN_SECONDS = 30;

    /**
     * The usual number stops rising once the primary has had no room for this many seconds. It would otherwise follow a
     * queue that grows slowly, say from 4 to 40 sessions within two hours.
     */
    private static final int MAX_FULL_SECONDS_OF_RISE = 30;

    /** A finding outlasts lower counts for this time, because single counts scatter widely. */
    private static final long RECENT_NANOS = Duration.ofSeconds(5).toNanos();

    private static final long LONG_AGO = Long.MIN_VALUE / 2;

    /** The load's own usual number includes the sessions of workers with plain checks, so this one stays put in an overload. */
    private double usualSessions;

    /** False on a node that has only seen a full primary, and whose usual number may thus be that of a stall. */
    private boolean hasSeenRoom;

    private double previousOverloadedSeconds;
    private long usualLoadAtNanos = LONG_AGO;
    private long fullAtNanos = LONG_AGO;

    private long peakAtNanos = LONG_AGO;
    private long firstPeakAtNanos;
    private boolean hasDrainedSincePeak;
    private int refills;

    /**
     * Records the load by which the primary's gate decides.
     *
     * @param hasPlainApps whether an app that no rule holds sends plain checks
     */
    void recordSample(PrimaryLoad load, boolean hasPlainApps, long nowNanos) {
        if (load.capacity() == 0 || !hasSeenRoom) {
            usualSessions = load.usualSessions();
        }
        if (load.capacity() == 0) {
            hasSeenRoom |= !load.isOverloaded();
            return;
        }
        boolean hasRoom = load.activeSessions() < load.capacity();
        // The active sessions are a mean, which hides a short lull. Such a lull restarts the time of the overload.
        hasSeenRoom |= hasRoom || load.overloadedSeconds() < previousOverloadedSeconds;
        previousOverloadedSeconds = load.overloadedSeconds();
        fullAtNanos = hasRoom ? fullAtNanos : nowNanos;
        if (hasSeenRoom && isFilledByUsualSessions(load)) {
            usualLoadAtNanos = nowNanos;
        }
        boolean isPeak = hasPlainApps && load.activeSessions() > Math.max(HIGH_FACTOR * load.capacity(), highLevel());
        recordPeaks(load, isPeak, nowNanos);
        if (!hasPlainApps || load.overloadedSeconds() >= MAX_DRAIN_SECONDS) {
            refills = 0;
        }
        boolean mayRise = !isPeak
                && load.overloadedSeconds() < MAX_FULL_SECONDS_OF_RISE
                && isShorterThanSample(correctLoad(load, nowNanos).overloadedSeconds());
        double rise = mayRise ? RISE_WEIGHT * Math.max(0, load.activeSessions() - usualSessions) : 0;
        usualSessions = Math.min(load.usualSessions(), usualSessions + rise);
    }

    private void recordPeaks(PrimaryLoad load, boolean isPeak, long nowNanos) {
        hasDrainedSincePeak |= isShorterThanSample(load.overloadedSeconds());
        if (!isPeak) {
            return;
        }
        if (nowNanos - peakAtNanos > RECENT_NANOS) {
            firstPeakAtNanos = nowNanos;
            refills = 0;
        } else if (hasDrainedSincePeak) {
            refills++;
        }
        peakAtNanos = nowNanos;
        hasDrainedSincePeak = false;
    }

    private static boolean isShorterThanSample(double seconds) {
        return seconds < PrimaryMonitor.INTERVAL.toSeconds();
    }

    private double highLevel() {
        return HIGH_FACTOR * usualSessions + FEW_SESSIONS;
    }

    private boolean isFilledByUsualSessions(PrimaryLoad load) {
        return Math.round(usualSessions) >= load.capacity() && load.activeSessions() <= highLevel();
    }

    /** Returns the load for reports: an overshoot counts as an overload, and the usual sessions do not. */
    PrimaryLoad correctLoad(PrimaryLoad load, long nowNanos) {
        if (load.capacity() == 0 || !hasSeenRoom) {
            return load;
        }
        double queueSeconds = Math.min(load.overloadedSeconds(), (nowNanos - usualLoadAtNanos) / 1e9);
        double overshootSeconds = isOvershooting(nowNanos) ? (nowNanos - firstPeakAtNanos) / 1e9 : 0;
        return load.withOverload(usualSessions, Math.max(queueSeconds, overshootSeconds));
    }

    boolean isOvershooting(long nowNanos) {
        return refills >= REFILLS_OF_OVERSHOOT && nowNanos - peakAtNanos <= RECENT_NANOS;
    }

    /** Returns whether the primary has recently been full, with no more sessions than it usually has. */
    boolean isUsuallyFull(PrimaryLoad load, long nowNanos) {
        boolean isRecentlyUsual = nowNanos - usualLoadAtNanos <= RECENT_NANOS && !load.isOverloaded();
        return nowNanos - fullAtNanos <= RECENT_NANOS
                && (hasSeenRoom ? isRecentlyUsual : isFilledByUsualSessions(load));
    }
}
