package dev.freno.lab;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The configuration of a test cluster. Immutable.
 *
 * @param replicas the number of replicas
 * @param version the major version of PostgreSQL, 13 to 18, or 0 for the newest installed version (18 if none is
 *     installed)
 * @param settings the settings of all servers, as options of {@code mariadbd} or lines of {@code postgresql.conf}
 * @param tls whether the servers offer TLS, with certificates from {@link DatabaseCluster#certificates()}
 */
public record TestClusterConfig(int replicas, int version, Map<String, String> settings, boolean tls) {
    /** Returns the configuration of a primary with the given number of replicas, of any version and without TLS. */
    public static TestClusterConfig ofReplicas(int replicas) {
        return new TestClusterConfig(replicas, 0, Map.of(), false);
    }

    public TestClusterConfig withVersion(int major) {
        return new TestClusterConfig(replicas, major, settings, tls);
    }

    /**
     * Returns a copy with one more server setting, such as {@code max_slot_wal_keep_size} = {@code 64MB}. PostgreSQL's
     * {@code wal_segment_size} is also accepted, in whole megabytes without a unit.
     */
    public TestClusterConfig withSetting(String setting, String value) {
        Map<String, String> more = new TreeMap<>(settings);
        more.put(setting, value);
        return new TestClusterConfig(replicas, version, more, tls);
    }

    /** Makes each MariaDB server also listen on these loopback addresses, so that one server can act as many hosts. */
    public TestClusterConfig withExtraBindAddresses(List<String> addresses) {
        return withSetting("bind-address", ServerProcess.LOCALHOST + "," + String.join(",", addresses));
    }

    public TestClusterConfig withTls() {
        return new TestClusterConfig(replicas, version, settings, true);
    }
}
