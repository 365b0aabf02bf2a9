package dev.freno.server.group.raft;

import dev.freno.core.store.InstanceKey;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Explains why a group cannot elect or keep a leader. A likely cause is named once, and again only after a
 * minute with a steady leader. A different cause follows a minute later at the earliest.
 *
 * <p>Call it from one thread, at least once in {@link RaftTuning#renewalInterval}.
 */
final class LeadershipDiagnosis {
    private static final Duration TOO_LONG_WITHOUT_LEADER = Duration.ofSeconds(10);
    private static final int TOO_MANY_LOSSES = 3;
    private static final Duration WINDOW = Duration.ofMinutes(1);

    /** A delay below this is too short to be the cause. */
    private static final Duration HARMLESS = Duration.ofMillis(300);

    private final Duration interval;
    private final Supplier<Measurements> measure;
    private final Consumer<String> warn;
    private final Deque<Long> lossNanos = new ArrayDeque<>();

    private final Set<String> namedCauses = new HashSet<>();

    private long observedNanos;
    private long leaderSeenNanos;
    private long troubleSeenNanos;
    private long warnedNanos;
    private long longestPauseNanos;
    private boolean hasObserved;
    private boolean hadLeader;

    /**
     * What a node knows about its disk and its peers.
     *
     * @param voteWriteTime how long this node's latest write of its term and vote took
     * @param peers the other members; empty if this node is alone, or has not joined its group yet
     * @param responseTimes the response time of each peer that answers
     */
    record Measurements(Duration voteWriteTime, Set<InstanceKey> peers, Map<InstanceKey, Duration> responseTimes) {}

    /**
     * Creates the diagnosis of a node that has no leader yet.
     *
     * @param interval the longest time between two calls of {@link #observe}; any further time is a pause of this node
     */
    LeadershipDiagnosis(Duration interval, Supplier<Measurements> measure, Consumer<String> warn) {
        this.interval = interval;
        this.measure = measure;
        this.warn = warn;
    }

    /**
     * Records the group's state, and warns if the group is in trouble.
     *
     * @param isWell whether this node knows a working leader, or a planned handover is in progress
     */
    void observe(boolean isWell, long nowNanos) {
        if (!hasObserved) {
            hasObserved = true;
            observedNanos = nowNanos;
            leaderSeenNanos = nowNanos;
            troubleSeenNanos = nowNanos;
        }
        longestPauseNanos = Math.max(longestPauseNanos, nowNanos - observedNanos - interval.toNanos());
        observedNanos = nowNanos;
        if (hadLeader && !isWell) {
            lossNanos.add(nowNanos);
        }
        hadLeader = isWell;
        lossNanos.removeIf(loss -> nowNanos - loss > WINDOW.toNanos());
        if (isWell) {
            leaderSeenNanos = nowNanos;
            if (nowNanos - troubleSeenNanos > WINDOW.toNanos()) {
                namedCauses.clear();
                longestPauseNanos = 0;
            }
            return;
        }
        troubleSeenNanos = nowNanos;
        Duration withoutLeader = Duration.ofNanos(nowNanos - leaderSeenNanos);
        if (withoutLeader.compareTo(TOO_LONG_WITHOUT_LEADER) >= 0) {
            warnOnce("the group has had no leader for " + withoutLeader.toSeconds() + " s");
        } else if (lossNanos.size() >= TOO_MANY_LOSSES) {
            warnOnce("the group has been without a leader " + lossNanos.size() + " times in a minute");
        }
    }

    private void warnOnce(String symptom) {
        if (!namedCauses.isEmpty() && observedNanos - warnedNanos < WINDOW.toNanos()) {
            return;
        }
        Measurements measured = measure.get();
        // A node that has not joined yet logs what it is waiting for.
        if (!measured.peers().isEmpty()) {
            Cause cause = findCause(measured);
            if (namedCauses.add(cause.summary())) {
                warnedNanos = observedNanos;
                warn.accept(symptom + ". " + cause.summary() + cause.details());
            }
        }
    }

    private record Cause(String summary, String details) {}

    private Cause findCause(Measurements measured) {
        List<InstanceKey> silent = measured.peers().stream()
                .filter(peer -> !measured.responseTimes().containsKey(peer))
                .sorted()
                .toList();
        List<Duration> responseTimes = measured.peers().stream()
                .filter(measured.responseTimes()::containsKey)
                .map(measured.responseTimes()::get)
                .sorted()
                .toList();
        int neededPeers = (measured.peers().size() + 1) / 2;
        if (responseTimes.size() < neededPeers) {
            return new Cause("No majority answers this node", ": " + silent + " are silent. Run: freno group status");
        }
        Duration disk = measured.voteWriteTime();
        Duration peers = responseTimes.get(neededPeers - 1);
        Duration pause = Duration.ofNanos(longestPauseNanos);
        return new Cause(
                likelyCause(disk, peers, pause),
                ". This node's disk took " + disk.toMillis()
                        + " ms for its last vote, a majority answers in " + peers.toMillis()
                        + " ms, and this process stood still for up to " + pause.toMillis() + " ms");
    }

    private static String likelyCause(Duration disk, Duration peers, Duration pause) {
        // A pause of this node also delays both the sending and the receiving of a ping.
        Duration cpu = pause.compareTo(HARMLESS) < 0 ? Duration.ZERO : pause.multipliedBy(2);
        Duration longest =
                List.of(disk, peers, cpu).stream().max(Duration::compareTo).orElseThrow();
        if (longest.compareTo(HARMLESS) < 0) {
            return "The cause is probably on another node: read its log";
        }
        if (longest.equals(disk)) {
            return "The likely cause is a slow disk under RaftDataDir";
        }
        return longest.equals(cpu)
                ? "The likely cause is that this node lacks CPU"
                : "The likely cause is a slow network, or peers that lack CPU";
    }
}
