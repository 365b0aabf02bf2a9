package dev.freno.lab;

import java.time.Duration;

/**
 * One MariaDB primary with two replicas, shared by all tests and benchmarks of a JVM. The cluster starts on first use
 * and stops with the JVM. A test that injects faults calls {@link #reset()} before or after, and must not run
 * concurrently with another such test. Thread-safe.
 */
public final class SharedTestCluster {
    /**
     * Interval between heartbeat writes in the MariaDB cluster that all tests share. It is long because each write
     * costs CPU on three servers.
     */
    public static final Duration HEARTBEAT_INTERVAL = Duration.ofMillis(200);

    private SharedTestCluster() {}

    /**
     * Starts the MariaDB cluster that all tests share, lazily on first use. If the start fails, every later use fails
     * with that first error as its cause.
     */
    private static final class LazyClusterHolder {
        private static final MariaDbCluster CLUSTER =
                MariaDbCluster.start(TestClusterConfig.ofReplicas(2).withSetting("max-connections", "1000"));

        static {
            CLUSTER.heartbeatWriter().setInterval(HEARTBEAT_INTERVAL);
            Runtime.getRuntime().addShutdownHook(new Thread(CLUSTER::close, "lab-close"));
        }
    }

    /** Returns the shared MariaDB cluster, which callers must never close. */
    public static MariaDbCluster cluster() {
        return LazyClusterHolder.CLUSTER;
    }

    /** Undoes all faults and returns the shared cluster, with all servers up, caught up, and the heartbeat running. */
    public static synchronized MariaDbCluster reset() {
        MariaDbCluster healed = cluster();
        healed.repairAllServers();
        return healed;
    }
}
