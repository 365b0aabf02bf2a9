package dev.freno.server.stores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.config.StoreConfig;
import dev.freno.server.stores.probe.HostHttpChecks;
import dev.freno.server.stores.probe.HostHttpChecks.HostCheckResult;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HostChecksTest {
    private static final InstanceKey ONE = new InstanceKey("db1", 3306);
    private static final InstanceKey TWO = new InstanceKey("db2", 3306);
    private static final InstanceKey IGNORED = new InstanceKey("backup1", 3306);
    private static final long MILLI = 1_000_000;
    private static final long INTERVAL = HostHttpChecks.INTERVAL.toMillis();

    private final List<String> events = new ArrayList<>();
    private final List<ProbeRequest> questions = new ArrayList<>();
    private final RecordingObserver observer = new RecordingObserver();
    private int changes;
    private final HostHttpChecks checks = checks(new StoreConfig.HttpCheck(80, "up"));

    private record ProbeRequest(String host, Promise<Integer> answer) {}

    private HostHttpChecks checks(StoreConfig.@org.jspecify.annotations.Nullable HttpCheck settings) {
        return new HostHttpChecks(
                HttpCheckStoreConfigs.of(settings),
                new HostHttpChecks.HostCheckDependencies(
                        (host, port, target, deadline) -> {
                            assertThat(port + target).isEqualTo("80/up");
                            ProbeRequest question = new ProbeRequest(host, Promise.promise());
                            questions.add(question);
                            return question.answer().future();
                        },
                        observer,
                        event -> events.add(event.text()),
                        new SplittableRandom(1)),
                this::ended);
    }

    private void ended(
            InstanceKey host,
            @org.jspecify.annotations.Nullable Integer status,
            @org.jspecify.annotations.Nullable Throwable failure) {
        changes += checks.recordResult(host, status, failure) ? 1 : 0;
    }

    @Test
    void roundWaitsOnlyForTheChecksThatWereDueAtItsStart() {
        checks.setHosts(List.of(ONE, IGNORED));
        long roundStart = advanceToNextCheck(0) * MILLI;
        assertThat(checks.hasOverdueChecks(roundStart)).isTrue();
        answer(404);
        assertThat(checks.hasOverdueChecks(roundStart)).isFalse();

        long laterStart = advanceToNextCheck(1) * MILLI;
        assertThat(checks.hasOverdueChecks(roundStart)).isFalse();
        assertThat(checks.hasOverdueChecks(laterStart)).isTrue();
    }

    private void answer(int status) {
        questions.getLast().answer().complete(status);
    }

    /** Advances time until the next HTTP check is sent, and returns that time. */
    private long advanceToNextCheck(long fromMillis) {
        int before = questions.size();
        for (long millis = fromMillis; millis <= fromMillis + 2 * INTERVAL; millis += 10) {
            checks.startDueChecks(millis * MILLI);
            if (questions.size() > before) {
                return millis;
            }
        }
        throw new AssertionError("not asked again");
    }

    @Test
    void resultIsPendingUntilTheFirstResponse() {
        checks.setHosts(List.of(ONE));
        checks.startDueChecks(0);
        assertThat(questions).extracting(ProbeRequest::host).containsExactly("db1");
        assertThat(checks.latestResult(ONE)).isEqualTo(HostCheckResult.AWAITED);
        assertThat(checks.latestResult(TWO)).isEqualTo(HostCheckResult.AWAITED);
        answer(404);
        assertThat(checks.latestResult(ONE)).isEqualTo(HostCheckResult.NOT_FOUND);
        assertThat(changes).isEqualTo(1);
    }

    @Test
    void everyStatusExcept404Passes() {
        checks.setHosts(List.of(ONE));
        long asked = advanceToNextCheck(0);
        for (int status : List.of(404, 200, 404, 500, 404, 302, 404, 403, 404, 410)) {
            answer(status);
            assertThat(checks.latestResult(ONE))
                    .as("status %d", status)
                    .isEqualTo(status == 404 ? HostCheckResult.NOT_FOUND : HostCheckResult.PASSED);
            asked = advanceToNextCheck(asked + 10);
        }
        assertThat(observer.recorded)
                .containsExactly("404", "200", "404", "500", "404", "302", "404", "403", "404", "410");
        assertThat(changes).isEqualTo(10);
    }

    @Test
    void missingResponseIsAFailureAndNotA404() {
        checks.setHosts(List.of(ONE));
        checks.startDueChecks(0);
        answer(404);
        advanceToNextCheck(10);
        questions.getLast().answer().fail("refused");
        assertThat(checks.latestResult(ONE)).isEqualTo(HostCheckResult.FAILED);
        assertThat(observer.recorded).containsExactly("404", "failed");
    }

    @Test
    void hostsPassWhenNoHttpCheckIsConfigured() {
        HostHttpChecks none = checks(null);
        none.setHosts(List.of(ONE, TWO, IGNORED));
        none.startDueChecks(0);
        none.startDueChecks(MILLI);
        assertThat(none.latestResult(ONE)).isEqualTo(HostCheckResult.PASSED);
        assertThat(questions).isEmpty();
        assertThat(observer.recorded).containsExactly("skipped 2");
    }

    @Test
    void checkIsRepeatedAtTheInterval() {
        checks.setHosts(List.of(ONE));
        checks.startDueChecks(0);
        answer(200);
        long second = advanceToNextCheck(10);
        assertThat(second).isBetween(10L, INTERVAL + 10);
        answer(200);
        assertThat(advanceToNextCheck(second + 10)).isBetween(second + INTERVAL, second + INTERVAL + 10);
    }

    @Test
    void checksOfAThousandHostsAreSpreadOverTheInterval() {
        checks.setHosts(hosts(1_000));
        tickAndAnswer(0, INTERVAL);
        questions.clear();
        int most = 0;
        for (long second = INTERVAL; second < 2 * INTERVAL; second += 1_000) {
            int before = questions.size();
            tickAndAnswer(second, second + 1_000);
            most = Math.max(most, questions.size() - before);
        }
        assertThat(questions).hasSizeBetween(950, 1_050);
        assertThat(most).isLessThan(300);
    }

    private void tickAndAnswer(long from, long to) {
        for (long millis = from; millis < to; millis += 10) {
            checks.startDueChecks(millis * MILLI);
            questions.forEach(question -> question.answer().tryComplete(200));
        }
    }

    private static List<InstanceKey> hosts(int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> new InstanceKey("db" + i, 3306))
                .toList();
    }

    /**
     * Regression: hosts whose checks timed out were due again before the others had had a turn, so 3,720 of 5,000 were
     * never checked.
     */
    @Test
    void everyHostIsCheckedEvenWhenThousandsTimeOut() {
        int count = 5_000;
        checks.setHosts(hosts(count));
        int answered = 0;
        for (long second = 0; second <= count / HostHttpChecks.MAX_CONCURRENT; second++) {
            checks.startDueChecks(second * 1_000 * MILLI);
            while (answered < questions.size()) {
                questions.get(answered++).answer().fail("no complete answer within 1000 ms");
            }
        }
        assertThat(questions.stream().map(ProbeRequest::host).distinct()).hasSize(count);
    }

    @Test
    void hostThatRejoinsDuringItsCheckIsNotCheckedTwiceAsOften() {
        checks.setHosts(List.of(ONE));
        checks.startDueChecks(0);
        checks.setHosts(List.of());
        checks.setHosts(List.of(ONE));
        answer(200);
        assertThat(checks.latestResult(ONE)).isEqualTo(HostCheckResult.PASSED);
        checks.startDueChecks(MILLI);
        assertThat(questions).hasSize(2);
        answer(200);
        advanceToNextCheck(10);
        assertThat(questions).hasSize(3);
    }

    /** Regression: after a reload, no host counted until it was checked again, which takes a while with many hosts. */
    @Test
    void reloadKeepsTheResultsOfRemainingHosts() {
        checks.setHosts(List.of(ONE, TWO));
        checks.startDueChecks(0);
        questions.getFirst().answer().complete(404);
        questions.getLast().answer().complete(200);
        String out = questions.getFirst().host();
        HostHttpChecks next = checks(new StoreConfig.HttpCheck(80, "up"));
        next.inheritStateFrom(checks);
        InstanceKey three = new InstanceKey("db3", 3306);
        next.setHosts(List.of(ONE, TWO, three));
        for (InstanceKey host : List.of(ONE, TWO)) {
            assertThat(next.latestResult(host))
                    .isEqualTo(host.host().equals(out) ? HostCheckResult.NOT_FOUND : HostCheckResult.PASSED);
        }
        assertThat(next.latestResult(three)).isEqualTo(HostCheckResult.AWAITED);
        questions.clear();
        next.startDueChecks(0);
        assertThat(questions).as("all are asked at once").hasSize(3);

        HostHttpChecks none = checks(null);
        none.setHosts(List.of(ONE));
        HostHttpChecks first = checks(new StoreConfig.HttpCheck(80, "up"));
        first.inheritStateFrom(none);
        first.setHosts(List.of(ONE));
        assertThat(first.latestResult(ONE)).as("it counted without a check").isEqualTo(HostCheckResult.PASSED);
    }

    @Test
    void hangingHostsAreCheckedInTurnWithinTheConcurrencyLimit() {
        int count = 3 * HostHttpChecks.MAX_CONCURRENT;
        checks.setHosts(hosts(count));
        for (int round = 0; round < 4; round++) {
            int before = questions.size();
            checks.startDueChecks(round * MILLI);
            checks.startDueChecks(round * MILLI);
            assertThat(questions.size() - before).isLessThanOrEqualTo(HostHttpChecks.MAX_CONCURRENT);
            List.copyOf(questions).forEach(question -> question.answer().tryFail("timeout"));
        }
        Map<String, Long> asked =
                questions.stream().collect(Collectors.groupingBy(ProbeRequest::host, Collectors.counting()));
        assertThat(asked).hasSize(count);
    }

    @Test
    void ignoredHostIsNotChecked() {
        checks.setHosts(List.of(ONE, IGNORED));
        checks.startDueChecks(0);
        assertThat(questions).extracting(ProbeRequest::host).containsExactly("db1");
    }

    @Test
    void returningHostLosesItsOldResultAndIsCheckedImmediately() {
        checks.setHosts(List.of(ONE));
        checks.startDueChecks(0);
        checks.setHosts(List.of());
        answer(404);
        assertThat(checks.latestResult(ONE)).isEqualTo(HostCheckResult.AWAITED);
        checks.setHosts(List.of(ONE));
        checks.startDueChecks(MILLI);
        assertThat(questions).hasSize(2);
        assertThat(checks.latestResult(ONE)).isEqualTo(HostCheckResult.AWAITED);
    }

    @Test
    void eachChangeOfResultIsPublishedOnce() {
        checks.setHosts(List.of(ONE));
        long asked = advanceToNextCheck(0);
        for (int status : List.of(200, 404, 404, 503, 503)) {
            answer(status);
            asked = advanceToNextCheck(asked + 10);
        }
        questions.getLast().answer().fail("refused");
        advanceToNextCheck(asked + 10);
        answer(200);
        assertThat(events)
                .containsExactly(
                        "mysql/main: db1:3306 does not count: its HTTP check answers 404",
                        "mysql/main: db1:3306 counts: its HTTP check answers 503",
                        "mysql/main: db1:3306 counts, though its HTTP check fails: refused",
                        "mysql/main: db1:3306 counts: its HTTP check answers 200");
    }

    @ParameterizedTest
    @CsvSource({"up, /up", "ä?b=ü#c, /%C3%A4?b=%C3%BC", "'', /"})
    void requestPathIsSentAsAsciiWithoutAFragment(String path, String sent) {
        assertThat(HostHttpChecks.encodePathAndQuery(path)).isEqualTo(sent);
    }
}
