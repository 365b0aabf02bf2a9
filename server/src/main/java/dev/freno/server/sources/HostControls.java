package dev.freno.server.sources;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.events.DurationText;
import java.time.Duration;

/**
 * By which means an operator can change the hosts of a store, so that advice names only those.
 *
 * @param remembersServers whether the store keeps each server that it has found until {@code forget-host}
 * @param isFromFlags whether {@code --database} has configured the store, so that there is no configuration file
 * @param forgetAfter after how long the store forgets a server that is gone; zero for never
 */
public record HostControls(boolean remembersServers, boolean isFromFlags, Duration forgetAfter) {
    public static final HostControls CONFIGURATION = new HostControls(false, false, Duration.ZERO);

    /** Returns a sentence on how a server that is gone leaves the store without a command. Names are in backticks. */
    public String adviseOnForgetAfter() {
        return forgetAfter.isZero()
                ? "To let freno forget such servers by itself, set `"
                        + (isFromFlags ? "--forget-after" : "ReplicationSettings.ForgetAfterSeconds") + "`."
                : "freno forgets a server by itself once it has been unreachable and unlisted for "
                        + DurationText.formatInOneUnit(forgetAfter) + ".";
    }

    /** Returns whether {@code forget-host} removes this host. The writer itself reports Aurora's readers. */
    public boolean canForgetHost(InstanceKey host) {
        return remembersServers
                && (host.port() != InstanceKey.NO_PORT
                        || host.equals(ReplicationFindings.UNLISTED_REPLICAS)
                        || host.host().startsWith(ReplicationFindings.SERVER_ID_PREFIX)
                        || host.host().startsWith("standby.")
                        || host.host().startsWith(KnownStandbys.SLOT_PREFIX));
    }
}
