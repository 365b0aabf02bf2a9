package dev.freno.cli.pairs;

import static dev.freno.lab.Eventually.eventually;

import dev.freno.lab.DatabaseAccount;
import dev.freno.lab.DatabaseServer;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.MySqlServer;
import dev.freno.lab.PostgresCluster;
import dev.freno.lab.TestClusterConfig;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The database servers of a row, with the tables of the schema {@code shop}, and the accounts {@code freno} for the
 * service and {@code app} for all other sessions.
 */
final class Databases implements AutoCloseable {
    /** {@code freno change} needs 20 ms for each row, and must not finish during a run. */
    private static final int ROWS_TO_CHANGE = 15_000;

    private static final int ROWS_FOR_WORKERS = 10;

    /** MySQL limits the password of a replication account to 32 characters. */
    final String password = UUID.randomUUID().toString().replace("-", "");

    private final Row row;
    private final List<DatabaseServer> servers = new ArrayList<>();
    private final List<Runnable> closers = new ArrayList<>();

    Databases(Row row) {
        this.row = row;
    }

    void start() throws SQLException {
        int replicas = row.store() == Row.Store.ALONE ? 0 : 1;
        switch (row.server()) {
            case MARIADB -> startMariaDb(replicas);
            case MYSQL8 -> startMySql(Path.of(System.getProperty("mysql.root", "/")), replicas);
            case MYSQL9 -> startMySql(Path.of(System.getProperty("mysql9.root")), replicas);
            case POSTGRESQL15 -> startPostgres(15, replicas);
            case POSTGRESQL18 -> startPostgres(18, replicas);
        }
        createTables();
        if (row.server().isPostgres()) {
            createPostgresAccounts();
        } else {
            createMySqlAccounts();
        }
        awaitReplication();
        if (row.store() == Row.Store.PASSIVE_PRIMARY) {
            replicate(primary(), replica());
        }
    }

    private void startMariaDb(int replicas) {
        TestClusterConfig config = TestClusterConfig.ofReplicas(replicas).withSetting("report-host", "127.0.0.1");
        if (row.store() == Row.Store.PASSIVE_PRIMARY) {
            // The active server of a pair has idle appliers, which Threads_running includes.
            config = config.withSetting("slave-parallel-threads", "8");
        }
        MariaDbCluster cluster = MariaDbCluster.start(config);
        closers.add(cluster::close);
        cluster.heartbeatWriter().close();
        servers.addAll(cluster.servers());
        createReplicationAccount();
    }

    private void startMySql(Path root, int replicas) {
        for (int id = 1; id <= 1 + replicas; id++) {
            MySqlServer server = MySqlServer.start(
                    root,
                    id,
                    "--gtid-mode=ON",
                    "--enforce-gtid-consistency=ON",
                    "--report-host=127.0.0.1",
                    "--sync-binlog=0",
                    "--read-only=" + (id > 1));
            closers.add(server::close);
            servers.add(server);
        }
        createReplicationAccount();
        if (replicas > 0) {
            replicate(replica(), primary());
        }
    }

    private void startPostgres(int version, int replicas) {
        PostgresCluster cluster =
                PostgresCluster.start(TestClusterConfig.ofReplicas(replicas).withVersion(version));
        closers.add(cluster::close);
        servers.addAll(cluster.servers());
    }

    private void createReplicationAccount() {
        primary()
                .execute(
                        "create user copier identified by '" + password + "'",
                        "grant replication slave on *.* to copier");
    }

    private void replicate(DatabaseServer target, DatabaseServer source) {
        String change = row.server() == Row.Server.MARIADB
                ? "change master to master_host = '127.0.0.1', master_port = %d, master_user = 'copier',"
                        + " master_password = '%s', master_ssl = 0, master_ssl_verify_server_cert = 0,"
                        + " master_use_gtid = current_pos"
                : "change replication source to source_host = '127.0.0.1', source_port = %d, source_user = 'copier',"
                        + " source_password = '%s', get_source_public_key = 1, source_auto_position = 1";
        target.execute(change.formatted(source.port(), password), "start replica");
    }

    private void createTables() {
        primary().execute("create schema shop");
        createTable(Workload.JOB_APP, row.job() == Row.Job.CHANGE ? ROWS_TO_CHANGE : ROWS_FOR_WORKERS);
        createTable(Workload.OTHER_APP, ROWS_FOR_WORKERS);
        createTable("comments", ROWS_FOR_WORKERS);
        createTable("stock", 1);
        createTable("marker", 1);
        createTable("report", 1_000);
        if (row.store() == Row.Store.HEARTBEAT) {
            primary()
                    .execute(
                            "create table shop.heartbeat (id int primary key, ts timestamp(6))",
                            "insert into shop.heartbeat values (1, now(6))");
        }
    }

    private void createTable(String name, int rows) {
        String values =
                IntStream.range(0, rows).mapToObj(id -> "(" + id + ", 0)").collect(Collectors.joining(", "));
        primary()
                .execute(
                        "create table shop." + name + " (id int primary key, n int not null)",
                        "insert into shop." + name + " values " + values);
    }

    private void createPostgresAccounts() {
        String monitor = row.account() == Row.Account.USUAL_RIGHTS ? " in role pg_monitor" : "";
        primary()
                .execute(
                        "drop role freno",
                        "create role freno login password '" + password + "'" + monitor,
                        "create role app login password '" + password + "'" + monitor,
                        "grant usage, create on schema shop, public to app",
                        "grant select, update on all tables in schema shop to app");
    }

    private void createMySqlAccounts() throws SQLException {
        String usualRights = String.join(", ", rightToMeasureLag(), rightToFindReplicas(), "process");
        primary()
                .execute(
                        "drop user if exists freno",
                        "create user freno identified by '" + password + "'",
                        "create user app identified by '" + password + "'",
                        "grant select, insert, update, delete, create on shop.* to app");
        if (row.store() == Row.Store.HEARTBEAT) {
            primary().execute("grant select on shop.heartbeat to freno");
        }
        if (row.account() == Row.Account.USUAL_RIGHTS) {
            primary().execute("grant " + usualRights + " on *.* to freno, app");
        } else if (row.store() != Row.Store.HEARTBEAT) {
            grantRightToMeasureLag();
            if (row.store() == Row.Store.ALONE || row.store() == Row.Store.PASSIVE_PRIMARY) {
                primary().execute("grant " + rightToFindReplicas() + " on *.* to freno");
            }
        }
        if (Allowance.REPLICATING_PRIMARY.appliesIf(row, changesMariaDbPairWithFewestRights())) {
            primary().execute("grant " + rightToMeasureLag() + " on *.* to app");
        }
        // PyMySQL needs a further package for an account's first login with caching_sha2_password.
        primary().connect(new DatabaseAccount("app", password), "").close();
    }

    private boolean changesMariaDbPairWithFewestRights() {
        return row.server() == Row.Server.MARIADB
                && row.store() == Row.Store.PASSIVE_PRIMARY
                && row.account() == Row.Account.FEWEST_RIGHTS
                && row.job() == Row.Job.CHANGE;
    }

    String rightToMeasureLag() {
        return row.server() == Row.Server.MARIADB ? "replica monitor" : "replication client";
    }

    private String rightToFindReplicas() {
        return row.server() == Row.Server.MARIADB ? "replication master admin" : "replication slave";
    }

    void grantRightToMeasureLag() {
        primary().execute("grant " + rightToMeasureLag() + " on *.* to freno");
        awaitReplication();
    }

    DatabaseServer primary() {
        return servers.getFirst();
    }

    /** Returns the replica, the standby or the passive primary. */
    DatabaseServer replica() {
        return servers.get(1);
    }

    List<DatabaseServer> servers() {
        return servers;
    }

    /** Returns the name of the database, which is also the name of the store. */
    String name() {
        return row.server().isPostgres() ? "postgres" : "shop";
    }

    /** Returns the type of the store, which is also the scheme of {@code --database}. */
    String type() {
        return row.server().isPostgres() ? "postgresql" : "mysql";
    }

    String url(String account) {
        return type() + "://" + account + "@" + primary().address() + "/" + name();
    }

    /** Lets the other server of a pair be the writable one, and writes to that server. */
    void switchOver(DatabaseServer from, DatabaseServer to) {
        from.execute("set global read_only = 1");
        awaitReplication(from, to);
        to.execute("set global read_only = 0");
        writeMarker(to);
        awaitReplication(to, from);
    }

    /** Stops the replica's applier, and then writes a row that the replica lacks. */
    void stopReplica() {
        if (row.server().isPostgres()) {
            replica().execute("select pg_wal_replay_pause()");
            eventually(
                    "the pause of the standby",
                    () -> replica()
                            .queryText("select pg_get_wal_replay_pause_state()")
                            .equals("paused"));
        } else {
            replica().execute("stop replica sql_thread");
        }
        writeMarker(primary());
    }

    void resumeReplica() {
        replica().execute(row.server().isPostgres() ? "select pg_wal_replay_resume()" : "start replica sql_thread");
    }

    private void awaitReplication() {
        writeMarker(primary());
        servers.forEach(server -> awaitReplication(primary(), server));
    }

    private static void writeMarker(DatabaseServer server) {
        server.execute("update shop.marker set n = n + 1");
    }

    private static void awaitReplication(DatabaseServer source, DatabaseServer target) {
        String query = "select n from shop.marker";
        long marker = source.queryLong(query);
        eventually("the newest row on " + target, () -> target.queryLong(query) >= marker);
    }

    /** Returns the time that the app's committed chunks have taken. Each chunk adds its milliseconds to its rows. */
    double readWorkedSeconds(String app) {
        return primary().queryLong("select sum(n) from shop." + app) / 1_000.0;
    }

    @Override
    public void close() {
        closers.forEach(Runnable::run);
    }
}
