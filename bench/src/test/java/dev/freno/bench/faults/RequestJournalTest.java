package dev.freno.bench.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RequestJournalTest {
    private static final RecordedRequest THROTTLE = new RecordedRequest(
            1, "app", RequestKind.DENY, 0, 1, RecordedRequest.RequestOutcome.ACKNOWLEDGED, "200 OK");
    private static final RecordedRequest ALLOWED = new RecordedRequest(
            2, "app", RequestKind.CHECK_STEADY, 2, 3, RecordedRequest.RequestOutcome.ALLOWED, "200 OK");

    @TempDir
    private Path directory;

    @Test
    void ignoredAcknowledgedThrottleIsRecordedAsAViolationWithItsRequests() throws IOException {
        Path file = directory.resolve("calls.log");
        try (RequestJournal journal = new RequestJournal(file)) {
            List<RecordedRequest> history = List.of(THROTTLE, ALLOWED);
            history.forEach(journal::recordRequest);
            journal.verifyHistory("app", history);
            assertThat(journal.violations())
                    .singleElement()
                    .satisfies(violation -> assertThat(violation.proof()).isEqualTo(history));
            assertThat(journal.drainAllowedChecks()).containsExactly(ALLOWED);
        }
        assertThat(Files.readAllLines(file)).hasSize(2).last().asString().contains("node 2 app", "ALLOWED");
    }

    @Test
    void journalRemembersWhichThrottlesMayStillBeActive() throws IOException {
        try (RequestJournal journal = new RequestJournal(directory.resolve("calls.log"))) {
            journal.verifyHistory("app", List.of(THROTTLE));
            journal.verifyHistory("gone", List.of());
            assertThat(journal.possibleThrottleStates()).containsOnlyKeys("app");
            assertThat(journal.possibleThrottleStates().get("app")).isEqualTo(Set.of(RequestKind.DENY));
        }
    }

    @Test
    void journalMemoryAndLogFilesStayBoundedInALongRun() throws IOException {
        Path file = directory.resolve("calls.log");
        try (RequestJournal journal = new RequestJournal(file)) {
            for (int i = 0; i < 2_000; i++) {
                journal.recordRequest(THROTTLE);
                journal.recordViolation("broken", List.of());
            }
            assertThat(journal.violations()).hasSize(RequestJournal.MAX_KEPT);
            assertThat(journal.requestCounts()).containsEntry("violations", 2_000L);

            for (int i = 0; !journal.isFull(); i++) {
                journal.verifyHistory("app-" + i, List.of(THROTTLE));
            }
            assertThat(journal.possibleThrottleStates()).hasSize(RequestJournal.MAX_RULES + 1);
            journal.resetExpectedStateAndRotateLog();
            assertThat(journal.isFull()).isFalse();
        }
        try (Stream<Path> files = Files.list(directory)) {
            assertThat(files).hasSize(2).contains(file);
        }
    }

    @Test
    void journalStoresTheFirstSuiteErrorsAndCountsAllOfThem() throws IOException {
        try (RequestJournal journal = new RequestJournal(directory.resolve("calls.log"))) {
            journal.runAndRecordErrors("do what works", () -> {});
            for (int i = 0; i < 2 * RequestJournal.MAX_KEPT; i++) {
                journal.runAndRecordErrors("heal the store", () -> {
                    throw new AssertionError("not within 10 s");
                });
            }
            assertThat(journal.requestCounts())
                    .containsEntry("troubles of the suite itself", 2L * RequestJournal.MAX_KEPT);
            assertThat(journal.suiteErrors())
                    .hasSize(RequestJournal.MAX_KEPT)
                    .allMatch(trouble -> trouble.contains("could not heal the store") && trouble.contains("10 s"));
            assertThat(journal.violations()).isEmpty();
        }
    }
}
