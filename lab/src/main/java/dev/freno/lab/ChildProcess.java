package dev.freno.lab;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * A running child process that cannot outlive this JVM, even if the JVM is killed.
 *
 * <p>A shell holds the read end of a pipe whose write end only this JVM has. The shell forks a watcher that waits for
 * the pipe to close, and then execs the command, so the {@link Process} has the command's pid and exit code. When the
 * JVM ends, the kernel closes the pipe, and the watcher kills the command, even a stopped one. Both run in a separate
 * session, so terminal signals do not reach them.
 *
 * <p>Thread-safe. {@link #stop} and {@link #close} block until the process has ended.
 */
public final class ChildProcess implements AutoCloseable {
    /** The null device, used as an empty input or to discard the output of a process. */
    static final Path DEV_NULL = Path.of("/dev/null");

    private static final int LOG_BYTES = 64 * 1024;
    private static final Duration STOP_LIMIT = Duration.ofSeconds(10);
    private static final List<String> SYSTEM_DIRECTORIES = List.of("/usr/local/sbin", "/usr/sbin", "/sbin");

    /**
     * The shell script that runs a command together with a watcher process, which kills the command when this JVM ends.
     * The watcher first verifies that the command is still its parent, so it never kills a process that has reused the
     * pid. It also kills the command's children, which may be stopped and would not notice that their parent has died.
     */
    private static final String WATCH_AND_EXEC = """
        exec 3<&0 <"$1"
        shift
        main=$$
        (
          trap '' HUP INT QUIT TERM
          read -r _ <&3
          read -r self _ _ parent _ </proc/self/stat
          [ "$parent" = "$main" ] || exit
          read -r children <"/proc/$main/task/$main/children"
          for pid in $main $children; do
            [ "$pid" = "$self" ] || kill -KILL "$pid"
          done
        ) </dev/null >/dev/null 2>&1 &
        exec "$@" 3<&-
        """;

    private final Process process;
    private final Path log;
    private final long logStart;

    private ChildProcess(List<String> command, Path input, Path log) {
        this.log = log;
        this.logStart = log.toFile().length();
        this.process = startShellScript(
                WATCH_AND_EXEC, appendArguments(List.of(input.toString()), command), Redirect.appendTo(log.toFile()));
    }

    /** Returns a command line with additional arguments appended. */
    public static List<String> appendArguments(List<String> command, String... more) {
        return appendArguments(command, List.of(more));
    }

    static List<String> appendArguments(List<String> command, List<String> more) {
        return Stream.concat(command.stream(), more.stream()).toList();
    }

    /** Starts a command, appending its stdout and stderr to the log file. Does not wait until the program is ready. */
    public static ChildProcess start(List<String> command, Path log) {
        return new ChildProcess(command, DEV_NULL, log);
    }

    /** Runs a command with the given input file, and throws unless the command succeeds within five minutes. */
    static void run(List<String> command, Path input, Path log) {
        try (ChildProcess program = new ChildProcess(command, input, log)) {
            if (!program.awaitSuccessfulExit(Duration.ofMinutes(5))) {
                throw new LabException(String.join(" ", command) + " failed:\n" + program.logTail());
            }
        }
    }

    /** Starts a shell script in a new session. The script's stdin stays open until it is closed or this JVM ends. */
    static Process startShellScript(String script, List<String> arguments, Redirect output) {
        List<String> command = appendArguments(List.of("/bin/sh", "-c", script, "freno-lab"), arguments);
        boolean hasSessions = Files.isExecutable(Path.of("/usr/bin/setsid"));
        try {
            return new ProcessBuilder(hasSessions ? appendArguments(List.of("/usr/bin/setsid"), command) : command)
                    .redirectErrorStream(true)
                    .redirectOutput(output)
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Searches for an executable on the PATH and in the sbin directories. */
    static Optional<Path> findExecutable(String name) {
        String path = Optional.ofNullable(System.getenv("PATH")).orElse("");
        return Stream.concat(Stream.of(path.split(":")), SYSTEM_DIRECTORIES.stream())
                .filter(directory -> !directory.isEmpty())
                .map(directory -> Path.of(directory, name))
                .filter(Files::isExecutable)
                .findFirst();
    }

    public long pid() {
        return process.pid();
    }

    public boolean isAlive() {
        return process.isAlive();
    }

    /** Returns the last 64 KiB of the program's output. */
    public String logTail() {
        try (RandomAccessFile file = new RandomAccessFile(log.toFile(), "r")) {
            long start = Math.max(logStart, file.length() - LOG_BYTES);
            byte[] bytes = new byte[(int) Math.max(0, file.length() - start)];
            file.seek(start);
            file.readFully(bytes);
            return new String(bytes, StandardCharsets.UTF_8);
        } catch (IOException e) {
            return "(no log: " + e.getMessage() + ")";
        }
    }

    /** Waits for the program to exit, and returns whether it exited with status 0 within the time limit. */
    public boolean awaitSuccessfulExit(Duration limit) {
        return exitsWithin(process, limit) && process.exitValue() == 0;
    }

    private static boolean exitsWithin(Process process, Duration limit) {
        try {
            return process.waitFor(limit.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** Sends a signal such as {@code STOP}, {@code CONT} or {@code USR2} to the process. Failures are ignored. */
    public void sendSignal(String name) {
        sendSignal(name, List.of(pid()));
    }

    static void sendSignal(String name, List<Long> pids) {
        List<String> arguments = appendArguments(
                List.of(name), pids.stream().map(String::valueOf).toList());
        var _ = exitsWithin(
                startShellScript("kill -s \"$@\"", arguments, Redirect.DISCARD), Eventually.DEFAULT_TIMEOUT);
    }

    /** Kills the process with SIGKILL, as in a crash, and waits until the process has ended. */
    public void kill() {
        if (!exitsWithin(process.destroyForcibly(), Eventually.DEFAULT_TIMEOUT)
                && !Thread.currentThread().isInterrupted()) {
            throw new LabException("process " + pid() + " does not end");
        }
    }

    /** Stops the process with SIGTERM, and kills it if it has not exited after ten seconds. */
    public void stop() {
        process.toHandle().destroy();
        if (!exitsWithin(process, STOP_LIMIT)) {
            kill();
        }
    }

    @Override
    public void close() {
        kill();
    }
}
