package dev.freno.server.sources;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.store.InstanceKey;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StoreHostListTest {
    private static final long SECOND = Duration.ofSeconds(1).toNanos();
    private static final long REFRESH = 10;

    private static InstanceKey host(String name) {
        return new InstanceKey(name, 1);
    }

    /** Parses a discovery result such as {@code a b? c-}, in which a is listed, b is unconfirmed and c is removed. */
    private static DiscoveredHosts answer(String text) {
        Set<InstanceKey> hosts = new HashSet<>();
        Map<InstanceKey, String> unsure = new HashMap<>();
        Set<InstanceKey> removed = new HashSet<>();
        for (String word : text.strip().split(" ", -1)) {
            if (word.endsWith("?")) {
                unsure.put(host(word.substring(0, 1)), "SHUNNED");
            } else if (word.endsWith("-")) {
                removed.add(host(word.substring(0, 1)));
            } else if (!word.isEmpty()) {
                hosts.add(host(word));
            }
        }
        return new DiscoveredHosts(hosts, unsure, removed, Duration.ZERO, null);
    }

    /**
     * Each row is a sequence of discovery results ten seconds apart, with a reachability check every second. All hosts
     * are reachable, except the one in the second column.
     */
    @ParameterizedTest
    @CsvSource(delimiter = '|', nullValues = "-", textBlock = """
            what the source says, in turn         | who is dead | who counts after the last
            a b                                   | -           | a b
            a b ; a b?                            | -           | a b
            a b ; a                               | -           | a b
            a b ; a b? ; a b ; a b? ; a           | -           | a b
            a b ; ''                              | -           | a b
            a b ; a b-                            | -           | a
            a b ; a b? ; a b-                     | -           | a
            a b ; a b?                            | b           | a
            a b ; a                               | b           | a
            a b ; a b                             | b           | a b
            a ; a b?                              | -           | a
            a ; a c- ; a c                        | -           | a c
            a b?                                  | -           | a b
            a b?                                  | b           | a
            a b-                                  | -           | a
            a ; b ; a ; b                         | -           | a b
            a ; b ; c                             | a           | b c
            """, useHeadersInDisplayName = true)
    void sequenceOfDiscoveryResultsYieldsTheExpectedHosts(String story, @Nullable String dead, String wanted) {
        StoreHostList members = null;
        long now = 0;
        for (String said : story.replace("''", "").split(";", -1)) {
            members = StoreHostList.fromDiscoveredHosts(members, answer(said), now);
            for (int second = 0; second < REFRESH; second++) {
                now += SECOND;
                members = members.dropUnreachableHosts(host -> !host.host().equals(dead), now);
            }
        }
        assertThat(Objects.requireNonNull(members).hosts())
                .isEqualTo(answer(wanted).hosts());
    }

    private static StoreHostList repeated(String said, StoreHostList before, long fromSecond, long toSecond) {
        StoreHostList members = before;
        for (long second = fromSecond; second <= toSecond; second += REFRESH) {
            members = StoreHostList.fromDiscoveredHosts(members, answer(said), second * SECOND)
                    .dropUnreachableHosts(host -> true, second * SECOND);
        }
        return members;
    }

    @Test
    void hostUnlistedForFiveMinutesIsDropped() {
        StoreHostList both = StoreHostList.fromDiscoveredHosts(null, answer("a b"), 0);
        assertThat(repeated("a", both, 10, 300).hosts()).isEqualTo(answer("a b").hosts());
        assertThat(repeated("a", both, 10, 310).hosts()).isEqualTo(answer("a").hosts());
    }

    /** The proxy still lists the host, and may send it queries at any moment. */
    @Test
    void unconfirmedHostIsStillKeptAfterAnHour() {
        StoreHostList both = StoreHostList.fromDiscoveredHosts(null, answer("a b"), 0);
        StoreHostList later = repeated("a b?", both, 10, 3600);
        assertThat(later.hosts()).isEqualTo(answer("a b").hosts());
        assertThat(later.describeHostsMissingFromDiscovery()).isEqualTo("kept while they answer: b:1 (SHUNNED)");
        assertThat(repeated("a", later, 3610, 3900).hosts())
                .isEqualTo(answer("a b").hosts());
        assertThat(repeated("a", later, 3610, 3910).hosts())
                .isEqualTo(answer("a").hosts());
    }

    /** A host does not count as missing during the time in which host discovery was failing. */
    @Test
    void fiveMinutesForAMissingHostStartOnlyWhenDiscoveryRecovers() {
        StoreHostList both = StoreHostList.fromDiscoveredHosts(null, answer("a b"), 0);
        assertThat(repeated("a", both, 3600, 3890).hosts())
                .isEqualTo(answer("a b").hosts());
    }

    /** An overloaded server does not answer every probe in time. */
    @Test
    void unconfirmedHostSurvivesBeingBrieflyUnreachable() {
        StoreHostList both = StoreHostList.fromDiscoveredHosts(null, answer("a b"), 10 * SECOND);
        StoreHostList doubted = StoreHostList.fromDiscoveredHosts(both, answer("a b?"), 10 * SECOND);
        StoreHostList silent = doubted.dropUnreachableHosts(host -> false, 12 * SECOND);
        assertThat(silent.hosts()).isEqualTo(answer("a b").hosts());
        StoreHostList back =
                silent.dropUnreachableHosts(host -> true, 12 * SECOND).dropUnreachableHosts(host -> false, 14 * SECOND);
        assertThat(back.hosts()).isEqualTo(answer("a b").hosts());
        assertThat(back.dropUnreachableHosts(host -> false, 15 * SECOND).hosts())
                .isEqualTo(answer("a").hosts());
    }

    @Test
    void noWarningIsGivenWhileAllHostsAreListed() {
        assertThat(StoreHostList.fromDiscoveredHosts(null, answer("a"), 0).describeHostsMissingFromDiscovery())
                .isNull();
    }

    /** Returns a probe status in which hosts are reachable, and do or do not replicate from the primary. */
    private static HostProbeStatus reachableHosts(boolean follows) {
        return new HostProbeStatus() {
            @Override
            public boolean isReachable(InstanceKey host) {
                return true;
            }

            @Override
            public boolean replicatesFromPrimary(InstanceKey host) {
                return follows;
            }
        };
    }

    private static StoreHostList lookedAt(
            StoreHostList before, DiscoveredHosts said, HostProbeStatus contact, long from, long to) {
        StoreHostList members = before;
        for (long second = from; second <= to; second++) {
            members =
                    second % REFRESH == 0 ? StoreHostList.fromDiscoveredHosts(members, said, second * SECOND) : members;
            members = members.dropUnreachableHosts(contact, second * SECOND);
        }
        return members;
    }

    /**
     * Regression: while Patroni was stopped on a standby's machine, freno dropped the standby after five minutes, or
     * immediately if it restarted.
     */
    @Test
    void unlistedServerIsKeptWhileItReplicatesFromThePrimary() {
        StoreHostList both = StoreHostList.fromDiscoveredHosts(null, answer("a b"), 0);
        DiscoveredHosts said =
                answer("a").withUnlistedHosts(Set.of(), answer("b").hosts());
        StoreHostList later = lookedAt(both, said, reachableHosts(true), 1, 3600);
        assertThat(later.hosts()).isEqualTo(answer("a b").hosts());
        assertThat(later.describeHostsMissingFromDiscovery())
                .isEqualTo("kept while they answer: b:1 (not listed, but running)");
        // The standby restarts, which host discovery reports a little later than freno's probes.
        later = lookedAt(later, said, host -> host.host().equals("a"), 3601, 3620);
        assertThat(later.hosts()).isEqualTo(answer("a b").hosts());
        later = lookedAt(later, answer("a"), host -> host.host().equals("a"), 3621, 3640);
        assertThat(later.hosts()).isEqualTo(answer("a").hosts());
        later = lookedAt(later, said, reachableHosts(true), 3641, 3660);
        assertThat(later.hosts()).isEqualTo(answer("a b").hosts());
    }

    @Test
    void unlistedServerThatReplicatesElsewhereIsDroppedAfterFiveMinutes() {
        StoreHostList both = StoreHostList.fromDiscoveredHosts(null, answer("a b"), 0);
        DiscoveredHosts said =
                answer("a").withUnlistedHosts(Set.of(), answer("b").hosts());
        StoreHostList later = lookedAt(both, said, reachableHosts(false), 1, 300);
        assertThat(later.hosts()).isEqualTo(answer("a b").hosts());
        later = lookedAt(later, said, reachableHosts(false), 301, 700);
        assertThat(later.hosts()).isEqualTo(answer("a").hosts());
        later = lookedAt(later, answer("a b"), reachableHosts(false), 701, 710);
        assertThat(later.hosts()).isEqualTo(answer("a b").hosts());
    }
}
