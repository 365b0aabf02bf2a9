package dev.freno.cli.change.pace;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Runs a job beside a simulated replica, at a threshold of 1 s. By default, the table has no key, and the job gets each turn
 * at once. All times are in seconds.
 */
class ReplicaChunkLimitTest {
    private static final long FULL_CHUNK = 10_000;
    private static final double PRIMARY_TIME_PER_ROW = 0.05 / FULL_CHUNK;

    private static final double POLL_INTERVAL = 0.025;

    private record Commit(double at, double appliedAt) {}

    private final Deque<Commit> inFlight = new ArrayDeque<>();
    private ReplicaProtection protection = new ReplicaProtection(1, true);
    private int turnsInFlight = Integer.MAX_VALUE;
    private double timePerRow = PRIMARY_TIME_PER_ROW;
    private double distance;
    private double timeOfOtherWriters;
    private double now;
    private double replicaBusyUntil;
    private long rows;

    @BeforeEach
    void useTableWithoutKey() {
        startStatement(true);
    }

    private void startStatement(boolean hasKeylessTable) {
        protection.startStatement(hasKeylessTable, now);
        rows = 100;
    }

    /** Returns the longest delay of a chunk. */
    private double runChunks(int chunks) {
        double longestDelay = 0;
        for (int i = 0; i < chunks; i++) {
            now += 0.002 + rows * PRIMARY_TIME_PER_ROW;
            protection.recordChunk(rows, now);
            replicaBusyUntil = Math.max(replicaBusyUntil, now + distance) + timeOfOtherWriters + rows * timePerRow;
            longestDelay = Math.max(longestDelay, replicaBusyUntil - now);
            inFlight.add(new Commit(now, replicaBusyUntil));
            awaitReplica();
            ReplicaChunkLimit limit = protection.limit();
            rows = Math.min(Math.min(FULL_CHUNK, 2 * rows), limit == null ? FULL_CHUNK : (long) limit.rows());
        }
        return longestDelay;
    }

    private void awaitReplica() {
        ReplicaChunkLimit limit = protection.limit();
        if (limit != null && limit.needsLag()) {
            limit.recordLag(readLag(), 0, now);
        }
        while (mustWait()) {
            now += POLL_INTERVAL;
            protection.lookForOvershoot(readLag(), now);
            limit = protection.limit();
            if (limit != null) {
                limit.recordLag(readLag(), POLL_INTERVAL, now);
            }
        }
    }

    private boolean mustWait() {
        ReplicaChunkLimit limit = protection.limit();
        return readLag() > 1 || inFlight.size() >= turnsInFlight || (limit != null && limit.isQueueFull());
    }

    private void useTableWithKey(int turns) {
        startStatement(false);
        turnsInFlight = turns;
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

    /** Regression: a distant replica or another writer kept the chunks small, and a job took eight times as long. */
    @ParameterizedTest
    @CsvSource({"0, 0, 100", "0.8, 0, 100", "0, 0.7, 1", "0, 0.4, 2"})
    void tableWithAKeyHasNoLimitBelowTheThreshold(double replicaDistance, double timeOfOthers, int turns) {
        useTableWithKey(turns);
        distance = replicaDistance;
        timeOfOtherWriters = timeOfOthers;
        for (int i = 0; i < 100; i++) {
            runChunks(1);
            assertThat(protection.limit()).isNull();
        }
    }

    @ParameterizedTest
    @CsvSource({"1, 1.5", "4, 1.5", "4, 60"})
    void stallIsNotTheJobsOwnOvershoot(int turns, double stall) {
        useTableWithKey(turns);
        distance = 0.2;
        runChunks(50);
        replicaBusyUntil = now + stall;
        runChunks(10);
        assertThat(protection.limit()).isNull();
    }

    @ParameterizedTest
    @CsvSource({"0.0005, 1, 0", "0.0005, 4, 0", "0.002, 100, 0", "0.0001, 100, 0", "0.0005, 4, 100"})
    void tableWithAKeyIsLimitedAfterItsOwnOvershoot(double replicaTimePerRow, int turns, int quickChunks) {
        useTableWithKey(turns);
        runChunks(quickChunks);
        timePerRow = replicaTimePerRow;
        runChunks(30);

        assertThat(runChunks(500)).isLessThan(1);
        assertThat(rows * timePerRow).isBetween(0.15, 0.45);
    }

    /** Regression: each of five statements overshot, because the limit ended with its statement. */
    @ParameterizedTest
    @CsvSource({"0.0005, 0.0005", "0.0002, 0.002", "0.002, 0.0002"})
    void statementsAfterAnOvershootAreLimitedFromTheirStart(double firstTimePerRow, double laterTimePerRow) {
        useTableWithKey(4);
        timePerRow = firstTimePerRow;
        assertThat(runChunks(30)).isGreaterThan(1.5);

        timePerRow = laterTimePerRow;
        for (boolean hasKeylessTable : List.of(false, true, false)) {
            startStatement(hasKeylessTable);
            assertThat(runChunks(100)).isLessThan(1.2);
            assertThat(rows * timePerRow).isBetween(0.15, 0.45);
        }
    }

    @Test
    void overshootThatEndsAfterItsStatementLimitsTheLaterStatements() {
        useTableWithKey(4);
        timePerRow = 0.002;
        assertThat(runChunks(4)).isGreaterThan(1.5);
        assertThat(protection.limit()).isNull();
        startStatement(false);
        runChunks(4);

        startStatement(false);
        assertThat(runChunks(100)).isLessThan(1.2);
    }

    @Test
    void statementWithKeysHasNoLimitAfterAKeylessOne() {
        timePerRow = 0.0005;
        runChunks(100);
        startStatement(false);
        assertThat(protection.limit()).isNull();
    }

    /** Regression: with --max-busy, which turns off turns, a slow replica fell 14 s behind. */
    @Test
    void jobWithoutTurnsIsLimitedFromItsFirstChunk() {
        protection = new ReplicaProtection(1, false);
        startStatement(false);
        timePerRow = 0.0005;
        assertThat(runChunks(100)).isLessThan(1);
    }

    @ParameterizedTest
    @CsvSource({"1", "4"})
    void limitEndsIfSmallerChunksAreJustAsLate(int turns) {
        useTableWithKey(turns);
        distance = 2;
        runChunks(30);
        assertThat(rows).isEqualTo(FULL_CHUNK);

        startStatement(false);
        assertThat(protection.limit()).isNull();
    }

    @Test
    void chunksSoonGrowAfterAStallThatMetTheFirstOfThem() {
        useTableWithKey(4);
        replicaBusyUntil = 10;
        runChunks(30);
        assertThat(rows).isEqualTo(FULL_CHUNK);
    }

    @Test
    void limitEndsIfAnotherWriterRepeatsTheOvershoot() {
        useTableWithKey(1);
        for (int i = 0; i < 2; i++) {
            replicaBusyUntil = now + 2;
            runChunks(3);
        }
        assertThat(protection.limit()).isNull();
    }
}
