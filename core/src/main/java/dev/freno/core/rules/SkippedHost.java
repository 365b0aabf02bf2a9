package dev.freno.core.rules;

import dev.freno.core.store.InstanceKey;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A rule that makes checks ignore the metrics of a host.
 *
 * @param host a host name or {@code host:port}, optionally followed by {@link #STORE_SIGN} and the name of the store
 *     that the rule is limited to. Older versions match no host with such a suffix
 */
public record SkippedHost(String host, Expiry expiry, RuleOrigin origin) implements Rule {
    public static final String STORE_SIGN = "@";

    /**
     * Marks a {@code forget-host} command, which is stored as a rule so that every node of a group receives it. Such a
     * rule skips nothing, in any version, because the name of a store cannot contain a slash.
     */
    private static final String FORGOTTEN = "/forgotten";

    public SkippedHost {
        if (host.isEmpty()) {
            throw new IllegalArgumentException("a skipped host needs a name");
        }
    }

    @Override
    public String key() {
        return host;
    }

    /** Returns the name of the rule that carries {@code forget-host} for {@code HOST} or {@code HOST@STORE}. */
    public static String toForgetCommand(String host) {
        return host + (host.contains(STORE_SIGN) ? "" : STORE_SIGN) + FORGOTTEN;
    }

    /** Returns the argument of {@code forget-host} that a rule of this name carries; null for an ordinary skip. */
    public static @Nullable String parseForgetCommand(String name) {
        return name.endsWith(FORGOTTEN)
                ? name.substring(0, name.length() - FORGOTTEN.length()).replaceFirst(STORE_SIGN + "$", "")
                : null;
    }

    public boolean isForgetCommand() {
        return host.endsWith(FORGOTTEN);
    }

    /** Returns whether this rule carries a {@code forget-host} that names a host of a store. */
    public boolean forgetsHost(InstanceKey other, String store) {
        String named = parseForgetCommand(host);
        return Stream.of(other.host(), other.toString())
                .anyMatch(name -> name.equalsIgnoreCase(named) || (name + STORE_SIGN + store).equalsIgnoreCase(named));
    }
}
