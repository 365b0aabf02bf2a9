package dev.freno.server.stores.mysql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.reading.KnownProblem;
import dev.freno.core.reading.MetricReading;
import dev.freno.core.reading.MetricReading.Failure;
import dev.freno.core.reading.MetricReading.Value;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.reading.ReadingExplanation;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.net.QueryResult;
import dev.freno.server.topology.ServerStatus.SourceChannel;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ReplicationStatusTest {
    private static final long AT = 5;
    private static final List<String> MARIADB =
            List.of("Connection_name", "Slave_IO_Running", "Slave_SQL_Running", "Last_Error", "Seconds_Behind_Master");
    private static final List<String> MYSQL =
            List.of("Channel_Name", "Replica_IO_Running", "Replica_SQL_Running", "Last_Error", "Seconds_Behind_Source");

    private static MetricReading lag(List<String> columns, @Nullable Object[]... channels) {
        return new ReplicationStatus(new QueryResult(columns, List.of(channels), channels.length))
                .secondsBehindSource(AT);
    }

    private static @Nullable Object[] channel(@Nullable Object... cells) {
        return cells;
    }

    private static void assertFailure(MetricReading reading, ProbeFailureKind kind, String detail) {
        assertThat(reading).isInstanceOfSatisfying(Failure.class, failure -> {
            assertThat(failure.kind()).isEqualTo(kind);
            assertThat(failure.detail()).contains(detail);
        });
    }

    /**
     * Regression: a replica that a failover tool had detached was mistaken for a server without replication, and so for
     * the primary of its own replicas.
     */
    @Test
    void detachedReplicaKeepsItsFormerSource() {
        List<String> columns =
                List.of("Source_Host", "Source_Port", "Source_UUID", "Replica_IO_Running", "Source_Log_File");
        @Nullable Object[] detached = channel("//db1.example", 3306, "uuid", "No", "binlog.000003");
        assertThat(new ReplicationStatus(new QueryResult(columns, List.<@Nullable Object[]>of(detached), 1)).sources())
                .containsExactly(new SourceChannel(new InstanceKey("db1.example", 3306), "uuid", true, false));
    }

    /**
     * Regression: the address was a tunnel on the replica's machine. On freno's machine, it led to another, idle
     * database.
     */
    @Test
    void loopbackSourceAddressMeansTheReplicasMachine() {
        List<String> columns = List.of("Master_Host", "Master_Port", "Master_Server_Id", "Slave_IO_Running");
        for (String loopback : List.of("127.0.0.1", "localhost", "::1")) {
            QueryResult status =
                    new QueryResult(columns, List.<@Nullable Object[]>of(channel(loopback, 3307, "1", "Yes")), 1);
            assertThat(new ReplicationStatus(status, "db2.example").sources())
                    .containsExactly(new SourceChannel(new InstanceKey("db2.example", 3307), "1", true));
            assertThat(new ReplicationStatus(status, null).sources())
                    .as("on the machine of freno")
                    .containsExactly(new SourceChannel(new InstanceKey(loopback, 3307), "1", true));
        }
    }

    @Test
    void lagIsReadFromSecondsBehindMasterOrSource() {
        assertThat(lag(MARIADB, channel("", "Yes", "Yes", "", 4L))).isEqualTo(new Value(4, AT));
        assertThat(lag(MYSQL, channel("", "Yes", "Yes", "", "9"))).isEqualTo(new Value(9, AT));
    }

    @Test
    void emptyStatusMeansNotAReplica() {
        // Defect: an empty status was read as no lag, so a primary was always writable.
        assertFailure(lag(MARIADB), ProbeFailureKind.NOT_A_REPLICA, "empty");
    }

    @Test
    void nullSecondsBehindIsBrokenReplication() {
        assertFailure(
                lag(MARIADB, channel("", "Yes", "No", "duplicate key", null)),
                ProbeFailureKind.REPLICATION_BROKEN,
                "applier running: No, last error: duplicate key");
    }

    @Test
    void stoppedThreadIsBrokenReplicationDespiteZeroSecondsBehind() {
        assertFailure(
                lag(MYSQL, channel("", "Connecting", "Yes", "", 0)), ProbeFailureKind.REPLICATION_BROKEN, "Connecting");
        assertFailure(lag(MYSQL, channel("", "Yes", "No", "", 0)), ProbeFailureKind.REPLICATION_BROKEN, "No");
    }

    @Test
    void worstOfSeveralChannelsDecides() {
        assertThat(lag(MYSQL, channel("a", "Yes", "Yes", "", 4), channel("b", "Yes", "Yes", "", 1)))
                .isEqualTo(new Value(4, AT));
        assertFailure(
                lag(MYSQL, channel("a", "Yes", "Yes", "", 4), channel("b", "No", "Yes", "", null)),
                ProbeFailureKind.REPLICATION_BROKEN,
                "receiver running: No");
    }

    @Test
    void missingSecondsBehindColumnIsAParseFailure() {
        assertFailure(lag(List.of("x"), channel(1)), ProbeFailureKind.PARSE, "no column");
    }

    @Test
    void tooManyChannelsAreAParseFailure() {
        assertFailure(
                new ReplicationStatus(new QueryResult(List.of("Seconds_Behind_Source"), List.of(), 1_000))
                        .secondsBehindSource(AT),
                ProbeFailureKind.PARSE,
                "1000 replication channels");
    }

    private static ReplicationStatus status(List<String> columns, @Nullable Object[]... channels) {
        return ReplicationStatus.of(new QueryResult(columns, List.of(channels), channels.length), null);
    }

    @Test
    void noteNamesTheStalledChannelWithoutTheAccountName() {
        List<String> columns =
                List.of("Connection_name", "Slave_IO_Running", "Slave_SQL_Running", "Last_IO_Error", "SQL_Delay");
        String error = "error connecting to master 'repl@10.0.0.1:3306' - message: Access denied for user 'repl'@'r1'";
        assertThat(status(columns, channel("", "Yes", "Yes", "", 3600), channel("old", "Connecting", "Yes", error, 0))
                        .explainReplicationDelay())
                .asString()
                .isEqualTo(
                        "delayed by 3600 s on purpose; channel 'old': receiver running: Connecting, applier running:"
                                + " Yes, last error: error connecting to master 10.0.0.1:3306 - message: Access denied for user …");
        assertThat(status(columns, channel("", "Yes", "Yes", "", 0)).explainReplicationDelay())
                .isNull();
    }

    /** Regression: freno advised finding out what the replica waits for, although the replication status shows that. */
    @Test
    void noteReportsAnApplierWaitingForALock() {
        List<String> columns = List.of("Slave_IO_Running", "Slave_SQL_Running", "Slave_SQL_Running_State");
        assertThat(status(columns, channel("Yes", "Yes", "Waiting for table metadata lock"))
                        .explainReplicationDelay())
                .isEqualTo(new ReadingExplanation(
                        "its applier is waiting for table metadata lock", KnownProblem.APPLIER_WAITS));
        String idle = "Slave has read all relay log; waiting for more updates";
        assertThat(status(columns, channel("Yes", "Yes", idle)).explainReplicationDelay())
                .isNull();
    }

    /** Regression: freno advised running START REPLICA, which does not help if the replica has another server's id. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "Fatal error: The replica I/O thread stops because source and replica have equal MySQL server UUIDs",
                "Fatal error: The slave I/O thread stops because master and slave have equal MySQL server ids",
                "Got fatal error 1236 from source when reading data from binary log: 'A replica with the same"
                        + " server_uuid/server_id as this replica has connected to the source"
            })
    void noteReportsADuplicateServerId(String error) {
        List<String> columns = List.of("Replica_IO_Running", "Replica_SQL_Running", "Last_IO_Error");
        assertThat(status(columns, channel("No", "Yes", error)).explainReplicationDelay())
                .isNotNull()
                .extracting(ReadingExplanation::cause)
                .isEqualTo(KnownProblem.SAME_ID);
    }

    /**
     * Regression: freno advised running START REPLICA, although the primary had purged the binlog that the replica
     * needs.
     */
    @Test
    void noteReportsAPurgedBinlog() {
        String error = "Got fatal error 1236 from master when reading data from binary log: 'Could not find GTID state";
        List<String> columns = List.of("Slave_IO_Running", "Slave_SQL_Running", "Last_IO_Error");
        assertThat(status(columns, channel("No", "Yes", error)).explainReplicationDelay())
                .isNotNull()
                .extracting(ReadingExplanation::cause)
                .isEqualTo(KnownProblem.LOG_GONE);
    }

    /**
     * Regression: a channel that was configured but never started refused writes forever. A channel that has run and
     * then stopped must still count.
     */
    @Test
    void channelThatWasNeverStartedIsIgnored() {
        List<String> columns = List.of(
                "Master_Host",
                "Master_Port",
                "Slave_IO_Running",
                "Slave_SQL_Running",
                "Master_Log_File",
                "Master_Server_Id",
                "Seconds_Behind_Master");
        @Nullable Object[] working = channel("db1", 3306, "Yes", "Yes", "binlog.000001", 1, 4);
        @Nullable Object[] unused = channel("db2", 3306, "No", "No", "", 0, null);
        @Nullable Object[] stopped = channel("db3", 3306, "No", "No", "binlog.000007", 0, null);
        ReplicationStatus status = status(columns, working, unused);
        assertThat(status.sources()).containsExactly(new SourceChannel(new InstanceKey("db1", 3306), "1", true));
        assertThat(status.secondsBehindSource(AT)).isEqualTo(new Value(4, AT));
        assertThat(status.explainReplicationDelay()).isNull();
        assertThat(status(columns, working, stopped).sources())
                .containsExactly(
                        new SourceChannel(new InstanceKey("db1", 3306), "1", true),
                        new SourceChannel(new InstanceKey("db3", 3306), "", true, false));
        assertFailure(
                status(columns, working, stopped).secondsBehindSource(AT),
                ProbeFailureKind.REPLICATION_BROKEN,
                "receiver running: No");
        assertThat(status(columns, unused).sources())
                .as("there is no other")
                .containsExactly(new SourceChannel(new InstanceKey("db2", 3306), "", false));
    }

    /**
     * Regression: a channel whose new source refused the first connection had no binlog file, and was ignored as if it
     * had never been started.
     */
    @ParameterizedTest
    @CsvSource({"Yes, ''", "No, 'Got fatal error 1236 from source'"})
    void channelWhoseNewSourceNeverRespondedIsBroken(String applier, String error) {
        List<String> columns = List.of(
                "Master_Host",
                "Master_Port",
                "Slave_IO_Running",
                "Slave_SQL_Running",
                "Master_Log_File",
                "Master_Server_Id",
                "Last_IO_Error",
                "Seconds_Behind_Master");
        ReplicationStatus status = status(
                columns,
                channel("db1", 3306, "Yes", "Yes", "binlog.000001", 1, "", 0),
                channel("db3", 3306, "No", applier, "", 2, error, null));
        assertFailure(status.secondsBehindSource(AT), ProbeFailureKind.REPLICATION_BROKEN, "receiver running: No");
        assertThat(status.sources())
                .as("the number is that of the source before")
                .contains(new SourceChannel(new InstanceKey("db3", 3306), "", true, false));
    }

    @Test
    void groupReplicationChannelsAreIgnored() {
        assertThat(status(MYSQL, channel("group_replication_recovery", "No", "No", "", null))
                        .isEmpty())
                .isTrue();
        assertThat(status(
                                MYSQL,
                                channel("group_replication_applier", "", "Yes", "", 0),
                                channel("", "Yes", "Yes", "", 4))
                        .secondsBehindSource(AT))
                .isEqualTo(new Value(4, AT));
    }
}
