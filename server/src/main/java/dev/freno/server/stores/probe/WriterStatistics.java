package dev.freno.server.stores.probe;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The database accounts that write to a store, from the primary's statistics. For display only; it never affects
 * checks.
 *
 * @param unit the unit in which writes are counted
 * @param over the period that the shares cover: half a minute, extended during a refusal to at most five minutes
 * @param all the few accounts with the most recent writes, or else with the most writes, in descending order
 * @param silent an account that writes heavily during a refusal although none of its apps sends checks; null for none
 * @param unavailableReason why there are no statistics, and how to enable them; null if there are statistics
 */
public record WriterStatistics(
        WriteVolumeUnit unit,
        Duration over,
        List<WritingAccount> all,
        @Nullable WritingAccount silent,
        @Nullable String unavailableReason) {
    public WriterStatistics {
        all = List.copyOf(all);
    }

    public static WriterStatistics unavailable(String why) {
        return new WriterStatistics(WriteVolumeUnit.BYTES, Duration.ZERO, List.of(), null, why);
    }

    /** The unit in which a server counts each account's writes. */
    public enum WriteVolumeUnit {
        /** Bytes of binary log or WAL. */
        BYTES,
        ROWS
    }

    /** Whether the apps that use a database account send checks to freno. The names are part of the HTTP contract. */
    public enum AccountChecksFreno {
        YES,
        /** The account's apps have sent no check for ten minutes or more, or none since this node became the leader. */
        NO,
        /** The configuration declares that the account does not need to send checks. */
        NEED_NOT,
        /** This node has not been the leader for long enough to know whether the account's apps send checks. */
        UNKNOWN
    }

    /**
     * A database account that writes to the store.
     *
     * @param account the account's name on the server
     * @param apps the apps that use the account: the configured ones, or else the app with the account's name
     * @param share the account's share of all recent writes, from 0 to 1
     * @param perSecond the account's recent write rate
     * @param total the account's writes since this node started counting
     * @param silentFor for how long this node has received no check from any of the apps
     */
    public record WritingAccount(
            String account,
            List<String> apps,
            double share,
            double perSecond,
            long total,
            AccountChecksFreno asks,
            Duration silentFor) {
        public WritingAccount {
            apps = List.copyOf(apps);
        }
    }
}
