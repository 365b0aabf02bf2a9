package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.Eventually;
import dev.freno.lab.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A freno node in a separate process, which a test can kill and restart with the same port and data. Only the methods
 * for the port and for HTTP requests are thread-safe.
 */
final class NodeFixture extends NodeUnderTest {
    static final String NO_STORES = "{\"Clusters\": {}}";

    private final List<String> by;
    private final Path config;
    private FrenoProcess process;
    private long startedNanos;

    private NodeFixture(List<String> by, int port, Path config) {
        super(port);
        this.by = by;
        this.config = config;
        process = launch();
    }

    /**
     * Starts a node with an existing configuration file, and returns at once.
     *
     * @param by a wrapper command, such as {@code env}; may be empty
     * @param port the {@code ListenPort} of the configuration
     */
    static NodeFixture start(List<String> by, int port, Path config) {
        return new NodeFixture(by, port, config);
    }

    private static NodeFixture start(List<String> by, Path directory, String nodeKeys, String mySql) {
        int port = FreePorts.allocate();
        return new NodeFixture(by, port, config(directory, port, nodeKeys, mySql));
    }

    /** Writes the configuration of a single-node group. Each extra JSON key in {@code nodeKeys} ends with a comma. */
    static Path config(Path directory, int port, String nodeKeys, String mySql) {
        try {
            return Files.writeString(directory.resolve("freno.conf.json"), """
                    {"ListenPort": %d, "RaftBind": "127.0.0.1:%d", "RaftDataDir": "%s", %s "Stores": {"MySQL": %s}}
                    """.formatted(
                            port, FreePorts.allocate(), directory.resolve("raft"), nodeKeys, mySql));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Starts a node and returns at once.
     *
     * @param directory the directory for the node's configuration, data and output
     * @param mySql the JSON object for the configuration key {@code Stores.MySQL}
     */
    static NodeFixture start(Path directory, String mySql) {
        return start(directory, "", mySql);
    }

    /** Starts a node with extra top-level configuration keys, each followed by a comma. */
    static NodeFixture start(Path directory, String nodeKeys, String mySql) {
        return start(List.of(), directory, nodeKeys, mySql);
    }

    /** Starts a node without stores, for tests that need only rules. */
    static NodeFixture start(Path directory) {
        return start(directory, NO_STORES);
    }

    /** Starts a node without stores that receives SIGINT, even if the test JVM was started with SIGINT ignored. */
    static NodeFixture startWithDefaultSignals(Path directory) {
        List<String> reset = List.of("env", "--default-signal=INT");
        return start(isWrapperSupported(reset) ? reset : List.of(), directory, "", NO_STORES);
    }

    /** Whether a wrapper command runs successfully. Old versions of {@code env} lack {@code --default-signal}. */
    private static boolean isWrapperSupported(List<String> by) {
        try {
            List<String> line = new ArrayList<>(by);
            line.add("true");
            return new ProcessBuilder(line).start().waitFor() == 0;
        } catch (IOException e) {
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private FrenoProcess launch() {
        startedNanos = System.nanoTime();
        return FrenoProcess.start(by, config.resolveSibling(""), "serve", "--config", config.toString());
    }

    /** Starts a new process after the previous one has exited, and returns at once. */
    void restartProcess() {
        process = launch();
    }

    /** Waits until the node is the leader, and returns the milliseconds since the node's start. */
    long awaitLeadership() {
        return awaitOk("/leader-check");
    }

    /** Waits until a path responds with HTTP 200, and returns the milliseconds since the node's start. */
    long awaitOk(String path) {
        try {
            Eventually.eventually(path, SOON, () -> !process.isAlive() || fetchStatus(path) == 200);
            assertThat(process.isAlive()).isTrue();
        } catch (AssertionError e) {
            throw new AssertionError(process.logs(), e);
        }
        return (System.nanoTime() - startedNanos) / 1_000_000;
    }

    FrenoProcess process() {
        return process;
    }

    Path config() {
        return config;
    }

    Path dataDirectory() {
        return config.resolveSibling("raft");
    }

    @Override
    public void close() {
        process.close();
    }
}
