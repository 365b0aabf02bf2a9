package dev.freno.cli;

import static dev.freno.cli.ServedDatabase.PASSWORD;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.DatabaseServer;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.PostgresCluster;
import dev.freno.lab.TestClusterConfig;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The service and {@code freno change} on imitations of an Amazon Aurora writer, built from AWS's documentation. */
@Tag("slow")
@ExtendWith(LogsOnFailure.class)
class AuroraIT {
    private static final String PURGE = "DELETE FROM old_orders WHERE id > 0";

    @TempDir
    private Path home;

    @Test
    void jobsWaitForTheReadersThatAnAuroraMySqlWriterReports() throws IOException {
        try (MariaDbCluster lab = MariaDbCluster.start(TestClusterConfig.ofReplicas(0));
                AuroraMySqlImitation aurora = new AuroraMySqlImitation(lab.primary())) {
            DatabaseServer writer = lab.primary();
            writer.execute(
                    "create database if not exists shop",
                    "create table shop.old_orders (id int primary key) select 1 as id",
                    "create user job identified by '" + PASSWORD + "'",
                    "grant all on shop.* to job",
                    "grant select on aurora.* to job");
            String url = "mysql://job@" + aurora.address() + "/shop";
            try (ServedDatabase freno = serveWithLaggingReader(writer, url)) {
                waitsForReaders(freno, writer, url, "shop.old_orders");

                writer.execute("update aurora.instance set id = 'db2', is_reader = 1");
                freno.awaitAdvice("the writer is writer", "cluster endpoint");
                writer.execute("update aurora.instance set id = 'writer', is_reader = 0");
                freno.awaitAllowed();

                writer.execute("drop view aurora.replica_host_status");
                freno.awaitRefusal("PROBE_FAILED", "readers");
                refusesToStart(url);
            }
        }
    }

    /** A writer rejects the WAL functions, unless logical replication is switched on. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void jobsWaitForTheReadersThatAnAuroraPostgresWriterReports(boolean hasLogicalReplication) {
        try (PostgresCluster lab = PostgresCluster.start(TestClusterConfig.ofReplicas(0))) {
            DatabaseServer writer = lab.primary();
            writer.execute(
                    "create role job login password '" + PASSWORD + "' in role pg_monitor",
                    "create schema job authorization job",
                    "create table job.old_orders (id int primary key)",
                    "insert into job.old_orders values (1)",
                    "alter table job.old_orders owner to job",
                    "create schema aurora authorization job",
                    "create table aurora.instances (server_id text, session_id text, millis float8, age int)",
                    "insert into aurora.instances values ('writer', 'MASTER_SESSION_ID', null, null),"
                            + " ('db2', 'b3-45', 20, 0), ('original', 'MASTER_SESSION_ID', null, 30000)",
                    "create function aurora.aurora_db_instance_identifier() returns text language sql"
                            + " as $$ select 'writer' $$",
                    "create function aurora.aurora_replica_status(out server_id text, out session_id text,"
                            + " out replica_lag_in_msec float8, out last_update_timestamp timestamptz)"
                            + " returns setof record language sql security definer as $$ select server_id, session_id,"
                            + " millis, clock_timestamp() - age * interval '1 s' from aurora.instances $$",
                    "alter role job set search_path = job, aurora, pg_catalog");
            if (!hasLogicalReplication) {
                for (String function : new String[] {"pg_current_wal_lsn", "pg_current_wal_flush_lsn"}) {
                    writer.execute("create function aurora." + function + "() returns pg_lsn language plpgsql"
                            + " as $$ begin raise object_not_in_prerequisite_state; end $$");
                }
            }
            String url = "postgresql://job@" + writer.address() + "/postgres";
            try (ServedDatabase freno = serveWithLaggingReader(writer, url)) {
                waitsForReaders(freno, writer, url, "job.old_orders");

                writer.execute("revoke execute on function aurora.aurora_replica_status from public");
                freno.awaitAdvice("has no value", "");
                refusesToStart(url);
            }
        }
    }

    private ServedDatabase serveWithLaggingReader(DatabaseServer writer, String url) {
        writer.execute("update aurora.instances set millis = 30000 where server_id = 'db2'");
        return new ServedDatabase(home, url);
    }

    private void waitsForReaders(ServedDatabase freno, DatabaseServer writer, String url, String table) {
        freno.awaitRefusalAndNoApproval("THRESHOLD_EXCEEDED", "reader.db2");
        try (MovableJobClock clock = new MovableJobClock(home);
                FrenoProcess job = startJob(url)) {
            clock.advanceUntilPrinted(job, "reader.db2 is 30 s behind");
            clock.expireRunTime();
            assertThat(job.awaitExit()).as(job.logs()).isZero();
            assertThat(job.out()).contains("Watching replica reader.db2").doesNotContain("Done: ");
        }
        assertThat(writer.queryLong("select count(*) from " + table)).isOne();
        writer.execute("update aurora.instances set millis = 20 where server_id = 'db2'");
        try (FrenoProcess job = ServedDatabase.startFreno(home, "change", "--database", url, PURGE)) {
            assertThat(job.awaitExit()).as(job.err()).isZero();
            assertThat(writer.queryLong("select count(*) from " + table)).isZero();
        }
        freno.awaitAllowed();

        writer.execute("update aurora.instances set age = 5 where server_id = 'db2'");
        freno.awaitRefusal("THRESHOLD_EXCEEDED", "reader.db2");
        writer.execute("update aurora.instances set age = 0 where server_id = 'db2'");

        writer.execute("insert into aurora.instances values ('restarting', 'd5-67', 20, 60)");
        freno.followAdvice("skip-host", "reader.restarting");
        freno.awaitAllowed();

        // A skip expires, so a deleted reader whose row stayed held the jobs again and again.
        writer.execute("insert into aurora.instances values ('deleted', 'e6-78', 20, 200)");
        freno.followAdvice("forget-host", "reader.deleted");
        freno.awaitAllowed();
        writer.execute("delete from aurora.instances where server_id = 'deleted'");
    }

    private void refusesToStart(String url) {
        try (FrenoProcess job = startJob(url)) {
            assertThat(job.awaitExit()).isOne();
            assertThat(job.err()).contains("is an Aurora instance, and freno cannot list its readers");
        }
    }

    private FrenoProcess startJob(String url) {
        return ServedDatabase.startFreno(home, "change", "--database", url, MovableJobClock.RUN_TIME_FLAG, PURGE);
    }
}
