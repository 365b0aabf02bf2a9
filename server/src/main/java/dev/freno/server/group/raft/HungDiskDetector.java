package dev.freno.server.group.raft;

import dev.freno.core.time.TimeSource;
import dev.freno.server.group.CommandResult;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Transfers leadership if the leader's disk hangs without an error. Ratis would keep that leader, because heartbeats
 * need no disk, but commits only entries that the leader has on disk. Every command would then fail.
 *
 * <p>Confined to the thread that delivers command results.
 */
final class HungDiskDetector {
    /**
     * The number of consecutive timed-out test writes to the raft log after which the leader gives up leadership. One
     * slow write does not prove that its disk hangs.
     */
    private static final int FAILURES_BEFORE_RESIGNING = 2;

    /**
     * The minimum time between two leadership transfers because of a hanging disk. If the disks of all nodes are
     * overloaded, a new leader is no better.
     */
    private static final Duration MIN_RESIGN_INTERVAL = Duration.ofMinutes(10);

    private static final Logger LOG = LoggerFactory.getLogger(HungDiskDetector.class);

    private final String directory;
    private final BooleanSupplier othersAreAhead;
    private final Runnable resign;
    private final TimeSource moments;
    private int failures;
    private long notBeforeNanos;

    /**
     * Creates the detector of a hanging disk.
     *
     * @param directory the data directory, for the log message
     * @param othersAreAhead whether a majority has log entries on disk that this node has not flushed
     * @param resign transfers leadership to another node
     */
    HungDiskDetector(String directory, BooleanSupplier othersAreAhead, Runnable resign, TimeSource moments) {
        this.directory = directory;
        this.othersAreAhead = othersAreAhead;
        this.resign = resign;
        this.moments = moments;
        this.notBeforeNanos = moments.now().nanos();
    }

    /** Records the outcome of the leader's periodic test write, and resigns if this node's disk appears to hang. */
    void recordTestWrite(CommandResult result) {
        failures = result instanceof CommandResult.OutcomeUnknown ? failures + 1 : 0;
        long now = moments.now().nanos();
        if (failures >= FAILURES_BEFORE_RESIGNING && now >= notBeforeNanos && othersAreAhead.getAsBoolean()) {
            notBeforeNanos = now + MIN_RESIGN_INTERVAL.toNanos();
            LOG.error(
                    "the disk of {} hangs: other nodes have written log entries that this node has"
                            + " not, so this node gives up leadership",
                    directory);
            resign.run();
        }
    }
}
