package dev.freno.server.features.live;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.check.Reason;
import dev.freno.core.check.StoreState;
import dev.freno.core.reading.Cause;
import dev.freno.core.reading.HostStatus;
import dev.freno.core.reading.Note;
import dev.freno.core.reading.Reading;
import dev.freno.core.store.IgnoreRules;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.Measure;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.StoreKey;
import dev.freno.core.store.StoreSpec;
import dev.freno.core.time.Moment;
import dev.freno.server.ApiDescription;
import dev.freno.server.net.Fields;
import dev.freno.server.sources.StoreInventory.InventoryState;
import dev.freno.server.stores.check.LiveStore;
import dev.freno.server.stores.check.Stores;
import dev.freno.server.stores.report.StoreReport;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A store as the page and {@code freno stores} show it. */
class StoreLookTest {
    private static final InstanceKey HOST = new InstanceKey("replica1", 3306);
    private static final InstanceKey PRIMARY = new InstanceKey("primary", 3306);
    private static final Moment NOW = new Moment(1_000, 1);

    /** Two metrics, of which the second one is above its threshold. */
    private static Fields shown(boolean watchAll, @Nullable InstanceKey readOnlyPrimary) {
        List<MetricSpec> metrics = List.of(
                new MetricSpec("lag", 1, 1_000_000, Measure.SECONDS, false, MetricSpec.Ask.ALL, watchAll),
                new MetricSpec("threads", 5, 1_000_000, Measure.NUMBER, false, MetricSpec.Ask.ALL, watchAll));
        LiveStore store = new LiveStore(new StoreSpec(new StoreKey("mysql", "main"), metrics, IgnoreRules.NONE));
        store.hostsChanged(List.of(HOST), NOW);
        store.accept(HOST, 0, Reading.measured(2, 0), NOW);
        store.accept(HOST, 1, Reading.measured(20, 0), NOW);
        StoreReport report = store.report(new InventoryState("static list", 1, 0L, null, null));
        StoreState state = new StoreState(report.state().spec(), report.state().aggregates(), readOnlyPrimary);
        return shown(new StoreReport(state, report.hosts(), false, report.inventory(), List.of(), Map.of()));
    }

    /** People read "No hosts found" of a store whose hosts they had skipped. */
    @Test
    void put_whenAllHostsAreSkipped_saysThatNoneCounts() {
        LiveStore store = new LiveStore(new StoreSpec(
                new StoreKey("mysql", "main"), List.of(new MetricSpec("lag", 1, 1_000_000)), IgnoreRules.NONE));
        store.hostsChanged(List.of(HOST), NOW);
        store.statusesChanged((_, _) -> HostStatus.SKIPPED, NOW);
        assertThat(shown(store.report(new InventoryState("static list", 1, 0L, null, null)))
                        .text("Failure"))
                .contains("each is skipped");
    }

    private static ApiDescription api() {
        try (InputStream file = StoreRenderer.class.getResourceAsStream("/dev/freno/site/pages/openapi.json")) {
            return new ApiDescription(new String(Objects.requireNonNull(file).readAllBytes(), StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** It must have nothing that the list of routes does not describe. */
    private static Fields shown(StoreReport report) {
        LiveSnapshot snapshot = new LiveSnapshot(1);
        snapshot.beginVersion(1);
        StoreRenderer.put(snapshot, report, "main", List.of(), List.of(), new LoadHistory(1), NOW);
        String answer = snapshot.changesSince(null).json() + ",\"Id\":\"1\"}";
        assertThat(api().surprises("/now", "get", 200, answer)).isEmpty();
        return Objects.requireNonNull(Fields.of(answer)).all("Stores").getFirst();
    }

    /** While a primary was read-only, no store of the node could be shown, and open pages kept the last state. */
    @Test
    void put_whenThePrimaryIsReadOnly_saysSo() {
        Fields store = shown(false, PRIMARY);
        assertThat(store.text("Reason")).isEqualTo("READ_ONLY");
        assertThat(store.text("Host")).isEqualTo("primary:3306");
        assertThat(store.text("Failure")).isEqualTo("is read-only");
        assertThat(store.text("Metric")).isEqualTo("threads");
        assertThat(store.all("Hosts")).hasSize(1);
    }

    /** The same happened where all metrics are only watched and the first one is above its threshold. */
    @Test
    void put_whenAllMetricsAreOnlyWatched_showsTheFirst() {
        Fields store = shown(true, null);
        assertThat(store.text("Reason")).isEqualTo("OK");
        assertThat(store.text("Metric")).isEqualTo("lag");
        assertThat(store.number("Load")).as("it never refuses writes").isZero();
    }

    /** "Wait" was the advice for a replica whose applier a duplicate key had stopped. */
    @Test
    void hint_whenTheCauseIsKnown_isWhatToDoAboutIt() {
        LiveStore store = new LiveStore(new StoreSpec(
                new StoreKey("mysql", "main"), List.of(new MetricSpec("lag", 1, 1_000_000)), IgnoreRules.NONE));
        store.hostsChanged(List.of(HOST), NOW);
        Note why = new Note("applier running: No, last error: Duplicate entry", Cause.APPLIER_STOPPED);
        store.accept(HOST, 0, new Reading.Value(40, 0, false, why), NOW);
        assertThat(shown(store.report(new InventoryState("static list", 1, 0L, null, null)))
                        .text("Hint"))
                .contains("'start replica'");
        store.accept(HOST, 0, new Reading.Value(0.1, 0, false, why), NOW);
        assertThat(shown(store.report(new InventoryState("static list", 1, 0L, null, null)))
                        .text("Hint"))
                .as("while it is not behind")
                .isEmpty();
    }

    /** While a slot was nearest to its threshold, {@code freno status --hosts} left out all standbys. */
    @Test
    void put_whenAFollowerDecides_showsTheHostsToo() {
        InstanceKey slot = new InstanceKey("slot.cdc", InstanceKey.NO_PORT);
        LiveStore store = new LiveStore(new StoreSpec(
                new StoreKey("postgresql", "main"),
                List.of(
                        new MetricSpec("lag", 1, 1_000_000),
                        new MetricSpec("slots", 80, 1_000_000, Measure.NUMBER, false, MetricSpec.Ask.FOLLOWERS, false)),
                IgnoreRules.NONE));
        store.hostsChanged(List.of(HOST, slot), NOW);
        store.statusesChanged(
                (metric, host) ->
                        metric.name().equals("slots") == host.equals(slot) ? HostStatus.COUNTED : HostStatus.IGNORED,
                NOW);
        store.accept(HOST, 0, Reading.measured(0.1, 0), NOW);
        store.accept(slot, 1, Reading.measured(90, 0), NOW);
        Fields shown = shown(store.report(new InventoryState("static list", 1, 0L, null, null)));
        assertThat(shown.text("Metric")).isEqualTo("slots");
        assertThat(shown.all("Followers")).extracting(host -> host.text("Name")).contains(HOST.toString());
    }

    /** While a metric of the primary was nearest to its threshold, all replicas were missing. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void put_whenAMetricOfThePrimaryDecides_showsTheReplicasToo(int placeOfLag) {
        MetricSpec lag = new MetricSpec("lag", 1, 1_000_000);
        MetricSpec busy = new MetricSpec("busy", 40, 1_000_000, Measure.NUMBER, false, MetricSpec.Ask.PRIMARY);
        LiveStore store = new LiveStore(new StoreSpec(
                new StoreKey("mysql", "main"),
                placeOfLag == 0 ? List.of(lag, busy) : List.of(busy, lag),
                IgnoreRules.NONE));
        store.hostsChanged(List.of(HOST), NOW);
        store.accept(HOST, placeOfLag, Reading.measured(0.1, 0), NOW);
        store.accept(HOST, 1 - placeOfLag, Reading.measured(90, 0), NOW);
        Fields shown = shown(store.report(new InventoryState("static list", 1, 0L, null, null)));
        assertThat(shown.text("Metric")).isEqualTo("busy");
        assertThat(shown.all("Followers"))
                .extracting(host -> host.number("Value"))
                .containsExactly(0.1);
    }

    /** It was red, and refused writes since nobody asked about it. */
    @Test
    void put_ofADormantStore_showsItsLastValues() {
        InstanceKey other = new InstanceKey("replica2", 3306);
        LiveStore store = new LiveStore(new StoreSpec(
                new StoreKey("mysql", "main"),
                List.of(new MetricSpec("lag", 1, 10, Measure.AGE, false)),
                IgnoreRules.NONE));
        store.hostsChanged(List.of(HOST, other), NOW);
        store.accept(HOST, 0, Reading.measured(0.2, 0), NOW);
        store.accept(other, 0, Reading.measured(0.1, 500), NOW);
        StoreReport report = store.report(new InventoryState("static list", 1, 0L, null, null));
        assertThat(shown(report).text("Reason")).isEqualTo("STALE");
        Fields shown =
                shown(new StoreReport(report.state(), report.hosts(), true, report.inventory(), List.of(), Map.of()));
        assertThat(shown.text("Reason")).isEqualTo("OK");
        assertThat(shown.number("Value")).isEqualTo(0.2);
    }

    /**
     * A store that requires another one refused writes by the page, whatever that one was like, and now it does if that
     * one does.
     */
    @Test
    void put_whenTheStoreRequiresAnother_countsThatOne() {
        StoreKey required = new StoreKey("mysql", "main");
        MetricSpec lag = new MetricSpec("lag", 1, 1_000_000);
        LiveStore other = new LiveStore(new StoreSpec(required, List.of(lag), IgnoreRules.NONE));
        LiveStore store = new LiveStore(new StoreSpec(
                new StoreKey("mysql", "orders"),
                List.of(lag),
                IgnoreRules.NONE,
                0,
                new StoreSpec.Policy(List.of(required), null, false)));
        for (double value : new double[] {0, 2}) {
            other.hostsChanged(List.of(HOST), NOW);
            other.accept(HOST, 0, Reading.measured(value, 0), NOW);
            store.hostsChanged(List.of(HOST), NOW);
            store.accept(HOST, 0, Reading.measured(0, 0), NOW);
            StoreReport report = store.report(new InventoryState("static list", 1, 0L, null, null));
            Fields shown = shown(new StoreReport(
                    report.state(),
                    report.hosts(),
                    false,
                    report.inventory(),
                    List.of(),
                    Map.of(required, other.state())));
            assertThat(shown.text("Reason")).isEqualTo(value == 0 ? "OK" : "THRESHOLD_EXCEEDED");
            assertThat(shown.text("Failure")).isEqualTo(value == 0 ? "" : "it requires main, which refuses writes");
        }
    }

    /** The page, {@code freno status} and the metrics showed that it takes writes, while every check was refused. */
    @Test
    void store_thatAnotherGroupFindsUnhealthy_refusesWrites() {
        StoreKey main = new StoreKey("mysql", "main");
        LiveStore store = new LiveStore(new StoreSpec(
                main, List.of(new MetricSpec("lag", 1, Duration.ofSeconds(5).toNanos())), IgnoreRules.NONE));
        store.hostsChanged(List.of(HOST), NOW);
        store.accept(HOST, 0, Reading.measured(0, 0), NOW);
        Stores stores = new Stores(Set.of("mysql"), List.of(store));
        stores.respect((key, nowNanos) -> false);
        assertThat(stores.verdict(store, NOW).reason()).isEqualTo(Reason.SHARE_DOMAIN);

        StoreReport report = store.report(new InventoryState("static list", 1, 0L, null, null));
        Fields shown = shown(new StoreReport(
                report.state(),
                report.hosts(),
                false,
                report.inventory(),
                List.of(),
                Map.of(),
                Set.of(main),
                List.of(),
                report.refusal(),
                null,
                null,
                Set.of()));
        assertThat(shown.text("Reason")).isEqualTo("SHARE_DOMAIN");
        assertThat(shown.text("Failure")).isEqualTo("another group of the share domain reports it as unhealthy");
        assertThat(shown.text("Host")).isEmpty();
    }
}
