package dev.freno.cli;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;

/**
 * Runs the real {@code freno} command in a separate process, with the launcher script's JVM options. The output goes to
 * files. A shutdown hook kills the process when the test JVM exits.
 */
public final class FrenoProcess implements AutoCloseable {
    /** The repository's root directory. Tests run in the directory of their module. */
    public static final Path PROJECT =
            Path.of(System.getProperty("basedir", "."), "..").toAbsolutePath().normalize();

    private static final Duration LIMIT = Duration.ofMinutes(3);
    private static final Queue<FrenoProcess> STARTED = new ConcurrentLinkedQueue<>();

    private final Process process;
    private final Path out;
    private final Path err;

    private FrenoProcess(Process process, Path out, Path err) {
        this.process = process;
        this.out = out;
        this.err = err;
        STARTED.add(this);
        Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
    }

    /**
     * Starts the command and returns at once.
     *
     * @param directory the working directory, which also receives the output files; processes may share it
     */
    static FrenoProcess start(Path directory, String... arguments) {
        return start(List.of(), directory, arguments);
    }

    /** Starts the command through a wrapper command, such as {@code env}. */
    static FrenoProcess start(List<String> by, Path directory, String... arguments) {
        return start(by, 0, directory, arguments);
    }

    /** Starts a job with chunks of a fixed size. Chunks of a few milliseconds would shrink to single rows under load. */
    static FrenoProcess startInChunksOf(int chunkRows, Path directory, String... arguments) {
        return start(List.of(), chunkRows, directory, arguments);
    }

    private static FrenoProcess start(List<String> by, int chunkRows, Path directory, String... arguments) {
        List<String> jvmOptions = new ArrayList<>(MovableJobClock.jvmOptions(directory));
        jvmOptions.add("-Dfreno.test.chunkRows=" + chunkRows);
        List<String> line = new ArrayList<>(by);
        line.addAll(InstalledProgram.commandLine(jvmOptions));
        line.addAll(Arrays.asList(arguments));
        try {
            Path out = Files.createTempFile(directory, "out-", ".log");
            Path err = Files.createTempFile(directory, "err-", ".log");
            Process process = new ProcessBuilder(line)
                    .directory(directory.toFile())
                    .redirectOutput(out.toFile())
                    .redirectError(err.toFile())
                    .start();
            return new FrenoProcess(process, out, err);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Waits until the process exits, and returns its exit code. */
    int awaitExit() {
        return awaitExit(LIMIT);
    }

    int awaitExit(Duration limit) {
        try {
            if (!process.waitFor(limit.toMillis(), TimeUnit.MILLISECONDS)) {
                throw new AssertionError("process " + pid() + " is still running after " + limit);
            }
            return process.exitValue();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }

    boolean isAlive() {
        return process.isAlive();
    }

    long pid() {
        return process.pid();
    }

    /** Sends SIGTERM, without waiting for the process to exit. */
    void terminate() {
        process.destroy();
    }

    /** Sends SIGINT, as Ctrl-C does, without waiting for the process to exit. */
    void interrupt() {
        sendSignal("INT");
    }

    /** Sends a signal such as {@code STOP}, without waiting for the signal to take effect. */
    void sendSignal(String name) {
        try {
            new ProcessBuilder("/bin/sh", "-c", "kill -s \"$1\" \"$2\"", "sh", name, Long.toString(pid()))
                    .start()
                    .waitFor();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Sends SIGKILL, and waits until the process has exited. */
    void kill() {
        process.destroyForcibly();
        awaitExit();
    }

    /** Resident memory in MiB. */
    long residentMebibytes() {
        return readFile(Path.of("/proc/" + pid() + "/status"))
                        .lines()
                        .filter(line -> line.startsWith("VmRSS:"))
                        .mapToLong(line -> Long.parseLong(line.replaceAll("[^0-9]", "")))
                        .findFirst()
                        .orElseThrow()
                / 1024;
    }

    String out() {
        return readFile(out);
    }

    String err() {
        return readFile(err);
    }

    String logs() {
        return "process " + pid() + " printed:\n" + out() + "and to stderr:\n" + err();
    }

    /** Returns the output of all processes that have run since the previous call. */
    static String logsOfAllProcesses() {
        StringBuilder logs = new StringBuilder();
        for (FrenoProcess process : STARTED) {
            logs.append(Files.exists(process.out) ? process.logs() : "").append('\n');
        }
        STARTED.removeIf(process -> !process.isAlive());
        return logs.toString();
    }

    private static String readFile(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        if (process.isAlive()) {
            kill();
        }
    }
}
