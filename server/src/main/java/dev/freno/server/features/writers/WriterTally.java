package dev.freno.server.features.writers;

import dev.freno.core.rules.AppName;
import dev.freno.core.time.Moment;
import dev.freno.server.stores.probe.ServerSession.WrittenByAccount;
import dev.freno.server.stores.report.Writers;
import dev.freno.server.stores.report.Writers.Asks;
import dev.freno.server.stores.report.Writers.Unit;
import dev.freno.server.stores.report.Writers.Writer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Makes {@link Writers} of what a primary has counted by account again and again. Only differences count, and none across a restart,
 * another server or counters that were reset.
 *
 * <p>An account is named if it has written a clear share of all ({@link #CLEAR_SHARE}), and in {@link #SEVERAL} samples both that and much ({@link
 * #MUCH}). For a transaction as large as {@link #HUGE} one sample is enough. Pure. For one thread.
 */
final class WriterTally {
    static final Duration USUAL = Duration.ofSeconds(30);
    static final Duration LONGEST = Duration.ofMinutes(5);

    /** After a failover those who write have to have had the time to ask the new leader. */
    static final Duration KNOWN = Duration.ofSeconds(30);

    /** Who has asked within this time asks. */
    static final Duration ASKS = Duration.ofMinutes(10);

    /** In a second: less makes no replica late. */
    static final Map<Unit, Double> MUCH = Map.of(Unit.BYTES, 100e3, Unit.ROWS, 100.0);

    /** One that a replica needs long for, in what is much for a second. */
    static final int HUGE = 500;

    static final double CLEAR_SHARE = 1.0 / 3;
    static final int SEVERAL = 3;

    /** A server that counts less than this part of its log is still at work on a statement of somebody, or on its own. */
    private static final double COUNTED = 0.5;

    private static final int SHOWN = 10;

    /** Accounts of the servers and of those who host them. */
    private static final Set<String> INTERNAL = Set.of(
            "",
            "system user",
            "event_scheduler",
            "mariadb.sys",
            "mysql.sys",
            "mysql.session",
            "mysql.infoschema",
            "rdsadmin",
            "rdsrepladmin",
            "cloudsqladmin",
            "cloudsqlreplica",
            "azure_superuser",
            "azuresu");

    private final Map<String, List<String>> configured;
    private final Deque<Sample> samples = new ArrayDeque<>();
    private final Map<String, Long> totals = new HashMap<>();
    private String server = "";
    private @Nullable WrittenByAccount before;
    private long beforeNanos;

    /** What was written between two questions. */
    private record Sample(long fromNanos, long toNanos, Map<String, Long> written, long log) {}

    /**
     * Who has asked this node.
     *
     * @param lastSeconds when, in seconds since 1970, by the folded names of the apps and what is before each colon; null where there are
     *     too many to tell
     * @param known for how long this node would have been asked
     */
    record Askers(@Nullable Map<String, Long> lastSeconds, Duration known) {}

    /** @param configured which apps write by an account; none for one that is known not to ask */
    WriterTally(Map<String, List<String>> configured) {
        this.configured = configured;
    }

    void add(WrittenByAccount latest, long nowNanos) {
        WrittenByAccount last = before;
        long fromNanos = beforeNanos;
        before = latest;
        beforeNanos = nowNanos;
        if (!server.equals(latest.server())) {
            server = latest.server();
            samples.clear();
            totals.clear();
            return;
        }
        if (last == null) {
            return;
        }
        Map<String, Long> written = new HashMap<>();
        for (Map.Entry<String, Long> count : latest.written().entrySet()) {
            written.put(count.getKey(), count.getValue() - last.written().getOrDefault(count.getKey(), 0L));
        }
        totals.keySet().retainAll(written.keySet());
        boolean hasFallen = written.values().removeIf(more -> more < 0);
        if (hasFallen && (latest.log() == 0 || sum(latest.written()) <= latest.log() - last.log())) {
            return; // somebody has reset them: all that is counted is new
        }
        // Otherwise PostgreSQL has thrown away the rarest of too many statements, which matters to their accounts
        // alone.
        written.keySet().removeAll(INTERNAL);
        written.values().removeIf(more -> more == 0);
        written.forEach((account, more) -> totals.merge(account, more, Long::sum));
        samples.addLast(new Sample(fromNanos, nowNanos, written, latest.log() - last.log()));
        while (nowNanos - samples.getFirst().toNanos() > LONGEST.toNanos()) {
            samples.removeFirst();
        }
    }

    /** The next question begins anew: nobody knows what was in between. */
    void pause() {
        before = null;
    }

    /**
     * Who writes.
     *
     * @param refusedNanos for how long the store has refused writes; 0 where it takes them
     */
    Writers present(Askers askers, long refusedNanos, Moment now) {
        long window = Math.min(USUAL.toNanos() + refusedNanos, LONGEST.toNanos());
        Unit unit = before == null ? Unit.BYTES : before.unit();
        double much = Objects.requireNonNull(MUCH.get(unit));
        Map<String, Long> lately = new HashMap<>();
        Map<String, Integer> times = new HashMap<>();
        long nanos = 0;
        long log = 0;
        int count = 0;
        for (Sample sample : samples) {
            if (now.nanos() - sample.fromNanos() <= window) {
                count++;
                nanos += sample.toNanos() - sample.fromNanos();
                log += sample.log();
                double clear = Math.max(
                        CLEAR_SHARE * sum(sample.written()), much * (sample.toNanos() - sample.fromNanos()) / 1e9);
                sample.written().forEach((account, more) -> {
                    lately.merge(account, more, Long::sum);
                    times.merge(account, more < clear ? 0 : more < HUGE * much ? 1 : SEVERAL, Integer::sum);
                });
            }
        }
        double seconds = Math.max(1, nanos / 1e9);
        long all = sum(lately);

        Set<String> accounts = new HashSet<>(lately.keySet());
        totals.entrySet().stream()
                .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
                .limit(SHOWN)
                .forEach(most -> accounts.add(most.getKey()));
        List<Writer> writers = accounts.stream()
                .map(account -> {
                    long own = lately.getOrDefault(account, 0L);
                    return writer(account, all == 0 ? 0 : (double) own / all, own / seconds, askers, now);
                })
                .sorted(Comparator.comparingDouble(Writer::share)
                        .thenComparingLong(Writer::total)
                        .reversed())
                .limit(SHOWN)
                .toList();
        boolean isEnough = refusedNanos > 0 && count >= SEVERAL && all >= COUNTED * log;
        Writer silent = writers.stream()
                .filter(writer -> isEnough && writer.asks() == Asks.NO)
                .filter(writer -> writer.share() >= CLEAR_SHARE)
                .filter(writer -> times.getOrDefault(writer.account(), 0) >= SEVERAL)
                .findFirst()
                .orElse(null);
        return new Writers(unit, Duration.ofNanos(nanos), writers, silent, null);
    }

    private static long sum(Map<String, Long> written) {
        return written.values().stream().mapToLong(Long::longValue).sum();
    }

    private Writer writer(String account, double share, double perSecond, Askers askers, Moment now) {
        List<String> apps = configured.getOrDefault(account, List.of(account));
        Map<String, Long> lastSeconds = askers.lastSeconds();
        long last = lastSeconds == null
                ? 0
                : apps.stream()
                        .map(AppName::folded)
                        .mapToLong(app -> lastSeconds.getOrDefault(app, 0L))
                        .max()
                        .orElse(0);
        Duration since = Duration.ofMillis(Math.max(0, now.epochMillis() - last * 1_000));
        Duration silentFor = since.compareTo(askers.known()) < 0 ? since : askers.known();
        Asks asks = apps.isEmpty()
                ? Asks.NEED_NOT
                : since.compareTo(ASKS) < 0
                        ? Asks.YES
                        : lastSeconds == null || askers.known().compareTo(KNOWN) < 0 ? Asks.UNKNOWN : Asks.NO;
        return new Writer(account, apps, share, perSecond, totals.getOrDefault(account, 0L), asks, silentFor);
    }
}
