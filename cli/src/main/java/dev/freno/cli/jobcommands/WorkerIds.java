package dev.freno.cli.jobcommands;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.concurrent.ThreadLocalRandom;

/** Creates the ids under which commands ask for turns. An id is unique across hosts and containers. */
final class WorkerIds {
    private WorkerIds() {}

    static String newId() {
        return Long.toHexString(ThreadLocalRandom.current().nextLong());
    }

    /** Names the parent process, so that each {@code freno wait} of a shell loop ends the loop's previous turn. */
    static String ofCallingProcess() {
        return ProcessHandle.current().parent().map(WorkerIds::ofProcess).orElseGet(WorkerIds::newId);
    }

    private static String ofProcess(ProcessHandle process) {
        try {
            String bootId = Files.readAllLines(Path.of("/proc/sys/kernel/random/boot_id"))
                    .getFirst();
            String pidNamespace =
                    Files.readSymbolicLink(Path.of("/proc/self/ns/pid")).toString();
            return bootId + "-" + pidNamespace.replaceAll("\\D", "") + "-" + process.pid();
        } catch (IOException notLinux) {
            return process.info()
                    .startInstant()
                    .map(Instant::toEpochMilli)
                    .map(start -> start + "-" + process.pid())
                    .orElseGet(WorkerIds::newId);
        }
    }
}
