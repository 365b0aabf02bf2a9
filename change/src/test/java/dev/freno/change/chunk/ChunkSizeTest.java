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
     * A job whose statement sums up another table for each chunk went on with one row at a time, and read that table
     * for each.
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
     * Chunks without a match grew to 100,000 rows, and the first one in which all rows matched was one huge
     * transaction.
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
