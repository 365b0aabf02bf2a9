package dev.freno.cli;

import dev.freno.cli.TwinDatabases.ServerProduct;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A job that an earlier release was stopped in. Each job has its own table, with the ids 1 to 300. Most of the jobs have
 * a wrong result if they start over, or if they skip a row.
 *
 * @param plain statements with the effect of the whole job
 */
record StoppedJob(String table, List<String> plain, List<String> arguments) {
    /** The tables that jobs only read, or that the first statement of a script changes. */
    private static final List<String> OTHER_TABLES = List.of("flags", "script_start");

    private static final String COLUMNS = " (id int primary key, a int not null, n int not null)";

    /** The name of the table that receives the job's copies. */
    String copyTable() {
        return table + "_copy";
    }

    boolean copiesRows() {
        return plain.stream().anyMatch(sql -> sql.contains(copyTable()));
    }

    /** Returns the statements that create and fill the tables of the jobs. */
    static List<String> createTables(List<StoppedJob> jobs) {
        String rows = IntStream.rangeClosed(1, 300)
                .mapToObj(id -> "(" + id + ", " + id % 2 + ", 0)")
                .collect(Collectors.joining(", "));
        List<String> statements = new ArrayList<>();
        Stream.concat(OTHER_TABLES.stream(), jobs.stream().map(StoppedJob::table))
                .forEach(table -> {
                    statements.add("create table " + table + COLUMNS);
                    statements.add("insert into " + table + " values " + rows);
                });
        jobs.stream()
                .filter(StoppedJob::copiesRows)
                .forEach(job -> statements.add("create table " + job.copyTable() + COLUMNS));
        return statements;
    }

    /** Returns a job for each form that the release accepted. */
    static List<StoppedJob> listFor(String release, ServerProduct product) {
        List<StoppedJob> jobs = new ArrayList<>(withOwnChunks());
        if (!release.equals("1.1.0")) {
            jobs.addAll(withOptions());
        }
        if (!List.of("1.1.0", "1.2.0").contains(release)) {
            jobs.addAll(withPlainStatements());
            jobs.addAll(product == ServerProduct.POSTGRESQL ? onlyOnPostgres() : onlyOnMySql());
        }
        if (!List.of("1.1.0", "1.2.0", "1.3.0").contains(release)) {
            jobs.addAll(withSeveralPossibleRewrites(product));
        }
        return jobs;
    }

    /** Returns jobs that freno could split by another table, or could run with or without their join. */
    private static List<StoppedJob> withSeveralPossibleRewrites(ServerProduct product) {
        return List.of(
                ofSql(
                        "join_copied",
                        "INSERT INTO #_copy SELECT t.* FROM # t JOIN flags f ON f.id = 301 - t.id WHERE f.a = 1"),
                ofSql(
                        "two_values",
                        product == ServerProduct.POSTGRESQL
                                ? "UPDATE # t SET n = t.n + 1, a = 0 FROM flags f WHERE f.id = t.id AND f.a = 0"
                                : "UPDATE # t JOIN flags f ON f.id = t.id SET t.n = t.n + 1, t.a = 0 WHERE f.a = 0"),
                of(
                        "named",
                        "update # set n = 1 where a = 0",
                        "--name",
                        "nightly",
                        "UPDATE # SET n = n + 1 WHERE a = 0"));
    }

    private static List<StoppedJob> withOwnChunks() {
        return List.of(
                of("updated", "update # set n = 1 where a = 0", "UPDATE # SET n = n + 1 WHERE a = 0 AND {chunk}"),
                of("purged", "delete from # where a = 1", "--delete-from", "#", "--where", "a = 1"),
                of(
                        "own_not_in",
                        "update # set n = 1 where a = 0",
                        "UPDATE # SET n = n + 1 WHERE id NOT IN (SELECT id FROM flags WHERE a = 1) AND {chunk}"),
                of(
                        "own_move",
                        "insert into #_copy select * from # where a = 0; delete from # where a = 0",
                        "INSERT INTO #_copy SELECT * FROM # WHERE a = 0 AND {chunk}",
                        "DELETE FROM # WHERE a = 0 AND {chunk}"));
    }

    private static List<StoppedJob> withOptions() {
        String oldest = "id in (select id from (select id from # order by id limit 200) found)";
        String belowMean = "id + n < (select mean + 50 from (select avg(id + n) as mean from #) found)";
        String raiseEven = "update # set n = 1 where a = 0";
        return List.of(
                of("backfilled", raiseEven, "--update", "#", "--set", "n = n + 1", "--where", "a = 0"),
                of("oldest", "delete from # where id <= 200", "--delete-from", "#", "--where", oldest),
                of(
                        "raised",
                        "update # set n = 1000 where id <= 200",
                        "--update",
                        "#",
                        "--set",
                        "n = n + 1000",
                        "--where",
                        belowMean),
                of(
                        "moved",
                        "insert into #_copy select * from # where a = 0; delete from # where a = 0",
                        "--delete-from",
                        "#",
                        "--where",
                        "a = 0",
                        "--move-to",
                        "#_copy"));
    }

    private static List<StoppedJob> withPlainStatements() {
        String notFlagged = "t.id NOT IN (SELECT f.id FROM flags f WHERE f.a = 1)";
        return List.of(
                of(
                        "aliased",
                        "update # set n = 1 where a = 0",
                        "--update",
                        "# t",
                        "--set",
                        "n = n + 1",
                        "--where",
                        notFlagged),
                ofSql("pasted", "UPDATE # SET n = n + 1 WHERE a = 0"),
                ofSql("not_in", "UPDATE # SET n = n + 1 WHERE id NOT IN (SELECT id FROM flags WHERE a = 1)"),
                ofSql("orphans", "DELETE FROM # WHERE a = 0 AND id NOT IN (SELECT id FROM flags WHERE id < 9)"),
                ofSql(
                        "grouped",
                        "DELETE FROM # WHERE id NOT IN (SELECT id FROM (SELECT max(id) AS id FROM # GROUP BY a) kept)"),
                ofSql(
                        "ranked",
                        "DELETE FROM # WHERE id IN (SELECT id FROM (SELECT id, row_number() OVER (PARTITION BY a"
                                + " ORDER BY id) AS place FROM #) places WHERE place <= 120)"),
                ofSql("copied", "INSERT INTO #_copy SELECT * FROM # WHERE a = 0"),
                ofSql("pasted_move", "INSERT INTO #_copy SELECT * FROM # WHERE a = 0; DELETE FROM # WHERE a = 0"),
                ofSql("script", "UPDATE script_start SET n = n + 1 WHERE true; UPDATE # SET n = n + 1 WHERE a = 0"));
    }

    private static List<StoppedJob> onlyOnPostgres() {
        return List.of(
                ofSql("joined", "UPDATE # t SET n = t.n + f.id FROM flags f WHERE f.id = t.id AND f.a = 0"),
                ofSql("filtered", "UPDATE # t SET n = t.n + 1 FROM flags f WHERE f.id = t.id AND f.a = 0"),
                ofSql("join_purge", "DELETE FROM # t USING flags f WHERE f.id = t.id AND f.a = 0"),
                ofSql("self_join", "DELETE FROM # t USING # newer WHERE newer.a = t.a AND newer.id > t.id"),
                ofSql(
                        "summed",
                        "UPDATE # t SET n = t.n + s.size FROM (SELECT id, count(*) AS size FROM flags GROUP BY id) s"
                                + " WHERE s.id = t.id"),
                ofSql("gone", "WITH g AS (DELETE FROM # WHERE a = 0 RETURNING *) INSERT INTO #_copy SELECT * FROM g"),
                of(
                        "with_query",
                        "update # set n = 1 where a = 0",
                        "WITH even AS (SELECT id FROM flags WHERE a = 0)"
                                + " UPDATE # SET n = n + 1 WHERE id IN (SELECT id FROM even)"));
    }

    private static List<StoppedJob> onlyOnMySql() {
        return List.of(
                ofSql("joined", "UPDATE # t JOIN flags f ON f.id = t.id SET t.n = t.n + f.id WHERE f.a = 0"),
                ofSql("filtered", "UPDATE # t JOIN flags f ON f.id = t.id SET t.n = t.n + 1 WHERE f.a = 0"),
                ofSql(
                        "join_purge",
                        "DELETE t FROM # t LEFT JOIN flags f ON f.id = t.id AND f.a = 1 WHERE f.id IS NULL"),
                ofSql("self_join", "DELETE t FROM # t JOIN # newer ON newer.a = t.a WHERE newer.id > t.id"),
                ofSql(
                        "summed",
                        "UPDATE # t JOIN (SELECT id, count(*) AS size FROM flags GROUP BY id) s ON s.id = t.id"
                                + " SET t.n = t.n + s.size WHERE true"),
                ofSql("variable", "SET @step = 5; UPDATE # SET n = n + @step WHERE a = 0"));
    }

    private static StoppedJob ofSql(String table, String sql) {
        return of(table, sql, sql);
    }

    /** In the texts, {@code #} stands for the table. */
    private static StoppedJob of(String table, String plain, String... arguments) {
        return new StoppedJob(
                table,
                List.of(plain.replace("#", table).split("; ", -1)),
                Stream.of(arguments).map(text -> text.replace("#", table)).toList());
    }

    /** Returns the arguments of {@code freno} that start or resume this job. */
    List<String> command(TwinDatabases databases) {
        return Stream.concat(
                        Stream.of("change", "--database", databases.url(), "--ignore-replicas"), arguments.stream())
                .toList();
    }
}
