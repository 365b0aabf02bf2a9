package dev.freno.change.checkpoint;

import dev.freno.change.checkpoint.Checkpoint.State;
import dev.freno.change.checkpoint.CheckpointFormat.Row;
import dev.freno.change.checkpoint.CheckpointStore.SavedCheckpoint;
import dev.freno.change.plan.effects.Names;
import dev.freno.change.sql.BoundStatement;
import dev.freno.change.sql.Sql;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Finds the unfinished jobs whose changes add up, such as {@code SET n = n + 1}. A corrected statement has another checkpoint than
 * the stopped one, and would change the first rows again. All methods work within the caller's transaction.
 */
public final class UnfinishedIncrements {
    /** A finished job that is not reported yet belongs to a script that was stopped in a later statement. */
    private static final String SELECT = "SELECT " + TableCheckpointStore.COLUMNS
            + ", work, updated_at FROM freno_jobs WHERE changed > 0 AND ends_at <> ''"
            + " AND (NOT finished OR ends_at LIKE 'state=FINISHED%&adds=%') ORDER BY updated_at DESC LIMIT 1000";

    /** One such job, with its statement as {@link JobText} has stored it. */
    public static final class Increment {
        private final Row row;
        private final SavedCheckpoint saved;
        private final String sql;

        private Increment(Row row, SavedCheckpoint saved, String sql) {
            this.row = row;
            this.saved = saved;
            this.sql = sql;
        }

        public SavedCheckpoint saved() {
            return saved;
        }

        public String sql() {
            return sql;
        }

        /** Whether this job has made one of the writes. Before release 2.0, only a job's text shows what it writes. */
        public boolean hasMadeAnyOf(Set<String> writes) {
            Set<String> own = saved.checkpoint().accumulatingWrites();
            if (own != null) {
                return !Collections.disjoint(own, writes);
            }
            Set<String> words = Names.findWords(sql);
            return writes.stream().anyMatch(write -> words.containsAll(findTablesAndColumn(write)));
        }

        /** Returns the id of the run whose recent status shows it at work on this job; empty if there is none. */
        public String findIdOfRunAtWork(Connection connection, JobRegistry registry) throws SQLException {
            String name = RowNames.withoutOrigin(row.name());
            return registry.readStatuses(connection).stream()
                    .filter(run -> run.status().isActive() && run.age().compareTo(JobStatus.SILENCE) <= 0)
                    .filter(run -> RowNames.hasName(run.status().checkpoint(), name))
                    .map(JobRegistry.SavedStatus::id)
                    .findFirst()
                    .orElse("");
        }

        /** Keeps this job from holding up others. Its own command can still resume it. Returns the updated rows. */
        public int dismiss(Connection connection) throws SQLException {
            String endsAt = CheckpointFormat.encode(
                            row.name(), saved.checkpoint().withAccumulatingWrites(Set.of()))
                    .endsAt();
            return Sql.execute(
                    connection,
                    "UPDATE freno_jobs SET ends_at = ? WHERE name = ? AND ends_at = ? AND chunks = ?",
                    endsAt,
                    row.name(),
                    row.endsAt(),
                    row.chunks());
        }
    }

    private UnfinishedIncrements() {}

    /** Returns the newest of these jobs first. */
    public static List<Increment> read(Connection connection) throws SQLException {
        List<Increment> found = new ArrayList<>();
        try (BoundStatement statement = Sql.prepare(connection, SELECT);
                ResultSet result = statement.executeQuery()) {
            while (result.next()) {
                Row row = TableCheckpointStore.readRow(result);
                Checkpoint checkpoint = CheckpointFormat.decode(row);
                Set<String> writes = checkpoint.accumulatingWrites();
                // After kept rows, freno itself suggests a further statement for those rows.
                boolean isOver = checkpoint.state() == State.FINISHED
                        && checkpoint.position().kept() > 0;
                if (!isOver && (writes == null ? !checkpoint.canStartOver() : !writes.isEmpty())) {
                    String work = result.getString("work");
                    String savedAt =
                            String.valueOf(result.getString("updated_at")).replaceFirst("\\..*", "");
                    found.add(new Increment(
                            row,
                            new SavedCheckpoint(checkpoint, JobText.readTable(work), savedAt, 0),
                            JobText.readSql(work)));
                }
            }
        }
        return found;
    }

    /** Returns "users" and "credits" for {@code shop.users.credits}, and both tables for {@code shop.copies from shop.users}. */
    private static Set<String> findTablesAndColumn(String write) {
        Set<String> words = new HashSet<>();
        String[] tables = write.split(" from ", -1);
        for (String name : tables) {
            List<String> parts = List.of(name.split("\\.", -1));
            parts.subList(Math.max(0, parts.size() - (tables.length == 1 ? 2 : 1)), parts.size())
                    .forEach(part -> words.addAll(Names.findWords(part)));
        }
        return words;
    }
}
