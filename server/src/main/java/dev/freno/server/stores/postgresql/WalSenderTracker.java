package dev.freno.server.stores.postgresql;

import dev.freno.core.store.InstanceKey;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Counts the standbys behind the rows of {@code pg_stat_replication} that have one name, so that freno notices if one
 * of them disconnects. Standbys share a name if they have no {@code cluster_name} and connect from one address.
 *
 * <p>Counting rows is not enough: after a network failure, a standby has a new WAL sender while its old one remains for
 * up to {@code wal_sender_timeout}. The old sender never gets another reply. So a sender counts only if its standby has
 * replied since the newest sender of that name appeared.
 *
 * <p>Not thread-safe.
 */
final class WalSenderTracker {
    private Map<String, SenderActivity> byPid = Map.of();

    /** One row of {@code pg_stat_replication}. */
    record WalSender(InstanceKey name, String pid, String replyTime) {}

    private record SenderActivity(WalSender sender, long appearedNanos, long repliedNanos) {}

    /** Returns, for each standby name in {@code pg_stat_replication}, how many standbys are known to be connected. */
    Map<InstanceKey, Long> countStandbys(List<WalSender> senders, long probedNanos) {
        Map<String, SenderActivity> latest = new HashMap<>();
        Map<InstanceKey, Long> newestNanos = new HashMap<>();
        for (WalSender sender : senders) {
            SenderActivity earlier = byPid.get(sender.pid());
            SenderActivity activity = earlier != null && earlier.sender().equals(sender)
                    ? earlier
                    : new SenderActivity(sender, earlier == null ? probedNanos : earlier.appearedNanos(), probedNanos);
            latest.put(sender.pid(), activity);
            newestNanos.merge(sender.name(), activity.appearedNanos(), Math::max);
        }
        byPid = latest;
        return latest.values().stream()
                .filter(activity -> activity.repliedNanos()
                        >= newestNanos.getOrDefault(activity.sender().name(), probedNanos))
                .collect(Collectors.groupingBy(activity -> activity.sender().name(), Collectors.counting()));
    }

    /**
     * Copies the recorded state of the WAL senders ({@code pg_stat_replication}) from before a configuration reload.
     */
    void inheritStateFrom(WalSenderTracker before) {
        byPid = before.byPid;
    }
}
