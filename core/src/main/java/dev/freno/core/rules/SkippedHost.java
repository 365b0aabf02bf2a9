package dev.freno.core.rules;

/**
 * A rule that makes checks ignore the metrics of a host.
 *
 * @param host a host name or {@code host:port}, optionally followed by {@link #STORE_SIGN} and the name of the store
 *     that the rule is limited to. Older versions match no host with such a suffix
 */
public record SkippedHost(String host, Expiry expiry, RuleOrigin origin) implements Rule {
    public static final String STORE_SIGN = "@";

    public SkippedHost {
        if (host.isEmpty()) {
            throw new IllegalArgumentException("a skipped host needs a name");
        }
    }

    @Override
    public String key() {
        return host;
    }
}
