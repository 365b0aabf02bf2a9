package dev.freno.server.stores.probe;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.Moments;
import dev.freno.server.net.LoginQueue;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The threads that ask servers, one for each, and what they share. Thread-safe.
 *
 * <p>Of a platform thread a probe costs less while the machine has time. Where it has none, hundreds of them take it from the compiler, from those
 * who answer checks, and from whoever holds a lock that they wait for. So many servers have virtual threads, of which only as many run at a time
 * as there are cores. The primary of many keeps a platform thread: behind its replicas it was asked so late that none of them could be proven to
 * be near it.
 */
public class ServerThreads implements AutoCloseable {
    static final int MAX_PLATFORM = 200;

    /**
     * The least time between two attempts to connect. To log in costs more than to ask, so that a thousand dead servers would take
     * the time of the living when the machine is short of it.
     */
    private static final long CONNECT_NANOS = Duration.ofNanos(500_000).toNanos();

    /** The same where the last attempt failed: a thousand dead servers took half a core. They have a queue of their own. */
    private static final long RETRY_NANOS = Duration.ofMillis(2).toNanos();

    /** What a question takes of a core where thousands of servers are asked. */
    private static final long ASK_NANOS = 150_000;

    /** Fewer are not what keeps a machine busy. */
    private static final int MANY = 100;

    /** So many times as late as turns are at present, the next one is. */
    private static final int LATE = 8;

    private static final int LATE_SAMPLES = 64;

    /** A lag of less than a second can still be proven then. */
    private static final long LONGEST_NANOS = Duration.ofMillis(400).toNanos();

    /**
     * For how long a server that nobody has reached may be down: its replicas notice that after a minute, unless they are set up otherwise
     * ({@code replica_net_timeout}, {@code wal_receiver_timeout}), and say until then that they are up to date. After that it is
     * rather a firewall.
     */
    private static final long DOUBT_NANOS = Duration.ofSeconds(65).toNanos();

    private static final int NAME_THREADS = 4;
    private static final int MAX_SILENCES = 10_000;

    private final Moments moments;
    private final AtomicInteger running = new AtomicInteger();
    private final AtomicLong connectNanos = new AtomicLong();
    private final AtomicLong retryNanos = new AtomicLong();
    private final LoginQueue logins = new LoginQueue();
    private final LoginQueue retries = new LoginQueue();
    private final Map<InstanceKey, Silence> silences = new ConcurrentHashMap<>();
    /** How late turns are, on average. */
    private volatile long lateNanos;

    private final ExecutorService names = Executors.newFixedThreadPool(
            NAME_THREADS, Thread.ofPlatform().daemon().name("freno-names-", 0).factory());

    private record Silence(long sinceNanos, long lastNanos) {}

    public ServerThreads(Moments moments) {
        this.moments = moments;
    }

    /**
     * Whether this thread is of the wrong kind: its task is to be started anew.
     *
     * @param isUrgent whether many others wait for what it does, so that it must not queue behind them
     */
    boolean isMisplaced(boolean isUrgent) {
        return Thread.currentThread().isVirtual() ? isUrgent : !isUrgent && running.get() > MAX_PLATFORM;
    }

    public void start(String name, Runnable task) {
        start(name, false, task);
    }

    /**
     * Runs a task on a new thread.
     *
     * @param isUrgent as in {@link #isMisplaced}
     */
    public void start(String name, boolean isUrgent, Runnable task) {
        boolean hasRoom = running.incrementAndGet() <= MAX_PLATFORM;
        Thread.Builder thread = hasRoom || isUrgent ? Thread.ofPlatform().daemon() : Thread.ofVirtual();
        thread.name(name).start(() -> {
            try {
                task.run();
            } finally {
                running.decrementAndGet();
            }
        });
    }

    /** How long to wait at least between two questions to a server: thousands would take more than all CPU, and no lag would be proven. */
    long leastIntervalNanos() {
        int servers = running.get();
        long strain = servers < MANY ? 0 : Math.min(LATE * lateNanos, LONGEST_NANOS);
        return Math.max(servers * ASK_NANOS, strain);
    }

    /**
     * A server's turn came so much later than it was to, since the machine had no time for it. If all went on as before, answers would come late,
     * too, and servers that fail are asked the more often.
     */
    void woke(long byNanos) {
        // Whoever else writes at the same time knows as much.
        long before = lateNanos;
        lateNanos = before + (Math.min(byNanos, LONGEST_NANOS) - before) / LATE_SAMPLES;
    }

    /**
     * When the next attempt to connect may begin; each instant is given once.
     *
     * @param again whether the last one failed
     */
    long nextConnectNanos(boolean again) {
        long now = moments.now().nanos();
        long step = again ? RETRY_NANOS : CONNECT_NANOS;
        return (again ? retryNanos : connectNanos).accumulateAndGet(now, (last, at) -> Math.max(last + step, at));
    }

    /**
     * Where those wait that have reached their server.
     *
     * @param again whether the last attempt failed: servers that hang must not hold up others
     */
    LoginQueue logins(boolean again) {
        return again ? retries : logins;
    }

    /**
     * Since when nobody answers at a server, not even to refuse. A change of the configuration makes no difference.
     *
     * @param nanos when this was tried last
     */
    long silentSinceNanos(InstanceKey server, long nanos) {
        if (silences.size() >= MAX_SILENCES) {
            silences.clear();
        }
        return silences.merge(
                        server,
                        new Silence(nanos, nanos),
                        (before, now) ->
                                nanos - before.lastNanos > DOUBT_NANOS ? now : new Silence(before.sinceNanos, nanos))
                .sinceNanos;
    }

    /**
     * Whether a server may be down at which nobody answers, not even to refuse.
     *
     * @param beganNanos when this was tried last
     */
    public boolean mayBeDown(InstanceKey server, long beganNanos, long nowNanos) {
        return nowNanos - silentSinceNanos(server, beganNanos) < DOUBT_NANOS;
    }

    /** Somebody is there. */
    public void answered(InstanceKey server) {
        silences.remove(server);
    }

    /** What a name stands for now. A name server that is slow holds nobody up but those who wait for this. */
    protected CompletableFuture<List<InetAddress>> addresses(String name) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return List.of(InetAddress.getAllByName(name));
                    } catch (UnknownHostException unknown) {
                        // The server is where it was: a name server that fails is no reason to leave it.
                        return List.of();
                    }
                },
                names);
    }

    @Override
    public void close() {
        var _ = names.shutdownNow();
    }
}
