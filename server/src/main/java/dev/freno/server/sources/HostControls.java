package dev.freno.server.sources;

import dev.freno.core.store.InstanceKey;

/**
 * By which means an operator can change the hosts of a store, so that advice names only those.
 *
 * @param remembersServers whether the store keeps each server that it has found until {@code forget-host}
 * @param isFromFlags whether {@code --database} has configured the store, so that there is no configuration file
 */
public record HostControls(boolean remembersServers, boolean isFromFlags) {
    public static final HostControls CONFIGURATION = new HostControls(false, false);

    /** Returns whether {@code forget-host} removes this host. The writer itself reports Aurora's readers. */
    public boolean canForgetHost(InstanceKey host) {
        return remembersServers
                && (host.port() != InstanceKey.NO_PORT
                        || host.host().startsWith("standby.")
                        || host.host().startsWith(KnownStandbys.SLOT_PREFIX));
    }
}
