package dev.freno.cli.change;

import dev.freno.cli.login.Database;
import dev.freno.cli.login.DatabaseUrl;
import dev.freno.cli.login.Right;
import dev.freno.cli.terminal.Words;
import dev.freno.cli.watch.Replicas;
import dev.freno.cli.watch.StoreDefinition;
import dev.freno.client.CheckService;
import dev.freno.client.Freno;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.PrivateNode;
import dev.freno.server.config.StoreConfig;
import dev.freno.server.events.Event;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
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
    private static final Duration LOOK = Duration.ofMillis(20);

    private final Database database;
    private final Change.Guard guard;
    private final Replicas replicas;
    private final PrivateNode node;
    private final String store;

    /**
     * Finds the database's replicas, and starts watching their lag. Fails if some replica cannot be watched.
     *
     * @param say prints a line for the user; may be called on any thread
     */
    static WatchedDatabase start(Database database, Change.Guard guard, Consumer<String> say)
            throws SQLException, IOException {
        try (Connection connection = database.connect()) {
            Replicas replicas = Replicas.of(database, connection, guard);
            if (guard.maxBusy() != null && !database.seesSessions(connection)) {
                throw new IOException("'" + database.url().user() + "' may not see how many sessions are at work, which"
                        + " --max-busy needs: " + database.grant(connection, Right.SEE_SESSIONS));
            }
            if (!replicas.missing().isEmpty()) {
                throw new IOException(database.url().server().host() + " " + replicas.missing() + """
                        . Nothing was changed.
                          --replica HOST      watches this one; name each of them
                          --ignore-replicas   watches none""");
            }
            requirePositions(database, replicas.logins());
            say.accept(database.title(connection));
            say.accept(
                    replicas.names().isEmpty()
                            ? guard.ignoresReplicas() || !guard.ignored().isEmpty()
                                    ? "Watching no replicas"
                                    : "No replicas"
                            : "Watching " + Replicas.enumerate(replicas.names()) + ", limit "
                                    + Words.number(guard.maxLagSeconds()) + " s of lag");
            return new WatchedDatabase(database, guard, replicas, say);
        }
    }

    /**
     * Fails early if the account may not read the replication position of a MySQL server, because the job would wait
     * forever.
     */
    private static void requirePositions(Database database, List<InstanceKey> replicas)
            throws IOException, SQLException {
        if (replicas.isEmpty() || database.url().kind() != DatabaseUrl.Kind.MYSQL) {
            return;
        }
        for (InstanceKey server : Stream.concat(Stream.of(database.url().server()), replicas.stream())
                .toList()) {
            if (!database.seesPosition(server)) {
                try (Connection connection = database.connect(server)) {
                    throw new IOException("'" + database.url().user() + "' may not read how far " + server
                            + " is. Without GTIDs, that needs a right: "
                            + database.grant(connection, Right.READ_POSITION) + ". Nothing was changed");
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
    WatchedDatabase(Database database, Change.Guard guard, Replicas replicas, Consumer<String> warnings) {
        this.database = database;
        this.guard = guard;
        this.replicas = replicas;
        DatabaseUrl url = database.url();
        this.store = url.kind().store() + "/" + NAME;
        CompletableFuture<String> refusal = new CompletableFuture<>();
        this.node = PrivateNode.start(List.of(defineStore(database, guard, replicas.logins())), event -> {
            if (event instanceof Event.HostFails fails && fails.failure().isRefusal()) {
                refusal.complete(fails.host()
                        + " refuses the login of the watcher in this process, but not that of the job: "
                        + fails.detail());
            }
            warn(event, warnings);
        });
        String refused = firstRefusal(refusal, guard.app());
        if (!refused.isEmpty()) {
            node.close();
            throw new IllegalStateException(refused);
        }
    }

    /**
     * Waits briefly for the node's first metric value. Returns the error if a server refuses the node's account, or
     * else empty.
     */
    private String firstRefusal(CompletableFuture<String> refusal, String app) {
        long endNanos = System.nanoTime() + FIRST_ANSWER.toNanos();
        while (!refusal.isDone()
                && System.nanoTime() < endNanos
                && freno().checkAsync(app, store).join().value().isEmpty()) {
            LockSupport.parkNanos(LOOK.toNanos());
        }
        return refusal.getNow("");
    }

    /**
     * Warns if the job stops waiting for a replication slot, because the primary's disk can fill up. Also passes on a
     * server's refusal of the account, because only the server's message names the missing privilege.
     */
    static void warn(Event event, Consumer<String> warnings) {
        if (event instanceof Event.HostAbandoned abandoned) {
            warnings.accept(
                    "Warning: " + abandoned.host() + " " + abandoned.detail() + ". The job does not wait for it.");
        } else if (event instanceof Event.HostFails refusal && refusal.failure().isRefusal()) {
            warnings.accept("Warning: " + refusal.host() + ": "
                    + refusal.failure().text() + " (" + refusal.detail() + "). The job waits until that is fixed.");
        }
    }

    private static StoreConfig defineStore(Database database, Change.Guard guard, List<InstanceKey> replicas) {
        boolean isMySql = database.url().kind() == DatabaseUrl.Kind.MYSQL;
        // On MySQL, the primary goes into the key Primary instead of the hosts, because a primary can itself replicate
        // from another primary, and that lag must not count.
        List<InstanceKey> hosts = isMySql && !replicas.isEmpty()
                ? replicas
                : Stream.concat(Stream.of(database.url().server()), replicas.stream())
                        .toList();
        StoreDefinition store = new StoreDefinition(database, NAME, hosts, guard);
        if (isMySql) {
            store.withFixedPrimary();
            if (replicas.isEmpty()) {
                store.withLoadMetric();
            } else {
                store.withMetric("lag");
            }
        } else if (guard.ignoresReplicas()) {
            // Only record the lag; without any metric, the store would get the default metric "standbys".
            store.withMetric("lag", "Watch", true);
        } else if (replicas.isEmpty()) {
            store.withMetric("standbys");
        }
        Double maxBusy = guard.maxBusy();
        if (maxBusy != null) {
            store.withMetric("busy", "MetricQuery", "busy").withMetric("busy", "ThrottleThreshold", maxBusy);
        }
        return store.toStore();
    }

    /**
     * Returns a message if an unwatched replica has connected to the primary, so that the job must stop; otherwise
     * null.
     */
    @Nullable String newcomer() {
        if (guard.ignoresReplicas()
                || !guard.replicas().isEmpty()
                || database.url().kind() == DatabaseUrl.Kind.POSTGRESQL) {
            // Replicas were chosen by flags, or PostgreSQL's primary reports the lag of new standbys itself.
            return null;
        }
        try (Connection connection = database.connect()) {
            Replicas present = Replicas.of(database, connection, guard);
            List<String> added = present.joinedSince(replicas);
            if (!added.isEmpty()) {
                return Replicas.enumerate(added)
                        + " joined while the job was running, and only the next run watches it."
                        + " Run the same command again";
            } else if (present.hasUnwatchedSince(replicas)) {
                return "a replica joined while the job was running, and cannot be watched: "
                        + database.url().server().host() + " " + present.missing();
            }
        } catch (SQLException later) {
            // If the primary is unreachable, the job's own connection fails too, and reports the error.
        }
        return null;
    }

    /** Returns a freno client that sends its checks to the in-process node. */
    Freno freno() {
        return Freno.in(target -> node.checks()
                .answer(target)
                .thenApply(answer -> new CheckService.Reply(answer.status(), answer.body())));
    }

    /** Returns the store name that the job uses in its checks. */
    String store() {
        return store;
    }

    @Override
    public void close() {
        node.close();
    }
}
