package dev.freno.cli;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.Eventually;
import dev.freno.lab.FreePorts;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** A process of {@code freno serve --database} that a test can restart with the same command line and home. */
final class ServedDatabase implements AutoCloseable {
    static final String PASSWORD = "secret";

    private final int port = FreePorts.allocate();
    private final Path home;
    private final String store;
    private final List<String> command;
    private FrenoProcess node;

    /** @param url the address, such as {@code mysql://watcher@db1/shop}, of an account that has {@link #PASSWORD} */
    ServedDatabase(Path home, String url, String... flags) {
        this.home = home;
        this.store = url.substring(0, url.indexOf(':')) + url.substring(url.lastIndexOf('/'));
        this.command = new ArrayList<>(List.of("serve", "--database", url, "--http-port", "" + port));
        command.addAll(List.of(flags));
        this.node = startFreno(home, command.toArray(String[]::new));
    }

    /** Starts any command of freno with this home directory and the password in its environment. */
    static FrenoProcess startFreno(Path home, String... arguments) {
        List<String> environment = List.of(
                "env", "HOME=" + home, "XDG_STATE_HOME=" + home, "MYSQL_PWD=" + PASSWORD, "PGPASSWORD=" + PASSWORD);
        return FrenoProcess.start(environment, home, arguments);
    }

    String url() {
        return "http://127.0.0.1:" + port;
    }

    void stop() {
        node.terminate();
        node.awaitExit();
    }

    void start() {
        node = startFreno(home, command.toArray(String[]::new));
    }

    void restart() {
        stop();
        start();
    }

    void awaitOutput(String text) {
        var _ = eventually(text, Eventually.DEFAULT_TIMEOUT, node::out, printed -> printed.contains(text));
    }

    JsonObject get(String target) {
        try {
            HttpURLConnection request =
                    (HttpURLConnection) URI.create(url() + target).toURL().openConnection();
            try (InputStream body =
                    request.getResponseCode() == 200 ? request.getInputStream() : request.getErrorStream()) {
                return new JsonObject(new String(body.readAllBytes(), StandardCharsets.UTF_8));
            }
        } catch (IOException notListening) {
            throw new UncheckedIOException(notListening);
        }
    }

    /** Returns the answer to a check; one without fields while the node is not listening yet. */
    JsonObject check() {
        try {
            return get("/check/job/" + store);
        } catch (UncheckedIOException notListening) {
            assertThat(node.isAlive()).as(node.err()).isTrue();
            return new JsonObject();
        }
    }

    JsonObject explain() {
        return get("/explain/job/" + store);
    }

    /** Returns the metric to which {@code freno what-if} applies a threshold by default. */
    String simulatedMetric() {
        return get("/what-if/" + store + "?threshold=1&from=-1m").getString("Metric");
    }

    private static boolean isAllowed(JsonObject answer) {
        return answer.getInteger("StatusCode", 0) == 200;
    }

    private JsonObject awaitAnswer(String description, Predicate<JsonObject> wanted) {
        return eventually(description, Eventually.DEFAULT_TIMEOUT, this::check, wanted);
    }

    void awaitAllowed() {
        var _ = awaitAnswer("a 200", ServedDatabase::isAllowed);
    }

    /** Waits for a refusal with a reason such as {@code READ_ONLY}, because of this host. */
    void awaitRefusal(String reason, String host) {
        var _ = awaitAnswer(
                reason + " of " + host,
                answer -> reason.equals(answer.getString("Reason")) && host.equals(answer.getString("Host")));
    }

    /** Waits for a refusal as {@link #awaitRefusal} does, and fails if a check is allowed before. */
    void awaitRefusalAndNoApproval(String reason, String host) {
        JsonObject answer = awaitAnswer(
                reason + " of " + host,
                latest -> isAllowed(latest)
                        || (reason.equals(latest.getString("Reason")) && host.equals(latest.getString("Host"))));
        assertThat(isAllowed(answer)).as(answer.encode()).isFalse();
    }

    /** Waits until {@code freno explain} names the host and gives advice that contains the text. */
    void awaitAdvice(String host, String text) {
        var _ = awaitAnswer("a refusal", answer -> answer.containsKey("StatusCode") && !isAllowed(answer));
        var _ = eventually(
                "the advice " + text + " for " + host,
                Eventually.DEFAULT_TIMEOUT,
                this::explain,
                explained -> explained.getString("Text").contains(host)
                        && explained.getString("Advice", "").contains(text));
    }

    /** Waits until freno advises a command such as {@code skip-host} for the host, and runs that command. */
    void followAdvice(String advisedCommand, String host) {
        awaitAdvice(host, "freno " + advisedCommand);
        runCommand(advisedCommand, host);
    }

    void runCommand(String name, String host) {
        try (FrenoProcess operator = startFreno(home, name, host, "--server", url())) {
            assertThat(operator.awaitExit()).as(operator.err()).isZero();
        }
    }

    @Override
    public void close() {
        node.close();
    }
}
