package dev.freno.change.chunk;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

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
        assertThat(size.rowsPerChunk()).isBetween(900, 1_100);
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
}
