package dev.freno.server.features.history;

import dev.freno.core.check.CheckRequest;
import dev.freno.core.check.Finding;
import dev.freno.core.check.Reason;
import dev.freno.core.check.Verdict;
import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.rules.Throttle;
import dev.freno.core.store.IgnoreRules;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.StoreKey;
import dev.freno.core.store.StoreSpec;
import dev.freno.core.time.Moment;
import dev.freno.server.counters.CheckCounters;
import dev.freno.server.features.history.StoreSeries.HostMetric;
import dev.freno.server.net.Worker;
import dev.freno.server.stores.check.LiveStore;
import dev.freno.server.stores.check.Stores;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** A node that writes its history by a clock that a test moves. */
final class PastNode implements AutoCloseable {
    static final StoreKey MAIN1 = new StoreKey("mysql", "main1");
    static final InstanceKey R1 = new InstanceKey("main1-r1", 3306);
    static final InstanceKey R3 = new InstanceKey("main1-r3", 3306);

    private static final double LAG_OF_R1 = 0.2;

    /** That of R3. */
    double lag = 0.3;

    double threshold = 1;

    boolean leads;
    private final CheckCounters counters;
    private final HistoryFiles files;
    private final Worker writer = new Worker("freno-past", this::moment);
    private final History history;
    private long now;

    /** How far the wall clock is ahead. */
    Duration ahead = Duration.ZERO;

    PastNode(Path directory, String time) {
        LiveStore store =
                new LiveStore(new StoreSpec(MAIN1, List.of(new MetricSpec("default", 1, 1)), IgnoreRules.NONE));
        counters = new CheckCounters(new Stores(Set.of("mysql"), List.of(store)));
        try {
            files = HistoryFiles.in(directory);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
        now = millis(time);
        history = new History(
                writer,
                new History.SampleSources(this::stores, counters.reader(), () -> leads),
                this::moment,
                files,
                Duration.ofDays(2));
    }

    static long millis(String time) {
        return Instant.parse("2026-01-02T" + time + "Z").toEpochMilli();
    }

    private Moment moment() {
        return new Moment(now * 1_000_000, now + ahead.toMillis());
    }

    private Map<StoreKey, StoreSeries> stores() {
        InstanceKey worst = lag > LAG_OF_R1 ? R3 : R1;
        double value = Math.max(lag, LAG_OF_R1);
        Reason reason = value > threshold ? Reason.THRESHOLD_EXCEEDED : Reason.OK;
        Finding finding = new Finding("default", reason, value, threshold, worst, 0, null);
        StoreSeries sample = StoreSeries.ofOneStep();
        sample.add(0, finding);
        sample.add(0, new HostMetric(R1, "default"), (float) LAG_OF_R1);
        sample.add(0, new HostMetric(R3, "default"), (float) lag);
        return Map.of(MAIN1, sample);
    }

    /** Answers checks of an app as the store is. */
    void ask(String app, int checks) {
        boolean refuses = lag > threshold;
        Reason reason = refuses ? Reason.THRESHOLD_EXCEEDED : Reason.OK;
        Finding finding = new Finding("default", reason, 0, 1, null, 0, null);
        count(app, checks, new Verdict.Measured(reason, finding, List.of(finding)));
    }

    void deny(String app, int checks) {
        count(app, checks, new Verdict.AppDenied(new Throttle(app, null, 1, Expiry.NEVER, RuleOrigin.at(now)), 0));
    }

    private void count(String app, int checks, Verdict verdict) {
        for (int i = 0; i < checks; i++) {
            counters.count(CheckRequest.write(app, MAIN1.type(), MAIN1.name()), verdict);
        }
    }

    /** Lets each second pass until a time, and has something happen in each. */
    void run(String until, Runnable eachSecond) {
        while (now < millis(until)) {
            eachSecond.run();
            now += 1_000;
            history.tick(moment());
        }
    }

    HistorySegment read(String from, String to, int points) {
        return history.read(
                new History.Query(MAIN1.toString(), null, TimeSteps.covering(millis(from), millis(to), points), true));
    }

    /** Without the values of hosts. */
    HistorySegment read(TimeSteps steps) {
        return history.read(new History.Query(MAIN1.toString(), null, steps, false));
    }

    HistoryMerger.NodeSegment told(String name, String from, String to) {
        return new HistoryMerger.NodeSegment(name, read(from, to, 300));
    }

    List<String> stored() {
        return files.names();
    }

    /** As if the process were killed: nothing more is written. */
    void kill() {
        writer.close(Duration.ofSeconds(60));
        files.close();
    }

    @Override
    public void close() {
        history.close();
        writer.close(Duration.ofSeconds(60));
    }
}
