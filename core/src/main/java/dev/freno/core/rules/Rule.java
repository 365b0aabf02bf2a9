package dev.freno.core.rules;

/** A throttle, an exemption, a pause or a skipped host. A rule applies until it expires or is removed. */
public sealed interface Rule permits AppRule, Pause, SkippedHost {
    /** Returns the key that identifies this rule among the rules of its kind, in listings and in the backend. */
    String key();

    Expiry expiry();

    /** Returns who last set this rule, and when and why. */
    RuleOrigin origin();

    default boolean isActiveAt(long nowMillis) {
        return expiry().isActiveAt(nowMillis);
    }
}
