package dev.freno.core.check;

import dev.freno.core.rules.Exemption;
import dev.freno.core.rules.Pause;
import dev.freno.core.rules.Throttle;
import dev.freno.core.store.StoreKey;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The decision on a check: whether the app may write, and why. */
public sealed interface CheckVerdict {
    CheckReason reason();

    /** Returns whether the app may go ahead. Callers must use this method instead of interpreting the reason. */
    default boolean isAllowed() {
        return reason() == CheckReason.OK;
    }

    /** Returns whether the store exceeds a threshold or is about to, even if the app is exempt. */
    default boolean exceedsThreshold() {
        return false;
    }

    /** Returns whether {@code Foresight} or the capacity refuses the check. Neither refuses a request for a turn. */
    default boolean refusesOnlyPlainChecks() {
        return false;
    }

    /** Returns whether a replica's next position, or the next count of sessions, may disprove the refusal. */
    default boolean isRefusedByGuess() {
        return false;
    }

    /** Returns the verdicts on the checked store's dependencies ({@code RequiredClusters}), in the configured order. */
    default List<RequiredStoreVerdict> requiredStoreVerdicts() {
        return List.of();
    }

    /** The verdict on one dependency of the checked store, that is, a store listed in {@code RequiredClusters}. */
    record RequiredStoreVerdict(StoreKey store, CheckVerdict verdict) {}

    /**
     * The verdicts of all stores that the checked store requires.
     *
     * @param blockingRequiredStore the first required store that refuses; null if none refuses, or if the checked store itself
     *     refuses
     */
    record RequiredStoreVerdicts(
            List<RequiredStoreVerdict> stores, @Nullable RequiredStoreVerdict blockingRequiredStore) {}

    /**
     * A verdict that is based on the store's metrics.
     *
     * @param reason the reason of the decisive finding; {@code SHARE_DOMAIN} if the store is healthy here but another
     *     leader of the share domain reports it as unhealthy; the reason of a required store if only that store refuses
     * @param decisive the finding that decided: the first that fails, or the worst relative to its threshold
     * @param lag the finding that an answer with status 200 reports as its value: the replication lag, because clients
     *     of the original freno read that value as seconds. The decisive finding if the store's lag has no value
     * @param findings one finding for each metric of the store, in the configured order
     * @param required the verdicts of the required stores; null if the store requires none
     */
    record MetricsVerdict(
            CheckReason reason,
            MetricCheckResult decisive,
            MetricCheckResult lag,
            List<MetricCheckResult> findings,
            @Nullable RequiredStoreVerdicts required)
            implements CheckVerdict {
        /** Creates a metric-based verdict for a store that depends on no other store. */
        public MetricsVerdict(CheckReason reason, MetricCheckResult decisive, List<MetricCheckResult> findings) {
            this(reason, decisive, decisive, findings, null);
        }

        /**
         * Returns a copy of this verdict that covers only the checked store, and not the other stores that it requires.
         */
        public MetricsVerdict withoutRequiredStores() {
            return new MetricsVerdict(reason, decisive, lag, findings, null);
        }

        /**
         * Returns a copy with the verdicts of the other stores that the checked store requires. If one of those stores
         * refuses the check, the copy has that store's reason.
         */
        MetricsVerdict withRequiredStores(RequiredStoreVerdicts others) {
            RequiredStoreVerdict blocking = others.blockingRequiredStore();
            return new MetricsVerdict(
                    blocking == null ? reason : blocking.verdict().reason(), decisive, lag, findings, others);
        }

        @Override
        public boolean exceedsThreshold() {
            return decisive.reason() == CheckReason.THRESHOLD_EXCEEDED
                    || decisive.reason() == CheckReason.THRESHOLD_AHEAD;
        }

        @Override
        public boolean isRefusedByGuess() {
            RequiredStoreVerdict blocker = blockingRequiredStore();
            return blocker == null ? decisive.isGuess() : blocker.verdict().isRefusedByGuess();
        }

        @Override
        public boolean refusesOnlyPlainChecks() {
            RequiredStoreVerdict blocker = blockingRequiredStore();
            return blocker == null
                    ? reason == CheckReason.THRESHOLD_AHEAD || decisive.isAboutCapacity()
                    : blocker.verdict().refusesOnlyPlainChecks();
        }

        @Override
        public List<RequiredStoreVerdict> requiredStoreVerdicts() {
            return required == null ? List.of() : required.stores();
        }

        /**
         * Returns the dependency that caused the refusal: if store A lists B in {@code RequiredClusters} and B lags, a
         * check of A returns B. Returns null if no dependency caused a refusal.
         */
        public @Nullable RequiredStoreVerdict blockingRequiredStore() {
            RequiredStoreVerdict first = required == null ? null : required.blockingRequiredStore();
            RequiredStoreVerdict next = first != null && first.verdict() instanceof MetricsVerdict measured
                    ? measured.blockingRequiredStore()
                    : null;
            return next == null ? first : next;
        }

        /**
         * Returns whether the metric that decided the check has a measured value, so that the answer can include a load
         * (the value divided by the threshold).
         */
        public boolean hasMeasuredValue() {
            return decisive.reason().hasMeasuredValue();
        }

        /**
         * Returns the load by which jobs adjust their write rate: the highest {@link MetricCheckResult#pace} of any metric
         * of this store or of the stores in its {@code RequiredClusters}.
         */
        public double highestLoadRatio() {
            double highest = 0;
            for (MetricCheckResult finding : findings) {
                highest = Math.max(highest, MetricCheckResult.roundLoadRatioUp(finding.pace()));
            }
            for (RequiredStoreVerdict other : requiredStoreVerdicts()) {
                highest = Math.max(
                        highest, other.verdict() instanceof MetricsVerdict measured ? measured.highestLoadRatio() : 0);
            }
            return highest;
        }

        /** Returns whether the load is so high that a client without a turn pauses between its chunks. */
        public boolean slowsJobsDown() {
            return highestLoadRatio() > Decision.FULL_SPEED_LOAD;
        }
    }

    /**
     * A verdict that allows an exempt app to write although the store's metrics refuse other apps.
     *
     * @param rule the exemption
     * @param refusal the verdict that the app would get without the exemption
     */
    record Exempt(Exemption rule, MetricsVerdict refusal) implements CheckVerdict {
        @Override
        public CheckReason reason() {
            return CheckReason.EXEMPT;
        }

        @Override
        public boolean isAllowed() {
            return true;
        }

        @Override
        public boolean exceedsThreshold() {
            return refusal.exceedsThreshold();
        }

        @Override
        public List<RequiredStoreVerdict> requiredStoreVerdicts() {
            return refusal.requiredStoreVerdicts();
        }
    }

    /**
     * A refusal by a throttle rule for the app.
     *
     * @param threshold the threshold of a read check; 0 for a write check
     */
    record AppDenied(Throttle rule, double threshold) implements CheckVerdict {
        @Override
        public CheckReason reason() {
            return CheckReason.APP_DENIED;
        }
    }

    /** A refusal by a pause. It has the reason of a throttle, so that clients of all versions treat both alike. */
    record Paused(Pause rule) implements CheckVerdict {
        @Override
        public CheckReason reason() {
            return CheckReason.APP_DENIED;
        }
    }

    /**
     * The refusal of a low-priority check while the store is refusing checks of normal priority.
     *
     * @param threshold the threshold of a read check; 0 for a write check
     */
    record LowPriorityDenied(double threshold) implements CheckVerdict {
        @Override
        public CheckReason reason() {
            return CheckReason.LOW_PRIORITY;
        }
    }

    /**
     * The verdict for a store that is not configured, or whose type is not supported.
     *
     * @param threshold the threshold of a read check; 0 for a write check or an unsupported type
     * @param allowedIfUnknown whether the request asked to be allowed if the store does not exist
     * @param typeKnown whether freno supports the store's type
     * @param suggestedStore the only store that has the requested name, with another type; null if there is none
     */
    record UnknownStore(
            double threshold,
            boolean allowedIfUnknown,
            boolean typeKnown,
            @Nullable StoreKey suggestedStore) implements CheckVerdict {
        /** Creates a verdict that suggests no other store. */
        public UnknownStore(double threshold, boolean allowedIfUnknown, boolean typeKnown) {
            this(threshold, allowedIfUnknown, typeKnown, null);
        }

        /** Returns this verdict with the store that the client has probably meant. */
        public UnknownStore withSuggestedStore(@Nullable StoreKey store) {
            return new UnknownStore(threshold, allowedIfUnknown, typeKnown, store);
        }

        /** Creates the verdict for an unconfigured store of a supported type. */
        public UnknownStore(double threshold, boolean allowedIfUnknown) {
            this(threshold, allowedIfUnknown, true);
        }

        @Override
        public CheckReason reason() {
            return CheckReason.NO_SUCH_STORE;
        }

        @Override
        public boolean isAllowed() {
            return allowedIfUnknown;
        }
    }

    /** The refusal of a check that names no app. */
    record MissingAppName() implements CheckVerdict {
        @Override
        public CheckReason reason() {
            return CheckReason.NO_APP;
        }
    }

    /** The refusal of a check because this node is not the leader, and cannot get an answer from a leader. */
    record NoLeader() implements CheckVerdict {
        @Override
        public CheckReason reason() {
            return CheckReason.NO_LEADER;
        }
    }
}
