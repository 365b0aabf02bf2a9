package dev.freno.bench.workers;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Measures the true lag, without freno, as the age of a row that is written on the primary and read on the replica. */
final class Heartbeat {
    /** The time between heartbeats. The measured lag is too high by up to this time. */
    private static final double INTERVAL_SECONDS = 0.025;

    private Heartbeat() {}

    /** Writes heartbeats until the run ends. From the start of the run, passes each sample to the listener at once. */
    static List<RunResult.LagSample> measureLag(Testbed testbed, RunClock clock, Consumer<RunResult.LagSample> listener)
            throws SQLException {
        List<RunResult.LagSample> samples = new ArrayList<>();
        try (Connection primary = testbed.connectToPrimary();
                Connection replica = testbed.connect(testbed.replica().orElseThrow());
                PreparedStatement write = primary.prepareStatement("update beat set nanos = ? where id = 1");
                PreparedStatement read = replica.prepareStatement("select nanos from beat where id = 1")) {
            do {
                write.setLong(1, System.nanoTime());
                write.executeUpdate();
                clock.sleep(INTERVAL_SECONDS);
                double asked = clock.now();
                if (asked < 0) {
                    continue;
                }
                try (ResultSet row = read.executeQuery()) {
                    row.next();
                    samples.add(new RunResult.LagSample(asked, asked - Math.max(0, clock.secondsAt(row.getLong(1)))));
                }
                listener.accept(samples.getLast());
            } while (clock.isRunning() || samples.isEmpty());
        }
        return samples;
    }
}
