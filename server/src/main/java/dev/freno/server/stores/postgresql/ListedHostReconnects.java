package dev.freno.server.stores.postgresql;

import dev.freno.core.store.InstanceKey;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Recognizes the WAL sender of a listed standby that has lost its connection again before freno could match the two. A standby
 * whose next WAL segment has been removed does that every five seconds. Such a sender has the name and the client address of the
 * host's last sender, and exists only briefly, while the host has no other sender.
 *
 * <p>Not thread-safe.
 */
final class ListedHostReconnects {
    /** A listed host would have reported an older sender as its own. */
    private static final double MAX_AGE_SECONDS = 5;

    private final Map<InstanceKey, WalSender> lastMatchedSenders = new HashMap<>();
    private final Map<InstanceKey, WalSender> probableSenders = new HashMap<>();

    /** Records the senders of one probe, and returns the probable senders of listed hosts that have ended since the last probe. */
    List<WalSender> findEndedSenders(CascadeFinder.Cascade cascade, Set<InstanceKey> listed) {
        lastMatchedSenders.keySet().retainAll(listed);
        List<WalSender> ended = new ArrayList<>(probableSenders.values());
        probableSenders.clear();
        for (WalSender sender : cascade.senders()) {
            ended.removeIf(earlier -> earlier.id().equals(sender.id()));
            InstanceKey matchedHost = cascade.listedHosts().get(sender.id());
            if (matchedHost != null) {
                lastMatchedSenders.put(matchedHost, sender);
            } else if (sender.ageSeconds() < MAX_AGE_SECONDS) {
                lastMatchedSenders.forEach((host, last) -> {
                    if (sender.hasNameAndAddressOf(last)
                            && !cascade.listedHosts().containsValue(host)) {
                        probableSenders.putIfAbsent(host, sender);
                    }
                });
            }
        }
        return ended;
    }

    void inheritStateFrom(ListedHostReconnects before) {
        lastMatchedSenders.putAll(before.lastMatchedSenders);
        probableSenders.putAll(before.probableSenders);
    }
}
