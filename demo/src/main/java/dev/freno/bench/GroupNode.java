package dev.freno.bench;

import dev.freno.lab.Eventually;
import dev.freno.lab.FreePorts;
import dev.freno.lab.Program;
import dev.freno.lab.ServerProcess;
import dev.freno.server.net.Fields;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A freno node that runs as a child process, alone or in a {@link NodeGroup}. The node can be frozen, killed and
 * restarted with the same ports and data. Thread-safe; methods block for some milliseconds unless documented otherwise.
 */
public final class GroupNode extends ServerProcess implements AutoCloseable {
    private static final Duration START_LIMIT = Duration.ofMinutes(3);
    private static final Duration REPORT_LIMIT = Duration.ofSeconds(10);

    private final int number;
    private final Path directory;
    private final List<String> command;

    /**
     * Writes the node's configuration file, but does not start the process.
     *
     * @param serving the command line that starts a node; the path of the configuration file is appended
     * @param directory the directory for the node's configuration, raft data and log
     */
    GroupNode(int number, int port, List<String> serving, Path directory, String config) throws IOException {
        super("node " + number, port);
        this.number = number;
        this.directory = directory;
        Files.createDirectories(directory.resolve("raft"));
        this.command = Program.line(serving, "" + Files.writeString(config(), config));
    }

    /**
     * Starts a standalone freno node with the given command line, which may also run another freno implementation that
     * accepts the same configuration. Returns without waiting until the node is ready.
     *
     * @param stores members of the configuration's JSON object {@code Stores}, as built by {@link StoresJson}
     */
    public static GroupNode alone(List<String> serving, int port, Path directory, String... stores) throws IOException {
        GroupNode node = new GroupNode(1, port, serving, directory, """
                {"ListenPort": %d, "RaftBind": "127.0.0.1:%d", "RaftDataDir": "%s", "Stores": {%s}}
                """.formatted(
                        port, FreePorts.next(), directory.resolve("raft"), String.join(", ", stores)));
        node.begin();
        return node;
    }

    /** Starts a single freno node on a free port, without waiting until the node is ready. */
    static GroupNode alone(List<String> serving, Path directory, String... stores) throws IOException {
        return alone(serving, FreePorts.next(), directory, stores);
    }

    @Override
    protected Program launch(int port) {
        return Program.start(command, directory.resolve("freno.log"));
    }

    @Override
    protected boolean answers() {
        return NodeClient.once(this, "/lb-check").status() == 200;
    }

    /** Returns the node's number within its group, counted from 1. */
    public int number() {
        return number;
    }

    /** Returns the path of the node's configuration file. */
    public Path config() {
        return directory.resolve("freno.conf.json");
    }

    /** Returns the node's direct HTTP address, which bypasses the fault-injecting proxies. */
    public InetSocketAddress http() {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), port());
    }

    public String url() {
        return "http://" + address();
    }

    /** Returns true if the node's process has exited without being stopped or killed on purpose. */
    public boolean hasDied() {
        return isWanted() && !isAlive();
    }

    /** Polls the HTTP path until the node returns 200, and returns the {@link System#nanoTime()} of that response. */
    public long awaitHttp200(String path) {
        return await(path).endNanos();
    }

    /** Polls the HTTP path every few milliseconds until the node returns 200, and returns that response. */
    TimedAnswer await(String path) {
        TimedAnswer answer = Eventually.eventually(
                "an answer to " + path,
                START_LIMIT,
                () -> NodeClient.once(this, path),
                last -> last.status() == 200 || hasDied());
        if (answer.status() != 200) {
            throw new IllegalStateException("the node has ended; " + log());
        }
        return answer;
    }

    /**
     * Fetches the node's {@code /throttled-apps} and {@code /skipped-hosts}, and returns the throttle ratio by app or
     * host name. A skipped host is given the ratio 1.
     *
     * @throws IllegalStateException if the node does not return the lists
     */
    public Map<String, Double> rules() {
        Map<String, Double> rules = new TreeMap<>();
        Fields throttled = list("/throttled-apps");
        throttled.keySet().forEach(app -> rules.put(app, throttled.fields(app).number("Ratio", Double.NaN)));
        list("/skipped-hosts").keySet().forEach(host -> rules.put(host, 1.0));
        return rules;
    }

    private Fields list(String path) {
        try (NodeClient client = new NodeClient(http(), REPORT_LIMIT)) {
            TimedAnswer answer = client.get(path);
            Fields listed = answer.status() == 200 ? Fields.of(answer.body()) : null;
            if (listed == null) {
                throw new IllegalStateException(this + ", " + path + ": " + answer);
            }
            return listed;
        }
    }

    @Override
    public void close() {
        kill();
    }
}
