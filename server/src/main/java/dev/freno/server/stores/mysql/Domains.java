package dev.freno.server.stores.mysql;

import java.util.HashSet;
import java.util.Set;

/**
 * A set of MariaDB replication domains ({@code gtid_domain_id}).
 *
 * @param isRest whether the set contains all domains except the named ones
 */
record Domains(Set<String> named, boolean isRest) {
    static final Domains NONE = new Domains(Set.of(), false);

    Domains {
        named = Set.copyOf(named);
    }

    boolean contains(String domain) {
        return named.contains(domain) != isRest;
    }

    Domains rest() {
        return new Domains(named, !isRest);
    }

    /** Returns the intersection of two sets of domains. */
    Domains and(Domains other) {
        if (isRest && !other.isRest) {
            return other.and(this);
        }
        Set<String> both = new HashSet<>(named);
        if (isRest) {
            both.addAll(other.named);
        } else {
            both.removeIf(domain -> !other.contains(domain));
        }
        return new Domains(both, isRest);
    }

    /** Returns the union of two sets of domains. */
    Domains or(Domains other) {
        return rest().and(other.rest()).rest();
    }
}
