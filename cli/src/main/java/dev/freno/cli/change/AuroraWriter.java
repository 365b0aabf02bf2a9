package dev.freno.cli.change;

import dev.freno.cli.login.Database;
import dev.freno.cli.login.DatabaseUrl;
import dev.freno.cli.watch.ReplicaWatchOptions;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.stores.probe.AuroraReaders;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The Amazon Aurora writer to which a job writes. The writer reports the lag of its readers, so freno does not log in
 * to them.
 *
 * @param readerNames the readers that the job waits for, as {@code --ignore} takes them
 */
record AuroraWriter(List<String> readerNames) {
    /**
     * Returns the writer with its readers; null if the server is not Aurora, or if flags choose the replicas.
     *
     * @throws IOException if the readers cannot be listed
     */
    static @Nullable AuroraWriter find(Database database, Connection primary, ReplicaWatchOptions options)
            throws SQLException, IOException {
        AuroraReaders.Engine engine = database.url().kind() == DatabaseUrl.DatabaseProduct.MYSQL
                ? AuroraReaders.Engine.MYSQL
                : AuroraReaders.Engine.POSTGRESQL;
        if (options.ignoresReplicas() || !options.replicas().isEmpty() || !engine.isAurora(primary)) {
            return null;
        }
        try {
            return new AuroraWriter(engine.listReaders(primary).stream()
                    .filter(reader -> !options.ignoresServer(reader))
                    .map(InstanceKey::host)
                    .toList());
        } catch (SQLException refused) {
            throw new IOException(
                    database.url().server().host() + " is an Aurora instance, and freno cannot list its readers: "
                            + refused.getMessage() + ". Nothing was changed.\n  --ignore-replicas   watches none",
                    refused);
        }
    }
}
