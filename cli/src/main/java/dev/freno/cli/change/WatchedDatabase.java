package dev.freno.cli.change;

import dev.freno.cli.login.Database;
import dev.freno.cli.login.DatabaseUrl;
import dev.freno.cli.login.Privilege;
import dev.freno.cli.terminal.DisplayFormat;
import dev.freno.cli.watch.ReplicaSearch;
import dev.freno.cli.watch.Replicas;
import dev.freno.cli.watch.StoreDefinition;
import dev.freno.client.CheckService;
import dev.freno.client.Freno;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.StoreKey;
import dev.freno.server.EmbeddedNode;
import dev.freno.server.config.HostDiscoverySettings;
import dev.freno.server.config.StoreConfig;
import dev.freno.server.events.Event;
import dev.freno.server.stores.report.StoreReport;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Measures the replication lag for {@code freno change}, with a freno node that runs inside the command's process. */
final class WatchedDatabase implements AutoCloseable {
    private static final String NAME = "main";

    private static final Duration FIRST_ANSWER = Duration.ofSeconds(5);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

    private final Database database;
    private final ChangeSettings.ThrottleOptions guard;
    private final ReplicaSearch search;
    private final Replicas replicas;
    private final EmbeddedNode node;
    private final String store;

    /**
     * Finds the database's replicas, and starts watching their lag. Fails if some replica cannot be watched.
     *
     * @param print prints a line for the user; may be called on any thread
     */
    static WatchedDatabase start(Database database, ChangeSettings.ThrottleOptions guard, Consumer<String> print)
            throws SQLException, IOException {
        try (Connection connection = database.connect()) {
            ReplicaSearch search = ReplicaSearch.belowPrimary(database, guard);
            Replicas replicas = Replicas.of(database, connection, guard, search);
            if (guard.maxBusy() != null && !database.canSeeOtherSessions(connection)) {
                throw new IOException("'" + database.url().user() + "' may not see how many sessions are at work, which"
                        + " --max-busy needs: " + database.grantStatement(connection, Privilege.SEE_SESSIONS));
            }
            if (!replicas.problem().isEmpty()) {
                throw new IOException(replicas.problem() + """

                        Nothing was changed.
                          --replica HOST      watches this one; name each of them
                          --ignore-replicas   watches none""");
            }
            requireReplicationStatusPrivilege(database, replicas.addresses());
            AuroraWriter aurora = AuroraWriter.find(database, connection, guard);
            List<String> names = new ArrayList<>(replicas.names());
            names.addAll(aurora == null ? List.of() : aurora.readerNames());
            print.accept(database.describeServer(connection));
            print.accept(
                    names.isEmpty()
                            ? guard.ignoresReplicas() || !guard.ignored().isEmpty()
                                    ? "Watching no replicas"
                                    : "No replicas"
                            : "Watching " + Replicas.formatNames(names) + ", limit "
                                    + DisplayFormat.formatNumber(guard.maxLagSeconds()) + " s of lag");
            return new WatchedDatabase(database, guard, search, replicas, aurora != null, print);
        }
    }

    /**
     * Fails early if the account may not read the replication position of a MySQL server, because the job would wait
     * forever.
     */
    private static void requireReplicationStatusPrivilege(Database database, List<InstanceKey> replicas)
            throws IOException, SQLException {
        if (replicas.isEmpty() || database.url().kind() != DatabaseUrl.DatabaseProduct.MYSQL) {
            return;
        }
        for (InstanceKey server : Stream.concat(Stream.of(database.url().server()), replicas.stream())
                .toList()) {
            if (!database.canReadReplicationPosition(server)) {
                try (Connection connection = database.connect(server)) {
                    throw new IOException("'" + database.url().user() + "' may not read the binlog position of "
                            + server + ". Without GTIDs, that needs a privilege: "
                            + database.grantStatement(connection, Privilege.READ_POSITION) + ". Nothing was changed");
                }
            }
        }
    }

    /**
     * Starts the in-process node, and waits for its first metric value.
     *
     * @param warnings receives a sentence, on any thread, when the job no longer waits for a replication slot, or a
     *     server refuses the account
     * @throws IllegalStateException if a server refuses the node's login although it accepts the job's, because the job
     *     would then wait forever
     */
    WatchedDatabase(
            Database database,
            ChangeSettings.ThrottleOptions guard,
            ReplicaSearch search,
            Replicas replicas,
            boolean isAurora,
            Consumer<String> warnings) {
        this.database = database;
        this.guard = guard;
        this.search = search;
        this.replicas = replicas;
        DatabaseUrl url = database.url();
        this.store = url.kind().storeType() + "/" + NAME;
        CompletableFuture<String> refusal = new CompletableFuture<>();
        this.node = EmbeddedNode.start(
                List.of(buildStoreConfig(database, guard, replicas.addresses(), isAurora)), event -> {
                    if (event instanceof Event.HostProbeFailed fails
                            && fails.failure().isLoginRefused()) {
                        refusal.complete(fails.host()
                                + " refuses the login of the watcher in this process, but not that of the job: "
                                + fails.detail());
                    }
                    warnAboutMonitoringEvent(event, warnings);
                });
        String refused = awaitFirstProbe(refusal, guard.app());
        if (!refused.isEmpty()) {
            node.close();
            throw new IllegalStateException(refused);
        }
    }

    /**
     * Waits briefly for the node's first metric value. Returns the error if a server refuses the node's account, or
     * else empty.
     */
    private String awaitFirstProbe(CompletableFuture<String> refusal, String app) {
        long endNanos = System.nanoTime() + FIRST_ANSWER.toNanos();
        while (!refusal.isDone()
                && System.nanoTime() < endNanos
                && throttleClient().checkAsync(app, store).join().value().isEmpty()) {
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
        return refusal.getNow("");
    }

    /**
     * Warns if the job stops waiting for a replication slot, because the primary's disk can fill up. Also passes on a
     * server's refusal of the account, because only the server's message names the missing privilege.
     */
    static void warnAboutMonitoringEvent(Event event, Consumer<String> warnings) {
        if (event instanceof Event.ReplicationConsumerAbandoned abandoned) {
            warnings.accept(
                    "Warning: " + abandoned.host() + " " + abandoned.detail() + ". The job does not wait for it.");
        } else if (event instanceof Event.HostProbeFailed refusal
                && refusal.failure().isLoginRefused()) {
            warnings.accept(
                    "Warning: " + refusal.host() + ": " + refusal.failure().description() + " (" + refusal.detail()
                            + "). The job waits until that is fixed.");
        }
    }

    private static StoreConfig buildStoreConfig(
            Database database, ChangeSettings.ThrottleOptions guard, List<InstanceKey> replicas, boolean isAurora) {
        boolean isMySql = database.url().kind() == DatabaseUrl.DatabaseProduct.MYSQL;
        // On MySQL, configure the primary with the key Primary, and do not list it among the probed hosts. The primary
        // may itself replicate from another server, and that lag must not throttle the job. An Aurora writer is
        // listed, because it reports the lag of its readers.
        List<InstanceKey> hosts = isMySql && !replicas.isEmpty() && !isAurora
                ? replicas
                : Stream.concat(Stream.of(database.url().server()), replicas.stream())
                        .toList();
        StoreDefinition store = new StoreDefinition(database, NAME, hosts, guard);
        if (isMySql) {
            store.withFixedPrimary();
            if (isAurora || !replicas.isEmpty()) {
                store.withMetric("lag");
            }
            if (replicas.isEmpty()) {
                store.withLoadMetric();
            }
        } else if (guard.ignoresReplicas()) {
            // With --ignore-replicas, record the lag but never throttle on it. A store without any metric would get the
            // default metric "standbys", and wait for the standbys after all.
            store.withMetric("lag", "Watch", true);
        } else if (replicas.isEmpty()) {
            store.withMetric("standbys");
        }
        Double maxBusy = guard.maxBusy();
        if (maxBusy != null) {
            store.withMetric("busy", "MetricQuery", "busy").withMetric("busy", "ThrottleThreshold", maxBusy);
        }
        return isAurora
                ? store.toStore().withHostDiscovery(new HostDiscoverySettings.StaticList(hosts, true))
                : store.toStore();
    }

    /**
     * Returns a message if an unwatched replica has connected to the primary, so that the job must stop; otherwise
     * null.
     */
    @Nullable String checkForNewReplica() {
        if (guard.ignoresReplicas()
                || !guard.replicas().isEmpty()
                || database.url().kind() == DatabaseUrl.DatabaseProduct.POSTGRESQL) {
            // There is no need to look for new replicas if the user chose the replicas with flags, or on PostgreSQL,
            // whose primary also reports the lag of new standbys.
            return null;
        }
        Replicas present = Replicas.findMySqlReplicas(database, search);
        List<String> added = present.replicasAddedSince(replicas);
        if (!added.isEmpty()) {
            return Replicas.formatNames(added)
                    + " joined while the job was running, and only the next run watches it."
                    + " Run the same command again";
        }
        return present.problem().isEmpty()
                ? null
                : "a replica joined while the job was running, and cannot be watched: " + present.problem();
    }

    /** Returns a freno client that sends its checks to the in-process node. */
    Freno throttleClient() {
        return Freno.in(target -> node.inProcessCheckApi()
                .answerCheck(target)
                .thenApply(answer -> new CheckService.Reply(answer.status(), answer.body())));
    }

    /** Returns what the in-process node has recorded about the database's servers. */
    StoreReport report() {
        return node.storeReport(new StoreKey(database.url().kind().storeType(), NAME));
    }

    /** Returns the store name that the job uses in its checks. */
    String storeName() {
        return store;
    }

    @Override
    public void close() {
        node.close();
    }
}
