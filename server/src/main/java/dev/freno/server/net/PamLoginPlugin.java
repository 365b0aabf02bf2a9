package dev.freno.server.net;

import org.mariadb.jdbc.plugin.authentication.standard.SendPamAuthPacketFactory;

/**
 * MariaDB's client plugin {@code dialog}, without the driver's check of the transport. That check recognizes neither
 * freno's Unix sockets nor {@code enable-cleartext-plugin}. Instead, {@link MySqlSessions} lists the plugin in {@code
 * restrictedAuth} only if the server may get the password.
 *
 * <p>The driver's service loader takes the first plugin with a name, so freno's jar must precede the driver's jar on the
 * class path.
 */
public final class PamLoginPlugin extends SendPamAuthPacketFactory {
    @Override
    public boolean requireSecure() {
        return false;
    }
}
