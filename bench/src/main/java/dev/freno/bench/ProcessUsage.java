package dev.freno.bench;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Scanner;
import java.util.stream.Stream;

/** Reads the CPU time and memory usage of local processes from Linux. */
public final class ProcessUsage {
    private ProcessUsage() {}

    /** Returns the CPU time that a process and its children have used so far, with a resolution of 10 ms. */
    static Duration cpuTime(long pid) {
        return ProcessHandle.of(pid).stream()
                .flatMap(process -> Stream.concat(Stream.of(process), process.descendants()))
                .flatMap(process -> process.info().totalCpuDuration().stream())
                .reduce(Duration.ZERO, Duration::plus);
    }

    /**
     * Returns the CPU time used so far by all processes except this JVM and its children, with a resolution of 10 ms.
     */
    public static Duration cpuTimeOfOtherProcesses() throws IOException {
        try (Scanner all = new Scanner(Path.of("/proc/stat"), StandardCharsets.US_ASCII)) {
            all.next();
            // Add the columns user, nice and system of /proc/stat.
            long busy = all.nextLong() + all.nextLong() + all.nextLong();
            return Duration.ofMillis(10 * busy)
                    .minus(cpuTime(ProcessHandle.current().pid()));
        }
    }

    /** Returns a numeric field of {@code /proc/PID/status}, such as {@code VmRSS} in KiB. */
    static long readProcStatusField(long pid, String name) throws IOException {
        return Files.readAllLines(Path.of("/proc/" + pid + "/status")).stream()
                .filter(line -> line.startsWith(name + ":"))
                .mapToLong(line -> Long.parseLong(line.replaceAll("[^0-9]", "")))
                .findFirst()
                .orElseThrow(() -> new IOException("process " + pid + " has ended"));
    }
}
