package dev.freno.server.features.writers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.freno.core.time.Moment;
import dev.freno.server.features.writers.AccountWriteStatistics.LastCheckTimes;
import dev.freno.server.stores.probe.DatabaseSession.WritesByAccount;
import dev.freno.server.stores.probe.WriterStatistics;
import dev.freno.server.stores.probe.WriterStatistics.AccountChecksFreno;
import dev.freno.server.stores.probe.WriterStatistics.WriteVolumeUnit;
import dev.freno.server.stores.probe.WriterStatistics.WritingAccount;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class AccountWriteStatisticsTest {
    private static final long SECOND = 1_000_000_000;
    private static final long MEGABYTE = 1_000_000;
    private static final long REFUSES = 10 * SECOND;

    private final AccountWriteStatistics tally =
            new AccountWriteStatistics(Map.of("batch_rw", List.of("Archiver", "cleaner"), "shop", List.of()));
    private final Map<String, Long> written = new TreeMap<>();
    private final Map<String, Long> asked = new HashMap<>();
    private String server = "one";
    private long log;
    private long now = 100_000 * SECOND;
    private Duration leads = Duration.ofHours(5);

    private Moment moment() {
        return new Moment(now, now / 1_000_000);
    }

    private void write(String account, long bytes) {
        written.merge(account, bytes, Long::sum);
        log += bytes;
    }

    private void takeSample() {
        now += 2 * SECOND;
        tally.addCounterReading(new WritesByAccount(WriteVolumeUnit.BYTES, server, written, log), now);
    }

    private void write(int times, Map<String, Long> each) {
        for (int i = 0; i < times; i++) {
            each.forEach(this::write);
            takeSample();
        }
    }

    private WriterStatistics summarize() {
        return tally.summarize(new LastCheckTimes(asked, leads), REFUSES, moment());
    }

    private @Nullable String reportedAccount() {
        WritingAccount silent = summarize().silent();
        return silent == null ? null : silent.account();
    }

    private WritingAccount writer(String account) {
        return summarize().all().stream()
                .filter(writer -> writer.account().equals(account))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void accountThatWritesMostWithoutCheckingFrenoIsReported() {
        asked.put("batch", now / SECOND);
        takeSample();
        write(2, Map.of("batch", MEGABYTE, "nightly_report", 4 * MEGABYTE));
        assertThat(reportedAccount()).isNull(); // two samples are too few
        write(1, Map.of("batch", MEGABYTE, "nightly_report", 4 * MEGABYTE));
        assertThat(reportedAccount()).isEqualTo("nightly_report");

        WritingAccount silent = writer("nightly_report");
        assertThat(silent.share()).isCloseTo(0.8, within(0.001));
        assertThat(silent.perSecond()).isEqualTo(2e6);
        assertThat(silent.total()).isEqualTo(12 * MEGABYTE);
        assertThat(silent.silentFor()).isEqualTo(leads);
        assertThat(writer("batch").asks()).isEqualTo(AccountChecksFreno.YES);
    }

    @Test
    void noAccountIsReportedWhileTheStoreAcceptsWrites() {
        takeSample();
        write(5, Map.of("nightly_report", 4 * MEGABYTE));
        assertThat(tally.summarize(new LastCheckTimes(asked, leads), 0, moment())
                        .silent())
                .isNull();
        assertThat(writer("nightly_report").asks()).isEqualTo(AccountChecksFreno.NO);
    }

    @Test
    void configuredAppsOfAnAccountDecideWhetherItChecksFreno() {
        asked.put("archiver", now / SECOND - 60);
        takeSample();
        write(5, Map.of("batch_rw", 4 * MEGABYTE, "shop", 9 * MEGABYTE));
        assertThat(reportedAccount()).isNull();
        assertThat(writer("batch_rw").asks()).isEqualTo(AccountChecksFreno.YES);
        assertThat(writer("shop").asks()).isEqualTo(AccountChecksFreno.NEED_NOT);
        assertThat(summarize().all()).extracting(WritingAccount::account).containsExactly("shop", "batch_rw");
    }

    @Test
    void reportStatesHowLongAnAccountHasNotCheckedFreno() {
        asked.put("batch", now / SECOND - 3600);
        takeSample();
        write(3, Map.of("Batch", MEGABYTE));
        assertThat(reportedAccount()).isEqualTo("Batch");
        assertThat(writer("Batch").silentFor()).isEqualTo(Duration.ofSeconds(3608));
        leads = Duration.ofMinutes(2);
        assertThat(writer("Batch").silentFor()).isEqualTo(leads);
    }

    @Test
    void newLeaderReportsNoAccountYet() {
        leads = Duration.ofSeconds(20);
        takeSample();
        write(5, Map.of("batch", MEGABYTE));
        assertThat(reportedAccount()).isNull();
        assertThat(writer("batch").asks()).isEqualTo(AccountChecksFreno.UNKNOWN);
        assertThat(tally.summarize(new LastCheckTimes(null, Duration.ofHours(1)), REFUSES, moment())
                        .silent())
                .isNull();
    }

    /** Regression: no account was ever reported if pg_stat_statements was full and evicted its rarest statements. */
    @Test
    void writerIsReportedEvenIfTheCounterOfAnotherAccountDecreases() {
        write("shop", 9 * MEGABYTE);
        takeSample();
        for (int i = 0; i < 3; i++) {
            written.merge("shop", -MEGABYTE, Long::sum);
            write(1, Map.of("nightly_report", 4 * MEGABYTE));
        }
        assertThat(reportedAccount()).isEqualTo("nightly_report");
        assertThat(writer("nightly_report").total()).isEqualTo(12 * MEGABYTE);
    }

    @Test
    void noAccountIsReportedAtALowWriteRate() {
        takeSample();
        write(5, Map.of("batch", 150_000L));
        assertThat(reportedAccount()).isNull();
        write(3, Map.of("batch", 250_000L));
        assertThat(reportedAccount()).isEqualTo("batch");
    }

    /** A replica may need minutes to apply one large transaction, while other accounts write at their usual rate. */
    @Test
    void singleTransactionGetsItsAccountReportedOnlyIfItIsHuge() {
        takeSample();
        write(5, Map.of("shop", MEGABYTE));
        write("import", 30 * MEGABYTE);
        write(5, Map.of("shop", MEGABYTE));
        assertThat(reportedAccount()).isNull();
        write("import", 1_000 * MEGABYTE);
        write(5, Map.of("shop", MEGABYTE));
        assertThat(reportedAccount()).isEqualTo("import");
    }

    @Test
    void noWritesAreCountedAcrossACounterResetOrFailover() {
        takeSample();
        write(3, Map.of("batch", MEGABYTE));
        written.clear(); // reset
        write(1, Map.of("batch", 2 * MEGABYTE, "shop", 5 * MEGABYTE));
        assertThat(writer("batch").share()).isEqualTo(1);

        server = "two"; // the server has restarted, or another server was promoted
        write(1, Map.of("batch", 500 * MEGABYTE));
        assertThat(summarize().all()).isEmpty();
        write(2, Map.of("batch", MEGABYTE));
        assertThat(reportedAccount()).isNull();

        tally.resetBaseline(); // freno has reconnected
        write(1, Map.of("batch", 500 * MEGABYTE));
        assertThat(writer("batch").total()).isEqualTo(2 * MEGABYTE);
    }

    /** A statement is counted only when it ends. Until then, a small writer would appear to cause all writes. */
    @Test
    void noAccountIsReportedWhileMostLogGrowthIsUnattributed() {
        takeSample();
        for (int i = 0; i < 5; i++) {
            log += 20 * MEGABYTE;
            write(1, Map.of("batch", MEGABYTE));
        }
        assertThat(reportedAccount()).isNull();
        written.merge("copy", 100 * MEGABYTE, Long::sum);
        takeSample();
        assertThat(reportedAccount()).isEqualTo("copy");
    }

    @Test
    void writesOfSystemAccountsAreIgnored() {
        takeSample();
        write(5, Map.of("system user", MEGABYTE, "rdsadmin", MEGABYTE, "batch", MEGABYTE));
        assertThat(summarize().all()).extracting(WritingAccount::account).containsExactly("batch");
    }

    @Test
    void onlyTheTenLargestWritersAreListed() {
        takeSample();
        Map<String, Long> all = new HashMap<>();
        IntStream.rangeClosed(1, 1_000).forEach(i -> all.put("tenant" + i, 1_000L * i));
        write(3, all);
        assertThat(summarize().all())
                .hasSize(10)
                .first()
                .extracting(WritingAccount::account)
                .isEqualTo("tenant1000");
    }

    /**
     * Each run simulates five minutes of refusals caused by a slow replica. Every heavy writer checks freno, or is
     * configured as not needing to.
     */
    @Test
    @Tag("slow")
    void hundredRandomWorkloadsWithoutAnUnthrottledWriterReportNoAccount() {
        for (int seed = 1; seed <= 100; seed++) {
            RandomGenerator random = new java.util.SplittableRandom(seed);
            AccountWriteStatistics run = new AccountWriteStatistics(Map.of("shop", List.of()));
            Map<String, Long> counts = new HashMap<>();
            double busy = Math.pow(10, 3 + 4 * random.nextDouble()); // 1 kB/s to 10 MB/s
            long at = now;
            String host = "one";
            for (int i = 0; i < 150; i++) {
                at += (1 + random.nextInt(4)) * SECOND;
                int chance = random.nextInt(60);
                if (chance == 0) {
                    counts.clear();
                } else if (chance == 1) {
                    host = "after restart " + i;
                } else if (chance == 2) {
                    run.resetBaseline();
                }
                count(counts, "shop", busy * random.nextDouble());
                count(counts, "batch", busy * random.nextDouble());
                for (int other = 0; other < 5; other++) {
                    // Accounts that write little, in occasional bursts, and never check freno.
                    count(counts, "tool" + other, random.nextInt(10) == 0 ? busy * random.nextDouble() : busy / 50);
                }
                run.addCounterReading(new WritesByAccount(WriteVolumeUnit.BYTES, host, counts, 0), at);
                WriterStatistics writers = run.summarize(
                        new LastCheckTimes(Map.of("batch", at / SECOND), Duration.ofHours(1)),
                        i * SECOND,
                        new Moment(at, at / 1_000_000));
                assertThat(writers.silent()).as("seed %d, step %d", seed, i).isNull();
            }
        }
    }

    private static void count(Map<String, Long> counts, String account, double bytes) {
        counts.merge(account, (long) bytes, Long::sum);
    }
}
