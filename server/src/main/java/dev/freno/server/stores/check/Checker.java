package dev.freno.server.stores.check;

import dev.freno.core.check.CheckRequest;
import dev.freno.core.check.Decision;
import dev.freno.core.check.Evidence;
import dev.freno.core.check.RetryAfter;
import dev.freno.core.check.StoreState;
import dev.freno.core.check.Verdict;
import dev.freno.core.rules.AppName;
import dev.freno.core.rules.Exemption;
import dev.freno.core.rules.Rules;
import dev.freno.core.rules.Throttle;
import dev.freno.core.store.StoreKey;
import dev.freno.core.time.Moment;
import dev.freno.core.time.Moments;
import dev.freno.server.group.Group;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Answers checks from the latest state of the stores.
 *
 * <p>Thread-safe if the random generator is. A check takes no lock, and costs a few hash lookups.
 */
public final class Checker {
    /**
     * A random generator that always draws just below 1, so that a throttle with a ratio below 1 never refuses the
     * check.
     */
    private static final RandomGenerator LET_THROUGH = () -> -1;

    private final Stores stores;
    private final Group group;
    private final Moments moments;
    private final RandomGenerator chance;
    private final Waiting waiting = new Waiting();

    public Checker(Stores stores, Group group, Moments moments, RandomGenerator chance) {
        this.stores = stores;
        this.group = group;
        this.moments = moments;
        this.chance = chance;
    }

    /**
     * Redirects a check to the fallback store if the store that the check names is not configured; otherwise returns
     * the check unchanged. The other methods of this class expect a check that has passed through this method.
     */
    public CheckRequest resolved(CheckRequest request) {
        String fallback = stores.fallback(request.storeType());
        return fallback == null
                        || request.allowsUnknownStore()
                        || stores.state(request.storeType(), request.storeName()) != null
                ? request
                : request.answeredBy(fallback);
    }

    /**
     * Looks up a waiting check's store again. After a reload, a check that went to the fallback store may have a store
     * of its own.
     */
    CheckRequest resolvedAgain(CheckRequest check) {
        return resolved(check.answeredBy(check.askedName()));
    }

    /**
     * Records that a client has sent a check, and returns whether the check must first wait for {@link #newReadings}.
     * That happens if the store was dormant or the check's threshold is unusually low, unless the check is refused
     * anyway. Call before {@link #check}; repeated calls are harmless.
     */
    public boolean needsNewReadings(CheckRequest request) {
        LiveStore store = store(request);
        if (store == null) {
            return false;
        }
        Map<StoreKey, LiveStore> others = stores.required(store);
        if ((others.isEmpty() && !store.readings().mayHaveToWait(request.threshold())) || !group.isLeading()) {
            return false;
        }
        Moment now = moments.now();
        boolean must = store.needsNewReadings(request.threshold(), now.nanos());
        for (LiveStore other : others.values()) {
            // Call this for every required store even if the result is already true, because the call wakes a dormant
            // store.
            must |= other.needsNewReadings(null, now.nanos());
        }
        return must && !isRefusedAnyway(request, store, now);
    }

    /**
     * Returns whether a check will be refused whatever the metrics are, for example because its app is fully throttled.
     * A throttle with a ratio below 1 does not count, because the random number is drawn only once, when the check is
     * decided.
     */
    private boolean isRefusedAnyway(CheckRequest request, LiveStore store, Moment now) {
        if (request.app().isEmpty() || (request.lowPriority() && store.isLowPriorityMarked(now.nanos()))) {
            return true;
        }
        Throttle rule = request.throttle(group.rules(), now.epochMillis());
        return rule != null && rule.ratio() >= 1;
    }

    /**
     * Returns a stage that completes when the check's stores have new readings, or after a limit near
     * {@link Dormancy#WAKE_LIMIT}. It never fails, and may complete on any thread.
     */
    public CompletionStage<Void> newReadings(CheckRequest request) {
        LiveStore store = store(request);
        if (store == null) {
            return CompletableFuture.completedStage(null);
        }
        CompletionStage<Void> all = store.readings().newReadings();
        for (LiveStore other : stores.required(store).values()) {
            all = all.runAfterBoth(other.readings().newReadings(), () -> {});
        }
        return all;
    }

    /**
     * Records that a client has requested the store's load (how close its metrics are to their thresholds), which makes
     * probes more frequent for a while. One call per second is enough.
     */
    public void loadAsked(CheckRequest request, Moment now) {
        LiveStore store = store(request);
        if (store != null) {
            store.readings().loadAsked(now.nanos());
            stores.required(store).forEach((key, other) -> other.readings().loadAsked(now.nanos()));
        }
    }

    /** Returns the counts, by store and app, of the checks that are waiting to be allowed. */
    public Waiting waiting() {
        return waiting;
    }

    /**
     * Returns whether a refused check may be allowed later, so that waiting is useful. That includes a store that is
     * configured but not served yet.
     */
    public boolean isWorthWaiting(CheckRequest request, Verdict verdict) {
        return Decision.isWorthWaiting(verdict)
                && (request.allowsUnknownStore() || stores.state(request.storeType(), request.storeName()) != null);
    }

    /** Returns the store of a check; null if the store is not served. */
    public @Nullable LiveStore store(CheckRequest request) {
        return stores.find(request.storeType(), request.storeName());
    }

    /** Returns the store of a check, followed by the stores that it requires; empty if the store is not served. */
    List<LiveStore> storesOf(CheckRequest request) {
        LiveStore store = store(request);
        return store == null
                ? List.of()
                : Stream.concat(Stream.of(store), stores.required(store).values().stream())
                        .distinct()
                        .toList();
    }

    /**
     * Returns a random generator that always repeats one number. A waiting check uses it so that a partial throttle,
     * such as a ratio of 0.5, gives the same result each time the check is decided again.
     */
    public RandomGenerator draw() {
        long drawn = chance.nextLong();
        return () -> drawn;
    }

    public Moment now() {
        return moments.now();
    }

    /** Decides a check now. A refusal can also block low-priority checks of the store for a while. */
    public Verdict check(CheckRequest request) {
        return check(request, now());
    }

    /** Decides a check at the given instant. A refusal can also block low-priority checks of the store for a while. */
    public Verdict check(CheckRequest request, Moment now) {
        return check(request, now, chance);
    }

    /**
     * Decides a check, using the given random generator for partial throttles. A waiting check gets its generator from
     * {@link #draw}.
     */
    public Verdict check(CheckRequest request, Moment now, RandomGenerator draw) {
        LiveStore store = store(request);
        Evidence evidence = evidence(request, store, store == null ? null : store.state(), Map.of(), now);
        Verdict verdict = Decision.decide(request, evidence, draw);
        if (store != null) {
            blockLowPriority(store, request, verdict, now);
        }
        return verdict;
    }

    /**
     * After a refused check, blocks low-priority checks for a while on each store whose own metrics caused the refusal,
     * including required stores.
     */
    private void blockLowPriority(LiveStore store, CheckRequest request, Verdict verdict, Moment now) {
        if (Decision.marksLowPriority(request, verdict)) {
            store.markLowPriority(now.nanos());
        }
        for (Verdict.Dependency other : verdict.dependencies()) {
            LiveStore required = stores.find(other.store());
            if (required != null) {
                blockLowPriority(required, request, other.verdict(), now);
            }
        }
    }

    /**
     * Evaluates each metric of a store as a check would, ignoring leadership, rules and required stores. No side
     * effects.
     */
    public static Verdict.Measured verdict(StoreState store, Moment now) {
        Verdict.Measured all = verdict(store, Map.of(), Set.of(), now);
        return new Verdict.Measured(all.decisive().reason(), all.decisive(), all.findings());
    }

    /**
     * Evaluates a store as a check would, ignoring leadership and rules. No side effects.
     *
     * @param required the states of the stores that this store requires, from {@link Stores#required}
     * @param unhealthyElsewhere the stores that another leader of the share domain reports as unhealthy
     */
    public static Verdict.Measured verdict(
            StoreState store, Map<StoreKey, StoreState> required, Set<StoreKey> unhealthyElsewhere, Moment now) {
        StoreKey key = store.spec().key();
        Map<StoreKey, Evidence.RequiredStore> others = required.isEmpty() ? Map.of() : new HashMap<>();
        required.forEach((name, other) ->
                others.put(name, new Evidence.RequiredStore(other, false, !unhealthyElsewhere.contains(name))));
        Evidence evidence =
                new Evidence(true, true, store, false, !unhealthyElsewhere.contains(key), Rules.NONE, now, others);
        // Evaluate the store as a client's write check. An internal check would ignore what the other leaders of the
        // share domain report about the store.
        CheckRequest check = CheckRequest.write(AppName.SELF_CHECK, key.type(), key.name());
        Verdict verdict = Decision.decide(check, evidence, LET_THROUGH);
        if (verdict instanceof Verdict.Measured measured) {
            return measured;
        }
        throw new IllegalStateException("a check of a known store without rules was answered " + verdict.reason());
    }

    /** Returns the check request that freno uses internally to evaluate a store's health. */
    public static CheckRequest internalCheck(StoreKey store) {
        return internalCheck(store, null);
    }

    /** @param threshold a custom threshold for the first metric; null for the configured one */
    static CheckRequest internalCheck(StoreKey store, @Nullable Double threshold) {
        return new CheckRequest(
                AppName.SELF_CHECK, store.type(), store.name(), threshold, false, false, CheckRequest.Origin.INTERNAL);
    }

    /**
     * Returns whether a store and the stores that it requires are within their thresholds, ignoring leadership and
     * rules.
     */
    public boolean isFine(LiveStore store, Moment now) {
        return isFine(internalCheck(store.key()), store, now);
    }

    /** Returns whether a check would be allowed if there were no rules and this node were the leader. */
    public boolean isFine(CheckRequest check, LiveStore store, Moment now) {
        boolean isHealthyElsewhere = stores.isHealthyElsewhere(store.key(), now.nanos());
        Evidence evidence = new Evidence(
                true,
                true,
                store.state(),
                false,
                isHealthyElsewhere,
                Rules.NONE,
                now,
                requiredEvidence(store, Map.of(), now));
        return Decision.decide(check, evidence, LET_THROUGH).allows();
    }

    /** Returns the number of seconds after which the client should retry a refused check; 0 if the check is allowed. */
    public int retryAfter(CheckRequest request, Verdict verdict, Moment now) {
        if (verdict.allows()) {
            return 0;
        }
        Verdict.Dependency blocker = verdict instanceof Verdict.Measured measured ? measured.blocker() : null;
        LiveStore store = blocker == null ? store(request) : stores.find(blocker.store());
        return RetryAfter.seconds(
                blocker == null ? verdict : blocker.verdict(),
                store == null ? 0 : store.refusedNanos(now.nanos()),
                now.epochMillis());
    }

    /**
     * Explains how a check would be answered, without side effects: no random draw, no blocking of low-priority checks,
     * and no waking of a dormant store.
     *
     * @param state the state of the store to explain; null to use the latest state
     * @param required the states of the required stores; the latest state is used for any that is missing
     */
    public Explained explain(
            CheckRequest request, @Nullable StoreState state, Map<StoreKey, StoreState> required, Moment now) {
        Evidence evidence = evidence(request, store(request), state, required, now);
        Throttle rule = request.throttle(evidence.rules(), now.epochMillis());
        Exemption exemption = request.exemption(evidence.rules(), now.epochMillis());
        return new Explained(request, evidence, Decision.decide(request, evidence, LET_THROUGH), rule, exemption);
    }

    private Evidence evidence(
            CheckRequest request,
            @Nullable LiveStore store,
            @Nullable StoreState state,
            Map<StoreKey, StoreState> required,
            Moment now) {
        return new Evidence(
                group.isLeading(),
                stores.knowsType(request.storeType()),
                state == null ? stores.state(request.storeType(), request.storeName()) : state,
                store != null && store.isLowPriorityMarked(now.nanos()),
                store == null || stores.isHealthyElsewhere(store.key(), now.nanos()),
                group.rules(),
                now,
                store == null ? Map.of() : requiredEvidence(store, required, now));
    }

    private Map<StoreKey, Evidence.RequiredStore> requiredEvidence(
            LiveStore store, Map<StoreKey, StoreState> states, Moment now) {
        Map<StoreKey, LiveStore> required = stores.required(store);
        Map<StoreKey, Evidence.RequiredStore> others = required.isEmpty() ? Map.of() : new HashMap<>();
        required.forEach((key, other) -> others.put(
                key,
                new Evidence.RequiredStore(
                        states.getOrDefault(key, other.state()),
                        other.isLowPriorityMarked(now.nanos()),
                        stores.isHealthyElsewhere(key, now.nanos()))));
        return others;
    }

    /**
     * The answer that a check would get, with the evidence behind it.
     *
     * @param verdict the answer, assuming that the check passes a throttle with a ratio below 1
     * @param rule the throttle that applies to the app on the store; null if there is none
     * @param exemption the exemption that applies to the app on the store; null if there is none
     */
    public record Explained(
            CheckRequest request,
            Evidence evidence,
            Verdict verdict,
            @Nullable Throttle rule,
            @Nullable Exemption exemption) {
        /**
         * Returns whether the app's throttle has a ratio between 0 and 1, so that it refuses only a random share of the
         * checks.
         */
        public boolean isDrawn() {
            return rule != null && rule.ratio() > 0 && rule.ratio() < 1;
        }
    }
}
