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
public record LabConfig(int replicas, int version, Map<String, String> settings, boolean tls) {
    /** Returns the configuration of a primary with the given number of replicas, of any version and without TLS. */
    public static LabConfig of(int replicas) {
        return new LabConfig(replicas, 0, Map.of(), false);
    }

    public LabConfig withVersion(int major) {
        return new LabConfig(replicas, major, settings, tls);
    }

    /**
     * Returns a copy with one more server setting, such as {@code max_slot_wal_keep_size} = {@code 64MB}. PostgreSQL's
     * {@code wal_segment_size} is also accepted, in whole megabytes without a unit.
     */
    public LabConfig with(String setting, String value) {
        Map<String, String> more = new TreeMap<>(settings);
        more.put(setting, value);
        return new LabConfig(replicas, version, more, tls);
    }

    /** Makes each MariaDB server also listen on these loopback addresses, so that one server can act as many hosts. */
    public LabConfig withExtraAddresses(List<String> addresses) {
        return with("bind-address", ServerProcess.LOCALHOST + "," + String.join(",", addresses));
    }

    public LabConfig withTls() {
        return new LabConfig(replicas, version, settings, true);
    }
}
