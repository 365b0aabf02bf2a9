package dev.freno.server.features.writers;

import dev.freno.core.rules.AppName;
import dev.freno.core.time.Moment;
import dev.freno.server.stores.probe.DatabaseSession.WritesByAccount;
import dev.freno.server.stores.probe.WriterStatistics;
import dev.freno.server.stores.probe.WriterStatistics.AccountChecksFreno;
import dev.freno.server.stores.probe.WriterStatistics.WriteVolumeUnit;
import dev.freno.server.stores.probe.WriterStatistics.WritingAccount;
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
 * Computes each database account's share of the writes from successive readings of the primary's per-account counters.
 * The difference between two readings is a sample. No sample spans a server restart, a change of server or a counter
 * reset.
 *
 * <p>An account whose apps send no checks is blamed for the lag if it wrote at least a third of the total
 * ({@link #MIN_SHARE}), and if in three samples ({@link #MIN_SAMPLES}) it reached both that share and
 * {@link #SIGNIFICANT_RATE}. One sample is enough if it contains a huge transaction (see
 * {@link #HUGE_TRANSACTION_SECONDS}). Performs no I/O. Not thread-safe.
 */
final class AccountWriteStatistics {
    static final Duration NORMAL_WINDOW = Duration.ofSeconds(30);
    static final Duration MAX_WINDOW = Duration.ofMinutes(5);

    /**
     * How long this node must have been the leader before it concludes that an app sends no checks. Apps need time to
     * reach a new leader.
     */
    static final Duration MIN_OBSERVATION = Duration.ofSeconds(30);

    /** A database account is not blamed for writing without checks if one of its apps sent a check within this time. */
    static final Duration RECENT_CHECK_WINDOW = Duration.ofMinutes(10);

    /**
     * The write rate, in bytes or rows per second, below which a database account is assumed not to cause replication
     * lag.
     */
    static final Map<WriteVolumeUnit, Double> SIGNIFICANT_RATE =
            Map.of(WriteVolumeUnit.BYTES, 100e3, WriteVolumeUnit.ROWS, 100.0);

    /**
     * If an account writes this many times {@link #SIGNIFICANT_RATE} (50 MB or 50,000 rows) between two readings of the
     * counters, freno assumes one huge transaction, which takes a replica long to apply.
     */
    static final int HUGE_TRANSACTION_SECONDS = 500;

    static final double MIN_SHARE = 1.0 / 3;
    static final int MIN_SAMPLES = 3;

    /**
     * No database account is blamed for lag unless the per-account counters explain at least this fraction of the
     * growth of the server's log, such as the WAL. The remainder comes from unfinished statements or the server's own
     * work.
     */
    private static final double MIN_ATTRIBUTED_FRACTION = 0.5;

    private static final int MAX_ACCOUNTS = 10;

    /** System accounts of the database servers and of cloud providers, whose writes are ignored. */
    private static final Set<String> SYSTEM_ACCOUNTS = Set.of(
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

    private final Map<String, List<String>> appsByAccount;
    private final Deque<WriteSample> samples = new ArrayDeque<>();
    private final Map<String, Long> totals = new HashMap<>();
    private String server = "";
    private @Nullable WritesByAccount previousReading;
    private long previousNanos;

    /**
     * How much each database account wrote between two readings of the primary's counters, and how much the server's
     * log, such as the WAL, grew meanwhile.
     */
    private record WriteSample(long fromNanos, long toNanos, Map<String, Long> written, long log) {}

    /**
     * The apps that have sent checks to this node.
     *
     * @param lastSeconds the time of the last check in epoch seconds, by case-folded app name and by each prefix before
     *     a colon; null if there are too many apps to track
     * @param observedFor how long this node has been receiving the checks, as leader
     */
    record LastCheckTimes(@Nullable Map<String, Long> lastSeconds, Duration observedFor) {}

    /**
     * Creates empty statistics of the writes of each database account on one store.
     *
     * @param appsByAccount the apps that write with each account; an empty list for an account that is not expected to
     *     send checks
     */
    AccountWriteStatistics(Map<String, List<String>> appsByAccount) {
        this.appsByAccount = appsByAccount;
    }

    void addCounterReading(WritesByAccount latest, long nowNanos) {
        WritesByAccount last = previousReading;
        long fromNanos = previousNanos;
        previousReading = latest;
        previousNanos = nowNanos;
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
        boolean hasFallen = written.values().removeIf(amount -> amount < 0);
        if (hasFallen && (latest.log() == 0 || sum(latest.written()) <= latest.log() - last.log())) {
            // The server's per-account counters were reset, so their differences from the last reading are meaningless.
            return;
        }
        // If an account's write counter fell without a general reset, pg_stat_statements has evicted that account's
        // rare statements. The differences of the other accounts are still valid.
        written.keySet().removeAll(SYSTEM_ACCOUNTS);
        written.values().removeIf(amount -> amount == 0);
        written.forEach((account, amount) -> totals.merge(account, amount, Long::sum));
        samples.addLast(new WriteSample(fromNanos, nowNanos, written, latest.log() - last.log()));
        while (nowNanos - samples.getFirst().toNanos() > MAX_WINDOW.toNanos()) {
            samples.removeFirst();
        }
    }

    /** Discards the last counter reading, so that the next reading starts a new baseline after a gap in monitoring. */
    void resetBaseline() {
        previousReading = null;
    }

    /**
     * Returns the accounts that wrote recently, with their shares, and the account to blame for the lag, if any.
     *
     * @param refusedNanos how long the store has been refusing writes; 0 if it allows writes
     */
    WriterStatistics summarize(LastCheckTimes checkingApps, long refusedNanos, Moment now) {
        long window = Math.min(NORMAL_WINDOW.toNanos() + refusedNanos, MAX_WINDOW.toNanos());
        WriteVolumeUnit unit = previousReading == null ? WriteVolumeUnit.BYTES : previousReading.unit();
        double significantRate = Objects.requireNonNull(SIGNIFICANT_RATE.get(unit));
        Map<String, Long> recentWrites = new HashMap<>();
        Map<String, Integer> heavySamples = new HashMap<>();
        long nanos = 0;
        long log = 0;
        int count = 0;
        for (WriteSample sample : samples) {
            if (now.nanos() - sample.fromNanos() <= window) {
                count++;
                nanos += sample.toNanos() - sample.fromNanos();
                log += sample.log();
                double heavyThreshold = Math.max(
                        MIN_SHARE * sum(sample.written()),
                        significantRate * (sample.toNanos() - sample.fromNanos()) / 1e9);
                sample.written().forEach((account, amount) -> {
                    recentWrites.merge(account, amount, Long::sum);
                    heavySamples.merge(
                            account,
                            amount < heavyThreshold
                                    ? 0
                                    : amount < HUGE_TRANSACTION_SECONDS * significantRate ? 1 : MIN_SAMPLES,
                            Integer::sum);
                });
            }
        }
        double seconds = Math.max(1, nanos / 1e9);
        long all = sum(recentWrites);

        Set<String> accounts = new HashSet<>(recentWrites.keySet());
        totals.entrySet().stream()
                .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
                .limit(MAX_ACCOUNTS)
                .forEach(most -> accounts.add(most.getKey()));
        List<WritingAccount> writers = accounts.stream()
                .map(account -> {
                    long own = recentWrites.getOrDefault(account, 0L);
                    return describeAccount(
                            account, all == 0 ? 0 : (double) own / all, own / seconds, checkingApps, now);
                })
                .sorted(Comparator.comparingDouble(WritingAccount::share)
                        .thenComparingLong(WritingAccount::total)
                        .reversed())
                .limit(MAX_ACCOUNTS)
                .toList();
        boolean isEnough = refusedNanos > 0 && count >= MIN_SAMPLES && all >= MIN_ATTRIBUTED_FRACTION * log;
        WritingAccount unthrottledWriter = writers.stream()
                .filter(writer -> isEnough && writer.asks() == AccountChecksFreno.NO)
                .filter(writer -> writer.share() >= MIN_SHARE)
                .filter(writer -> heavySamples.getOrDefault(writer.account(), 0) >= MIN_SAMPLES)
                .findFirst()
                .orElse(null);
        return new WriterStatistics(unit, Duration.ofNanos(nanos), writers, unthrottledWriter, null);
    }

    private static long sum(Map<String, Long> written) {
        return written.values().stream().mapToLong(Long::longValue).sum();
    }

    private WritingAccount describeAccount(
            String account, double share, double perSecond, LastCheckTimes checkingApps, Moment now) {
        List<String> apps = appsByAccount.getOrDefault(account, List.of(account));
        Map<String, Long> lastSeconds = checkingApps.lastSeconds();
        long last = lastSeconds == null
                ? 0
                : apps.stream()
                        .map(AppName::normalize)
                        .mapToLong(app -> lastSeconds.getOrDefault(app, 0L))
                        .max()
                        .orElse(0);
        Duration since = Duration.ofMillis(Math.max(0, now.epochMillis() - last * 1_000));
        Duration silentFor = since.compareTo(checkingApps.observedFor()) < 0 ? since : checkingApps.observedFor();
        AccountChecksFreno asks = apps.isEmpty()
                ? AccountChecksFreno.NEED_NOT
                : since.compareTo(RECENT_CHECK_WINDOW) < 0
                        ? AccountChecksFreno.YES
                        : lastSeconds == null || checkingApps.observedFor().compareTo(MIN_OBSERVATION) < 0
                                ? AccountChecksFreno.UNKNOWN
                                : AccountChecksFreno.NO;
        return new WritingAccount(account, apps, share, perSecond, totals.getOrDefault(account, 0L), asks, silentFor);
    }
}
