package dev.freno.change.upkeep;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/** How a kind of database deals with dead rows and with its log. The defaults suit one that needs no help. Immutable. */
public sealed interface Upkeep permits MySqlUpkeep, PostgreSqlUpkeep {
    /**
     * A snapshot that keeps the server from removing dead rows.
     *
     * @param id stays the same for as long as the snapshot is open
     * @param age zero if the account may not see it
     */
    record Snapshot(String id, String sessionId, String sessionName, Duration age) {
        static Snapshot fromRow(Map<String, String> row) {
            return fromRow(row, row.getOrDefault("name", ""));
        }

        static Snapshot fromRow(Map<String, String> row, String sessionName) {
            String seconds = row.getOrDefault("seconds", "");
            return new Snapshot(
                    row.getOrDefault("snapshot", ""),
                    row.getOrDefault("id", ""),
                    sessionName,
                    Duration.ofSeconds(seconds.isEmpty() ? 0 : Long.parseLong(seconds)));
        }
    }

    /** Names what removes dead rows, for messages. */
    String removerOfDeadRows();

    /** Returns a sentence on how a table's free space returns to the disk. */
    String adviceOnShrinking();

    /** Whether an update leaves the row's old version in the table, which therefore grows. */
    default boolean growsWithUpdates() {
        return false;
    }

    Optional<Snapshot> findOldestSnapshot(JobQuery query);

    /** Returns a clause for each replication slot or archiver that will keep the job's WAL on the primary's disk. */
    default List<String> findWalKeepers(JobQuery query) {
        return List.of();
    }

    /** Returns the server's WAL position in bytes. */
    default OptionalLong readWalPosition(JobQuery query) {
        return OptionalLong.empty();
    }

    /** Returns a table's name with its schema; empty if it needs no {@code VACUUM}, like a view or a foreign table. */
    default Optional<String> findTableToVacuum(JobQuery query, String table) throws SQLException {
        return Optional.empty();
    }
}
