package dev.freno.server.stores.mysql;

import java.util.HashSet;
import java.util.Set;

/**
 * A set of MariaDB replication domains ({@code gtid_domain_id}).
 *
 * @param isRest whether the set contains all domains except the named ones
 */
record GtidDomains(Set<String> named, boolean isRest) {
    static final GtidDomains NONE = new GtidDomains(Set.of(), false);

    GtidDomains {
        named = Set.copyOf(named);
    }

    boolean contains(String domain) {
        return named.contains(domain) != isRest;
    }

    GtidDomains rest() {
        return new GtidDomains(named, !isRest);
    }

    /** Returns the intersection of two sets of domains. */
    GtidDomains and(GtidDomains other) {
        if (isRest && !other.isRest) {
            return other.and(this);
        }
        Set<String> both = new HashSet<>(named);
        if (isRest) {
            both.addAll(other.named);
        } else {
            both.removeIf(domain -> !other.contains(domain));
        }
        return new GtidDomains(both, isRest);
    }

    /** Returns the union of two sets of domains. */
    GtidDomains or(GtidDomains other) {
        return rest().and(other.rest()).rest();
    }
}
