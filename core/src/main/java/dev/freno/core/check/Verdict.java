package dev.freno.core.check;

import dev.freno.core.rules.Exemption;
import dev.freno.core.rules.Throttle;
import dev.freno.core.store.StoreKey;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The answer to a check. */
public sealed interface Verdict {
    Reason reason();

    /** Whether this means "write". Nothing else does. */
    default boolean allows() {
        return reason() == Reason.OK;
    }

    /** Whether the store itself exceeds a threshold, or is about to: also where the app may write all the same. */
    default boolean isBehind() {
        return false;
    }

    /** What was answered about the stores that this one requires, in their order. */
    default List<Dependency> dependencies() {
        return List.of();
    }

    /** What a check of a required store is answered. */
    record Dependency(StoreKey store, Verdict verdict) {}

    /**
     * All required stores.
     *
     * @param blocker the first that refuses, if the store itself does not; null else
     */
    record Required(List<Dependency> stores, @Nullable Dependency blocker) {}

    /**
     * An answer that comes from the store's metrics.
     *
     * @param reason that of the decisive finding; {@code SHARE_DOMAIN} where the store is fine here, and another leader of
     *     the share domain finds it unhealthy; that of a required store where only such a one refuses
     * @param decisive the finding that decided: the first that fails, or the worst relative to its threshold
     * @param lag the finding that an answer with status 200 reports as its value: the replication lag, because clients
     *     of the original freno read that value as seconds. The decisive finding if the store's lag has no value
     * @param findings one for each metric of the store, in their order
     * @param required what the stores that it requires were found to be; null where it requires none
     */
    record Measured(
            Reason reason,
            Finding decisive,
            Finding lag,
            List<Finding> findings,
            @Nullable Required required) implements Verdict {
        /** Of a store that requires no other. */
        public Measured(Reason reason, Finding decisive, List<Finding> findings) {
            this(reason, decisive, decisive, findings, null);
        }

        /** Returns the same verdict without those of the required stores. */
        public Measured withoutDependencies() {
            return new Measured(reason, decisive, lag, findings, null);
        }

        /** The same, but that others count as well. */
        Measured requiring(Required others) {
            Dependency refuses = others.blocker();
            return new Measured(refuses == null ? reason : refuses.verdict().reason(), decisive, lag, findings, others);
        }

        @Override
        public boolean isBehind() {
            return decisive.reason() == Reason.THRESHOLD_EXCEEDED || decisive.reason() == Reason.THRESHOLD_AHEAD;
        }

        @Override
        public List<Dependency> dependencies() {
            return required == null ? List.of() : required.stores();
        }

        /** The store that refuses by itself, where it is not the requested one; null else. */
        public @Nullable Dependency blocker() {
            Dependency first = required == null ? null : required.blocker();
            Dependency next = first != null && first.verdict() instanceof Measured measured ? measured.blocker() : null;
            return next == null ? first : next;
        }

        /** Whether each of the store's metrics has a value, and thereby a load. */
        public boolean hasLoad() {
            return decisive.reason().hasValue();
        }

        /**
         * How near the store, or one that it requires, is to its thresholds, by the metric that is nearest, of those for which it helps
         * to write more slowly.
         */
        public double load() {
            double highest = 0;
            for (Finding finding : findings) {
                highest = Math.max(highest, Finding.shown(finding.pace()));
            }
            for (Dependency other : dependencies()) {
                highest = Math.max(highest, other.verdict() instanceof Measured measured ? measured.load() : 0);
            }
            return highest;
        }
    }

    /**
     * The store is behind, and the app may write all the same.
     *
     * @param rule the exemption
     * @param refusal what would be answered without it
     */
    record Exempt(Exemption rule, Measured refusal) implements Verdict {
        @Override
        public Reason reason() {
            return Reason.EXEMPT;
        }

        @Override
        public boolean allows() {
            return true;
        }

        @Override
        public boolean isBehind() {
            return refusal.isBehind();
        }

        @Override
        public List<Dependency> dependencies() {
            return refusal.dependencies();
        }
    }

    /**
     * A rule refuses the app.
     *
     * @param rule the rule
     * @param threshold the threshold that a read check brought, else 0
     */
    record AppDenied(Throttle rule, double threshold) implements Verdict {
        @Override
        public Reason reason() {
            return Reason.APP_DENIED;
        }
    }

    /**
     * A low-priority check of a store that is refusing normal ones.
     *
     * @param threshold the threshold that a read check brought, else 0
     */
    record LowPriorityDenied(double threshold) implements Verdict {
        @Override
        public Reason reason() {
            return Reason.LOW_PRIORITY;
        }
    }

    /**
     * The store, or its type, is not configured.
     *
     * @param threshold the threshold that a read check brought, else 0; 0 where not even the type is known
     * @param excused whether the request asked for "write" in this case
     * @param typeKnown whether stores of its type can exist
     */
    record UnknownStore(double threshold, boolean excused, boolean typeKnown) implements Verdict {
        /** Of a type that can exist. */
        public UnknownStore(double threshold, boolean excused) {
            this(threshold, excused, true);
        }

        @Override
        public Reason reason() {
            return Reason.NO_SUCH_STORE;
        }

        @Override
        public boolean allows() {
            return excused;
        }
    }

    /** The request names no app. */
    record NoApp() implements Verdict {
        @Override
        public Reason reason() {
            return Reason.NO_APP;
        }
    }

    /** This node may not answer for its group, and knows nobody who may. */
    record NoLeader() implements Verdict {
        @Override
        public Reason reason() {
            return Reason.NO_LEADER;
        }
    }
}
