package dev.freno.server;

import static dev.freno.server.LocalNode.clusterJson;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.ChildProcess;
import dev.freno.lab.Eventually;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.NeedsProgram;
import dev.freno.lab.Program;
import dev.freno.lab.SharedTestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the plugins in {@code packaging/pt-archiver} with the real Percona tools and a real node. */
@NeedsProgram(Program.PT_ARCHIVER)
@Tag("slow")
class PtArchiverIT {
    private static final int ROWS = 250;
    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final Path PLUGINS =
            Path.of("..", "packaging", "pt-archiver").toAbsolutePath();

    /**
     * A metric that exceeds the threshold once the first rows are deleted, as long as the table {@code brake} has a
     * row.
     */
    private static final String METRIC =
            "select 9 * (select count(*) from archived.brake) * (select count(*) < " + ROWS + " from archived.old)";

    private static MariaDbCluster lab;
    private static LocalNode node;

    @BeforeAll
    static void start() {
        lab = SharedTestCluster.reset();
        execute("create database archived");
        execute("create table archived.brake (id int primary key)");
        execute("create table archived.old (id int primary key, payload varchar(20) not null)");
        execute("create table archived.copies like archived.old");
        execute("grant select on archived.* to '" + lab.probeUser().name() + "'@'%'");
        node = LocalNode.start(
                lab,
                clusterJson(
                        "main1",
                        "\"MetricQuery\": \"" + METRIC + "\"",
                        lab.primary().address()));
    }

    @AfterAll
    static void stop() {
        node.close();
        execute("revoke select on archived.* from '" + lab.probeUser().name() + "'@'%'");
        execute("drop database archived");
    }

    private static void execute(String sql) {
        lab.primary().execute(sql);
    }

    @BeforeEach
    void fill() {
        execute("truncate archived.old");
        execute("truncate archived.copies");
        execute("insert into archived.old select seq, concat('row ', seq) from archived.seq_1_to_" + ROWS);
        execute("replace into archived.brake values (1)");
        node.awaitCheckStatus("main1", 200);
    }

    private static long rows(String table) {
        return lab.primary().queryLong("select count(*) from archived." + table);
    }

    /**
     * Regression: pt-archiver read a chunk in a transaction and then waited. It deleted rows that an application had
     * changed during the wait, and blocked an ALTER TABLE until the wait ended.
     */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "--purge --commit-each",
                "--purge --txn-size 20",
                "--purge --txn-size 70",
                "--dest t=copies --commit-each --for-update",
                "--dest t=copies,m=Freno --txn-size 0",
                "--dest t=copies,L=1 --bulk-insert --bulk-delete"
            })
    void ptArchiverWaitsForTheStoreBeforeItReadsTheNextChunk(String work, @TempDir Path directory) {
        try (ChildProcess archiver = archive(work, directory.resolve("log"))) {
            awaitWait(archiver);
            long before = rows("old");
            assertThat(before).as("some rows are gone, and some are not").isBetween(1L, ROWS - 1L);

            execute("update archived.old set payload = 'kept' where id % 2 = 0");
            execute("alter table archived.old wait 10 comment 'changed during the wait'");
            long kept = lab.primary().queryLong("select count(*) from archived.old where payload = 'kept'");
            execute("truncate archived.brake");

            assertThat(archiver.awaitSuccessfulExit(LIMIT))
                    .as(archiver.logTail())
                    .isTrue();
            assertThat(lab.primary().queryLong("select count(*) from archived.old where payload = 'kept'"))
                    .isEqualTo(kept);
            assertThat(rows("old")).isEqualTo(kept);
            assertThat(rows("copies")).isEqualTo(work.contains("copies") ? ROWS - kept : 0);
        }
    }

    private static void awaitWait(ChildProcess tool) {
        Eventually.eventually(
                "a check that waits after the first rows",
                LIMIT,
                () -> (node.text("/metrics").contains("\nfreno_checks_waiting 1") && rows("old") < ROWS)
                        || !tool.isAlive());
        assertThat(tool.isAlive()).as(tool.logTail()).isTrue();
    }

    /** pt-online-schema-change never calls its replica lag hook unless it has found a replica. */
    @Test
    void ptOnlineSchemaChangeWaitsForTheStoreBetweenChunks(@TempDir Path directory) {
        execute("analyze table archived.old");
        String command =
                "exec pt-online-schema-change --plugin " + PLUGINS + "/osc.pm --alter 'add column more int' --execute"
                        + " --recursion-method none --chunk-size 50 --chunk-time 0 --sleep 1 --no-version-check h=%s,P=%d,u=%s,p=%s,D=archived,t=old";
        try (ChildProcess change = start(command, directory.resolve("log"))) {
            Eventually.eventually(
                    "the first chunk",
                    LIMIT,
                    change::logTail,
                    log -> log.contains("Copying approximately") || !change.isAlive());
            execute("delete from archived.old where id = 1");
            awaitWait(change);
            assertThat(rows("_old_new")).isBetween(1L, ROWS - 2L);

            execute("truncate archived.brake");

            assertThat(change.awaitSuccessfulExit(LIMIT)).as(change.logTail()).isTrue();
            assertThat(lab.primary().queryLong("select count(*) from archived.old where more is null"))
                    .isEqualTo(ROWS - 1);
        }
        execute("alter table archived.old drop column more");
    }

    /**
     * Starts pt-archiver at one chunk per second, so that between two chunks freno has either probed the store or
     * refuses because of a stale value.
     */
    private static ChildProcess archive(String work, Path log) {
        String source = "h=%s,P=%d,u=%s,p=%s,D=archived,t=old" + (work.contains("m=Freno") ? " " : ",m=Freno ");
        return start(
                "exec pt-archiver --source " + source + work + " --where \"payload like 'row %%'\""
                        + " --limit 50 --sleep 1 --no-check-charset --no-version-check",
                log);
    }

    private static ChildProcess start(String command, Path log) {
        return ChildProcess.start(
                List.of(
                        "/usr/bin/env",
                        "PERL5LIB=" + PLUGINS,
                        "FRENO_URL=http://127.0.0.1:" + node.port(),
                        "FRENO_STORE=main1",
                        "/bin/sh",
                        "-c",
                        command.formatted(
                                lab.primary().host(),
                                lab.primary().port(),
                                lab.rootUser().name(),
                                lab.rootUser().password())),
                log);
    }
}
