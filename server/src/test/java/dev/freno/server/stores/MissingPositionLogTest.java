package dev.freno.server.stores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.server.CapturedLog;
import dev.freno.server.net.ReconnectPolicy;
import dev.freno.server.stores.probe.ServerSettings;
import dev.freno.server.stores.report.HostFailureTracker;
import dev.freno.server.topology.ServerStatus.Timeline;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Tests the log of a store whose primary does not report its position. */
@Isolated("looks at a log")
class MissingPositionLogTest {
    private static final Duration MOMENT = Duration.ofMillis(300);

    private final SteppedStore.Setup setup = new SteppedStore.Setup();
    private final ScriptedServer primary = new ScriptedServer(1);
    private final ScriptedServer one = new ScriptedServer(2).replicatingFrom(primary);

    @BeforeEach
    void allowFallbackToReportedLag() {
        setup.lag = ServerSettings.LagMethod.BY_POSITION_IF_POSSIBLE;
    }

    /** Regression: the documentation promised this log message, but nothing was logged. */
    @Test
    void startAndEndOfTheFallbackToReplicaReportedLagAreLoggedOnce() {
        ScriptedServer two = new ScriptedServer(3).replicatingFrom(primary);
        primary.refuses = ScriptedServer.failure(ProbeFailureKind.AUTH, ReconnectPolicy.SOON);
        try (CapturedLog log = new CapturedLog(HostFailureTracker.class);
                SteppedStore store = setup.buildStore()) {
            store.listHosts(one, two).addUnlistedServer(primary).advanceTime(MOMENT);
            assertThat(store.allowsWrites()).isTrue();
            assertThat(log.lines())
                    .singleElement()
                    .asString()
                    .startsWith("WARN the lag of mysql/main is what the replica itself says: its primary db:1 cannot be"
                            + " asked: access denied");
            primary.refuses = null;
            store.advanceTime(Duration.ofSeconds(3));
            assertThat(log.lines())
                    .hasSize(2)
                    .last()
                    .isEqualTo("INFO the lag of mysql/main is measured against the primary's position again");
        }
    }

    /** Regression: freno logged that a PostgreSQL primary had no binary log, when it had just become a standby. */
    @Test
    void freshlyDemotedPostgresPrimaryLogsNothing() {
        primary.term = new Timeline(true, 1, "c");
        one.term = new Timeline(false, 1, "c");
        try (CapturedLog log = new CapturedLog(HostFailureTracker.class);
                SteppedStore store = setup.buildStore()) {
            primary.position = null;
            primary.isReadOnly = true;
            store.listHosts(primary, one).advanceTime(Duration.ofMillis(900));
            assertThat(log.lines()).isEmpty();
        }
    }
}
