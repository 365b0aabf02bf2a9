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
 * A node that is started, killed and started again as a process of its own, on the same port and with the same data.
 * Not thread-safe, but for its port and its connections.
 */
final class NodeFixture extends AskedNode {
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
     * Starts a node by any configuration and returns at once.
     *
     * @param by what runs the command, such as {@code env}; may be empty
     * @param port where the configuration has it listen
     */
    static NodeFixture start(List<String> by, int port, Path config) {
        return new NodeFixture(by, port, config);
    }

    private static NodeFixture start(List<String> by, Path directory, String nodeKeys, String mySql) {
        int port = FreePorts.allocate();
        return new NodeFixture(by, port, config(directory, port, nodeKeys, mySql));
    }

    /** Writes the configuration of a group of one, with further keys of the node, each followed by a comma. */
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
     * @param directory for all its files
     * @param mySql the JSON object of the key {@code MySQL}
     */
    static NodeFixture start(Path directory, String mySql) {
        return start(directory, "", mySql);
    }

    /** The same with further keys of the node, each followed by a comma. */
    static NodeFixture start(Path directory, String nodeKeys, String mySql) {
        return start(List.of(), directory, nodeKeys, mySql);
    }

    /** A node without any store: enough where only rules matter. */
    static NodeFixture start(Path directory) {
        return start(directory, NO_STORES);
    }

    /** The same, and no signal is ignored, even where this JVM's parent wants it so. */
    static NodeFixture startWithDefaultSignals(Path directory) {
        List<String> reset = List.of("env", "--default-signal=INT");
        return start(works(reset) ? reset : List.of(), directory, "", NO_STORES);
    }

    /** Old versions of {@code env} cannot do this. */
    private static boolean works(List<String> by) {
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

    /** After it has ended: starts it again and returns at once. */
    void startAgain() {
        process = launch();
    }

    /** Waits until it leads, and tells how many milliseconds after its start that was. */
    long awaitLeading() {
        return awaitOk("/leader-check");
    }

    /** Waits until this is answered with 200, and tells how many milliseconds after the node's start that was. */
    long awaitOk(String path) {
        try {
            Eventually.eventually(path, SOON, () -> !process.isAlive() || status(path) == 200);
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

    Path data() {
        return config.resolveSibling("raft");
    }

    @Override
    public void close() {
        process.close();
    }
}
