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
 * Answers checks from the live state.
 *
 * <p>Thread-safe, provided that {@code chance} is. Takes no lock; costs a few hash look-ups.
 */
public final class Checker {
    /** All bits set make {@code nextDouble} just less than 1, so that no rule refuses a share of the checks. */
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
     * The check that a client gets an answer to: about the fallback where the store is not configured, and else the same. All other
     * methods take what this one returns.
     */
    public CheckRequest resolved(CheckRequest request) {
        String fallback = stores.fallback(request.storeType());
        return fallback == null
                        || request.allowsUnknownStore()
                        || stores.state(request.storeType(), request.storeName()) != null
                ? request
                : request.answeredBy(fallback);
    }

    /** What {@link #resolved} would make by now of a check that it returned before a reload: the store may be configured since. */
    CheckRequest resolvedAgain(CheckRequest check) {
        return resolved(check.answeredBy(check.askedName()));
    }

    /**
     * Takes note that a client asks, and tells whether it has to wait for {@link #newReadings} before the check is decided:
     * nobody has asked about the store for long, or with so low a threshold, so that its readings are too old. A check that no
     * reading can change does not wait. To be called before {@link #check}; again does no harm.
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
            must |= other.needsNewReadings(null, now.nanos()); // each takes note that it is asked about
        }
        return must && !isRefusedAnyway(request, store, now);
    }

    /** Rules that refuse a share of the checks draw once, when the check is decided. */
    private boolean isRefusedAnyway(CheckRequest request, LiveStore store, Moment now) {
        if (request.app().isEmpty() || (request.lowPriority() && store.isLowPriorityMarked(now.nanos()))) {
            return true;
        }
        Throttle rule = request.throttle(group.rules(), now.epochMillis());
        return rule != null && rule.ratio() >= 1;
    }

    /**
     * Completes, without failure, when the check can be decided: on any thread, at once where it need not wait, and within
     * {@link Dormancy#WAKE_LIMIT} and a little.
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

    /** Takes note that a client wants to know the load of the store; once a second will do. */
    public void loadAsked(CheckRequest request, Moment now) {
        LiveStore store = store(request);
        if (store != null) {
            store.readings().loadAsked(now.nanos());
            stores.required(store).forEach((key, other) -> other.readings().loadAsked(now.nanos()));
        }
    }

    /** The checks that wait until they are allowed. */
    public Waiting waiting() {
        return waiting;
    }

    /** Whether the same check may be allowed a little later: also of a store that is configured, and not served yet. What never will be is not worth it. */
    public boolean isWorthWaiting(CheckRequest request, Verdict verdict) {
        return Decision.isWorthWaiting(verdict)
                && (request.allowsUnknownStore() || stores.state(request.storeType(), request.storeName()) != null);
    }

    /** The store that is asked about, null if it is not served. */
    public @Nullable LiveStore store(CheckRequest request) {
        return stores.find(request.storeType(), request.storeName());
    }

    /** The store that is asked about, and then those that it requires; none if it is not served. */
    List<LiveStore> storesOf(CheckRequest request) {
        LiveStore store = store(request);
        return store == null
                ? List.of()
                : Stream.concat(Stream.of(store), stores.required(store).values().stream())
                        .distinct()
                        .toList();
    }

    /** The one draw of a check that may be decided more than once: rules that refuse a share of the checks see it each time. */
    public RandomGenerator draw() {
        long drawn = chance.nextLong();
        return () -> drawn;
    }

    public Moment now() {
        return moments.now();
    }

    /** Decides one check at this instant, and leaves the low-priority mark where the verdict calls for it. */
    public Verdict check(CheckRequest request) {
        return check(request, now());
    }

    /** Decides one check, and leaves the low-priority mark where the verdict calls for it. */
    public Verdict check(CheckRequest request, Moment now) {
        return check(request, now, chance);
    }

    /** The same with a {@link #draw} of its own. */
    public Verdict check(CheckRequest request, Moment now, RandomGenerator draw) {
        LiveStore store = store(request);
        Evidence evidence = evidence(request, store, store == null ? null : store.state(), Map.of(), now);
        Verdict verdict = Decision.decide(request, evidence, draw);
        if (store != null) {
            mark(store, request, verdict, now);
        }
        return verdict;
    }

    /** Each store that is behind itself: checks of whatever requires it find the mark there. */
    private void mark(LiveStore store, CheckRequest request, Verdict verdict, Moment now) {
        if (Decision.marksLowPriority(request, verdict)) {
            store.markLowPriority(now.nanos());
        }
        for (Verdict.Dependency other : verdict.dependencies()) {
            LiveStore required = stores.find(other.store());
            if (required != null) {
                mark(required, request, other.verdict(), now);
            }
        }
    }

    /** What a check would find of each metric of a store, without leadership, rules, and the stores that it requires. Pure. */
    public static Verdict.Measured verdict(StoreState store, Moment now) {
        Verdict.Measured all = verdict(store, Map.of(), Set.of(), now);
        return new Verdict.Measured(all.decisive().reason(), all.decisive(), all.findings());
    }

    /**
     * What a check would find of a store, without leadership and rules. Pure.
     *
     * @param required the stores that it requires, as {@link Stores#required} has them
     * @param unhealthyElsewhere those of all these stores that another leader of the share domain finds unhealthy
     */
    public static Verdict.Measured verdict(
            StoreState store, Map<StoreKey, StoreState> required, Set<StoreKey> unhealthyElsewhere, Moment now) {
        StoreKey key = store.spec().key();
        Map<StoreKey, Evidence.RequiredStore> others = required.isEmpty() ? Map.of() : new HashMap<>();
        required.forEach((name, other) ->
                others.put(name, new Evidence.RequiredStore(other, false, !unhealthyElsewhere.contains(name))));
        Evidence evidence =
                new Evidence(true, true, store, false, !unhealthyElsewhere.contains(key), Rules.NONE, now, others);
        // Of a client: freno's own checks overlook the share domain.
        CheckRequest check = CheckRequest.write(AppName.SELF_CHECK, key.type(), key.name());
        Verdict verdict = Decision.decide(check, evidence, LET_THROUGH);
        if (verdict instanceof Verdict.Measured measured) {
            return measured;
        }
        throw new IllegalStateException("a check of a known store without rules was answered " + verdict.reason());
    }

    /** The check by which freno itself learns how a store is. */
    public static CheckRequest internalCheck(StoreKey store) {
        return internalCheck(store, null);
    }

    /** @param threshold as in {@link CheckRequest} */
    static CheckRequest internalCheck(StoreKey store, @Nullable Double threshold) {
        return new CheckRequest(
                AppName.SELF_CHECK, store.type(), store.name(), threshold, false, false, CheckRequest.Origin.INTERNAL);
    }

    /** Whether a store, with those that it requires, is fine by their own thresholds, whoever leads. */
    public boolean isFine(LiveStore store, Moment now) {
        return isFine(internalCheck(store.key()), store, now);
    }

    /** Whether a check would be allowed if there were no rules, even if another node leads. */
    public boolean isFine(CheckRequest check, LiveStore store, Moment now) {
        boolean isHealthyElsewhere = stores.isHealthyElsewhere(store.key(), now.nanos());
        Evidence evidence = new Evidence(
                true, true, store.state(), false, isHealthyElsewhere, Rules.NONE, now, others(store, Map.of(), now));
        return Decision.decide(check, evidence, LET_THROUGH).allows();
    }

    /** After how many seconds the client had best ask again; 0 where it is allowed. */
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
     * Says what a check would be answered, without a trace: no draw, no mark, and no dormant store wakes up.
     *
     * @param state the store as it is to be explained, null where it is not served
     * @param required the same for those that it requires; of any that is missing, the newest state counts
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
                store == null ? Map.of() : others(store, required, now));
    }

    private Map<StoreKey, Evidence.RequiredStore> others(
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
     * What a check would be answered, and what that rests on. Nobody was told, counted or held back by it.
     *
     * @param verdict the answer; where a rule refuses a share of the checks, to one that it lets through
     * @param rule the throttle that governs the app on the store, null for none
     * @param exemption the one that does, null for none
     */
    public record Explained(
            CheckRequest request,
            Evidence evidence,
            Verdict verdict,
            @Nullable Throttle rule,
            @Nullable Exemption exemption) {
        /** Whether some of such checks are refused by the rule, and some are not. */
        public boolean isDrawn() {
            return rule != null && rule.ratio() > 0 && rule.ratio() < 1;
        }
    }
}
