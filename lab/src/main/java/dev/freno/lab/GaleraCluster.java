package dev.freno.lab;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Two MariaDB servers in a Galera cluster, both of which accept writes. They start with the same data, so that neither
 * needs a state transfer. The Galera library must be installed.
 */
public final class GaleraCluster extends DatabaseCluster<GaleraCluster.Node> {
    private GaleraCluster(MariaDbInstallation mariaDb, Path library) {
        super(new TemporaryDirectory(), "root", false);
        for (int id = 1; id <= 2; id++) {
            servers.add(new Node(id, mariaDb, library));
        }
    }

    /**
     * Starts the cluster, which takes some seconds.
     *
     * @throws LabException if Galera or MariaDB is not installed or fails to start, with the server's log in the
     *     message
     */
    public static GaleraCluster start() {
        MariaDbInstallation mariaDb = MariaDbInstallation.findOrUnpack();
        GaleraCluster cluster = new GaleraCluster(mariaDb, Path.of(Program.GALERA.path()));
        cluster.startAndCloseOnFailure(() -> {
            Path data = cluster.primary().data;
            mariaDb.initializeDataDirectory(data, cluster, DatabaseAccount.withRandomPassword("replicator"));
            TemporaryDirectory.copyRecursively(data, cluster.replica(0).data);
            cluster.primary().join("0");
            cluster.replica(0).join(cluster.primary().status("last_committed"));
        });
        return cluster;
    }

    /** One MariaDB server of the cluster. */
    public final class Node extends DatabaseServer {
        private final Path data;
        private final List<String> options;
        /** The port for Galera's group communication with the other node. */
        private volatile int groupPort;

        private Node(int id, MariaDbInstallation mariaDb, Path library) {
            super("node " + id, rootUser());
            data = directory().resolve("data-" + id);
            options = mariaDb.commandLine(mariaDb.daemon(), data, files);
            options.addAll(List.of(
                    "--socket=",
                    "--bind-address=" + LOCALHOST,
                    "--server-id=" + id,
                    "--skip-name-resolve",
                    "--skip-ssl",
                    "--log-bin=binlog",
                    "--binlog-format=ROW",
                    "--wsrep-on=ON",
                    "--wsrep-provider=" + library,
                    "--wsrep-sst-method=skip",
                    "--wsrep-cluster-name=lab"));
        }

        @Override
        protected ChildProcess launch(int port) {
            groupPort = FreePorts.allocate();
            String own = LOCALHOST + ":" + groupPort;
            List<String> command = new ArrayList<>(options);
            command.addAll(List.of(
                    "--port=" + port,
                    "--wsrep-node-address=" + own,
                    "--wsrep-provider-options=gcache.size=16M;base_port=" + groupPort + ";gmcast.listen_addr=tcp://"
                            + own));
            command.addAll(
                    this == primary()
                            ? List.of("--wsrep-cluster-address=gcomm://", "--wsrep-new-cluster")
                            : List.of("--wsrep-cluster-address=gcomm://" + LOCALHOST + ":" + primary().groupPort));
            return ChildProcess.start(command, Path.of(data + ".log"));
        }

        @Override
        String jdbcUrl(Duration connectLimit) {
            return MariaDbInstallation.jdbcUrl(address(), connectLimit);
        }

        /** Returns the value of a status variable, given its name without the prefix {@code wsrep_}. */
        private String status(String name) {
            return queryText("select variable_value from information_schema.global_status where variable_name = 'wsrep_"
                    + name + "'");
        }

        /** Starts the node at the given Galera sequence number, and waits until it has joined the cluster. */
        private void join(String transactions) {
            try {
                Files.writeString(data.resolve("grastate.dat"), """
                        # GALERA saved state
                        version: 2.1
                        uuid:    aaaaaaaa-aaaa-11e0-8080-aaaaaaaaaaaa
                        seqno:   %s
                        safe_to_bootstrap: 1
                        """.formatted(transactions));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            start();
            Eventually.eventually(
                    this + " in its cluster", () -> status("ready").equals("ON"));
        }
    }
}
