package dev.freno.cli.jobcommands;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The child process of {@code freno run}, which can be paused and resumed together with its descendants. The child
 * shares freno's terminal and process group. If the JVM is killed, the child is terminated, so that it cannot run
 * unthrottled. Thread-safe.
 */
final class PausableProcess implements AutoCloseable {
    /**
     * A shell script that sends signals such as SIGSTOP, which Java cannot send. When the JVM dies, the script's input
     * closes and the script terminates the child process. The script ignores SIGPIPE, because the JVM may die just
     * before the script confirms a SIGSTOP, and the child process would then stay stopped.
     */
    private static final String GUARD = """
        trap '' HUP INT PIPE QUIT TERM
        read -r command || exit
        while read -r signal pids; do
          kill -s "$signal" $pids 2>/dev/null
          all=
          [ "$signal" = STOP ] && all=$pids
          echo
        done
        kill -s TERM "$command" $all
        kill -s CONT "$command" $all
        """;

    /**
     * How long the child process is not paused after SIGINT, so that it can finish its transaction. The child may keep
     * running afterwards: psql and mysql only cancel the current statement.
     */
    static final Duration AFTER_INTERRUPT = Duration.ofSeconds(30);

    private final Process command;
    private final Process guard;
    private final LongSupplier clock;
    private final PrintStream guardInput;
    private final BufferedReader guardOutput;

    /** The child process and the descendants that earlier pauses have found. */
    private final Set<ProcessHandle> pausedProcesses = new HashSet<>();

    private boolean isPaused;
    private boolean isTerminating;
    private long interruptedUntil;

    private PausableProcess(Process command, Process guard, LongSupplier clock) {
        this.command = command;
        this.guard = guard;
        this.clock = clock;
        this.interruptedUntil = clock.getAsLong();
        this.guardInput = new PrintStream(guard.getOutputStream(), true, StandardCharsets.US_ASCII);
        this.guardOutput = guard.inputReader(StandardCharsets.US_ASCII);
        pausedProcesses.add(command.toHandle());
        guardInput.println(command.pid());
    }

    /** Starts a child process that inherits the JVM's standard input, output and error. */
    static PausableProcess start(List<String> line) throws IOException {
        return start(line, System::nanoTime, "/bin/sh");
    }

    /**
     * Starts a child process with the given nanosecond clock and shell. The shell that sends the signals starts first,
     * so that the child never runs unsupervised.
     */
    static PausableProcess start(List<String> line, LongSupplier clock, String shell) throws IOException {
        Process guard = new ProcessBuilder(shell, "-c", GUARD)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        try {
            ProcessBuilder command = new ProcessBuilder(line).inheritIO();
            restoreLocale(command.environment(), System.getProperty("freno.lc_all"));
            return new PausableProcess(command.start(), guard, clock);
        } catch (IOException e) {
            guard.destroyForcibly();
            throw e;
        }
    }

    /**
     * Restores the user's {@code LC_ALL} for the child process, because the launcher script overrides it for the JVM.
     *
     * @param before the user's value, empty if it was unset; null if the launcher did not change it
     */
    static void restoreLocale(Map<String, String> environment, @Nullable String before) {
        if (before != null) {
            environment.remove("LC_ALL");
            if (!before.isEmpty()) {
                environment.put("LC_ALL", before);
            }
        }
    }

    /** Waits up to {@code limit} for the child process to exit, and returns whether it did. */
    boolean awaitExit(Duration limit) throws InterruptedException {
        return command.waitFor(limit);
    }

    /** Waits for the child process, and returns its exit code: 128 plus the signal number if a signal killed it. */
    int awaitExitCode() throws InterruptedException {
        return command.waitFor();
    }

    synchronized boolean isPaused() {
        return isPaused && command.isAlive();
    }

    /** Pauses the child process and its descendants with SIGSTOP, including any that are forked meanwhile. */
    synchronized void pause() {
        if (isTerminating || clock.getAsLong() - interruptedUntil < 0) {
            return;
        }
        isPaused = true;
        pausedProcesses.removeIf(process -> !process.isAlive());
        // Stop the known processes first: the search for descendants reads all of /proc, and the child writes
        // meanwhile.
        do {
            sendSignal("STOP", pausedProcesses);
        } while (pausedProcesses.addAll(findLiveProcesses()));
    }

    /** Resumes the paused child process and its descendants with SIGCONT. */
    synchronized void resume() {
        if (isPaused) {
            isPaused = false;
            sendSignal("CONT", pausedProcesses);
        }
    }

    /**
     * Pauses the child process again after an outside SIGCONT, such as the shell's {@code fg}, if it should be paused.
     */
    synchronized void pauseAgainIfResumedExternally() {
        if (isPaused) {
            pause();
        }
    }

    /** Sends a terminating signal to the child process, resumes the child, and never pauses it again. */
    synchronized void terminate(String signal) {
        sendSignal(signal, findLiveProcesses());
        isTerminating = true;
        resume();
    }

    /** Sends SIGINT to the child process, and resumes the child so that it can handle the signal. */
    synchronized void interrupt() {
        sendSignal("INT", findLiveProcesses());
        resumeForCtrlC();
    }

    /** Resumes the child process for a grace period, so that it can handle the SIGINT that Ctrl-C has sent to it. */
    synchronized void resumeForCtrlC() {
        interruptedUntil = clock.getAsLong() + AFTER_INTERRUPT.toNanos();
        resume();
    }

    private Set<ProcessHandle> findLiveProcesses() {
        return Stream.concat(Stream.of(command.toHandle()), command.descendants())
                .filter(ProcessHandle::isAlive)
                .collect(Collectors.toSet());
    }

    /** Sends a signal, and blocks until the signal is sent. */
    private void sendSignal(String signal, Set<ProcessHandle> processes) {
        guardInput.println(
                signal + processes.stream().map(process -> " " + process.pid()).collect(Collectors.joining()));
        try {
            guardOutput.readLine();
        } catch (IOException e) {
            throw new IllegalStateException("the shell that sends signals is gone", e);
        }
    }

    @Override
    public void close() {
        guard.destroyForcibly();
    }
}
