package dev.freno.cli.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.cli.FrenoProcess;
import dev.freno.lab.Eventually;
import java.io.IOException;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.ref.Reference;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that the garbage collector that the launcher selects frees garbage in the old generation. */
@Tag("slow")
class HeapTrimmerIT {
    private static final int MEBI = 1 << 20;
    private static final int FEW = 30;
    private static final int MUCH = 90;

    @Test
    void promotedGarbageIsCollectedLongBeforeTheHeapIsFull() throws Exception {
        assertThat(tenuredAfterGarbage(false)).as("MiB without").isGreaterThan(MUCH);
        assertThat(tenuredAfterGarbage(true)).as("MiB with").isLessThan(FEW);
    }

    /** A full collection pauses the node. One full collection after the start is acceptable. */
    @Test
    void probeResultsOfThousandsOfHostsAreNotPromotedToTheOldGeneration() throws Exception {
        Path options = FrenoProcess.PROJECT.resolve("packaging/tree/lib/node.options");
        assertThat(run("@" + options, Readings.class.getName())).isLessThan(3);
    }

    private static int tenuredAfterGarbage(boolean trims) throws IOException, InterruptedException {
        return run("-XX:+UseSerialGC", "-Xms16m", "-Xmx160m", Forgetful.class.getName(), Boolean.toString(trims));
    }

    /** Runs a Java program with the tests' class path, and returns the number that it prints. */
    private static int run(String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path")));
        command.addAll(List.of(arguments));
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String out = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(out).isZero();
        return Integer.parseInt(out.strip());
    }

    /**
     * Keeps as much data as a node with 2,500 hosts, replaces the probe results repeatedly, and prints the number of
     * full collections.
     */
    static final class Readings {
        private static final int HOSTS = 2_500;
        private static final int READING = 3_200;
        private static final int TIMES = 600;

        private Readings() {}

        public static void main(String[] arguments) {
            byte[][] hosts = new byte[HOSTS][48 << 10];
            byte[][] readings = new byte[HOSTS][];
            System.gc();
            HeapTrimmer.start();
            long before = collections();
            for (int i = 0; i < TIMES * HOSTS; i++) {
                readings[i % HOSTS] = new byte[READING];
            }
            System.out.println(collections() - before);
            Reference.reachabilityFence(hosts);
        }

        private static long collections() {
            return ManagementFactory.getGarbageCollectorMXBeans().stream()
                    .filter(collector -> collector.getName().equals("MarkSweepCompact"))
                    .mapToLong(GarbageCollectorMXBean::getCollectionCount)
                    .sum();
        }
    }

    /**
     * Keeps objects until they are promoted, and then drops them, until they fill most of the heap or several
     * collections have run. Prints the final size of the old generation. The peak size would be no measure, because a
     * collection starts some time after the limit is crossed.
     */
    static final class Forgetful {
        private static final MemoryPoolMXBean TENURED = ManagementFactory.getMemoryPoolMXBeans().stream()
                .filter(pool -> pool.getName().equals("Tenured Gen"))
                .findFirst()
                .orElseThrow();

        private Forgetful() {}

        public static void main(String[] arguments) {
            boolean trims = Boolean.parseBoolean(arguments[0]);
            if (trims) {
                HeapTrimmer.start();
            }
            byte[][] kept = new byte[512][];
            for (int i = 0; i < 200_000 && tenured() <= MUCH; i++) {
                kept[i % kept.length] = new byte[8 << 10];
            }
            if (trims) {
                Eventually.eventually("collected", () -> tenured() < FEW);
            }
            System.out.println(tenured());
        }

        private static long tenured() {
            return TENURED.getUsage().getUsed() / MEBI;
        }
    }
}
