package dev.freno.lab;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A real HAProxy with a statistics page on a free port. A test can change the states of its servers, and reload, kill
 * or restart it. It runs in master-worker mode, as under systemd, and cannot outlive this JVM.
 *
 * <p>Thread-safe. Each method blocks until its operation has finished, and throws a {@link LabException} if the
 * operation fails.
 */
public final class HaProxy implements AutoCloseable {
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final int ANSWER_LIMIT_MILLIS = 30_000;
    private static final int START_ATTEMPTS = 10;
    private static final long SIGNAL_NANOS = Duration.ofSeconds(1).toNanos();

    private final TemporaryDirectory directory = new TemporaryDirectory();
    private final Optional<LabCertificates> certificates;
    private HaProxyConfig config;
    private int statsPort;
    private int adminPort;
    private @Nullable ChildProcess program;

    private HaProxy(HaProxyConfig config) {
        this.config = config;
        this.certificates = config.tls() ? Optional.of(LabCertificates.create(directory.path())) : Optional.empty();
    }

    /**
     * Starts HAProxy, and waits until it serves the statistics page.
     *
     * @throws LabException if HAProxy is not installed or fails to start, with its log in the message
     */
    public static HaProxy start(HaProxyConfig config) {
        HaProxy proxy = new HaProxy(config);
        for (int attempt = 1; ; attempt++) {
            try {
                proxy.statsPort = FreePorts.allocate();
                proxy.adminPort = FreePorts.allocate();
                proxy.writeConfig();
                proxy.restart();
                return proxy;
            } catch (RuntimeException | Error e) {
                if (attempt == START_ATTEMPTS || !proxy.log().contains("cannot bind")) {
                    proxy.close();
                    throw e;
                }
            }
        }
    }

    /** Returns the URL of the statistics page, including the credentials if the page requires a login. */
    public synchronized String address() {
        DatabaseAccount account = config.account();
        return (config.tls() ? "https://" : "http://")
                + (account == null ? "" : account.name() + ":" + account.password() + "@")
                + "127.0.0.1:" + statsPort + HaProxyConfig.PATH;
    }

    /** Returns the certificate of the CA that signed the certificate of the statistics page. */
    public Path authority() {
        return certificates.orElseThrow().authority();
    }

    /** Takes a server out of service: its status is MAINT. */
    public void disable(String pool, String server) {
        command("disable server " + pool + "/" + server);
    }

    /** Puts a server that was disabled or drained back into service. */
    public void enable(String pool, String server) {
        command("set server " + pool + "/" + server + " state ready");
    }

    /** Puts a server into the state DRAIN, in which it gets no new connections. */
    public void drain(String pool, String server) {
        command("set server " + pool + "/" + server + " state drain");
    }

    /** How many requests for the statistics page the present worker has answered. */
    public long pagesServed() {
        return command("show stat statistics 1 -1")
                .lines()
                .filter(line -> line.startsWith("statistics,FRONTEND,"))
                .mapToLong(line -> Long.parseLong(line.split(",", -1)[7]))
                .findFirst()
                .orElseThrow();
    }

    /** Sends a command to the admin socket, and returns the answer. */
    public synchronized String command(String line) {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), adminPort)) {
            socket.setSoTimeout(ANSWER_LIMIT_MILLIS);
            socket.getOutputStream().write((line + "\n").getBytes(StandardCharsets.US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
        } catch (IOException e) {
            throw new LabException("HAProxy does not take '" + line + "': " + e.getMessage() + "\n" + log(), e);
        }
    }

    /**
     * Reloads HAProxy with other pools, like {@code systemctl reload}. The old worker finishes its open connections.
     */
    public synchronized void reload(HaProxyConfig latest) {
        String before = workerPid();
        config = new HaProxyConfig(latest.pools(), config.account(), config.tls());
        writeConfig();
        long begin = System.nanoTime();
        AtomicInteger signals = new AtomicInteger();
        await("a new worker", () -> {
            // HAProxy's master process can miss a signal that arrives just before it waits for events, so the signal is
            // repeated every second.
            if (System.nanoTime() - begin >= signals.get() * SIGNAL_NANOS) {
                signals.incrementAndGet();
                running().sendSignal("USR2");
            }
            String worker = workerPid();
            return !worker.isEmpty() && !worker.equals(before);
        });
    }

    /** SIGKILL, master and worker: connections are reset, new ones refused. */
    public synchronized void kill() {
        ChildProcess killed = running();
        List<ProcessHandle> workers = ProcessHandle.of(killed.pid()).stream()
                .flatMap(ProcessHandle::descendants)
                .toList();
        killed.kill();
        workers.forEach(ProcessHandle::destroyForcibly);
        Eventually.eventually("the end of HAProxy", LIMIT, () -> workerPid().isEmpty());
    }

    /** Starts HAProxy again on the same ports, after {@link #kill}. */
    public synchronized void restart() {
        program = ChildProcess.start(
                List.of(Program.HAPROXY.path(), "-W", "-f", configFile().toString()),
                directory.path().resolve("haproxy.log"));
        await("an answer", () -> !workerPid().isEmpty());
    }

    /** Returns the end of HAProxy's log. */
    public synchronized String log() {
        return program == null ? "" : program.logTail();
    }

    @Override
    public synchronized void close() {
        if (program != null && program.isAlive()) {
            kill();
        }
        directory.close();
    }

    private Path configFile() {
        return directory.path().resolve("haproxy.cfg");
    }

    private void writeConfig() {
        try {
            Optional<Path> bundle = Optional.empty();
            if (certificates.isPresent()) {
                LabCertificates files = certificates.get();
                bundle = Optional.of(Files.writeString(
                        directory.path().resolve("bundle.pem"),
                        Files.readString(files.serverCertificate()) + Files.readString(files.serverKey())));
            }
            Files.writeString(configFile(), config.text(statsPort, adminPort, bundle));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the pid of the worker process that responds now, or empty if none responds. */
    private String workerPid() {
        try {
            return command("show info")
                    .lines()
                    .filter(line -> line.startsWith("Pid: "))
                    .findFirst()
                    .orElse("");
        } catch (LabException down) {
            return "";
        }
    }

    private void await(String what, Callable<Boolean> condition) {
        Eventually.eventually(what + " of HAProxy", LIMIT, () -> !running().isAlive() || condition.call());
        if (!running().isAlive()) {
            throw new LabException("HAProxy has ended:\n" + log());
        }
    }

    private ChildProcess running() {
        return Objects.requireNonNull(program, "HAProxy was not started");
    }
}
