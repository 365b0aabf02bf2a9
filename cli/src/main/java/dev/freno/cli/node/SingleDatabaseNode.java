package dev.freno.cli.node;

import dev.freno.cli.watch.DiscoveredDatabase;
import dev.freno.core.store.StoreKey;
import dev.freno.server.ConfigReloader;
import dev.freno.server.FrenoServer;
import dev.freno.server.config.ConfigLoader.ConfigResult;
import dev.freno.server.config.NodeConfig;
import java.io.PrintWriter;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * Runs {@code freno serve --database}: a single node without files, whose store follows the replicas of one primary. A
 * change of the replicas reaches the node as a reload of its configuration.
 *
 * @param node the configuration of the node, without stores
 * @param print prints a message for the user, on any thread
 */
public record SingleDatabaseNode(NodeConfig node, DiscoveredDatabase database, Consumer<String> print) {
    /** Runs the node until the process is stopped. Returns the exit code if the node fails. */
    int run(boolean showsStack, PrintWriter err) {
        ConfigReloader.WatchedFiles source =
                new ConfigReloader.WatchedFiles(List.of(), () -> new ConfigResult.Loaded(config(), List.of()));
        AtomicBoolean hasStarted = new AtomicBoolean();
        int exitCode = new NodeDaemon(config(), source, showsStack).run(err, (server, reload) -> {
            hasStarted.set(true);
            onStarted(server, reload);
        });
        if (!hasStarted.get()) {
            err.println("note: --http-port names another port. If the installed service has this one,"
                    + " 'sudo systemctl stop freno' frees it");
            err.flush();
        }
        return exitCode;
    }

    private NodeConfig config() {
        return node.withStores(List.of(database.storeConfig()));
    }

    private void onStarted(FrenoServer server, ConfigReloader reload) {
        print.accept(startupMessage(
                database.description(),
                database.describeReplicas(),
                node.web().localUrl(server.port()),
                database.storeKey()));
        database.warnings().forEach(print);
        database.startTrackingReplicas(
                host -> server.activeThrottleRules()
                        .isHostSkipped(host, database.storeKey().name(), System.currentTimeMillis()),
                reload::reloadNow,
                print);
    }

    /**
     * Returns the startup message of {@code freno serve --database}: the watched replicas, and the URLs for checks and
     * the web page.
     */
    public static String startupMessage(String title, String replicas, String url, StoreKey store) {
        return String.join(
                "\n",
                title,
                replicas,
                "Check:  " + url + "/check/APP/" + storeUrlPath(store),
                "Page:   " + url + "/",
                "Throttle and skip rules end with this process. To keep them: freno config init --database URL");
    }

    /** Returns a store's type and name as they appear in the URL of a check, such as {@code mysql/shop}. */
    static String storeUrlPath(StoreKey store) {
        return store.type() + "/"
                + URLEncoder.encode(store.name(), StandardCharsets.UTF_8).replace("+", "%20");
    }
}
