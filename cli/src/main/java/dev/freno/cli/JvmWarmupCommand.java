package dev.freno.cli;

import dev.freno.cli.log.LogLevels;
import dev.freno.server.Features;
import dev.freno.server.FrenoServer;
import dev.freno.server.FrenoServer.StartException;
import dev.freno.server.config.ConfigLoader;
import dev.freno.server.config.ConfigLoader.ConfigResult;
import dev.freno.server.config.ConfigLoader.ConfigSources;
import dev.freno.server.config.ConfigLoader.FlagOverrides;
import dev.freno.server.config.GroupSecret;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/**
 * Starts, exercises and stops a temporary node, so that the JVM can archive the loaded classes for a faster start. The
 * launcher script runs this hidden command after a build.
 */
@Command(hidden = true, description = "Run through a node's work once, for the JVM's class archive.")
final class JvmWarmupCommand implements Callable<Integer> {
    private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(30);
    private static final List<String> PATHS = List.of(
            "/check/train/mysql/train",
            "/check/train/mysql/probed?wait=2s",
            "/check-read/train/mysql/train/1",
            "/throttle-app/train/ttl/1/ratio/0.5",
            "/throttled-apps",
            "/unthrottle-app/train",
            "/metrics-health",
            "/debug/vars",
            "/metrics");

    @Parameters(index = "0", paramLabel = "DIR", description = "An empty directory.")
    private Path directory = Path.of("");

    @Parameters(
            index = "1..*",
            paramLabel = "COMMAND",
            description = "Is run, with the node's address and configuration at its end.")
    private List<String> rehearsal = List.of();

    @Override
    public Integer call() throws IOException, InterruptedException, StartException, GeneralSecurityException {
        LogLevels.logErrorsOnly();
        GroupRehearsal.run(directory);
        try (RehearsalServer database = new RehearsalServer()) {
            return runNode(database);
        }
    }

    /** One store has no server. The other one has a stand-in, so that the classes of logins and probes are archived. */
    private int runNode(RehearsalServer database) throws IOException, InterruptedException, StartException {
        Path file = Files.writeString(directory.resolve("freno.conf.json"), """
            {"ListenPort": 0, "RaftBind": "127.0.0.1:%d", "RaftDataDir": "%s", "GroupSecret": "%s",
             "Stores": {"MySQL": {"User": "train", "Password": "train", "ThrottleThreshold": 1,
               "Clusters": {"train": {"StaticHostsSettings": {"Hosts": ["127.0.0.1:1"]}},
                 "probed": {"TLS": {"Mode": "required"}, "StaticHostsSettings": {"Hosts": ["%s"]}}}}}}
            """.formatted(
                        findFreePorts(1).getFirst(),
                        directory.resolve("raft"),
                        GroupSecret.random().reveal(),
                        database.address()));
        try (FrenoServer server = startNode(file)) {
            long deadline = System.nanoTime() + ELECTION_TIMEOUT.toNanos();
            while (!sendGetRequest(server.port(), "/leader-check").contains(" 200 ")) {
                if (System.nanoTime() > deadline) {
                    return 1;
                }
                LockSupport.parkNanos(10_000_000);
            }
            for (String path : PATHS) {
                sendGetRequest(server.port(), path);
            }
            // "freno group status" uses the raft protocol, so it shares the node's class archive and is exercised here.
            runSilently("group", "status", "--config", file.toString());
            List<String> line = new ArrayList<>(rehearsal);
            line.addAll(List.of("http://127.0.0.1:" + server.port(), file.toString()));
            return rehearsal.isEmpty()
                    ? 0
                    : new ProcessBuilder(line).inheritIO().start().waitFor();
        }
    }

    static FrenoServer startNode(Path configuration) throws StartException {
        if (!(ConfigLoader.load(ConfigSources.singleFile(configuration), FlagOverrides.NONE, Map.of(), Features.PLUGINS)
                instanceof ConfigResult.Loaded loaded)) {
            throw new IllegalStateException("the configuration for this is wrong");
        }
        return FrenoServer.start(loaded.config(), why -> {});
    }

    private static void runSilently(String... arguments) {
        PrintWriter discarded = new PrintWriter(Writer.nullWriter());
        Freno.commandLine(arguments).setOut(discarded).setErr(discarded).execute(arguments);
    }

    /** Holds each port until all are found, because the system may offer a released port again. */
    static List<Integer> findFreePorts(int count) throws IOException {
        List<ServerSocket> sockets = new ArrayList<>();
        try {
            while (sockets.size() < count) {
                sockets.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
            }
            return sockets.stream().map(ServerSocket::getLocalPort).toList();
        } finally {
            for (ServerSocket socket : sockets) {
                socket.close();
            }
        }
    }

    /**
     * Sends a GET request and returns the status line. A plain socket keeps HTTP client classes out of the node's class
     * archive.
     */
    static String sendGetRequest(int port, String path) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.getOutputStream()
                    .write(("GET " + path + " HTTP/1.1\r\nHost: train\r\nConnection: close\r\n\r\n")
                            .getBytes(StandardCharsets.US_ASCII));
            String answer = new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            return answer.lines().findFirst().orElse("");
        }
    }

    /**
     * Runs the common client commands against a node, so that the JVM can archive the loaded classes for a faster
     * start.
     */
    @Command(hidden = true, description = "Run through the commands that ask a node, for the JVM's class archive.")
    static final class ClientWarmupCommand implements Runnable {
        private static final List<String> LINES = List.of(
                "check --app train --store train",
                "explain --app train --store train",
                "explain --app train --store train --details",
                "wait --app train --store train --for 0",
                "throttle train --for 1m --reason training",
                "throttled",
                "unthrottle train",
                "exempt train --for 1m",
                "unexempt train",
                "status --hosts",
                "status",
                "events",
                "recent",
                "what-if --store train --threshold 1",
                "health",
                "recent --nonsense",
                "status --help");

        @Parameters(paramLabel = "URL", description = "Where the node is.")
        private String node = "";

        @Parameters(paramLabel = "FILE", description = "Its configuration.")
        private String config = "";

        @Override
        public void run() {
            for (String line : LINES) {
                for (String address : List.of(" --server " + node, " --config " + config)) {
                    runSilently((line + address).split(" "));
                }
            }
            runSilently("version");
            runSilently("--help");
        }
    }
}
