package dev.freno.lab;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * The main class of a child JVM that starts a MariaDB primary and one replica, freezes the replica, prints
 * {@link #READY}, and waits to be killed.
 */
final class FrozenMariaDbReplicaMain {

    static final String READY = "READY";

    private FrozenMariaDbReplicaMain() {}

    public static void main(String[] arguments) throws IOException {
        MariaDbCluster lab = MariaDbCluster.start(TestClusterConfig.ofReplicas(1));
        lab.freezeReplica(0);
        System.out.println(READY);
        int end = System.in.read();
        System.exit(end);
    }

    /** Returns a builder for a child JVM that runs the given main class with the given {@code java.io.tmpdir}. */
    static ProcessBuilder childJvmBuilder(Class<?> main, Path temporary) {
        return new ProcessBuilder(List.of(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx128m",
                        "-Djava.io.tmpdir=" + temporary,
                        "-cp",
                        System.getProperty("java.class.path"),
                        main.getName()))
                .redirectErrorStream(true);
    }
}
