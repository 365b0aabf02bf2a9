package dev.freno.client;

import java.io.UncheckedIOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.lang.ref.WeakReference;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Sends checks over HTTP to the nodes of a freno group. A check goes to the node that responded last, and is retried
 * once on the next node if the first node does not respond or has no leader.
 *
 * <p>Thread-safe. The threads of the JDK's HTTP client end when this object is no longer referenced.
 */
final class HttpTransport implements CheckTransport {
    private static final Logger LOG = System.getLogger(Freno.class.getPackageName());

    private static final int OK = 200;

    private final ClientSettings settings;
    private final ThrottleListeners listeners;
    private final OutageCircuitBreaker outage;
    private volatile NodeHttpClient http;
    private volatile int first;

    /** The number of consecutive checks to which no freno node responded. */
    private final AtomicInteger unanswered = new AtomicInteger();

    /**
     * The number of failed requests to each freno server. If a server's host name has several IP addresses, each
     * failure makes the client try the next address.
     */
    private final List<AtomicInteger> failures;

    HttpTransport(ClientSettings settings) {
        this.settings = settings;
        this.listeners = new ThrottleListeners(settings.listeners());
        this.http = new NodeHttpClient(settings);
        this.failures = Stream.generate(AtomicInteger::new)
                .limit(settings.servers().size())
                .toList();
        this.outage = new OutageCircuitBreaker(settings.timeout().multipliedBy(2));
    }

    /**
     * Replaces the JDK's HTTP client after 4, 8, 16 and so on consecutive failures, because that client never recovers
     * from an error in its own thread, such as an OutOfMemoryError. The intervals grow because a discarded client keeps
     * its file descriptors until the next garbage collection.
     */
    private void recreateStuckHttpClient(int missing) {
        if (missing >= 4 && Integer.bitCount(missing) == 1) {
            try {
                http = new NodeHttpClient(settings);
            } catch (UncheckedIOException | OutOfMemoryError e) {
                LOG.log(Level.WARNING, "no new HTTP client", e);
            }
        }
    }

    ThrottleListeners listeners() {
        return listeners;
    }

    /** Returns the timeout for a response, not counting the time for which the server may hold the request. */
    Duration timeout() {
        return settings.timeout();
    }

    int serverCount() {
        return settings.servers().size();
    }

    /** Returns the index of the server to which the next check is sent first. */
    int preferredServerIndex() {
        return first;
    }

    /**
     * Sends a check. A network failure yields an answer, not an exception, and during an outage most checks complete at
     * once without a request. Cancelling the future aborts the request.
     *
     * @param wait how long the server may hold the request while it waits for the store to become writable
     */
    @Override
    public CompletableFuture<Answer> sendCheck(CheckRequest checkRequest, Duration wait) {
        long now = System.nanoTime();
        boolean isInOutage = outage.isOutageInProgress();
        if (!outage.allowsRequest(now)) {
            return CompletableFuture.completedFuture(answerForUnreachableServer(
                    checkRequest, "no answer for " + formatSeconds(outage.outageDuration(now))));
        }
        if (isFailingOpen(now)) {
            // The caller does not wait for the trial request that tests whether freno is back, so it takes no turn.
            new HttpCheck(this, checkRequest.asPlainCheck(), Duration.ZERO).start();
            return CompletableFuture.completedFuture(answerForUnreachableServer(
                    checkRequest, "no answer for " + formatSeconds(outage.outageDuration(now))));
        }
        HttpCheck check = new HttpCheck(this, checkRequest, isInOutage ? Duration.ZERO : wait);
        check.start();
        return check;
    }

    @Override
    public CompletableFuture<?> sendNotice(CheckRequest notice) {
        return withTimeLimit(sendRequest(first, notice, Duration.ZERO), NOTICE_TIMEOUT)
                .handle((response, failure) -> failure == null);
    }

    private static String formatSeconds(Duration time) {
        return Math.max(1, time.toSeconds()) + " s";
    }

    private boolean isFailingOpen(long now) {
        Duration limit = settings.failOpenAfter();
        return limit != null
                && outage.isOutageInProgress()
                && outage.outageDuration(now).compareTo(limit) >= 0;
    }

    /**
     * During an outage of freno, sends a check every second in the background. Without these checks, a job that works
     * for minutes between two checks could not know that freno was down all that time, and would stop failing open.
     */
    private static void pollServerDuringOutage(WeakReference<HttpTransport> servers, CheckRequest checkRequest) {
        CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS).execute(() -> {
            HttpTransport transport = servers.get();
            if (transport != null && transport.outage.isOutageInProgress()) {
                var unused = transport.sendCheck(checkRequest, Duration.ZERO);
                pollServerDuringOutage(servers, checkRequest);
            }
        });
    }

    /** Creates the result of a check without a response, which allows writes only if the client is failing open. */
    private Answer answerForUnreachableServer(CheckRequest checkRequest, String why) {
        return Answer.noResponse(checkRequest, why, isFailingOpen(System.nanoTime()));
    }

    CompletableFuture<HttpResponse<String>> sendRequest(int server, CheckRequest checkRequest, Duration wait) {
        return http.send(settings.servers().get(server), failures.get(server), checkRequest, wait);
    }

    /** Aborts the request after the time limit. The JDK's own timeout covers only the headers, not the body. */
    static <T> CompletableFuture<T> withTimeLimit(CompletableFuture<T> exchange, Duration limit) {
        return exchange.copy()
                .orTimeout(limit.toNanos(), TimeUnit.NANOSECONDS)
                .whenComplete((received, failure) -> exchange.cancel(true));
    }

    int failureCount(int server) {
        return failures.get(server).get();
    }

    /**
     * Records that a server did not respond, so that the next request uses another IP address of its host name.
     *
     * @param countWhenSent the {@link #failureCount} before the request, so that concurrent requests count once
     */
    void recordFailure(int server, int countWhenSent) {
        failures.get(server).compareAndSet(countWhenSent, countWhenSent + 1);
    }

    /** Returns whether any node responds to {@code /lb-check}. The result does not affect the outage state. */
    @Override
    public boolean isReachable() {
        CheckRequest alive = new CheckRequest("", "", "/lb-check");
        List<CompletableFuture<Boolean>> answers = IntStream.range(0, serverCount())
                .mapToObj(server -> withTimeLimit(sendRequest(server, alive, Duration.ZERO), settings.timeout())
                        .handle((response, failure) -> failure == null && response.statusCode() == OK))
                .toList();
        return answers.stream().anyMatch(CompletableFuture::join);
    }

    String serverName(int server) {
        return settings.servers().get(server).toString();
    }

    /**
     * Records the outcome of a check, notifies the listeners, and returns the answer for the caller.
     *
     * @param missingNanos the time since which the response has been overdue, used if the answer has no verdict
     */
    Answer recordCheckOutcome(Answer answer, int server, long askedNanos, long missingNanos) {
        long now = System.nanoTime();
        if (answer.isAllowedOrRefusedByServer()) {
            first = server;
            unanswered.set(0);
            Duration length = outage.recordSuccess(now);
            if (!length.isZero()) {
                LOG.log(Level.INFO, "freno answers again, after " + formatSeconds(length));
                listeners.recovered(length);
            }
            if (!answer.isWritable() && !answer.lacksTurn()) {
                listeners.refused(answer);
            }
            return answer;
        }
        recordUnansweredCheck(answer, server, askedNanos, missingNanos);
        Answer missing = answerForUnreachableServer(answer.checkRequest(), answer.message());
        listeners.failed(missing);
        return missing;
    }

    private synchronized void recordUnansweredCheck(Answer answer, int server, long askedNanos, long missingNanos) {
        if (outage.hasFailedSince(askedNanos)) {
            return;
        }
        first = (server + 1) % serverCount();
        recreateStuckHttpClient(unanswered.incrementAndGet());
        if (outage.recordFailure(missingNanos, System.nanoTime())) {
            LOG.log(Level.WARNING, "freno gives no answer: " + answer.message());
            if (settings.failOpenAfter() != null) {
                pollServerDuringOutage(
                        new WeakReference<>(this), answer.checkRequest().asPlainCheck());
            }
        }
    }
}
