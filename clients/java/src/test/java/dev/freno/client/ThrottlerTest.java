package dev.freno.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ThrottlerTest {
    /** A generous timeout, so that a busy test machine does not look like a server outage. */
    private static final Duration PATIENT = Duration.ofMinutes(1);

    private static final String NEAR =
            "{'StatusCode':200,'Value':0.95,'Threshold':1,'Message':'','Reason':'OK','AgeMillis':20,'Load':0.95}";

    private final FakeFreno server = FakeFreno.start();
    private final List<Thread> threads = new ArrayList<>();
    private final List<String> news = new CopyOnWriteArrayList<>();
    private final Freno freno = Freno.at(server.address()).withTimeout(PATIENT).withListener(new ThrottleListener() {
        @Override
        public void waited(Duration time, Answer why) {
            news.add(why.reason());
        }
    });
    private final Throttler throttler = freno.throttler("archiver", "mysql/main1");

    @AfterEach
    void stop() throws InterruptedException {
        for (Thread thread : threads) {
            thread.interrupt();
            thread.join();
        }
        server.close();
    }

    private Thread start(Runnable task) {
        Thread thread = new Thread(task);
        threads.add(thread);
        thread.start();
        return thread;
    }

    /** Waits for permission. Returns true when it is granted, and false if the thread was interrupted. */
    private static boolean waits(Throttler throttler) {
        try {
            throttler.awaitPermission();
            return true;
        } catch (InterruptedException e) {
            return false;
        }
    }

    @Test
    void permissionIsReusedWhileTheStoreIsHealthy() throws InterruptedException {
        for (int i = 0; i < 100; i++) {
            throttler.awaitPermission();
        }

        assertThat(server.requests).hasSizeLessThan(50);
        assertThat(news).isEmpty();
    }

    @Test
    void throttlerWaitsWithOneLongPollWhileTheStoreLags() {
        server.respondWith(FakeFreno.BEHIND);
        CompletableFuture<Boolean> permitted = new CompletableFuture<>();
        start(() -> permitted.complete(waits(throttler)));
        Wait.until("a question that waits", () -> server.longPollCount() > 0);
        assertThat(permitted).isNotDone();

        server.respondWith(FakeFreno.OK);

        assertThat(permitted).succeedsWithin(Duration.ofMinutes(1)).isEqualTo(true);
        assertThat(server.requests).hasSize(2);
        assertThat(news).containsExactly("THRESHOLD_EXCEEDED");
    }

    @Test
    @Tag("slow")
    void throttlerPollsWithBackoffIfTheServerHasNoLongPolling() throws InterruptedException {
        try (FakeFreno old = FakeFreno.withoutLongPolling().respondWith(FakeFreno.BEHIND)) {
            Throttler waiting = Freno.at(old.address()).withTimeout(PATIENT).throttler("archiver", "mysql/main1");
            CompletableFuture<Boolean> permitted = new CompletableFuture<>();
            long began = System.nanoTime();
            start(() -> permitted.complete(waits(waiting)));
            Wait.until("some questions", () -> old.requests.size() >= 6);

            // The first retry is immediate, and the later ones follow pauses of at least 125 ms, 250 ms and 500 ms.
            assertThat(Duration.ofNanos(System.nanoTime() - began)).isGreaterThan(Duration.ofSeconds(1));
            old.respondWith(FakeFreno.OK);
            assertThat(permitted).succeedsWithin(Duration.ofMinutes(1)).isEqualTo(true);
        }
    }

    @Test
    void interruptEndsTheWaitWithoutPermission() throws InterruptedException {
        server.respondWith(FakeFreno.BEHIND);
        CompletableFuture<Boolean> permitted = new CompletableFuture<>();
        Thread thread = start(() -> permitted.complete(waits(throttler)));
        Wait.until("a question that waits", () -> server.longPollCount() > 0);

        thread.interrupt();

        assertThat(permitted).succeedsWithin(Duration.ofMinutes(1)).isEqualTo(false);
        assertThat(news).isEmpty();
    }

    @Test
    void alreadyInterruptedThreadGetsNoPermissionAndSendsNoRequest() {
        Thread.currentThread().interrupt();

        assertThat(waits(throttler)).isFalse();
        assertThat(server.requests).isEmpty();
    }

    @Test
    @Tag("slow")
    void concurrentThreadsShareFewRequests() {
        assertManyThreadsAskLessThan(10);
    }

    @Test
    @Tag("slow")
    void concurrentThreadsShareFewRequestsNearTheThreshold() {
        server.respondWith(NEAR);

        assertManyThreadsAskLessThan(12);
    }

    /** Repeats the measurement, because threads that a busy machine runs one after another share fewer responses. */
    private void assertManyThreadsAskLessThan(double mostPerSecond) {
        long began = System.nanoTime();
        for (int i = 0; i < 200; i++) {
            start(() -> {
                while (waits(throttler)) {
                    LockSupport.parkNanos(Duration.ofMillis(10).toNanos());
                }
            });
        }

        assertThat(requestsPerSecond(0, began)).as("while they start").isLessThan(50);
        Wait.until("less than " + mostPerSecond + " requests a second", () -> {
            double rate = requestsPerSecond(server.requests.size(), System.nanoTime());
            return rate > 0 && rate < mostPerSecond;
        });
    }

    /**
     * Waits until two seconds after {@code sinceNanos}, and returns the rate of the requests beyond the first {@code
     * before}.
     */
    private double requestsPerSecond(int before, long sinceNanos) {
        Wait.until(
                "two seconds",
                () -> System.nanoTime() - sinceNanos > Duration.ofSeconds(2).toNanos());
        int requests = server.requests.size() - before;
        return requests / ((System.nanoTime() - sinceNanos) / 1e9);
    }

    @Test
    void allWaitingThreadsAreReleasedWhenTheStoreRecovers() {
        server.respondWith(FakeFreno.BEHIND);
        AtomicInteger permitted = new AtomicInteger();
        for (int i = 0; i < 50; i++) {
            start(() -> permitted.addAndGet(waits(throttler) ? 1 : 0));
        }
        Wait.until("a question that waits", () -> server.longPollCount() > 0);

        server.respondWith(FakeFreno.OK);

        Wait.until("all", () -> permitted.get() == 50);
        assertThat(server.longPollCount()).isLessThan(5);
    }

    @Test
    void pauseNearTheThresholdIsProportionalToTheChunkDuration() throws InterruptedException {
        server.respondWith(NEAR);
        long began = System.nanoTime();
        throttler.awaitPermission(Duration.ofMillis(50));

        assertThat(Duration.ofNanos(System.nanoTime() - began)).isGreaterThanOrEqualTo(Duration.ofMillis(450));
        // If the first response takes longer than the whole pause, the client has no wait to report.
        assertThat(news).isIn(List.of("OK"), List.of());

        news.clear();
        throttler.withoutPace().awaitPermission(Duration.ofDays(1));
        assertThat(news).isEmpty();
    }

    /**
     * Regression: the time spent refused counted towards the pause, so a job wrote a chunk whenever the lag dipped
     * below the threshold.
     */
    @Test
    void timeSpentRefusedDoesNotCountTowardsThePause() {
        Duration chunk = Duration.ofMillis(50);
        server.respondWith(FakeFreno.BEHIND);
        long asked = System.nanoTime();
        CompletableFuture<Void> permission = throttler.permission(chunk);
        Wait.until("a question that waits", () -> server.longPollCount() == 1);
        Wait.until("a wait as long as the rest", () -> System.nanoTime() - asked > 9 * chunk.toNanos());

        long allowed = System.nanoTime();
        server.respondWith(NEAR);

        assertThat(permission).succeedsWithin(PATIENT);
        assertThat(System.nanoTime() - allowed).isGreaterThanOrEqualTo(9 * chunk.toNanos());
    }

    @Test
    void pacedThrottlerWaitsWhileTheLoadExceedsOne() {
        server.respondWith(NEAR.replace("'Load':0.95", "'Load':1.4"));
        CompletableFuture<Void> permission = throttler.permission(Duration.ZERO);
        Wait.until("a look at the load", () -> server.requests.size() > 2);
        assertThat(permission).isNotDone();
        assertThat(throttler.withoutPace().permission(Duration.ZERO)).succeedsWithin(Duration.ofMinutes(1));

        server.respondWith(NEAR);

        assertThat(permission).succeedsWithin(Duration.ofMinutes(1));
    }

    /**
     * An exempt app may write although the store lags. Pausing in proportion to that lag would defeat the exemption.
     */
    @Test
    void exemptAppDoesNotPause() {
        server.respondWith(
                "{'StatusCode':200,'Value':2.71,'Threshold':1,'Message':'','Reason':'EXEMPT','AgeMillis':23,'Load':0,"
                        + "'Rule':'archiver','RuleUntil':'2026-01-02T03:34:05Z'}");

        assertThat(throttler.permission(Duration.ofMinutes(1))).succeedsWithin(Duration.ofMinutes(1));
        assertThat(server.requests).hasSize(1);
    }

    @Test
    void pauseEndsEarlyWhenTheLoadFalls() {
        server.respondWith(NEAR);
        CompletableFuture<Void> permission = throttler.permission(Duration.ofMinutes(1));
        Wait.until("a look at the load", () -> server.requests.size() > 2);
        assertThat(permission).isNotDone();

        server.respondWith(FakeFreno.OK);

        assertThat(permission).succeedsWithin(Duration.ofMinutes(1));
        assertThat(news).containsExactly("OK");
    }

    @Test
    void throttlerGivesUpAfterTheLongestWait() {
        server.respondWith(FakeFreno.BEHIND);

        assertThatExceptionOfType(NotPermittedException.class)
                .isThrownBy(
                        () -> throttler.withLongestWait(Duration.ofMillis(100)).awaitPermission())
                .withMessage(
                        "archiver must wait on mysql/main1: Threshold exceeded, replica-2:3306 is at 2.71, the threshold is 1")
                .satisfies(refused -> assertThat(refused.answer().reason()).isEqualTo("THRESHOLD_EXCEEDED"));
    }

    @Test
    void longestWaitOfZeroSendsOneRequest() {
        server.respondWith(FakeFreno.BEHIND);

        assertThatExceptionOfType(NotPermittedException.class)
                .isThrownBy(() -> throttler.withLongestWait(Duration.ZERO).awaitPermission());
        assertThat(server.requests).hasSize(1);
    }

    @Test
    void unknownStoreOrFailedLoginThrowsImmediately() {
        server.respondWith(
                "{'StatusCode':404,'Value':0,'Threshold':0,'Message':'No such metric','Reason':'NO_SUCH_STORE'}");
        assertThatExceptionOfType(NotPermittedException.class)
                .isThrownBy(throttler::awaitPermission)
                .withMessageContaining("there is no such store");

        server.respondWith("{'StatusCode':401,'Message':'log in'}");
        assertThatExceptionOfType(NotPermittedException.class)
                .isThrownBy(throttler::awaitPermission)
                .withMessageContaining("log in");
    }

    /** Regression: a job with a wrong password waited forever if freno had answered its first login with 503. */
    @Test
    void wrongPasswordIsReportedEvenAfterAnEarlier503() {
        server.respondWith("{'StatusCode':503,'Message':'too many logins at once: ask again'}");
        assertThat(freno.isWritable("archiver", "mysql/main1")).isFalse();

        server.respondWith("{'StatusCode':401,'Message':'wrong name, password or token'}");
        assertThatExceptionOfType(NotPermittedException.class)
                .isThrownBy(throttler::awaitPermission)
                .withMessageContaining("wrong name");
    }

    @Test
    void runningJobWaitsForAStoreThatDisappears() throws InterruptedException {
        throttler.awaitPermission();
        server.respondWith(
                "{'StatusCode':404,'Value':0,'Threshold':0,'Message':'No such metric','Reason':'NO_SUCH_STORE'}");
        CompletableFuture<Boolean> refused = new CompletableFuture<>();
        start(() -> {
            while (server.longPollCount() == 0 && waits(throttler)) {
                Thread.onSpinWait();
            }
            refused.complete(waits(throttler));
        });
        Wait.until("a question that waits", () -> server.longPollCount() > 1);

        server.respondWith(FakeFreno.OK);

        assertThat(refused).succeedsWithin(Duration.ofMinutes(1)).isEqualTo(true);
    }

    @Test
    void throttlerForSeveralStoresChecksEachOfThem() {
        Throttler both =
                freno.throttler("archiver", "mysql/main1", "mysql/main2").withLowPriority();
        assertThat(waits(both)).isTrue();

        assertThat(server.requests)
                .extracting(FakeFreno.Request::targetWithoutWorker)
                .containsExactly("/check/archiver/mysql/main1?p=low", "/check/archiver/mysql/main2?p=low");
    }

    @Test
    void forEachChunkPassesAllElementsInOrder() throws InterruptedException {
        List<List<Integer>> chunks = new ArrayList<>();

        throttler.forEachChunk(IntStream.range(0, 7).boxed().toList(), 3, chunks::add);

        assertThat(chunks).containsExactly(List.of(0, 1, 2), List.of(3, 4, 5), List.of(6));
    }
}
