package dev.freno.cli.change;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.freno.change.sql.JobConnectionFactory;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.SqlFailure;
import dev.freno.cli.login.Database;
import dev.freno.cli.login.DatabaseUrl;
import dev.freno.cli.watch.ServerRoles;
import dev.freno.core.store.InstanceKey;
import dev.freno.lab.DatabaseServer;
import dev.freno.lab.Eventually;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.SharedTestCluster;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The servers and sessions of a job on MariaDB. */
class ServerRolesIT {
    /** Timing options with a statement timeout of one second, and a lock timeout of half a second. */
    static final ChangeSettings.TimingOptions PACE =
            new ChangeSettings.TimingOptions(Duration.ofMillis(50), Duration.ofMillis(500), null, false, false);

    private final MariaDbCluster lab = SharedTestCluster.reset();

    @BeforeEach
    void addAccount() {
        lab.primary()
                .execute(
                        "create or replace database roles_it",
                        "create or replace user job@'%' identified by 'secret'",
                        "grant all on roles_it.* to job@'%'");
    }

    @AfterEach
    void clear() {
        lab.primary().execute("drop database roles_it", "drop user job@'%'");
    }

    private static Database database(String account, DatabaseServer server) {
        return new Database(DatabaseUrl.parse("mysql://" + account + "@" + server.address() + "/information_schema"));
    }

    private Database root(DatabaseServer server) {
        return database(lab.rootUser().name() + ":" + lab.rootUser().password(), server);
    }

    private static void require(Database database, List<String> ignored, DatabaseServer... replicas)
            throws IOException, SQLException {
        List<InstanceKey> named = List.of(replicas).stream()
                .map(server -> InstanceKey.parse(server.address(), 0))
                .toList();
        ServerRoles.requirePrimaryAndReplicas(
                database,
                new ChangeSettings.ThrottleOptions(
                        null, "", "change", Duration.ofSeconds(1), named, false, ignored, null));
    }

    /**
     * Regression: the job deleted rows on the replica only, so replication broke when the primary next changed one of
     * those rows.
     */
    @Test
    void jobOnAReplicaIsRejectedWithTheAddressOfThePrimary() throws IOException, SQLException {
        String primary = lab.primary().address();
        assertThatIOException()
                .isThrownBy(() -> require(root(lab.replica(0)), List.of()))
                .withMessageContaining(
                        lab.replica(0).address() + " is a replica of " + primary + ": write to that one");
        require(root(lab.primary()), List.of(), lab.replica(0), lab.replica(1));
        assertThatIOException()
                .isThrownBy(() -> require(root(lab.primary()), List.of(), lab.primary()))
                .withMessageContaining("--replica " + primary + " does not replicate from " + primary);
    }

    @Test
    void replicaIsDetectedEvenWithAnUnprivilegedAccount() throws IOException, SQLException {
        Eventually.eventually(
                "the replica has the account",
                Duration.ofSeconds(20),
                () -> lab.replica(0).queryLong("select count(*) from mysql.user where user = 'job'") == 1);
        assertThatIOException()
                .isThrownBy(() -> require(database("job:secret", lab.replica(0)), List.of()))
                .withMessageContaining("'job' lacks the privilege to see which server that is");
        require(database("job:secret", lab.primary()), List.of(), lab.replica(0));
    }

    /**
     * Regression: the driver enabled strict mode in each session, so a job failed where the mysql client truncates a
     * string.
     */
    @Test
    void sessionUsesTheServersSqlMode() throws SQLException {
        String mode = lab.primary().queryText("select @@global.sql_mode");
        lab.primary().execute("set global sql_mode = ''");
        try (Connection session = database("job:secret", lab.primary()).connect()) {
            assertThat(Sql.queryString(session, "SELECT @@sql_mode")).isEmpty();
        } finally {
            lab.primary().execute("set global sql_mode = '" + mode + "'");
        }
    }

    @Test
    void sessionTimeoutsAreSetAgainOnlyWhenTheyChange() throws SQLException {
        Database job = database("job:secret", lab.primary());
        try (Connection session = job.connect();
                JobSessions sessions = new JobSessions(job, PACE, warning -> {})) {
            session.setAutoCommit(false);
            sessions.prepareTransaction(session, JobConnectionFactory.TransactionPurpose.CHANGE);
            assertThat(Sql.queryString(session, "SELECT @@max_statement_time")).isEqualTo("2.000000");
            Sql.execute(session, "SET max_statement_time = 7");
            sessions.prepareTransaction(session, JobConnectionFactory.TransactionPurpose.CHANGE);
            assertThat(Sql.queryString(session, "SELECT @@max_statement_time")).isEqualTo("7.000000");
            sessions.onChunkFailed(SqlFailure.of(new SQLException("too slow", "70100")));
            sessions.prepareTransaction(session, JobConnectionFactory.TransactionPurpose.CHANGE);
            assertThat(Sql.queryString(session, "SELECT @@max_statement_time")).isEqualTo("3.000000");
        }
    }
}
