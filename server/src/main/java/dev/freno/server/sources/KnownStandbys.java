package dev.freno.server.sources;

import dev.freno.core.store.InstanceKey;
import java.util.Set;

/**
 * The standbys that a PostgreSQL primary has reported. {@code pg_stat_replication} lists only connected standbys, so
 * these must outlast a restart of freno.
 *
 * @param systemIdAndTimeline the primary's system identifier and timeline, separated by a slash; empty at first
 * @param names the names of the standbys in checks, such as {@code standby.db2}
 * @param usedSlots the physical replication slots that freno has seen in use. Any other inactive physical slot is
 *     evidence of a standby that freno has never seen
 */
public record KnownStandbys(String systemIdAndTimeline, Set<InstanceKey> names, Set<String> usedSlots) {
    public static final KnownStandbys NONE = new KnownStandbys("", Set.of(), Set.of());

    public KnownStandbys {
        names = Set.copyOf(names);
        usedSlots = Set.copyOf(usedSlots);
    }

    public KnownStandbys withNames(Set<InstanceKey> latest) {
        return new KnownStandbys(systemIdAndTimeline, latest, usedSlots);
    }
}
