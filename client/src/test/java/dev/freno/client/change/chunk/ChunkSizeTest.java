package dev.freno.client.change.chunk;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class ChunkSizeTest {
    private final ChunkSize size = new ChunkSize(Duration.ofMillis(100), 0);

    @Test
    void took_followsTheTimeOfAChunk() {
        assertThat(size.rows()).isEqualTo(100);
        size.recordChunk(Duration.ofMillis(80), 0);
        assertThat(size.rows()).isEqualTo(125);
        size.recordChunk(Duration.ofMillis(1), 0);
        assertThat(size.rows()).isEqualTo(250);
        size.recordChunk(Duration.ofSeconds(1), 0);
        assertThat(size.rows()).isEqualTo(25);
        size.recordFailure();
        assertThat(size.rows()).isEqualTo(12);
    }

    /**
     * A job whose statement sums up another table for each chunk went on with one row at a time, and read that table
     * for each.
     */
    @Test
    void took_whenMostOfTheTimeIsNotForTheRows_growsAgain() {
        for (int i = 0; i < 100; i++) {
            size.recordChunk(Duration.ofMillis(150).plusNanos(100_000L * size.rows()), size.rows());
        }
        assertThat(size.rows()).isBetween(900, 1_100);
    }

    @Test
    void took_staysWithinItsBounds() {
        size.recordChunk(Duration.ofDays(1), 0);
        assertThat(size.rows()).isEqualTo(1);
        for (int i = 0; i < 50; i++) {
            size.recordChunk(Duration.ZERO, size.rows());
        }
        assertThat(size.rows()).isEqualTo(100_000);
    }

    /**
     * Chunks without a match grew to 100,000 rows, and the first one in which all rows matched was one huge
     * transaction.
     */
    @Test
    void took_whileNoRowMatches_leavesRoomForChunksInWhichAllDo() {
        for (int i = 0; i < 50; i++) {
            size.recordChunk(Duration.ofMillis(1), 0);
        }
        assertThat(size.rows()).isEqualTo(10_000);
        size.recordChunk(Duration.ofSeconds(1), 10_000);
        for (int i = 0; i < 50; i++) {
            size.recordChunk(Duration.ofMillis(1), 0);
        }
        assertThat(size.rows()).isEqualTo(4_000);
    }
}
