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
 * Jobs that are killed, and jobs that are started twice. {@code -Dfaults.moments=50} tries so many moments for each
 * kind of work, {@code -Dfaults.seed=7} other ones than usual.
 */
@Tag("slow")
class ChangeFaultsIT {
    private static final long SEED = Long.getLong("faults.seed", 1);
    private static final int MOMENTS = Integer.getInteger("faults.moments", 1);

    @TempDir
    private Path directory;

    @ParameterizedTest
    @EnumSource(names = "MYSQL", mode = EnumSource.Mode.EXCLUDE)
    void change_thatIsDisturbed_changesEachRowOnce(TwinDatabases.ServerProduct kind) throws Exception {
        disturb(kind, directory);
    }

    private interface Fault {
        /** Returns whether it was in time. */
        boolean happens() throws SQLException;
    }

    static void disturb(TwinDatabases.ServerProduct kind, Path directory) throws SQLException {
        List<String> failures = new ArrayList<>();
        try (TwinDatabases databases = TwinDatabases.start(kind);
                ChangeFaultInjector faults = new ChangeFaultInjector(databases, directory, SEED)) {
            for (ChangeFaultInjector.TestJob work : ChangeFaultInjector.TestJob.values()) {
                long[] usual = {0};
                attempt(failures, () -> (usual[0] = faults.timeUndisturbedRun(work)) > 0);
                for (int moment = 0; moment < MOMENTS && usual[0] > 0; moment++) {
                    attempt(failures, () -> faults.killAndResume(work, usual[0]));
                    attempt(failures, () -> faults.startConcurrentRun(work, usual[0]));
                }
            }
        }
        assertThat(failures).isEmpty();
    }

    private static void attempt(List<String> failures, Fault fault) throws SQLException {
        try {
            boolean isInTime;
            do {
                isInTime = fault.happens();
            } while (!isInTime);
        } catch (AssertionError wrong) {
            failures.add(String.valueOf(wrong.getMessage()));
        }
    }
}
