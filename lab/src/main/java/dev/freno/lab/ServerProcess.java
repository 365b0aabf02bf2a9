package dev.freno.lab;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A server process on this machine, which keeps its port on 127.0.0.1 across kills and restarts, and cannot outlive
 * this JVM. Methods return when their effect is complete, unless documented otherwise. Thread-safe.
 */
public abstract class ServerProcess {
    static final String LOCALHOST = "127.0.0.1";

    private static final Duration START_LIMIT = Duration.ofMinutes(3);
    private static final int START_ATTEMPTS = 10;

    /** The shell script that slows a process down, by stopping it for a part of every 100 ms. */
    private static final String SLOWDOWN_SCRIPT = """
        while kill -s STOP "$1"; do
          sleep "$2"
          kill -s CONT "$1"
          sleep "$3"
        done
        """;

    private final String name;
    private volatile int port;
    private volatile @Nullable ChildProcess program;
    private volatile boolean shouldBeRunning;
    private volatile boolean frozen;
    private @Nullable ChildProcess slowdown;
    private @Nullable CpuQuota cpuQuota;

    /**
     * Creates a server process for tests, without starting it.
     *
     * @param port the port to listen on, or 0 to choose a free port at the first start
     */
    protected ServerProcess(String name, int port) {
        this.name = name;
        this.port = port;
    }

    /** Launches the server's program, configured to listen on the given port. */
    protected abstract ChildProcess launch(int listenPort);

    /** Returns whether the server is ready to handle requests. */
    protected abstract boolean isReady();

    /** Returns the server's initial name, such as "primary" or "replica 0", which does not change in a failover. */
    public final String name() {
        return name;
    }

    public final String host() {
        return LOCALHOST;
    }

    public final int port() {
        return port;
    }

    /** Returns the server's address as host:port. */
    public final String address() {
        return host() + ":" + port;
    }

    /** Returns the pid of the server's current process, or of its last process if the server is down. */
    public final long pid() {
        return childProcess().pid();
    }

    /** Returns whether the server's process exists, which includes a frozen process. */
    public final boolean isAlive() {
        ChildProcess present = program;
        return present != null && present.isAlive();
    }

    /** Returns whether the server should be running: it was started, and has not been killed or stopped since. */
    public final boolean shouldBeRunning() {
        return shouldBeRunning;
    }

    public final boolean isFrozen() {
        return frozen;
    }

    /** Returns the last 64 KiB of the server's log since its latest start, for failure messages. */
    public final String logTail() {
        return childProcess().logTail();
    }

    private ChildProcess childProcess() {
        return Objects.requireNonNull(program, "not started");
    }

    /** Launches the server if it is not running, without waiting until it is ready. */
    public final synchronized void startWithoutWaiting() {
        shouldBeRunning = true;
        if (!isAlive()) {
            frozen = false;
            program = launch(port);
        }
    }

    /** Starts the server, and waits until it is ready to handle requests. */
    public final synchronized void start() {
        boolean isFirst = port == 0;
        for (int attempt = 1; ; attempt++) {
            port = isFirst ? FreePorts.allocate() : port;
            startWithoutWaiting();
            Eventually.eventually("an answer of " + this, START_LIMIT, () -> !isAlive() || isReady());
            if (isAlive()) {
                return;
            }
            if (attempt == START_ATTEMPTS || !logTail().contains("Address already in use")) {
                throw new LabException(this + " did not start:\n" + logTail());
            }
        }
    }

    /** Sends SIGHUP, without waiting until the server has read its configuration again. */
    public final void sendReloadSignal() {
        childProcess().sendSignal("HUP");
    }

    /** Sends the server a shutdown signal such as {@code TERM}, without waiting for it to exit. */
    public final synchronized void sendShutdownSignal(String signal) {
        shouldBeRunning = false;
        childProcess().sendSignal(signal);
    }

    /**
     * Waits for the server to exit after a shutdown signal. If it is still running after a minute, kills it and throws.
     */
    public final void awaitExit() {
        try {
            Eventually.eventually("the end of " + this, () -> !isAlive());
        } catch (AssertionError e) {
            kill();
            throw new LabException(String.valueOf(e.getMessage()), e);
        }
    }

    /** Kills the server with SIGKILL, which resets its connections. Harmless if the server is not running. */
    public final synchronized void kill() {
        shouldBeRunning = false;
        endSlowdown();
        if (isAlive()) {
            sendSignal("KILL");
            childProcess().kill();
        }
    }

    /** Freezes the server with SIGSTOP. The kernel keeps and accepts connections, but the server never responds. */
    public final synchronized void freezeProcess() {
        endSlowdown();
        frozen = true;
        // Stop the server's main process first, so that it cannot fork new children while they are being stopped.
        childProcess().sendSignal("STOP");
        sendSignal("STOP");
    }

    /** Restores a frozen or slowed server to full speed. Harmless if the server is running normally or is dead. */
    public final synchronized void resumeProcess() {
        endSlowdown();
        sendSignal("CONT");
        frozen = false;
    }

    /**
     * Sends a signal to the server's process and, for PostgreSQL, to its child processes, which have their own process
     * groups. The watcher shell that kills the server when this JVM ends is never signaled.
     */
    private void sendSignal(String signal) {
        if (isAlive()) {
            // Signal only a running server, because another process may have reused a dead server's pid.
            Stream<ProcessHandle> others = ProcessHandle.of(pid()).stream()
                    .flatMap(ProcessHandle::children)
                    .filter(child -> child.info().command().orElse("").endsWith("/postgres"));
            ChildProcess.sendSignal(
                    signal,
                    Stream.concat(Stream.of(pid()), others.map(ProcessHandle::pid))
                            .toList());
        }
    }

    /**
     * Slows down one of the server's processes with alternating SIGSTOP and SIGCONT, so that the process runs only for
     * the given fraction of time, between 0 and 1 exclusive.
     */
    final synchronized void slowDown(long pid, double share) {
        resumeProcess();
        String stopped = String.format(Locale.ROOT, "%.4f", 0.1 * (1 - share));
        String running = String.format(Locale.ROOT, "%.4f", 0.1 * share);
        slowdown = ChildProcess.start(
                List.of("/bin/sh", "-c", SLOWDOWN_SCRIPT, "slow", "" + pid, stopped, running), ChildProcess.DEV_NULL);
    }

    /**
     * Limits the server's main process to the given share of one core, until the server is resumed, frozen or killed.
     * Harmless if the server is not running.
     */
    public final synchronized void limitCpu(double share) {
        resumeProcess();
        if (isAlive()) {
            cpuQuota = ProcessHandle.of(pid())
                    .map(process -> new CpuQuota(process, share))
                    .orElse(null);
        }
    }

    /**
     * Ends the SIGSTOP and SIGCONT signals of {@link #slowDown} and {@link #limitCpu}. The server's process may be left
     * stopped, so the caller may have to send SIGCONT.
     */
    private void endSlowdown() {
        if (cpuQuota != null) {
            cpuQuota.close();
            cpuQuota = null;
        }
        if (slowdown != null) {
            slowdown.close();
            slowdown = null;
        }
    }

    @Override
    public final String toString() {
        return name + " at " + address();
    }
}
