package dev.freno.cli.change.pace;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Deque;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs a job that gets each turn at once, beside a simulated replica, at a threshold of 1 s. All times are in seconds. */
class ReplicaChunkLimitTest {
    private static final long FULL_CHUNK = 10_000;
    private static final double PRIMARY_TIME_PER_ROW = 0.05 / FULL_CHUNK;

    private static final double POLL_INTERVAL = 0.025;

    private record Commit(double at, double appliedAt) {}

    private final ReplicaChunkLimit limit = new ReplicaChunkLimit(1);
    private final Deque<Commit> inFlight = new ArrayDeque<>();
    private double timePerRow = PRIMARY_TIME_PER_ROW;
    private double distance;
    private double timeOfOtherWriters;
    private double now;
    private double replicaBusyUntil;
    private long rows = 100;

    /** Returns the longest delay of a chunk. */
    private double runChunks(int chunks) {
        double longestDelay = 0;
        for (int i = 0; i < chunks; i++) {
            now += 0.002 + rows * PRIMARY_TIME_PER_ROW;
            limit.recordChunk(rows, now);
            replicaBusyUntil = Math.max(replicaBusyUntil, now + distance) + timeOfOtherWriters + rows * timePerRow;
            longestDelay = Math.max(longestDelay, replicaBusyUntil - now);
            inFlight.add(new Commit(now, replicaBusyUntil));
            awaitReplica();
            rows = Math.min(Math.min(FULL_CHUNK, 2 * rows), (long) limit.rows());
        }
        return longestDelay;
    }

    private void awaitReplica() {
        if (limit.needsLag()) {
            limit.recordLag(readLag(), 0, now);
        }
        while (limit.isQueueFull() || readLag() > 1) {
            now += POLL_INTERVAL;
            limit.recordLag(readLag(), POLL_INTERVAL, now);
        }
    }

    private double readLag() {
        inFlight.removeIf(commit -> commit.appliedAt <= now);
        return inFlight.isEmpty() ? 0 : now - inFlight.getFirst().at + 0.001;
    }

    /** Regression: chunks of 50 ms on a table without a key put a replica 14 s behind. */
    @ParameterizedTest
    @CsvSource({"0.0001, 0", "0.0005, 0", "0.002, 0", "0.0005, 0.3"})
    void chunkGrowsOnlyToWhatASlowReplicaApplies(double replicaTimePerRow, double replicaDistance) {
        timePerRow = replicaTimePerRow;
        distance = replicaDistance;

        assertThat(runChunks(500)).isLessThan(1.5);
        assertThat(rows * timePerRow).isBetween(0.15, 0.45);
    }

    @ParameterizedTest
    @CsvSource({"0", "0.2", "0.5", "0.8"})
    void replicaThatKeepsUpCostsLittleTimeAtAnyDistance(double replicaDistance) {
        distance = replicaDistance;
        double busyTime = 0;
        while (now < 120) {
            busyTime += (0.002 + 0.05) * rows / FULL_CHUNK;
            runChunks(1);
        }
        assertThat(busyTime).isGreaterThan(0.95 * now);
    }

    @Test
    void chunkShrinksAfterItsOwnOvershoot() {
        runChunks(1_000);
        timePerRow = 0.0005;
        runChunks(30);
        assertThat(runChunks(500)).isLessThan(1);
    }

    @Test
    void chunkRegainsItsSizeAfterAStall() {
        distance = 0.1;
        runChunks(50);
        replicaBusyUntil = now + 60;
        runChunks(40);
        assertThat(rows).isEqualTo(FULL_CHUNK);
    }

    @ParameterizedTest
    @CsvSource({"0.4", "0.9"})
    void otherWritersCauseNoTinyChunks(double time) {
        runChunks(1_000);
        timeOfOtherWriters = time;
        for (int i = 0; i < 200; i++) {
            runChunks(1);
            assertThat(rows).isGreaterThan(FULL_CHUNK / 10);
        }
    }
}
