package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.Eventually;
import dev.freno.lab.MySqlServer;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs {@code freno change} on a real MySQL without GTIDs, in the cases that differ from MariaDB: see CONTRIBUTING.md.
 */
@Tag("mysql")
class ChangeMySqlIT {
    private static MySqlServer server;

    @TempDir
    private Path directory;

    @BeforeAll
    static void start() {
        server = MySqlServer.start(Path.of(System.getProperty("mysql.root", "/")), 1);
        server.execute(
                "create database shop",
                "create table shop.t (id int primary key, n int)",
                "insert into shop.t values (1, 0)",
                "create user job@'%' identified by 'secret'",
                "grant all on shop.* to job@'%'");
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    private FrenoProcess change(String replicas, String statement) {
        return FrenoProcess.start(
                List.of("env", "MYSQL_PWD=secret"),
                directory,
                "change",
                "--database",
                "mysql://job@" + server.address() + "/shop",
                replicas,
                statement);
    }

    /**
     * Regression: MySQL's {@code max_execution_time} applies only to SELECT, so an UPDATE ran on for hours after the
     * job had ended.
     */
    @Test
    void chunkThatExceedsItsTimeoutIsKilledOnTheServer() {
        try (FrenoProcess job = change("--ignore-replicas", "UPDATE t SET n = 1 WHERE sleep(3600) = 0 AND {chunk}")) {
            Eventually.eventually(
                    "the statement is ended",
                    NodeFixture.SOON,
                    () -> job.out().contains("retrying a chunk: Query execution was interrupted"));
        }
    }

    /** Regression: the search for matching keys got the timeout of a chunk, so it was killed and retried endlessly. */
    @Test
    void slowSearchForMatchingKeysIsNotKilledByTheChunkTimeout() {
        server.execute("create table shop.found (id int primary key)", "insert into shop.found values (1)");
        try (FrenoProcess job = FrenoProcess.start(
                List.of("env", "MYSQL_PWD=secret"),
                directory,
                "change",
                "--database",
                "mysql://job@" + server.address() + "/shop",
                "--ignore-replicas",
                "--delete-from=found",
                // Reads its own table, so the job needs a key list. Only the search has a timeout of an hour.
                "--where=id <= (select * from (select avg(id) from found) mean)"
                        + " and sleep(if(@@max_execution_time = 3600000, 12, 0)) = 0")) {
            assertThat(job.awaitExit()).isZero();
            assertThat(job.out()).contains("key list", "Done: 1 row deleted").doesNotContain("retrying");
        }
    }

    /** Regression: the job started, could not measure the lag, and waited forever. */
    @Test
    void jobDoesNotStartWithoutTheReplicationClientPrivilege() {
        try (MySqlServer replica = MySqlServer.start(Path.of(System.getProperty("mysql.root", "/")), 2)) {
            replica.execute(
                    "create database shop",
                    "create user job@'%' identified by 'secret'",
                    "grant all on shop.* to job@'%'");
            try (FrenoProcess job = change("--replica=" + replica.address(), "UPDATE t SET n = 1 WHERE {chunk}")) {
                assertThat(job.awaitExit()).isEqualTo(1);
                assertThat(job.err()).contains("GRANT REPLICATION CLIENT ON *.* TO 'job'@'%'. Nothing was changed");
            }
        }
    }
}
