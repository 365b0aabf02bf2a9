package dev.freno.server.stores.check;

import dev.freno.core.check.CheckRequest;
import dev.freno.core.check.Decision;
import dev.freno.core.check.Reason;
import dev.freno.core.check.Verdict;
import dev.freno.core.store.StoreKey;
import dev.freno.core.time.Moment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Checks that were refused and wait until they are allowed, or their time is up. The state of a store wakes those that
 * wait for it. They are let go one after the other, each decided again when its turn comes, so that a store which turns
 * bad again keeps the others waiting.
 *
 * <p>Thread-safe: all work is done on one thread, which is there only while somebody waits. It never blocks.
 */
public final class WaitingChecks implements AutoCloseable {
    public static final Duration LONGEST = Duration.ofSeconds(60);

    /** How many checks wait at most; what is more is answered at once. */
    public static final int MAX = 10_000;

    /** How many of them may be of one client. */
    public static final int MAX_OF_CLIENT = 2_000;

    /** The time from one step to the next while checks are let go. */
    public static final Duration STEP = Duration.ofMillis(10);

    /**
     * In how many steps all that wait are let go: within a second, so that readings can show what the first ones do.
     */
    private static final int STEPS = 100;

    /**
     * The time from one step to the next while nothing happens: a step notices what time alone changes, and renews the
     * low-priority mark, which lasts twice as long.
     */
    public static final Duration REVIEW = Duration.ofNanos(Decision.LOW_PRIORITY_MARK_NANOS / 2);

    private static final Duration IDLE = Duration.ofSeconds(5);

    /** What ends by something else than a lower value. */
    private static final Set<Reason> WITHOUT_READING = EnumSet.of(Reason.OK, Reason.READ_ONLY, Reason.RECOVERING);

    private final Checker checker;
    private final ScheduledExecutorService thread;
    private final Map<StoreKey, Queue> queues = new HashMap<>();
    private final Map<String, Integer> clients = new HashMap<>();
    private int size;
    private boolean closed;

    public static final class Waiter {
        private final CheckRequest request;
        private final RandomGenerator draw;
        private final String client;
        private final CompletableFuture<Verdict> verdict = new CompletableFuture<>();
        private @Nullable Future<?> limit;

        private Waiter(CheckRequest request, RandomGenerator draw, String client) {
            this.request = request;
            this.draw = draw;
            this.client = client;
        }

        /** Completes, without failure, with the verdict that counts, on a thread of freno. */
        public CompletionStage<Verdict> verdict() {
            return verdict.minimalCompletionStage();
        }
    }

    public WaitingChecks(Checker checker) {
        this(checker, ownThread());
    }

    public WaitingChecks(Checker checker, ScheduledExecutorService thread) {
        this.checker = checker;
        this.thread = thread;
        checker.waiting()
                .onChange(
                        () -> thread.execute(() -> List.copyOf(queues.values()).forEach(Queue::hasten)));
    }

    private static ScheduledExecutorService ownThread() {
        ScheduledThreadPoolExecutor thread = new ScheduledThreadPoolExecutor(
                1, Thread.ofPlatform().daemon().name("freno-waiting").factory());
        thread.setRemoveOnCancelPolicy(true);
        thread.setKeepAliveTime(IDLE.toMillis(), TimeUnit.MILLISECONDS);
        thread.allowCoreThreadTimeOut(true);
        return thread;
    }

    /**
     * Takes all steps of a check: waits for new readings if the present ones are too old to prove anything, decides,
     * and then waits until the check is allowed, if it can be in time.
     *
     * @param draw the one that this check has, however often it is decided
     * @param client whose waiting checks are limited
     * @param untilNanos when it ends at the latest; the present if the client does not wait
     * @param waits gets what ends the wait early, on any thread; only if there is a wait for permission
     * @return completes without failure, at once or on a thread of freno
     */
    public CompletionStage<Verdict> answer(
            CheckRequest check, RandomGenerator draw, String client, long untilNanos, Consumer<Runnable> waits) {
        Supplier<CompletionStage<Verdict>> decided = () -> {
            Moment now = checker.now();
            Verdict verdict = checker.check(check, now, draw);
            if (untilNanos <= now.nanos() || !checker.isWorthWaiting(check, verdict)) {
                return CompletableFuture.completedStage(verdict);
            }
            Waiter waiter = begin(check, draw, client, verdict, Duration.ofNanos(untilNanos - now.nanos()));
            waits.accept(() -> forget(waiter));
            return waiter.verdict();
        };
        // Not on the thread that has read a server: it has the lock of the store.
        return checker.needsNewReadings(check)
                ? checker.newReadings(check).thenComposeAsync(read -> decided.get(), thread)
                : decided.get();
    }

    /**
     * Has a check wait. It ends with the first verdict that allows it or that waiting cannot change, or after this
     * time, or when the node stops, with the verdict of that moment.
     *
     * @param draw the one that this check has, see {@link Checker#draw}
     * @param client by whom it is bounded how many there are
     * @param refusal the verdict of now, which stands where there is no room to wait
     */
    public Waiter begin(CheckRequest request, RandomGenerator draw, String client, Verdict refusal, Duration atMost) {
        Waiter waiter = new Waiter(request, draw, client);
        thread.execute(() -> {
            if (closed || size >= MAX || clients.getOrDefault(client, 0) >= MAX_OF_CLIENT) {
                waiter.verdict.complete(refusal);
                return;
            }
            size++;
            clients.merge(client, 1, Integer::sum);
            waiter.limit = thread.schedule(() -> endNow(waiter), atMost.toNanos(), TimeUnit.NANOSECONDS);
            StoreKey store = new StoreKey(request.storeType(), request.storeName());
            checker.waiting().began(store, request.app());
            queues.computeIfAbsent(store, added -> new Queue()).add(waiter);
        });
        return waiter;
    }

    /** Nobody waits for the answer any more. */
    public void forget(Waiter waiter) {
        thread.execute(() -> end(waiter, new Verdict.NoLeader()));
    }

    private void endNow(Waiter waiter) {
        end(waiter, checker.check(checker.resolvedAgain(waiter.request), checker.now(), waiter.draw));
    }

    private void end(Waiter waiter, Verdict verdict) {
        StoreKey store = new StoreKey(waiter.request.storeType(), waiter.request.storeName());
        Queue queue = queues.get(store);
        if (queue == null || !queue.remove(waiter)) {
            return;
        }
        if (queue.waiters == 0) {
            queues.remove(store);
            queue.close();
        }
        size--;
        clients.computeIfPresent(waiter.client, (client, checks) -> checks == 1 ? null : checks - 1);
        checker.waiting().ended(store, waiter.request.app());
        if (waiter.limit != null) {
            waiter.limit.cancel(false);
        }
        waiter.verdict.complete(verdict);
    }

    /** Ends all who wait, with the verdict of now. Who comes later does not wait. Returns at once. */
    @Override
    public void close() {
        thread.execute(() -> {
            closed = true;
            List<Waiter> all = queues.values().stream()
                    .flatMap(queue -> queue.groups.values().stream().flatMap(Set::stream))
                    .toList();
            all.forEach(this::endNow);
        });
    }

    /**
     * The checks that wait for one store. In each step the first of those that ask the same is decided again, for all
     * of them, and a few are let go where that is allowed. They take turns with those that ask something else: a job
     * with a thousand workers does not stand before everybody else.
     */
    private final class Queue {
        /** Those that ask the same, the one that waits for longest first. */
        private final Map<CheckRequest, SequencedSet<Waiter>> groups = new HashMap<>();

        /** What is asked, in the order in which the groups have their turns. */
        private final SequencedSet<CheckRequest> turns = new LinkedHashSet<>();

        private int waiters;
        private int perStep;
        private boolean soon;
        private long steppedNanos = checker.now().nanos() - STEP.toNanos();
        private @Nullable Future<?> next;
        /** The store, and those that it requires: a reading of any of them may let a check go. */
        private List<LiveStore> watched = List.of();

        private final Runnable watcher = this::newState;

        /** What the store must answer for a check to be let go by its readings; null where no check waits for these. */
        private volatile @Nullable CheckRequest awaited;

        void add(Waiter waiter) {
            groups.computeIfAbsent(waiter.request, asked -> new LinkedHashSet<>())
                    .add(waiter);
            waiters++;
            if (turns.add(waiter.request)) {
                hasten();
            }
        }

        /** Whether it was here. */
        boolean remove(Waiter waiter) {
            SequencedSet<Waiter> group = groups.get(waiter.request);
            if (group == null || !group.remove(waiter)) {
                return false;
            }
            waiters--;
            if (group.isEmpty()) {
                groups.remove(waiter.request);
                turns.remove(waiter.request);
            }
            return true;
        }

        /** Something has changed that may let a check go. */
        void hasten() {
            if (!soon && waiters > 0) {
                soon = true;
                stepAfter(Math.max(
                        0, steppedNanos + STEP.toNanos() - checker.now().nanos()));
            }
        }

        private void stepAfter(long nanos) {
            if (next != null) {
                next.cancel(false);
            }
            next = thread.schedule(this::step, nanos, TimeUnit.NANOSECONDS);
        }

        void close() {
            if (next != null) {
                next.cancel(false);
            }
            awaited = null;
            watch(List.of());
        }

        private void step() {
            if (waiters == 0) {
                return;
            }
            Moment now = checker.now();
            steppedNanos = now.nanos();
            awaited = null;
            watch(checker.storesOf(turns.getFirst()));
            List<CheckRequest> refused = new ArrayList<>();
            double loosest = -1;
            perStep = Math.max(perStep, (waiters + STEPS - 1) / STEPS);
            int places = perStep;
            while (places > 0 && !turns.isEmpty()) {
                CheckRequest request = turns.removeFirst();
                Waiter first = Objects.requireNonNull(groups.get(request)).getFirst();
                CheckRequest latest = checker.resolvedAgain(request);
                boolean sleeps = checker.needsNewReadings(latest);
                Verdict verdict = checker.check(latest, now, first.draw);
                // If a reload has configured the store, the fallback no longer answers for it: the client gets that
                // store's answer.
                if (latest.equals(request) && (sleeps || checker.isWorthWaiting(request, verdict))) {
                    refused.add(request);
                    loosest = Math.max(loosest, awaitedThreshold(verdict));
                } else {
                    turns.addLast(request);
                    places -= verdict.allows() ? 1 : 0;
                    end(first, verdict);
                }
            }
            // Those who have waited for the threshold go before low-priority checks, also when it is no longer
            // exceeded.
            if (!watched.isEmpty() && turns.stream().anyMatch(request -> !request.isRead() && !request.lowPriority())) {
                watched.getFirst().markLowPriority(now.nanos());
            }
            soon = !turns.isEmpty();
            perStep = soon ? perStep : 0;
            turns.addAll(refused);
            await(loosest);
            if (waiters > 0) {
                stepAfter((soon ? STEP : REVIEW).toNanos());
            }
        }

        /** The threshold of the first metric that would have to be kept; negative where no reading can help. */
        private static double awaitedThreshold(Verdict refusal) {
            if (!(refusal instanceof Verdict.Measured measured)) {
                return -1;
            }
            Verdict.Dependency blocker = measured.blocker();
            Verdict refuses = blocker == null ? measured : blocker.verdict();
            return refuses instanceof Verdict.Measured found
                            && !WITHOUT_READING.contains(found.decisive().reason())
                    ? measured.findings().getFirst().threshold()
                    : -1;
        }

        private void await(double threshold) {
            if (!watched.isEmpty() && threshold >= 0) {
                StoreKey store = watched.getFirst().key();
                awaited = Checker.internalCheck(store, threshold);
                // The reading may have come between the decision and now.
                newState();
            }
        }

        private void watch(List<LiveStore> stores) {
            if (!watched.equals(stores)) {
                watched.forEach(store -> store.unwatch(watcher));
                stores.forEach(store -> store.watch(watcher));
                watched = stores;
            }
        }

        /**
         * A store has other readings: decided on its thread, so that no other thread wakes up for what lets no check
         * go.
         */
        private void newState() {
            CheckRequest asked = awaited;
            LiveStore store = asked == null ? null : checker.store(asked);
            if (asked != null && store != null && checker.isFine(asked, store, checker.now())) {
                awaited = null;
                thread.execute(this::hasten);
            }
        }
    }
}
