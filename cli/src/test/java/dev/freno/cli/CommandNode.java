package dev.freno.cli;

import dev.freno.lab.Eventually;
import dev.freno.lab.FreePorts;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.SharedTestCluster;
import dev.freno.server.access.Credentials;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A freno node that all command tests in this JVM share. The store {@code main1} always allows writes, and
 * {@code main2} always refuses them, however busy the machine is. A client without a token may only send checks.
 */
public final class CommandNode {
    private static @Nullable CommandNode shared;

    private final Path directory;
    private final Path tokenFile;
    private final LocalNode server;

    /** The exit code, standard output and standard error of a command. */
    public record ExitCodeAndOutput(int exitCode, String out, String err) {}

    private CommandNode(String anonymous) throws IOException {
        directory = Files.createTempDirectory(SharedTestCluster.cluster().directory(), "commands-");
        String token = Credentials.newToken(new SecureRandom());
        tokenFile = Files.writeString(directory.resolve("token"), token + "\n");
        Path config = Files.writeString(
                directory.resolve("freno.conf.json"), configurationJson(SharedTestCluster.cluster(), anonymous, token));
        server = LocalNode.start(config);
        Runtime.getRuntime().addShutdownHook(new Thread(server::close));
    }

    private String configurationJson(MariaDbCluster lab, String anonymous, String token) {
        return """
            {"ListenPort": 0, "RaftBind": "127.0.0.1:%d", "RaftDataDir": "%s", "Anonymous": "%s",
             "tokens": {"ops": {"sha256": "%s", "level": "operate"}},
             "Stores": {"MySQL": {"User": "%s", "Password": "%s", "ThrottleThreshold": 1,
              "ProbeDeadlineMillis": 20000, "FreshnessMillis": 20000, "ProbeIntervalMillis": 250, "Clusters": {
               "main1": {"MetricQuery": "select 0.25", "StaticHostsSettings": {"Hosts": ["%s"]}},
               "main2": {"MetricQuery": "select 2.5", "StaticHostsSettings": {"Hosts": ["%s"]}}}}}}
            """.formatted(
                        FreePorts.allocate(),
                        directory.resolve("raft"),
                        anonymous,
                        Credentials.hashToken(token),
                        lab.probeUser().name(),
                        lab.probeUser().password(),
                        lab.replica(0).address(),
                        lab.replica(1).address());
    }

    /** Returns the shared node. The first call starts the node, and waits until both stores have a value. */
    static synchronized CommandNode shared() {
        if (shared == null) {
            shared = start("ask");
        }
        return shared;
    }

    /**
     * Starts a separate node with the same stores as the shared node.
     *
     * @param anonymous the access level of a client without a token
     */
    static CommandNode start(String anonymous) {
        try {
            CommandNode started = new CommandNode(anonymous);
            Eventually.eventually(
                    "main1 accepts writes",
                    NodeFixture.SOON,
                    () -> started.runAsOperator("check", "-a", "test", "-s", "main1")
                                    .exitCode()
                            == 0);
            Eventually.eventually(
                    "main2 has been probed",
                    NodeFixture.SOON,
                    () -> started.runAsOperator("check", "-a", "test", "-s", "main2", "--json")
                            .out()
                            .contains("THRESHOLD_EXCEEDED"));
            return started;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Stops a node that {@link #start} has returned. The shared node must keep running. */
    void stop() {
        server.close();
    }

    int port() {
        return server.port();
    }

    String url() {
        return "http://127.0.0.1:" + port();
    }

    Path tokenFile() {
        return tokenFile;
    }

    /** Runs a command in this JVM against this node, with a token of the access level {@code operate}. */
    ExitCodeAndOutput runAsOperator(String... arguments) {
        return runAnonymously(insertOptions(arguments, "--token-file", tokenFile.toString()));
    }

    /** Runs a command in this JVM against this node, without a login. */
    ExitCodeAndOutput runAnonymously(String... arguments) {
        return runWithoutServer(insertOptions(arguments, "--server", url()));
    }

    /** Inserts options after the command's name, because the last arguments may belong to a child command. */
    private static String[] insertOptions(String[] arguments, String... options) {
        return Stream.of(
                        Stream.of(arguments).limit(1),
                        Stream.of(options),
                        Stream.of(arguments).skip(1))
                .flatMap(words -> words)
                .toArray(String[]::new);
    }

    public static ExitCodeAndOutput runWithoutServer(String... arguments) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int exitCode = Freno.commandLine(arguments)
                .setOut(new PrintWriter(out, true))
                .setErr(new PrintWriter(err, true))
                .execute(arguments);
        return new ExitCodeAndOutput(exitCode, out.toString(), err.toString());
    }
}
