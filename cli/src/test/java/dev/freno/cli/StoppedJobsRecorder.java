package dev.freno.cli;

import dev.freno.cli.TwinDatabases.ServerProduct;
import dev.freno.lab.Eventually;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Writes a file for {@link StoppedJobsIT}: starts each {@link StoppedJob} with the launcher of an earlier release, stops
 * it halfway, and saves what it has changed and its rows of {@code freno_jobs}. Then resumes the jobs on the same server
 * with this release. The arguments are the launcher, its release, the {@link ServerProduct}, and the file.
 */
final class StoppedJobsRecorder {
    /** Without the timestamps, because freno removes the key list of a job that has not run for a week. */
    private static final String CHECKPOINT_COLUMNS =
            "name, work, done_to, ends_at, about, chunks, seen, changed, finished";

    /**
     * Reports a lock timeout for each chunk after the first that changes rows. Locked rows would not do on MariaDB, which
     * locks all rows of such a small table for the first chunk of a key list. The first job has created {@code freno_jobs}.
     */
    private static final String FAIL_SECOND_CHUNK = """
            create trigger fail_second_chunk before update on freno_jobs for each row
            if old.changed > 0 and new.chunks > old.chunks and new.work not like '%script_start%' then
              signal sqlstate 'HY000' set mysql_errno = 1205;
            end if""";

    private StoppedJobsRecorder() {}

    public static void main(String[] arguments) throws Exception {
        String release = arguments[1];
        ServerProduct product = ServerProduct.valueOf(arguments[2]);
        List<StoppedJob> jobs = StoppedJob.listFor(release, product);
        try (TwinDatabases databases = TwinDatabases.start(product)) {
            databases.resetBothDatabases(StoppedJob.createTables(jobs));
            startAndStop(arguments[0], databases, jobs.getFirst(), lockSecondChunk(jobs.getFirst()));
            boolean isPostgres = product == ServerProduct.POSTGRESQL;
            TwinDatabases.execute(databases.jobConnection(), isPostgres ? List.of() : List.of(FAIL_SECOND_CHUNK));
            for (StoppedJob job : jobs.subList(1, jobs.size())) {
                startAndStop(arguments[0], databases, job, isPostgres ? lockSecondChunk(job) : List.of());
            }
            TwinDatabases.execute(
                    databases.jobConnection(), isPostgres ? List.of() : List.of("drop trigger fail_second_chunk"));
            List<String> statements = describeChangedRows(databases);
            statements.addAll(describeCheckpoints(databases));
            Files.writeString(
                    Path.of(arguments[3]),
                    "-- Written by StoppedJobsRecorder, after freno " + release
                            + " was stopped with SIGTERM in each job.\n" + String.join(";\n", statements) + "\n");
            StoppedJobsIT.resumeAndCompare(databases, release, jobs);
        }
        System.exit(0);
    }

    /** Holds locks on rows of the job's second chunk, so that the job cannot finish before it is stopped. */
    private static List<String> lockSecondChunk(StoppedJob job) {
        return List.of(
                job.copiesRows()
                        ? "insert into " + job.copyTable() + " values (198, 0, 0)"
                        : "select * from " + job.table() + " where id in (198, 199) for update");
    }

    private static void startAndStop(String launcher, TwinDatabases databases, StoppedJob job, List<String> locks)
            throws IOException, SQLException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(launcher));
        command.addAll(job.command(databases));
        try (Connection blocker = databases.connect("job")) {
            blocker.setAutoCommit(false);
            TwinDatabases.execute(blocker, locks);
            Process process = new ProcessBuilder(command).inheritIO().start();
            try {
                Eventually.eventually("a change by " + job, () -> !process.isAlive() || hasChangedRows(databases, job));
                if (!process.isAlive()) {
                    throw new IllegalStateException("the job has ended before it was stopped: " + job);
                }
            } finally {
                process.destroy();
                process.waitFor();
            }
        }
    }

    private static boolean hasChangedRows(TwinDatabases databases, StoppedJob job) throws SQLException {
        String table = job.copiesRows() ? job.copyTable() : job.table();
        return !readCounters(databases.jobConnection(), table)
                .equals(readCounters(databases.plainSqlConnection(), table));
    }

    /** Returns the column {@code n} by the row's id. */
    private static Map<Integer, Integer> readCounters(Connection connection, String table) throws SQLException {
        Map<Integer, Integer> counters = new TreeMap<>();
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("select id, n from " + table)) {
            while (rows.next()) {
                counters.put(rows.getInt(1), rows.getInt(2));
            }
        }
        return counters;
    }

    /** Returns statements that turn the initial tables, which the second database still has, into the current ones. */
    private static List<String> describeChangedRows(TwinDatabases databases) throws SQLException {
        List<String> statements = new ArrayList<>();
        for (String table : databases.readAllTables(databases.jobConnection()).keySet()) {
            Map<Integer, Integer> before = readCounters(databases.plainSqlConnection(), table);
            Map<Integer, Integer> after = readCounters(databases.jobConnection(), table);
            Map<String, List<Integer>> idsByChange = new TreeMap<>();
            before.keySet().stream()
                    .filter(id -> !after.containsKey(id))
                    .forEach(id -> addId(idsByChange, "DELETE FROM " + table, id));
            after.forEach((id, n) -> {
                if (!before.containsKey(id)) {
                    addId(idsByChange, "INSERT INTO " + table + " SELECT * FROM flags", id);
                } else if (n != 0) {
                    addId(idsByChange, "UPDATE " + table + " SET n = " + (n.equals(id) ? "id" : n), id);
                }
            });
            idsByChange.forEach((change, ids) -> statements.add(change + " WHERE id IN "
                    + ids.stream().map(String::valueOf).collect(Collectors.joining(",", "(", ")"))));
        }
        return statements;
    }

    private static void addId(Map<String, List<Integer>> idsByChange, String change, int id) {
        idsByChange.computeIfAbsent(change, _ -> new ArrayList<>()).add(id);
    }

    private static List<String> describeCheckpoints(TwinDatabases databases) throws SQLException {
        boolean isPostgres = databases.kind() == ServerProduct.POSTGRESQL;
        String literals = List.of(CHECKPOINT_COLUMNS.split(", ", -1)).stream()
                .map(column -> (isPostgres ? "quote_nullable(" : "quote(") + column + ")")
                .collect(Collectors.joining(", "));
        List<String> statements = new ArrayList<>();
        try (Statement statement = databases.jobConnection().createStatement()) {
            statements.add(describeJobsTable(statement, isPostgres));
            try (ResultSet rows =
                    statement.executeQuery("select concat_ws(', ', " + literals + ") from freno_jobs order by name")) {
                while (rows.next()) {
                    statements.add("INSERT INTO freno_jobs (" + CHECKPOINT_COLUMNS + ") VALUES ("
                            + rows.getString(1).replaceFirst("&host=[^&]*", "&host=app1") + ")");
                }
            }
        }
        return statements;
    }

    private static String describeJobsTable(Statement statement, boolean isPostgres) throws SQLException {
        try (ResultSet definition = statement.executeQuery(isPostgres ? """
                select '', 'CREATE TABLE freno_jobs (' || string_agg(concat_ws(' ', attname,
                    format_type(atttypid, atttypmod), case when attnotnull then 'NOT NULL' end,
                    'DEFAULT ' || pg_get_expr(adbin, adrelid)), ', ' order by attnum) || ', PRIMARY KEY (name))'
                from pg_attribute left join pg_attrdef on adrelid = attrelid and adnum = attnum
                where attrelid = 'freno_jobs'::regclass and attnum > 0""" : "show create table freno_jobs")) {
            definition.next();
            return definition.getString(2);
        }
    }
}
