package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Kills jobs, or starts them twice, at random moments. {@code -Dfaults.moments=50} sets the number of moments for each
 * kind of job, and {@code -Dfaults.seed=7} selects other moments. The two faults alternate, so that each job and each
 * server meets both even with one moment. The oracles of the module {@code bench} try many more moments within one JVM.
 */
@Tag("slow")
class ChangeFaultsIT {
    private static final long SEED = Long.getLong("faults.seed", 1);
    private static final int MOMENTS = Integer.getInteger("faults.moments", 1);

    @TempDir
    private Path directory;

    @ParameterizedTest
    @EnumSource(names = "MYSQL", mode = EnumSource.Mode.EXCLUDE)
    void killedOrDuplicatedJobChangesEachRowOnce(TwinDatabases.ServerProduct kind) throws Exception {
        disturb(kind, directory);
    }

    private interface Fault {
        /** Injects the fault at this moment, and returns false if the job had already finished. */
        boolean happensAt(long moment) throws SQLException;
    }

    static void disturb(TwinDatabases.ServerProduct kind, Path directory) throws SQLException {
        List<String> failures = new ArrayList<>();
        try (TwinDatabases databases = TwinDatabases.start(kind);
                ChangeFaultInjector faults = new ChangeFaultInjector(databases, directory, SEED)) {
            long usualNanos = faults.timeUndisturbedRun(ChangeFaultInjector.TestJob.MOVE);
            for (int round = 0; round < MOMENTS; round++) {
                for (ChangeFaultInjector.TestJob work : ChangeFaultInjector.TestJob.values()) {
                    Fault fault = (kind.ordinal() + work.ordinal() + round) % 2 == 0
                            ? moment -> faults.killAndResume(work, moment)
                            : moment -> faults.startConcurrentRun(work, moment, usualNanos);
                    attempt(failures, faults, usualNanos, fault);
                }
            }
        }
        assertThat(failures).isEmpty();
    }

    private static void attempt(List<String> failures, ChangeFaultInjector faults, long usualNanos, Fault fault)
            throws SQLException {
        try {
            long moment = faults.randomMomentBefore(usualNanos);
            while (!fault.happensAt(moment)) {
                // The job had finished by then. A stall may have made the undisturbed run much longer than the others.
                moment = faults.randomMomentBefore(moment);
            }
        } catch (AssertionError wrong) {
            failures.add(String.valueOf(wrong.getMessage()));
        }
    }
}
