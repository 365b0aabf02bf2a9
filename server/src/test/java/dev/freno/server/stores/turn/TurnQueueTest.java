package dev.freno.server.stores.turn;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.freno.core.check.CheckReason;
import dev.freno.core.check.CheckRequest;
import dev.freno.core.check.CheckVerdict;
import dev.freno.core.check.MetricCheckResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the rotation of many apps. The gate allows as many checks as a test permits. */
class TurnQueueTest {
    private static final Duration WAIT = Duration.ofSeconds(3);
    private static final Duration TICK = Duration.ofMillis(10);

    private final TurnQueue queue = new TurnQueue();
    private ReplicaProgress progress = ReplicaProgress.Unmeasured.NO_REPLICAS;
    private long nowNanos;
    private int permits;
    private int decisions;
    private Function<CheckRequest, CheckVerdict> gate = _ -> {
        decisions++;
        return verdict(permits-- > 0 ? CheckReason.OK : CheckReason.THRESHOLD_EXCEEDED);
    };

    private static CheckVerdict verdict(CheckReason reason) {
        MetricCheckResult lag = new MetricCheckResult("lag", reason, 0, 1, null, 0, null, 0);
        return new CheckVerdict.MetricsVerdict(reason, lag, List.of(lag));
    }

    private TurnQueue.StoreView view() {
        return new TurnQueue.StoreView(progress, gate, _ -> false, (_, _) -> false, nowNanos);
    }

    private CompletableFuture<TurnAnswer> ask(int app) {
        CompletableFuture<TurnAnswer> answer = new CompletableFuture<>();
        queue.endTurn("w" + app, true, nowNanos);
        queue.requestTurn(
                CheckRequest.forWriteCheck("app" + app, "mysql", "main1"),
                "w" + app,
                false,
                nowNanos + WAIT.toNanos(),
                view(),
                answer);
        return answer;
    }

    private List<CompletableFuture<TurnAnswer>> askForApps(int count) {
        return IntStream.range(0, count).mapToObj(this::ask).toList();
    }

    private void runTimerAfter(Duration time) {
        nowNanos += time.toNanos();
        queue.runTimer(view());
    }

    private static boolean isGranted(CompletableFuture<TurnAnswer> answer) {
        return answer.getNow(null) instanceof TurnAnswer.Granted;
    }

    @Test
    void requestVisitsFewAppsAndOvertakesNone() {
        var earlier = askForApps(900);
        decisions = 0;
        permits = 1;

        assertThat(ask(900)).isNotDone();
        assertThat(decisions).isLessThan(20);
        assertThat(isGranted(earlier.getFirst())).isTrue();
    }

    @Test
    void timerServesAnAppBehindManyHeldApps() {
        gate = check -> verdict(check.app().equals("app899") ? CheckReason.OK : CheckReason.THRESHOLD_EXCEEDED);
        var answers = askForApps(900);
        runTimerAfter(TICK);

        assertThat(isGranted(answers.getLast())).isTrue();
    }

    @Test
    void checksOfManyAppsWithoutRoomAreDecidedOnlyNowAndThen() {
        progress = new ReplicaProgress.Measured(0, 1, 1);
        var answers = askForApps(900);
        runTimerAfter(TICK);
        decisions = 0;
        runTimerAfter(TICK);
        assertThat(decisions).isZero();

        gate = _ -> new CheckVerdict.NoLeader();
        runTimerAfter(TICK.multipliedBy(10));
        assertThat(answers).allMatch(CompletableFuture::isDone);
    }

    @Test
    void appsGetEqualSharesAlthoughARotationOutlastsTheirWaits() {
        int[] turns = new int[50];
        var answers = new ArrayList<>(askForApps(turns.length));
        for (int round = 0; round < 10; round++) {
            permits = 10;
            runTimerAfter(WAIT);
            for (int app = 0; app < turns.length; app++) {
                turns[app] += isGranted(answers.set(app, ask(app))) ? 1 : 0;
            }
        }
        assertThat(turns).containsOnly(2);
    }

    @Test
    void turnsThatWereGrantedBeforeAnExceptionReachTheirWorkers() {
        var answers = askForApps(2);
        gate = check -> {
            if (check.app().equals("app1")) {
                throw new IllegalStateException("a bug");
            }
            return verdict(CheckReason.OK);
        };
        assertThatIllegalStateException().isThrownBy(() -> runTimerAfter(TICK));

        gate = _ -> verdict(CheckReason.OK);
        runTimerAfter(TICK);
        assertThat(answers).allMatch(TurnQueueTest::isGranted);
    }
}
