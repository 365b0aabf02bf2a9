package dev.freno.core.check;

import dev.freno.core.rules.AppName;
import dev.freno.core.rules.Exemption;
import dev.freno.core.rules.Pause;
import dev.freno.core.rules.Rules;
import dev.freno.core.rules.Throttle;
import org.jspecify.annotations.Nullable;

/**
 * A check: the request of an app for permission to write to a store now. The four check routes differ in two
 * properties: whether the request brings its own threshold (a read check), and whether an unconfigured store is
 * allowed.
 *
 * @param app the name of the app; a check with an empty name is always refused
 * @param foldedApp the app's name as normalized by {@link AppName#normalize} for rule lookups, computed once per request
 * @param requestedStoreName the store name that the client sent. It differs from {@code storeName} if the fallback store
 *     answers; rules for either name apply
 * @param isRead whether this is a read check
 * @param threshold replaces the threshold of the store's first metric; finite and 0 or more. Null for a write check,
 *     and for the read check of a required store
 * @param allowsUnknownStore whether the check is allowed if the store is not configured
 * @param lowPriority whether the check is refused while the store is refusing checks of normal priority
 */
public record CheckRequest(
        String app,
        String foldedApp,
        String storeType,
        String storeName,
        String requestedStoreName,
        boolean isRead,
        @Nullable Double threshold,
        boolean allowsUnknownStore,
        boolean lowPriority,
        CheckOrigin origin) {

    public enum CheckOrigin {
        /** The check was sent by an app over the network. */
        CLIENT,
        /** A client's request for a turn. The turns follow the backlog and the capacity themselves, so neither refuses it. */
        WORKER,
        /** A request for a turn in a store whose turns follow only a capacity, so that {@code Foresight} can refuse it. */
        WORKER_UNDER_FORESIGHT,
        /** freno asks how a client would be answered, apart from the normal pacing by {@code Foresight} and the capacity. */
        STORE_HEALTH,
        /**
         * The check was made by freno itself, not by an app. The answer depends only on the store's metrics, and
         * ignores throttle rules, priorities and other freno groups.
         */
        INTERNAL
    }

    public CheckRequest {
        if (threshold != null && (!Double.isFinite(threshold) || threshold < 0)) {
            throw new IllegalArgumentException("a threshold is finite and 0 or more, not " + threshold);
        }
    }

    public CheckRequest(
            String app,
            String storeType,
            String storeName,
            @Nullable Double threshold,
            boolean allowsUnknownStore,
            boolean lowPriority,
            CheckOrigin origin) {
        this(
                app,
                AppName.normalize(app),
                storeType,
                storeName,
                storeName,
                threshold != null,
                threshold,
                allowsUnknownStore,
                lowPriority,
                origin);
    }

    public static CheckRequest forWriteCheck(String app, String storeType, String storeName) {
        return new CheckRequest(app, storeType, storeName, null, false, false, CheckOrigin.CLIENT);
    }

    public CheckRequest withOrigin(CheckOrigin other) {
        return new CheckRequest(
                app,
                foldedApp,
                storeType,
                storeName,
                requestedStoreName,
                isRead,
                threshold,
                allowsUnknownStore,
                lowPriority,
                other);
    }

    /**
     * Returns a copy of this check for another store of the same type, such as a store that the checked store requires.
     * The copy has no threshold, so the other store's configured thresholds apply.
     */
    public CheckRequest forStore(String otherStore) {
        return new CheckRequest(
                app,
                foldedApp,
                storeType,
                otherStore,
                otherStore,
                isRead,
                null,
                allowsUnknownStore,
                lowPriority,
                origin);
    }

    /**
     * Returns a copy of this check that is addressed to the fallback store. If an app checks {@code mysql/shard7} and
     * no such store is configured, the fallback store's metrics decide, but a throttle on {@code shard7} applies too.
     */
    public CheckRequest forFallbackStore(String fallback) {
        return new CheckRequest(
                app,
                foldedApp,
                storeType,
                fallback,
                requestedStoreName,
                isRead,
                threshold,
                allowsUnknownStore,
                lowPriority,
                origin);
    }

    /**
     * Returns the active throttle rule for this check, or null. For the app {@code batch:archive}, the rules of
     * {@code batch:archive}, {@code batch} and {@code all} are tried in that order.
     */
    public @Nullable Throttle findThrottle(Rules rules, long nowMillis) {
        return rules.findThrottle(foldedApp, storeName, requestedStoreName, nowMillis);
    }

    /** Returns the active exemption for this check's app and store, or null if there is none. */
    public @Nullable Exemption findExemption(Rules rules, long nowMillis) {
        return rules.findExemption(foldedApp, storeName, requestedStoreName, nowMillis);
    }

    /** Returns the active pause that holds this check, or null. Read checks are never paused. */
    public @Nullable Pause findPause(Rules rules, long nowMillis) {
        return isRead ? null : rules.findPause(foldedApp, storeName, requestedStoreName, nowMillis);
    }
}
