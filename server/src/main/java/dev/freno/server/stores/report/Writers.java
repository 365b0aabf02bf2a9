package dev.freno.server.stores.report;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Who writes to a store, as its primary counts it by account. For people: nothing is ever decided by it.
 *
 * @param unit what is counted
 * @param over the time that the shares are of: half a minute, and while the store refuses writes all since half a minute before that,
 *     up to five minutes
 * @param all those who have written lately, or else most, the first ones first; a few
 * @param silent the one to name while the store refuses writes: it writes much, and no app of it asks; null for nobody
 * @param unknown why nothing is known, and what would change that; null where something is
 */
public record Writers(
        Unit unit,
        Duration over,
        List<Writer> all,
        @Nullable Writer silent,
        @Nullable String unknown) {
    public Writers {
        all = List.copyOf(all);
    }

    public static Writers unknown(String why) {
        return new Writers(Unit.BYTES, Duration.ZERO, List.of(), null, why);
    }

    /** What a server counts for each account. */
    public enum Unit {
        /** Of the log that replicas get. */
        BYTES,
        ROWS
    }

    /** Whether somebody asks freno who writes by an account. The names are part of the HTTP contract. */
    public enum Asks {
        YES,
        /** Not for ten minutes or more, or not since this node began to lead. */
        NO,
        /** The configuration knows that it does not. */
        NEED_NOT,
        /** This node leads for too short a time to tell. */
        UNKNOWN
    }

    /**
     * An account that writes.
     *
     * @param account its name on the server
     * @param apps that write by it: those that are configured, or the one of its name
     * @param share of all that accounts have written lately, 0 to 1
     * @param perSecond how much it has written lately
     * @param total how much since this node has been counting
     * @param silentFor for how long none of the apps has asked, as far as this node knows
     */
    public record Writer(
            String account,
            List<String> apps,
            double share,
            double perSecond,
            long total,
            Asks asks,
            Duration silentFor) {
        public Writer {
            apps = List.copyOf(apps);
        }
    }
}
