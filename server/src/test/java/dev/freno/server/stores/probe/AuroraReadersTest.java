package dev.freno.server.stores.probe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.reading.MetricReading;
import dev.freno.server.net.QueryResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Each row has: id, has the writer's session id, lag, time of its last update, is the queried instance, is that a reader. */
class AuroraReadersTest {
    private static final String WRITER = "writer 1 0 1000 1 0";

    private final AuroraReaders readers = new AuroraReaders(AuroraReaders.Engine.MYSQL);

    private Map<String, String> read(int second, String... lines) {
        List<@Nullable Object[]> rows = new ArrayList<>();
        for (String line : lines) {
            @Nullable Object[] cells = line.split(" ", -1);
            for (int i = 0; i < cells.length; i++) {
                cells[i] = "null".equals(cells[i]) ? null : cells[i];
            }
            rows.add(cells);
        }
        Map<String, String> lags = new TreeMap<>();
        readers.computeLags(
                        new QueryResult(List.of(), rows, rows.size()),
                        Duration.ofSeconds(second).toNanos())
                .forEach((name, reader) -> lags.put(
                        name.host(),
                        switch (reader.reading()) {
                            case MetricReading.Value lag -> lag.value() + " s";
                            case MetricReading.Failure failure -> failure.detail();
                        }));
        return lags;
    }

    @Test
    void eachReaderHasTheLagThatTheWriterReports() {
        assertThat(read(0, WRITER, "a 0 0.02 1000 0 0", "b 0 30 1000 0 0"))
                .isEqualTo(Map.of("reader.a", "0.02 s", "reader.b", "30.0 s"));
    }

    /** A reader that had stalled eight seconds ago counted with the lag of its last row. */
    @Test
    void ageOfARowIsAddedToItsLag() {
        assertThat(read(0, WRITER, "a 0 0.25 992 0 0", "b 0 0.25 999.5 0 0"))
                .isEqualTo(Map.of("reader.a", "8.25 s", "reader.b", "0.75 s"));
        assertThat(read(2, WRITER, "b 0 0.25 999.5 0 0")).isEqualTo(Map.of("reader.b", "2.75 s"));
    }

    @Test
    void deletedReadersAndRowsOfAClonedClusterAreIgnored() {
        assertThat(read(0, WRITER, "deleted 0 900 1000 0 0", "old-writer 1 0 600 0 0", "old-reader 0 0.02 600 0 0"))
                .isEmpty();
    }

    /** Jobs continued five minutes after a reader had stalled. */
    @Test
    void stalledReaderHoldsJobsUntilItIsDeleted() {
        read(0, WRITER, "a 0 0.02 1000 0 0");
        assertThat(read(600, "writer 1 0 1600 1 0", "a 0 0.02 1000 0 0")).containsKey("reader.a");
        assertThat(read(601, "writer 1 0 1601 1 0", "a 0 900 1000 0 0")).isEmpty();
    }

    /** Regression: a deleted reader whose row stayed in the table held jobs until freno was restarted. */
    @Test
    void forgottenReaderCountsOnlyIfItHasUpdatedItsRowSince() {
        Duration sinceCommand = Duration.ofMinutes(1);
        read(0, WRITER, "a 0 0.02 1000 0 0", "b 0 0.02 1000 0 0");
        readers.setForgetCommands(
                (host, period) -> host.host().equals("reader.a") && period.compareTo(sinceCommand) >= 0);
        assertThat(read(600, "writer 1 0 1600 1 0", "a 0 0.02 1000 0 0", "b 0 0.02 1000 0 0"))
                .containsOnlyKeys("reader.b");
        assertThat(read(601, "writer 1 0 1601 1 0", "a 0 0.02 1570 0 0")).containsKey("reader.a");
    }

    @Test
    void stalledReaderCountsAfterAFailoverButNotInAClone() {
        read(0, WRITER, "a 0 0.02 1000 0 0", "b 0 0.02 1000 0 0");
        assertThat(read(600, "b 1 0 1600 1 0", "a 0 0.02 1000 0 0")).containsKey("reader.a");
        assertThat(read(601, "clone 1 0 1601 1 0", "a 0 0.02 1000 0 0")).isEmpty();
    }

    /** Regression: in a store with two clusters, each reading made freno forget the readers of the other cluster. */
    @Test
    void stalledReaderCountsBesideAnotherCluster() {
        read(0, WRITER, "a 0 0.02 1000 0 0");
        read(1, "other 1 0 1001 1 0", "b 0 0.02 1001 0 0");
        assertThat(read(600, "writer 1 0 1600 1 0", "a 0 0.02 1000 0 0")).containsKey("reader.a");
    }

    @Test
    void readerWithAStaleOrEmptyRowIsAFailure() {
        assertThat(read(0, WRITER, "a 0 0.02 940 0 0", "b 0 null 1000 0 0", "c 0 0.02 null 0 0", "d 1 0 999 0 0"))
                .isEqualTo(Map.of(
                        "reader.a", "has not updated its status in Aurora for 60 s",
                        "reader.b", "has not reported its lag to Aurora yet",
                        "reader.c", "has not reported its lag to Aurora yet",
                        "reader.d", "has not reported its lag to Aurora yet"));
    }

    @Test
    void statusTableThatStopsChangingStaysAFailure() {
        assertThat(read(0, WRITER, "a 0 0.02 1000 0 0")).containsEntry("reader.a", "0.02 s");
        assertThat(read(600, WRITER, "a 0 0.02 1000 0 0"))
                .containsEntry("reader.a", "has not updated its status in Aurora for 600 s");
    }

    @Test
    void statusTableWithoutTheWritersRowIsAFailure() {
        assertThat(read(0).get("readers")).contains("cannot tell which readers exist");
    }

    @Test
    void readerEndpointIsRejectedNamingTheCurrentWriter() {
        assertThat(read(0, "writer 1 0 1000 0 1", "old-writer 1 0 600 0 1", "a 0 0.02 1000 1 1"))
                .isEqualTo(Map.of("readers", "the address leads to an Aurora reader; the writer is writer"));
    }
}
