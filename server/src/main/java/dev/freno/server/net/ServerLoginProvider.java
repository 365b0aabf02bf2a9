package dev.freno.server.net;

import dev.freno.core.store.InstanceKey;
import java.io.IOException;

/**
 * Supplies the login for each server of a store, in place of the configured {@code User}, {@code Password} and
 * {@code TLS}. A node that a command has started with {@code --database} thus logs in exactly as that command does.
 * Implementations are thread-safe, and equal if their logins are.
 */
public interface ServerLoginProvider {
    /**
     * The login for the next connection to a server of the store. Can read files, but does not use the network.
     *
     * @throws IOException naming the file of a certificate or key that cannot be used
     */
    ServerLogin loginFor(InstanceKey server) throws IOException;
}
