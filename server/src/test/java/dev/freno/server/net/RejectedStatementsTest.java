package dev.freno.server.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RejectedStatementsTest {
    private static final long MILLI = 1_000_000;

    private final RejectedStatements refused = new RejectedStatements();
    private long now;

    /** Returns how often a statement is actually sent that is requested every 50 ms and always fails. */
    private int sent(String sql, String state, Duration time) {
        int sent = 0;
        for (long end = now + time.toNanos(); now < end; now += 50 * MILLI) {
            try {
                refused.throwIfBackingOff(sql, now);
                sent++;
                refused.recordFailure(sql, new SQLException("no", state), now);
            } catch (SQLException notYet) {
                assertThat(notYet.getSQLState()).isEqualTo(state);
            }
        }
        return sent;
    }

    /** The defect: a typing error in a metric wrote 20 errors a second into PostgreSQL's log, 1.4 GB a day. */
    @ParameterizedTest
    @CsvSource({"42P01, 1", "42501, 1", "0A000, 1", "22012, 12", "XX000, 12"})
    void statementThatAlwaysFailsIsSentLessAndLessOften(String state, int perMinute) {
        assertThat(sent("a", state, Duration.ofMinutes(2))).isLessThan(12 + 2 * perMinute);
        assertThat(sent("a", state, Duration.ofMinutes(60))).isBetween(58 * perMinute, 61 * perMinute);
    }

    @Test
    void backoffOfOneStatementDoesNotDelayOthers() throws SQLException {
        refused.recordFailure("a", new SQLException("no", "42601"), now);
        refused.throwIfBackingOff("b", now);
        assertThatExceptionOfType(SQLException.class).isThrownBy(() -> refused.throwIfBackingOff("a", now));
    }

    @Test
    void successResetsTheBackoffToTheShortestDelay() throws SQLException {
        var _ = sent("a", "42601", Duration.ofMinutes(10));
        refused.recordSuccess("a");
        refused.recordFailure("a", new SQLException("no", "42601"), now);
        refused.throwIfBackingOff("a", now + 50 * MILLI);
    }

    /** An operator has corrected the mistake, and reloads the configuration. */
    @Test
    void clearEndsTheBackoff() throws SQLException {
        var _ = sent("a", "42601", Duration.ofMinutes(10));
        refused.clear();
        refused.throwIfBackingOff("a", now);
    }
}
