package dev.freno.server.group.mysql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.server.CapturedLog;
import dev.freno.server.group.mysql.LateRenewalLog.RenewalTimes;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated
class LateRenewalLogTest {
    private static RenewalTimes times(long idleMillis, long connectMillis, long writeMillis) {
        return new RenewalTimes(
                Duration.ofMillis(idleMillis), Duration.ofMillis(connectMillis), Duration.ofMillis(writeMillis));
    }

    @Test
    void likelyCauseIsTheLongestPartOfTheRenewal() {
        assertThat(times(5_000, 1, 5).describeLikelyCause()).contains("did not run for 5000 ms");
        assertThat(times(1_000, 5_000, 5).describeLikelyCause()).contains("connecting", "5000 ms");
        assertThat(times(0, 300, 2_100).describeLikelyCause()).contains("a write", "2100 ms");
    }

    @Test
    void shortageIsLoggedOnceUntilRenewalsHaveBeenPunctualForAMinute() {
        LateRenewalLog renewals = new LateRenewalLog();
        try (CapturedLog log = new CapturedLog(LateRenewalLog.class)) {
            for (int i = 0; i < 100; i++) {
                renewals.recordLateRenewal(times(0, 0, 2_100));
                renewals.recordPunctualRenewal();
            }
            assertThat(log.lines()).singleElement().asString().startsWith("WARN");
            for (int i = 0; i < 100; i++) {
                renewals.recordPunctualRenewal();
            }
            renewals.recordLateRenewal(times(0, 0, 2_100));
            assertThat(log.lines()).extracting(line -> line.substring(0, 4)).containsExactly("WARN", "INFO", "WARN");
        }
    }
}
