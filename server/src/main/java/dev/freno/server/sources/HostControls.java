package dev.freno.server.sources;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.events.DurationText;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * By which means an operator can change the hosts of a store, so that advice names only those.
 *
 * @param remembersServers whether the store keeps each server that it has found until {@code forget-host}
 * @param isFromFlags whether {@code --database} has configured the store, so that there is no configuration file
 * @param forgetAfter after how long the store forgets a server that is gone; zero for never
 * @param keptHosts the hosts that stay in the store although its inventory does not list them as members
 * @param reportedNames the {@code @@hostname} of each MySQL or MariaDB host, which a command can use instead of the address
 */
public record HostControls(
        boolean remembersServers,
        boolean isFromFlags,
        Duration forgetAfter,
        Set<InstanceKey> keptHosts,
        Map<InstanceKey, String> reportedNames) {
    public static final HostControls CONFIGURATION = new HostControls(false, false, Duration.ZERO);

    public HostControls(boolean remembersServers, boolean isFromFlags, Duration forgetAfter) {
        this(remembersServers, isFromFlags, forgetAfter, Set.of(), Map.of());
    }

    HostControls withKeptHosts(Set<InstanceKey> hosts) {
        return new HostControls(remembersServers, isFromFlags, forgetAfter, Set.copyOf(hosts), reportedNames);
    }

    HostControls withReportedNames(@Nullable ReplicationFindings findings) {
        Map<InstanceKey, String> names = new HashMap<>();
        if (findings != null) {
            // The location of a MySQL or MariaDB server is HOSTNAME:PORT:DATADIR.
            findings.serversByHost()
                    .forEach((host, server) -> names.put(host, server.location().split(":", 2)[0]));
        }
        return new HostControls(remembersServers, isFromFlags, forgetAfter, keptHosts, Map.copyOf(names));
    }

    /** Returns a sentence on how a server that is gone leaves the store without a command. Names are in backticks. */
    public String adviseOnForgetAfter() {
        return forgetAfter.isZero()
                ? "To let freno forget such servers by itself, set `"
                        + (isFromFlags ? "--forget-after" : "ReplicationSettings.ForgetAfterSeconds") + "`."
                : "freno forgets a server by itself once it has been unreachable and unlisted for "
                        + DurationText.formatInOneUnit(forgetAfter) + ".";
    }

    /** Returns whether {@code forget-host} removes this host. */
    public boolean canForgetHost(InstanceKey host) {
        if (keptHosts.contains(host)
                || host.host().startsWith("standby.")
                || (host.host().startsWith("reader.") && host.port() == InstanceKey.NO_PORT)
                || host.host().startsWith(KnownStandbys.SLOT_PREFIX)) {
            return true;
        }
        return remembersServers
                && (host.port() != InstanceKey.NO_PORT
                        || host.equals(ReplicationFindings.UNLISTED_REPLICAS)
                        || host.host().startsWith(ReplicationFindings.SERVER_ID_PREFIX));
    }
}
