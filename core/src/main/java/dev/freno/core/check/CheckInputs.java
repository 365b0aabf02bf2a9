package dev.freno.core.check;

import dev.freno.core.rules.Rules;
import dev.freno.core.store.StoreKey;
import dev.freno.core.time.Moment;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of everything that the decision of a check depends on.
 *
 * @param leading whether this node is the leader of its group, and so may decide checks
 * @param storeTypeKnown whether freno supports the requested store type
 * @param store the state of the requested store; null if it is not configured
 * @param lowPriorityMarked whether the store has recently refused a check of normal priority
 * @param shareDomainHealthy whether the other leaders of the share domain report this store as healthy; true without a
 *     share domain
 * @param requiredStores the stores that the requested store requires, directly or indirectly; a store that is not being served
 *     is missing
 */
public record CheckInputs(
        boolean leading,
        boolean storeTypeKnown,
        @Nullable StoreState store,
        boolean lowPriorityMarked,
        boolean shareDomainHealthy,
        Rules rules,
        Moment now,
        Map<StoreKey, RequiredStore> requiredStores) {
    /** The state of a second store that the checked store requires: a check passes only if both stores are healthy. */
    public record RequiredStore(StoreState store, boolean lowPriorityMarked, boolean shareDomainHealthy) {}

    /** Creates the inputs of a check for a store that depends on no other store. */
    public CheckInputs(
            boolean leading,
            boolean storeTypeKnown,
            @Nullable StoreState store,
            boolean lowPriorityMarked,
            boolean shareDomainHealthy,
            Rules rules,
            Moment now) {
        this(leading, storeTypeKnown, store, lowPriorityMarked, shareDomainHealthy, rules, now, Map.of());
    }

    /**
     * Returns the same check inputs for one of the stores that the checked store requires, so that this store can be
     * decided too.
     */
    CheckInputs forStore(RequiredStore other) {
        return new CheckInputs(
                leading,
                storeTypeKnown,
                other.store,
                other.lowPriorityMarked,
                other.shareDomainHealthy,
                rules,
                now,
                requiredStores);
    }
}
