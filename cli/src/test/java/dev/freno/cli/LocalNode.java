package dev.freno.cli;

import dev.freno.lab.Eventually;
import dev.freno.server.Features;
import dev.freno.server.FrenoServer;
import dev.freno.server.FrenoServer.StartException;
import dev.freno.server.config.ConfigLoader;
import dev.freno.server.config.ConfigLoader.ConfigResult;
import dev.freno.server.config.ConfigLoader.ConfigSources;
import dev.freno.server.config.ConfigLoader.FlagOverrides;
import java.nio.file.Path;
import java.util.Map;

/** A node in this JVM. It takes a tenth of the CPU that a process takes, and does for all tests that do not kill one. */
public final class LocalNode extends AskedNode {
    private final FrenoServer server;

    private LocalNode(FrenoServer server) {
        super(server.port());
        this.server = server;
    }

    /** Starts it by a file. */
    static LocalNode start(Path config) {
        return switch (ConfigLoader.load(
                ConfigSources.singleFile(config), FlagOverrides.NONE, Map.of(), Features.PLUGINS)) {
            case ConfigResult.Loaded loaded -> {
                try {
                    yield new LocalNode(FrenoServer.start(loaded.config(), _ -> {}));
                } catch (StartException e) {
                    throw new IllegalStateException(e);
                }
            }
            case ConfigResult.Invalid invalid -> throw new IllegalStateException("" + invalid.problems());
        };
    }

    void awaitLeading() {
        Eventually.eventually("it leads", SOON, this::leads);
    }

    /** Stops it in order. */
    @Override
    public void close() {
        server.close();
    }
}
