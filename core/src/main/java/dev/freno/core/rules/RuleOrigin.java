package dev.freno.core.rules;

import org.jspecify.annotations.Nullable;

/**
 * Who sent a command, from where, when and why. A rule keeps the origin of the latest command that set it, so that an
 * operator can still trace the rule a year later.
 *
 * @param who the authenticated user; null if freno requires no login
 * @param from the client's address, as seen by the receiving node or reported by a proxy; null if unknown
 * @param atMillis the wall-clock time of the node that received the command
 * @param reason the reason that the sender gave; null if none was given
 */
public record RuleOrigin(
        @Nullable String who,
        @Nullable String from,
        long atMillis,
        @Nullable String reason) {
    /** The maximum length of a user name, in characters. */
    public static final int MAX_WHO = 128;

    /** The maximum length of a client address, in characters. */
    public static final int MAX_FROM = 64;

    /** The maximum length of the reason given for a command, in characters. */
    public static final int MAX_REASON = 200;

    /** The origin of a rule that was stored by an older version, which recorded no origins. */
    public static final RuleOrigin UNKNOWN = ofTimestampOnly(0);

    public RuleOrigin {
        requireMaxLength("user", who, MAX_WHO);
        requireMaxLength("address", from, MAX_FROM);
        requireMaxLength("reason", reason, MAX_REASON);
    }

    /** Returns an origin that records only a time, without a user, address or reason. */
    public static RuleOrigin ofTimestampOnly(long atMillis) {
        return new RuleOrigin(null, null, atMillis, null);
    }

    private static void requireMaxLength(String field, @Nullable String text, int maxLength) {
        if (text != null && text.length() > maxLength && text.codePointCount(0, text.length()) > maxLength) {
            throw new IllegalArgumentException(
                    "the " + field + " of a command has more than " + maxLength + " characters");
        }
    }
}
