package dev.freno.server.group.raft;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.group.raft.disk.RaftDataDirectory;
import dev.freno.server.group.raft.members.MemberInfoCache;
import dev.freno.server.group.raft.ratis.RaftPeerClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Periodically looks for three problems of a raft node: clock skew against other nodes, a running group that does not
 * count this node as a member, and a full disk. Each warning is logged once, when the problem begins.
 *
 * <p>Thread-safe and non-blocking.
 */
final class GroupWarnings {
    static final Duration REFRESH_INTERVAL = Duration.ofSeconds(2);

    /** The largest clock difference between two nodes that does not cause a warning. */
    private static final Duration MAX_CLOCK_SKEW = Duration.ofSeconds(1);

    private static final Logger LOG = LoggerFactory.getLogger(GroupWarnings.class);

    private final MemberInfoCache members;
    private final RaftDataDirectory directory;
    private final AtomicBoolean isRefreshing = new AtomicBoolean();
    private volatile List<String> warnings = List.of();

    GroupWarnings(MemberInfoCache members, RaftDataDirectory directory) {
        this.members = members;
        this.directory = directory;
    }

    /**
     * Returns the warnings about clock skew, membership and disk space from the last refresh, as sentences without a
     * final period.
     */
    List<String> currentWarnings() {
        return warnings;
    }

    /**
     * Refreshes the warnings on a separate thread, because reading the free disk space blocks if the disk hangs. Does
     * nothing if a refresh is already running.
     */
    void refreshInBackground() {
        if (isRefreshing.compareAndSet(false, true)) {
            RaftPeerClient.THREADS
                    .newThread(() -> {
                        try {
                            refreshWarnings();
                        } finally {
                            isRefreshing.set(false);
                        }
                    })
                    .start();
        }
    }

    private void refreshWarnings() {
        List<String> found = new ArrayList<>();
        members.peerInfo().forEach((member, about) -> {
            Duration ahead = about.clockAhead();
            if (ahead != null && ahead.abs().compareTo(MAX_CLOCK_SKEW) > 0) {
                found.add("The clock of " + member + " is " + ahead.abs().toSeconds() + " s "
                        + (ahead.isNegative() ? "behind" : "ahead of") + " this node's: rules may expire too"
                        + " early or too late");
            }
        });
        Set<InstanceKey> others = members.findRaftGroupExcludingThisNode();
        if (others != null) {
            found.add("The group " + others + " does not count this node as a member. "
                    + (directory.isNodeJoining()
                            ? "If that lasts, run 'freno group add'"
                            : "If it was removed, stop it, and empty its data directory before it is added again"));
        }
        String disk = directory.diskSpaceWarning();
        if (disk != null) {
            found.add(disk);
        }
        Set<String> before =
                warnings.stream().map(GroupWarnings::stripNumbersFromWarning).collect(Collectors.toSet());
        found.stream()
                .filter(warning -> !before.contains(stripNumbersFromWarning(warning)))
                .forEach(LOG::warn);
        warnings = List.copyOf(found);
    }

    private static String stripNumbersFromWarning(String warning) {
        return warning.replaceAll(" [0-9]+ ", " ");
    }
}
