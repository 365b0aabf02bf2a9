package dev.freno.change.chunk;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ChunkSizeTest {
    private final ChunkSize size = new ChunkSize(Duration.ofMillis(100), 0);

    @Test
    void chunkSizeAdaptsToTheDurationOfTheLastChunk() {
        assertThat(size.rowsPerChunk()).isEqualTo(100);
        size.adaptToLastChunk(Duration.ofMillis(80), 0);
        assertThat(size.rowsPerChunk()).isEqualTo(125);
        size.adaptToLastChunk(Duration.ofMillis(1), 0);
        assertThat(size.rowsPerChunk()).isEqualTo(250);
        size.adaptToLastChunk(Duration.ofSeconds(1), 0);
        assertThat(size.rowsPerChunk()).isEqualTo(25);
        size.halveAfterFailure();
        assertThat(size.rowsPerChunk()).isEqualTo(12);
    }

    /**
     * Regression: a statement that aggregated another table in each chunk was always too slow, so chunks shrank to one
     * row, and the job read the other table once per row.
     */
    @Test
    void chunkSizeGrowsAgainWhenFixedOverheadDominates() {
        for (int i = 0; i < 100; i++) {
            size.adaptToLastChunk(
                    Duration.ofMillis(150).plusNanos(100_000L * size.rowsPerChunk()), size.rowsPerChunk());
        }
        assertThat(size.rowsPerChunk())
                .as("the rows take as long as the overhead")
                .isBetween(1_400, 1_600);
    }

    /** Regression: the variation of a statement-level trigger counted as the cost of rows, so chunks had four rows. */
    @ParameterizedTest
    @CsvSource({"200, 350, 25", "2000, 3000, 25", "40, 120, 40", "100, 450, 40"})
    void varyingFixedOverheadDoesNotShrinkChunks(int leastMillis, int mostMillis, int maxChunks) {
        for (int seed = 0; seed < 20; seed++) {
            Random random = new Random(seed);
            ChunkSize varying = new ChunkSize(Duration.ofMillis(50), 0);
            int chunks = 0;
            for (int left = 5_000; left > 0; chunks++) {
                int rows = varying.rowsPerChunk();
                left -= rows;
                varying.adaptToLastChunk(
                        Duration.ofMillis(random.nextInt(leastMillis, mostMillis))
                                .plusNanos(5_000L * rows),
                        rows);
            }
            assertThat(chunks).as("seed %d", seed).isLessThanOrEqualTo(maxChunks);
        }
    }

    /** Regression: each timeout halved the chunk and doubled the timeout, so the second retry wrote all large rows. */
    @Test
    void chunkShrinksToOneRowBeforeItNeedsMoreTime() {
        for (int i = 0; i < 50; i++) {
            size.adaptToLastChunk(Duration.ofMillis(1), 0);
        }
        for (int rows : new int[] {100, 10, 1}) {
            assertThat(size.shrinkAfterTimeout(Duration.ofSeconds(1))).isTrue();
            assertThat(size.rowsPerChunk()).isEqualTo(rows);
        }
        assertThat(size.shrinkAfterTimeout(Duration.ofSeconds(1))).isFalse();
    }

    @Test
    void chunkStaysBelowTheSizeThatHasJustTimedOut() {
        size.shrinkAfterTimeout(Duration.ofSeconds(1));
        for (int i = 0; i < 10; i++) {
            size.adaptToLastChunk(Duration.ofMillis(1), size.rowsPerChunk());
        }
        assertThat(size.rowsPerChunk()).isBetween(50, 99);
    }

    /** Regression: after one stall of the disk, chunks stayed small for 30 chunks, which is 15 s for a job that gives way. */
    @Test
    void chunkSizeRecoversQuicklyFromOneStall() {
        for (int i = 0; i < 30; i++) {
            size.adaptToLastChunk(
                    i == 23 ? Duration.ofSeconds(2) : Duration.ofNanos(20_000L * size.rowsPerChunk()),
                    size.rowsPerChunk());
        }
        assertThat(size.rowsPerChunk()).isEqualTo(5_000);
    }

    @Test
    void slowRowsAreNotTakenForFixedOverhead() {
        for (int i = 0; i < 50; i++) {
            size.adaptToLastChunk(Duration.ofMillis(300L * size.rowsPerChunk()), size.rowsPerChunk());
            assertThat(size.rowsPerChunk()).isLessThanOrEqualTo(2);
        }
        assertThat(size.areTinyChunksSlow()).isTrue();
    }

    @Test
    void chunkSizeStaysBetweenOneAnd100000Rows() {
        size.adaptToLastChunk(Duration.ofDays(1), 0);
        assertThat(size.rowsPerChunk()).isEqualTo(1);
        for (int i = 0; i < 50; i++) {
            size.adaptToLastChunk(Duration.ZERO, size.rowsPerChunk());
        }
        assertThat(size.rowsPerChunk()).isEqualTo(100_000);
    }

    /**
     * Regression: chunks without matching rows grew to 100,000 rows, and the first chunk in which all rows matched
     * became one huge transaction.
     */
    @Test
    void chunkSizeIsCappedWhileNoRowMatches() {
        for (int i = 0; i < 50; i++) {
            size.adaptToLastChunk(Duration.ofMillis(1), 0);
        }
        assertThat(size.rowsPerChunk()).isEqualTo(10_000);
        size.adaptToLastChunk(Duration.ofSeconds(1), 10_000);
        for (int i = 0; i < 50; i++) {
            size.adaptToLastChunk(Duration.ofMillis(1), 0);
        }
        assertThat(size.rowsPerChunk()).isEqualTo(4_000);
    }

    /** Regression: each chunk without a match erased the estimate of the fixed cost, so a job changed two rows a second. */
    @ParameterizedTest
    @CsvSource({
        "5, 1, 400, true",
        "2, 1, 400, true",
        "100, 1, 400, true",
        "500, 10, 900, true",
        "20, 1, 80, true",
        "5, 1, 400, false"
    })
    void chunksGrowIfOnlyThoseWithAMatchPayAFixedCost(int period, int matchesInARow, int millis, boolean changesRows) {
        for (int seed = 0; seed < 20; seed++) {
            Random random = new Random(seed);
            ChunkSize sparse = new ChunkSize(Duration.ofMillis(50), 0);
            int payments = 0;
            for (int done = 0; done < 50_000; ) {
                int matches = countMatches(done, sparse.rowsPerChunk(), period, matchesInARow);
                done += sparse.rowsPerChunk();
                payments += matches > 0 ? 1 : 0;
                sparse.adaptToLastChunk(
                        Duration.ofMillis(matches > 0 ? random.nextInt(millis, 3 * millis) : random.nextInt(1, 9)),
                        changesRows ? matches : 0);
            }
            assertThat(payments).as("seed %d", seed).isLessThanOrEqualTo(40);
        }
    }

    @ParameterizedTest
    @CsvSource({"5", "100"})
    void scatteredSlowRowsAreNotTakenForFixedOverhead(int period) {
        for (int done = 0; done < 50_000; ) {
            int matches = countMatches(done, size.rowsPerChunk(), period, 1);
            assertThat(done == 0 ? 0 : matches).isLessThanOrEqualTo(4);
            done += size.rowsPerChunk();
            size.adaptToLastChunk(Duration.ofMillis(1 + 300L * matches), matches);
        }
    }

    /** Regression: each timeout that the fixed cost caused threw the job back to chunks of one row. */
    @ParameterizedTest
    @CsvSource({"1, 600", "5, 600", "5, 900", "5, 3000", "100, 600", "100, 3000"})
    void fixedCostNearTheTimeoutGetsMoreTime(int period, int millis) {
        for (int seed = 0; seed < 20; seed++) {
            Random random = new Random(seed);
            ChunkSize slow = new ChunkSize(Duration.ofMillis(50), 0);
            Duration timeout = Duration.ofSeconds(1);
            int payments = 0;
            for (int done = 0; done < 50_000; ) {
                int matches = countMatches(done, slow.rowsPerChunk(), period, 1);
                payments += matches > 0 ? 1 : 0;
                Duration time = Duration.ofMillis(matches > 0 ? random.nextInt(millis, 2 * millis) : 2);
                if (time.compareTo(timeout) < 0) {
                    done += slow.rowsPerChunk();
                    slow.adaptToLastChunk(time, matches);
                } else if (!slow.shrinkAfterTimeout(timeout)) {
                    slow.halveAfterFailure();
                    timeout = timeout.multipliedBy(2);
                }
            }
            assertThat(payments).as("seed %d", seed).isLessThanOrEqualTo(40);
        }
    }

    private static int countMatches(int firstRow, int rows, int period, int matchesInARow) {
        return (int) IntStream.range(firstRow, firstRow + rows)
                .filter(row -> row % period < matchesInARow)
                .count();
    }
}
