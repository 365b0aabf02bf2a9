package dev.freno.change.upkeep;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MySqlUpkeepTest {
    /** Regression: on MySQL 9.6, an emoji in any session's statement hid the snapshot. */
    @ParameterizedTest
    @CsvSource({
        "REPEATABLE READ, '', 0, 1",
        "READ COMMITTED, select 1, 60, 1",
        "READ COMMITTED, select 1, 59, 2",
        "READ COMMITTED, '', 600, 2"
    })
    void oldestTransactionWithASnapshotIsFoundWithoutTheTableOfSessions(
            String isolationOfOldest, String statement, String time, String expectedId) {
        JobQuery server = (sql, values) -> {
            if (sql.contains("information_schema.processlist")) {
                throw new SQLException("Cannot convert string from utf8mb4 to utf8mb3", "HY000", 3854);
            }
            return sql.contains("innodb_trx")
                    ? List.of(
                            transaction("0", "REPEATABLE READ"), // of InnoDB itself, without a session
                            transaction("1", isolationOfOldest),
                            transaction("2", "REPEATABLE READ"))
                    : List.of(session("2", "", "0"), session("1", statement, time), session("3", sql, "0"));
        };

        assertThat(new MySqlUpkeep().findOldestSnapshot(server))
                .contains(new Upkeep.Snapshot("of " + expectedId, expectedId, "anna@app1", Duration.ofMinutes(10)));
    }

    private static Map<String, String> transaction(String id, String isolation) {
        return Map.of("id", id, "trx_isolation_level", isolation, "snapshot", "of " + id, "seconds", "600");
    }

    private static Map<String, String> session(String id, String statement, String time) {
        return Map.of("id", id, "user", "anna", "host", "app1", "info", statement, "time", time);
    }
}
