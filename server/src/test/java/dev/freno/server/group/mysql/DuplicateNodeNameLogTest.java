package dev.freno.server.group.mysql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.server.CapturedLog;
import dev.freno.server.group.mysql.LeaseElection.DuplicateNameDetector;
import org.junit.jupiter.api.Test;

class DuplicateNodeNameLogTest {
    private static final LeaseRow OWN = new LeaseRow("a:1", "2026-01-01 00:00:10", false);
    private static final LeaseRow FOREIGN = new LeaseRow("b:1", "2026-01-01 00:00:10", false);

    private final DuplicateNameDetector namesakes = new DuplicateNameDetector(new BackendNodeIdentity("a:1", "d", ""));

    private void recordLeaseRow(LeaseRow row, int times) {
        for (int i = 0; i < times; i++) {
            namesakes.recordLeaseRow(row, true);
            namesakes.recordLeaseRow(row, false);
        }
    }

    @Test
    void leaseRepeatedlyRenewedByAProcessWithTheSameNameIsLoggedOnce() {
        try (CapturedLog log = new CapturedLog(DuplicateNameDetector.class)) {
            recordLeaseRow(OWN, 10);
            assertThat(log.lines())
                    .singleElement()
                    .asString()
                    .startsWith("ERROR")
                    .contains("'d'", "'a:1'", "HttpAdvertise");
        }
    }

    @Test
    void delayedOwnRenewalOrAnotherLeaderIsNotLoggedAsADuplicateName() {
        try (CapturedLog log = new CapturedLog(DuplicateNameDetector.class)) {
            recordLeaseRow(OWN, 2);
            recordLeaseRow(FOREIGN, 10);
            recordLeaseRow(OWN, 2);
            assertThat(log.lines()).isEmpty();
        }
    }
}
