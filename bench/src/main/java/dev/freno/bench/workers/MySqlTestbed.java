package dev.freno.bench.workers;

import dev.freno.lab.DatabaseAccount;
import dev.freno.lab.DatabaseServer;
import dev.freno.lab.MySqlServer;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/** A MySQL primary and a replica with four parallel appliers, which is the default of MySQL 8.4. */
final class MySqlTestbed extends BinlogTestbed {
    private static final String[] OPTIONS = {
        "--gtid-mode=ON",
        "--enforce-gtid-consistency=ON",
        "--replica-parallel-workers=4",
        "--sync-binlog=0",
        "--innodb-flush-log-at-trx-commit=0",
        "--innodb-buffer-pool-size=256M",
        "--innodb-redo-log-capacity=256M",
        "--log-statements-unsafe-for-binlog=OFF",
        "--cte-max-recursion-depth=1000000"
    };

    private final MySqlServer primary;
    private final MySqlServer replica;

    MySqlTestbed(Path installation) {
        primary = MySqlServer.start(installation, 1, OPTIONS);
        replica = MySqlServer.start(installation, 2, OPTIONS);
        replica.execute(
                """
                change replication source to source_host = '%s', source_port = %s, source_user = '%s',
                source_password = '%s', get_source_public_key = 1, source_auto_position = 1
                """.formatted(
                                primary.host(),
                                primary.port(),
                                primary.replicationUser().name(),
                                primary.replicationUser().password()),
                "start replica",
                "set global read_only = 1");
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
    void createTables() throws SQLException {
        super.createTables();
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
    public void close() {
        replica.close();
        primary.close();
    }
}
