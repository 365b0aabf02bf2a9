package dev.freno.cli.pairs;

import dev.freno.cli.FrenoProcess;
import dev.freno.cli.InstalledProgram;
import dev.freno.lab.ChildProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The processes of one run of a row, with their home directory and their logs. */
final class Processes implements AutoCloseable {
    /** Debian's Python, which finds Debian's database drivers. */
    static final String PYTHON = "/usr/bin/python3";

    private static final int LOG_CHARACTERS = 1_500;

    final Path home;

    private final List<String> environment;
    private final Map<String, ChildProcess> running = new LinkedHashMap<>();

    Processes(Path home, String password) throws IOException {
        this.home = Files.createDirectories(home);
        this.environment = List.of(
                "env",
                "HOME=" + home,
                "XDG_STATE_HOME=" + home,
                "MYSQL_PWD=" + password,
                "PGPASSWORD=" + password,
                "PYTHONPATH=" + FrenoProcess.PROJECT.resolve("clients/python"),
                "PYTHONDONTWRITEBYTECODE=1");
    }

    /** Returns the command line of this build's freno, or of the launcher that {@code -Dpairs.launcher} names. */
    static List<String> freno(String... arguments) {
        String launcher = System.getProperty("pairs.launcher");
        List<String> command = new ArrayList<>(
                launcher == null
                        ? InstalledProgram.commandLine()
                        : List.of("env", "FRENO_JAVA_OPTS=-XX:TieredStopAtLevel=1", launcher));
        command.addAll(List.of(arguments));
        return command;
    }

    /** Starts a process that must run until the test stops the process. */
    ChildProcess start(String name, List<String> command) {
        ChildProcess process = launch(name, command);
        running.put(name, process);
        return process;
    }

    void stop(String name) {
        running.remove(name).stop();
    }

    void kill(String name) {
        running.remove(name).kill();
    }

    record Result(boolean isSuccess, String output) {}

    Result runFreno(String... arguments) {
        try (ChildProcess process = launch("command", freno(arguments))) {
            boolean isSuccess = process.awaitSuccessfulExit(RowRun.PATIENCE);
            return new Result(
                    isSuccess, process.logTail() + (process.isAlive() ? "(still running after the time limit)" : ""));
        }
    }

    private ChildProcess launch(String name, List<String> command) {
        return ChildProcess.start(
                Stream.concat(environment.stream(), command.stream()).toList(), home.resolve(name + ".log"));
    }

    Path writeFile(String name, String content) {
        try {
            return Files.writeString(home.resolve(name), content);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    boolean areAllRunning() {
        return running.values().stream().allMatch(ChildProcess::isAlive);
    }

    void assertAllRun() {
        running.forEach((name, process) -> {
            if (!process.isAlive()) {
                throw new AssertionError("the process " + name + " has ended: " + endOfLog(process));
            }
        });
    }

    String describeLogs() {
        return running.entrySet().stream()
                .map(process -> "--- " + process.getKey() + "\n" + endOfLog(process.getValue()))
                .collect(Collectors.joining());
    }

    private static String endOfLog(ChildProcess process) {
        String log = process.logTail();
        return log.substring(Math.max(0, log.length() - LOG_CHARACTERS));
    }

    @Override
    public void close() {
        // With SIGTERM, freno run also ends its command. The nodes were started first, and so outlive the jobs.
        List.copyOf(running.keySet()).reversed().forEach(this::stop);
    }
}
