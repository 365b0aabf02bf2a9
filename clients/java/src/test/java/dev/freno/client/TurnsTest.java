package dev.freno.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests how a throttler takes turns, against a node whose every answer the test gives. */
class TurnsTest {
    private static final Duration SOON = Duration.ofMinutes(1);
    private static final String TURN = FakeFreno.TURN;
    private static final String LONG_TURN = TURN.replace("Millis':0", "Millis':600000");
    private static final String NO_TURN = "{'StatusCode':429,'Reason':'NO_TURN'}";
    private static final String UNCACHED_PERMISSION = "{'StatusCode':200,'Value':1,'Threshold':1,'Load':0}";

    private record Check(String target, CompletableFuture<CheckService.Reply> reply) {
        String worker() {
            return target.contains("worker=") ? target.replaceAll(".*worker=|&.*", "") : "";
        }

        Check answer(String body) {
            reply.complete(new CheckService.Reply(body.contains("429") ? 429 : 200, body.replace('\'', '"')));
            return this;
        }
    }

    private final BlockingQueue<Check> checks = new LinkedBlockingQueue<>();
    private final List<String> endedTurns = new CopyOnWriteArrayList<>();
    private final List<String> refusals = new CopyOnWriteArrayList<>();
    private final Freno freno = Freno.in(this::receiveRequest).withListener(new ThrottleListener() {
        @Override
        public void refused(Answer answer) {
            refusals.add(answer.reason());
        }
    });
    private final Throttler throttler = freno.throttler("archiver", "main1");

    private CompletableFuture<CheckService.Reply> receiveRequest(String target) {
        if (target.endsWith("&done")) {
            endedTurns.add(target);
            throw new IllegalStateException("a failure that the client must ignore");
        }
        Check check = new Check(target, new CompletableFuture<>());
        checks.add(check);
        return check.reply;
    }

    private Check nextCheck() {
        Wait.until("a check", () -> !checks.isEmpty());
        return checks.remove();
    }

    /** Lets the test's thread wait for a permission, and returns the checks that got these answers. */
    private List<Check> permitAfter(Throttler asking, String... answers) {
        CompletableFuture<Void> permission = asking.permissionForCurrentThread(Duration.ZERO);
        List<Check> answered =
                Stream.of(answers).map(body -> nextCheck().answer(body)).toList();
        assertThat(permission).succeedsWithin(SOON);
        assertThat(checks).isEmpty();
        return answered;
    }

    /** A job that paused by the load, and discarded permissions meanwhile, starved beside a plain loop. */
    @Test
    void turnIsUsedAtOnceWhateverTheLoad() {
        permitAfter(throttler, FakeFreno.BEHIND, TURN.replace("'Load':0.01", "'Load':1.4"));
    }

    @Test
    void workerKeepsItsIdAndReportsNoRefusalWhileItLacksATurn() {
        String worker = permitAfter(throttler, TURN).get(0).worker();

        assertThat(permitAfter(throttler, NO_TURN, NO_TURN, TURN))
                .allMatch(check -> check.target.contains("?worker=" + worker + "&wait="));
        assertThat(refusals).isEmpty();
    }

    @Test
    void onlyTheHolderReusesATurn() {
        String holder = permitAfter(throttler, LONG_TURN).get(0).worker();
        permitAfter(throttler);

        new Thread(() -> throttler.permissionForCurrentThread(Duration.ZERO).join()).start();

        assertThat(nextCheck().answer(TURN).worker()).isNotIn("", holder);
    }

    /** Each waiting task had a request in flight, so 2,000 virtual threads opened 1,900 sockets. */
    @Test
    void hundredsOfTasksGetTheirOwnTurnsWithFewRequestsAtOnce() {
        List<CompletableFuture<Void>> permissions = Stream.generate(() -> throttler.permission(Duration.ZERO))
                .limit(300)
                .toList();
        assertThat(checks).as("requests before the node has given a turn").hasSize(1);

        nextCheck().answer(LONG_TURN);
        Wait.until("the requests of the other tasks", () -> checks.size() >= RequestSlots.MAX_REQUESTS);

        assertThat(permissions).filteredOn(CompletableFuture::isDone).hasSize(1);
        List<String> workers = new ArrayList<>();
        while (workers.size() < 299) {
            assertThat(checks.size()).isLessThanOrEqualTo(RequestSlots.MAX_REQUESTS);
            workers.add(nextCheck().answer(TURN).worker());
        }
        assertThat(workers).doesNotHaveDuplicates();
        assertThat(permissions).allSatisfy(permission -> assertThat(permission).succeedsWithin(SOON));
    }

    @Test
    void workerWithoutARequestSlotEndsItsTurnAndKeepsItsLongestWait() {
        String holder = permitAfter(throttler, TURN).get(0).worker();
        List<CompletableFuture<Void>> others = Stream.generate(() -> throttler.permission(Duration.ZERO))
                .limit(2L * RequestSlots.MAX_REQUESTS)
                .toList();
        checks.clear();

        throttler.permissionForCurrentThread(Duration.ZERO).cancel(true);
        assertThat(endedTurns).singleElement().asString().contains(holder);
        assertThat(permitAfter(throttler.withLongestWait(Duration.ofMillis(50)), FakeFreno.OK))
                .extracting(Check::worker)
                .containsExactly("");

        others.forEach(permission -> permission.cancel(true));
        Wait.until("the end of the cancelled turns", () -> endedTurns.size() > RequestSlots.MAX_REQUESTS);
    }

    @Test
    void chainOfFuturesIsOneWorker() {
        CompletableFuture<Void> chain =
                throttler.permission(Duration.ZERO).thenComposeAsync(permitted -> throttler.permission(Duration.ZERO));

        String first = nextCheck().answer(TURN).worker();

        assertThat(nextCheck().answer(TURN).worker()).isEqualTo(first);
        assertThat(chain).succeedsWithin(SOON);
    }

    @Test
    void rememberedTaskWorkersAreLimited() {
        TaskWorkers workers = new TaskWorkers();
        List<Worker> forgotten = new ArrayList<>(Stream.generate(workers::borrowWorker)
                .limit(TaskWorkers.MAX_SERVED + 1)
                .toList());
        forgotten.forEach(workers::returnWorker);

        Stream.generate(workers::borrowWorker).limit(TaskWorkers.MAX_SERVED + 1).forEach(forgotten::remove);

        assertThat(forgotten).hasSize(1);
    }

    @Test
    void plainCheckNeitherTakesNorReplacesATurn() {
        CompletableFuture<Answer> plain = freno.checkAsync("archiver", "main1");
        assertThat(nextCheck().answer(FakeFreno.OK).worker()).isEmpty();
        assertThat(plain).succeedsWithin(SOON);

        permitAfter(throttler, TURN);
    }

    @Test
    void plainCheckDecidesWhenTheLongestWaitEndsWithoutATurn() {
        CompletableFuture<Void> permission =
                throttler.withLongestWait(Duration.ofMillis(100)).permission(Duration.ZERO);

        Check check = nextCheck();
        for (; !check.worker().isEmpty(); check = nextCheck()) {
            check.answer(NO_TURN);
        }
        check.answer(FakeFreno.OK);

        assertThat(permission).succeedsWithin(SOON);
    }

    @Test
    void workerFollowsWhenTheNodeStopsAndResumesGivingTurns() {
        permitAfter(throttler, TURN);
        permitAfter(throttler, UNCACHED_PERMISSION);
        throttler.endTurn();
        assertThat(endedTurns).isEmpty();

        assertThat(permitAfter(throttler, NO_TURN, TURN))
                .extracting(check -> check.target.contains("wait="))
                .containsExactly(false, true);
    }

    @Test
    void closedTurnIsEndedOnceAndNotReused() throws InterruptedException {
        String worker = permitAfter(throttler, LONG_TURN).get(0).worker();

        throttler.awaitTurn().close();
        throttler.endTurn();

        assertThat(endedTurns).containsExactly("/check/archiver/mysql/main1?worker=" + worker + "&done");
        permitAfter(throttler, TURN);
    }

    /** A tight loop of blocks sent done before each request, and so needed twice the requests of a loop that waits. */
    @Test
    void tightLoopOfBlocksAsksAgainWithoutEndingItsTurn() throws InterruptedException {
        List<String> requests = new CopyOnWriteArrayList<>();
        CheckService node = target -> {
            requests.add(target.endsWith("&done") ? "done" : "turn");
            return new Check(target, new CompletableFuture<>()).answer(TURN).reply;
        };
        Throttler loop = Freno.in(node).throttler("archiver", "main1");

        for (int row = 0; row < 100; row++) {
            loop.awaitTurn().close();
        }

        Wait.until(
                "the end of the last turn",
                () -> requests.get(requests.size() - 1).equals("done"));
        assertThat(requests).containsSequence("turn", "turn", "turn");
    }

    /** A process that exited after such a block left its turn running, while the other workers queued for that turn. */
    @Test
    void blockThatHasQueuedForItsTurnEndsTheTurnEvenInATightLoop() throws InterruptedException {
        List<String> requests = new CopyOnWriteArrayList<>();
        CheckService node = target -> {
            boolean isDone = target.endsWith("&done");
            requests.add(isDone ? "done" : "turn");
            var queue = CompletableFuture.delayedExecutor(isDone ? 0 : 250, TimeUnit.MILLISECONDS);
            return new Check(target, new CompletableFuture<>())
                    .answer(TURN)
                    .reply
                    .thenApplyAsync(reply -> reply, queue);
        };
        Throttler loop = Freno.in(node).throttler("archiver", "main1");

        for (int row = 0; row < 3; row++) {
            loop.awaitTurn().close();
        }

        assertThat(requests).containsExactly("turn", "done", "turn", "done", "turn", "done");
    }

    /** The last block of a tight loop never ended its turn. */
    @Test
    void parkedTurnEndsIfNoBlockFollows() {
        CompletableFuture<Boolean> ended = new CompletableFuture<>();

        Worker.forTask().parkTurn(() -> ended.completeAsync(() -> true));

        assertThat(ended).succeedsWithin(SOON);
    }

    /** A nested block wrote although the outer block's store had been paused during the inner wait. */
    @Test
    void waitInsideABlockAlsoNeedsTheStoreOfThatBlock() throws InterruptedException {
        permitAfter(throttler, LONG_TURN);
        Throttler.Turn outer = throttler.awaitTurn();
        CompletableFuture<Void> inner = freno.throttler("archiver", "main2").permissionForCurrentThread(Duration.ZERO);
        try (outer) {
            Check check = nextCheck();
            for (; check.target.contains("main2"); check = nextCheck()) {
                check.answer(NO_TURN);
            }
            check.answer(FakeFreno.BEHIND);

            assertThat(nextCheck().target).contains("main1");
            assertThat(endedTurns).singleElement().asString().contains("main1");
            assertThat(inner.cancel(true)).isTrue();
        }
    }

    @Test
    void lackOfTurnsIsReportedOnceAfterHalfAMinute() {
        TurnShortage shortage = new TurnShortage();

        assertThat(Stream.of(0, 29, 30, 60, 70, 80, 109, 110)
                        .filter(second -> shortage.recordAnswer(
                                second != 70, Duration.ofSeconds(second).toNanos()))
                        .toList())
                .containsExactly(30, 110);
    }

    @Test
    void workerHoldsNoTurnWhileAnotherOfItsStoresRefuses() {
        CompletableFuture<Void> permission =
                freno.throttler("archiver", "main1", "main2").permission(Duration.ZERO);
        nextCheck().answer(TURN);
        Check check = nextCheck();
        for (; check.worker().isEmpty(); check = nextCheck()) {
            check.answer(FakeFreno.OK);
        }
        check.answer(FakeFreno.BEHIND);

        Check longPoll = nextCheck();
        assertThat(endedTurns).singleElement().asString().contains("main1");
        permission.cancel(true);
        Wait.until("the cancellation of the request", longPoll.reply::isCancelled);
    }
}
