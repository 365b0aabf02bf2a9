package dev.freno.lab;

import java.nio.file.Path;
import java.util.Set;

/**
 * A MariaDB or MySQL server for one test class. The server has no replicas, because the tests never read from a replica,
 * and each replica would spend CPU on applying all of the tests' writes.
 */
public final class StandaloneServer implements AutoCloseable {
    private final DatabaseServer server;
    private final Runnable stop;

    private StandaloneServer(DatabaseServer server, Runnable stop) {
        this.server = server;
        this.stop = stop;
    }

    /** Starts MySQL if the test class has the tag {@code mysql}, and MariaDB otherwise. */
    public static StandaloneServer start(Set<String> testTags) {
        if (testTags.contains("mysql")) {
            MySqlServer mysql = MySqlServer.start(Path.of(System.getProperty("mysql.root", "/")), 1);
            return new StandaloneServer(mysql, mysql::close);
        }
        MariaDbCluster cluster = MariaDbCluster.start(TestClusterConfig.ofReplicas(0));
        cluster.heartbeatWriter().pause();
        return new StandaloneServer(cluster.primary(), cluster::close);
    }

    public DatabaseServer server() {
        return server;
    }

    @Override
    public void close() {
        stop.run();
    }
}
