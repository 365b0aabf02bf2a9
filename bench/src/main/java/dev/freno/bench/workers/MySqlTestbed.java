package dev.freno.bench.workers;

import dev.freno.lab.ChildProcess;
import dev.freno.lab.DatabaseAccount;
import dev.freno.lab.DatabaseServer;
import dev.freno.lab.MySqlServer;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/** A MySQL primary and a replica with four parallel appliers, which is the default of MySQL 8.4. */
final class MySqlTestbed extends BinlogTestbed {
    private static final List<String> OPTIONS = List.of(
            "--enforce-gtid-consistency=ON",
            "--replica-parallel-workers=4",
            "--sync-binlog=0",
            "--innodb-flush-log-at-trx-commit=0",
            "--innodb-buffer-pool-size=256M",
            "--innodb-redo-log-capacity=256M",
            "--log-statements-unsafe-for-binlog=OFF",
            "--cte-max-recursion-depth=1000000");

    private final MySqlServer primary;
    private final MySqlServer replica;

    MySqlTestbed(Path installation, boolean hasGtids) {
        String[] options = ChildProcess.appendArguments(OPTIONS, "--gtid-mode=" + (hasGtids ? "ON" : "OFF"))
                .toArray(String[]::new);
        primary = MySqlServer.start(installation, 1, options);
        replica = MySqlServer.start(installation, 2, options);
        replica.execute(
                """
                change replication source to source_host = '%s', source_port = %s, source_user = '%s',
                source_password = '%s', get_source_public_key = 1, source_auto_position = %s
                """.formatted(
                                primary.host(),
                                primary.port(),
                                primary.replicationUser().name(),
                                primary.replicationUser().password(),
                                hasGtids ? 1 : 0),
                "start replica",
                "set global read_only = 1");
    }

    /** Without GTIDs, the replica starts again at the beginning of the binary log, which is still empty. */
    @Override
    void replicateFrom(int port) {
        replica.execute("stop replica", "change replication source to source_port = " + port, "start replica");
    }

    @Override
    void createDatabase() {
        super.createDatabase();
        // Replication gives freno's account the same password on both servers.
        primary.execute(
                "alter user freno@'%' identified by '" + primary.probeUser().password() + "'",
                "grant replication client on *.* to freno@'%'");
    }

    @Override
    DatabaseServer primary() {
        return primary;
    }

    @Override
    Optional<? extends DatabaseServer> replica() {
        return Optional.of(replica);
    }

    @Override
    DatabaseAccount frenoAccount() {
        return primary.probeUser();
    }

    @Override
    Path directory() {
        return primary.directory();
    }

    @Override
    String numberSeriesSql(int count) {
        return "(with recursive s (n) as (select 0 union all select n + 1 from s where n < " + (count - 1)
                + ") select n from s) numbers";
    }

    @Override
    void createUpdatedTables() throws SQLException {
        super.createUpdatedTables();
        executeOnPrimary("update slowness set factor = 0");
    }

    /**
     * The update sleeps only on the replica. The primary sleeps between the update and the commit, because the replica
     * applies only those statements in parallel whose transactions have overlapped during that interval.
     */
    @Override
    List<String> sleepingChunkSql(int worker, double seconds) {
        return List.of("begin", sleepingUpdateSql(worker, seconds), "do sleep(" + seconds + ")", "commit");
    }

    @Override
    void awaitReplicaCaughtUp() {
        replica.execute("do wait_for_executed_gtid_set('" + primary.queryText("select @@gtid_executed") + "')");
    }

    @Override
    void stopServers() {
        replica.close();
        primary.close();
    }
}
