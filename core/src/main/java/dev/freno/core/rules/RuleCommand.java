package dev.freno.core.rules;

import org.jspecify.annotations.Nullable;

/**
 * A change of the rules, in the form that is replicated to all nodes. The proposing node fills in all times, so
 * applying a command needs no clock. The constructors reject invalid commands, so applying one never throws.
 */
public sealed interface RuleCommand {
    /** Returns who sent this command, and when and why. */
    RuleOrigin origin();

    /** A command that changes the rule of an app, on one store or on all stores. */
    sealed interface AppCommand extends RuleCommand {
        String app();

        @Nullable String store();

        /** Returns the monitoring alert whose rule this command changes, or null for an operator's command. */
        default @Nullable Alert alert() {
            return null;
        }

        /** Returns the store and the alert of the rule that this command changes, as one {@link RuleScope} text. */
        default @Nullable String scope() {
            return new RuleScope(store(), alert()).text();
        }
    }

    sealed interface HostCommand extends RuleCommand {
        String host();
    }

    /** A command that changes the pause of one store, or the pause of all stores. */
    sealed interface PauseCommand extends RuleCommand {
        @Nullable String store();

        /** Returns the {@linkplain Pause#key key} of the pause that this command changes. */
        default String key() {
            return Pause.keyOf(store());
        }
    }

    /**
     * Throttles an app. A null ratio or expiry keeps the value of the active rule for the same app and store. Without
     * such a rule, the ratio is 1 and the expiry is {@code defaultExpiry}.
     *
     * @param store the store that the rule is limited to; null for all stores
     * @param alert the alert that caused the throttle, which then needs a ratio of 1 and an expiry; null for an
     *     operator's command
     * @param ratio the fraction of checks to refuse, from 0 to 1; null keeps the current ratio
     * @param expiry when the rule ends; null keeps the current expiry
     * @param defaultExpiry the expiry of a new rule if {@code expiry} is null
     */
    record ThrottleApp(
            String app,
            @Nullable String store,
            @Nullable Alert alert,
            @Nullable Double ratio,
            @Nullable Expiry expiry,
            Expiry defaultExpiry,
            RuleOrigin origin)
            implements AppCommand {
        /** Creates a throttle command that an operator has sent, as opposed to a monitoring alert. */
        public ThrottleApp(
                String app,
                @Nullable String store,
                @Nullable Double ratio,
                @Nullable Expiry expiry,
                Expiry defaultExpiry,
                RuleOrigin origin) {
            this(app, store, null, ratio, expiry, defaultExpiry, origin);
        }

        public ThrottleApp {
            requireName(app);
            if (ratio != null && !(ratio >= 0 && ratio <= 1)) {
                throw new IllegalArgumentException("a ratio is within 0 to 1, not " + ratio);
            }
            if (alert != null && (ratio == null || ratio != 1 || expiry == null)) {
                throw new IllegalArgumentException("an alert holds an app wholly, and until an instant");
            }
        }

        ThrottleApp withApp(String name) {
            return new ThrottleApp(name, store, alert, ratio, expiry, defaultExpiry, origin);
        }
    }

    /** Removes the throttle for exactly this app, store and alert. Does nothing if there is no such throttle. */
    record UnthrottleApp(
            String app, @Nullable String store, @Nullable Alert alert, RuleOrigin origin) implements AppCommand {
        /** Creates an unthrottle command that an operator has sent, as opposed to a monitoring alert. */
        public UnthrottleApp(String app, @Nullable String store, RuleOrigin origin) {
            this(app, store, null, origin);
        }

        public UnthrottleApp {
            requireName(app);
        }
    }

    /**
     * Lets an app write although a store exceeds its threshold.
     *
     * @param store the store that the exemption is limited to; null for all stores
     * @param expiry when the exemption ends; it cannot be permanent
     */
    record ExemptApp(String app, @Nullable String store, Expiry expiry, RuleOrigin origin) implements AppCommand {
        public ExemptApp {
            requireName(app);
            if (expiry.isPermanent()) {
                throw new IllegalArgumentException("an exemption ends");
            }
        }
    }

    /** Removes the exemption for exactly this app and store. Does nothing if there is no such exemption. */
    record UnexemptApp(String app, @Nullable String store, RuleOrigin origin) implements AppCommand {
        public UnexemptApp {
            requireName(app);
        }
    }

    /** Sets a pause, which replaces an earlier pause of exactly the same store. */
    record PauseApps(Pause pause) implements PauseCommand {
        @Override
        public @Nullable String store() {
            return pause.store();
        }

        @Override
        public RuleOrigin origin() {
            return pause.origin();
        }
    }

    /** Ends the pause of exactly this store, or the pause of all stores. Does nothing if there is no such pause. */
    record UnpauseApps(@Nullable String store, RuleOrigin origin) implements PauseCommand {}

    /**
     * The {@code skip-host} command, which makes checks ignore a host's metrics.
     *
     * @param host a host name, or {@code host:port}
     */
    record SkipHost(String host, Expiry expiry, RuleOrigin origin) implements HostCommand {
        /** Returns the argument of the {@code forget-host} that this command carries; null for an ordinary skip. */
        public @Nullable String forgottenHost() {
            return SkippedHost.parseForgetCommand(host);
        }

        public SkipHost {
            requireName(host);
        }
    }

    /**
     * The {@code recover-host} command, which undoes {@code skip-host} for exactly this host name, so that the host's
     * metrics count again.
     */
    record RecoverHost(String host, RuleOrigin origin) implements HostCommand {
        public RecoverHost {
            requireName(host);
        }
    }

    /**
     * A cleanup command that deletes the rules that had expired when the command was sent. No check is affected,
     * because checks ignore expired rules anyway.
     */
    record DropExpired(long atMillis) implements RuleCommand {
        @Override
        public RuleOrigin origin() {
            return RuleOrigin.ofTimestampOnly(atMillis);
        }
    }

    private static void requireName(String name) {
        if (name.isEmpty()) {
            throw new IllegalArgumentException("a command needs the name of an app or a host");
        }
    }
}
