package dev.freno.server.stores.mysql;

import java.util.HashSet;
import java.util.Set;

/**
 * A set of MariaDB replication domains ({@code gtid_domain_id}).
 *
 * @param isComplement whether the set contains all domains except the named ones
 */
record GtidDomains(Set<String> named, boolean isComplement) {
    static final GtidDomains NONE = new GtidDomains(Set.of(), false);

    GtidDomains {
        named = Set.copyOf(named);
    }

    boolean contains(String domain) {
        return named.contains(domain) != isComplement;
    }

    GtidDomains complement() {
        return new GtidDomains(named, !isComplement);
    }

    /** Returns the intersection of two sets of domains. */
    GtidDomains intersect(GtidDomains other) {
        if (isComplement && !other.isComplement) {
            return other.intersect(this);
        }
        Set<String> both = new HashSet<>(named);
        if (isComplement) {
            both.addAll(other.named);
        } else {
            both.removeIf(domain -> !other.contains(domain));
        }
        return new GtidDomains(both, isComplement);
    }

    /** Returns the union of two sets of domains. */
    GtidDomains union(GtidDomains other) {
        return complement().intersect(other.complement()).complement();
    }
}
