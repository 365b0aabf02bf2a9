package dev.freno.server.stores.probe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.reading.MetricReading;
import dev.freno.core.reading.MetricReading.Failure;
import dev.freno.core.reading.MetricReading.Value;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.server.net.QueryResult;
import java.math.BigDecimal;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class QueryResultReaderTest {
    private static final long AT = 42;

    private static MetricReading select(QueryResult answer) {
        return QueryResultReader.readSingleNumber(answer, AT);
    }

    private static QueryResult row(@Nullable Object... cells) {
        return rows(cells.length, cells);
    }

    /** Returns a result with {@code width} columns, whose cells are given row by row. */
    private static QueryResult rows(int width, @Nullable Object... cells) {
        List<String> columns = List.of("a", "b", "c").subList(0, width);
        List<@Nullable Object[]> rows = new ArrayList<>();
        for (int i = 0; i < cells.length; i += width) {
            rows.add(Arrays.copyOfRange(cells, i, i + width));
        }
        return new QueryResult(columns, rows, rows.size());
    }

    private static void assertUnusable(MetricReading reading, String why) {
        assertThat(reading).isInstanceOfSatisfying(Failure.class, failure -> {
            assertThat(failure.kind()).isEqualTo(ProbeFailureKind.PARSE);
            assertThat(failure.detail()).contains(why);
            assertThat(failure.atNanos()).isEqualTo(AT);
        });
    }

    static Stream<Object> numbers() {
        return Stream.of(2, 2L, (byte) 2, 2.0, 2.0f, new BigDecimal("2.0"), "2", " 2.0 ", "+2", "2.", "0.2e1");
    }

    @ParameterizedTest
    @MethodSource("numbers")
    void numericCellIsTheValue(Object cell) {
        assertThat(select(row(cell))).isEqualTo(new Value(2, AT));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "abc", "NaN", "Infinity", "1d", "0x1p3", "1,5", "1 2", "--1", "1e99999"})
    void nonNumericTextIsAFailure(String text) {
        assertUnusable(select(row(text)), "not a number");
    }

    @Test
    void numberOutOfRangeIsAFailure() {
        assertUnusable(select(row("1e999")), "Infinity");
        assertUnusable(select(row(Double.NaN)), "NaN");
        assertUnusable(select(row(-1.01)), "-1.01");
        assertThat(select(row(-1))).isEqualTo(new Value(0, AT));
    }

    @Test
    void resultWithoutExactlyOneNumberFailsWithTheReason() {
        assertUnusable(select(row((Object) null)), "NULL");
        assertUnusable(select(row(LocalDate.EPOCH)), "LocalDate");
        assertUnusable(select(new QueryResult(List.of("a"), List.of(), 0)), "no row");
        assertUnusable(select(rows(1, 1, 2)), "2 rows");
        assertUnusable(select(row(1, 2)), "2 columns");
        assertUnusable(select(QueryResult.EMPTY), "no row");
        assertUnusable(select(row("x".repeat(5_000))), "xxx…");
    }

    @Test
    void showResultIsReadFromTheSecondColumn() {
        assertThat(QueryResultReader.readShowResult(row("Threads_running", "7"), AT))
                .isEqualTo(new Value(7, AT));
        assertUnusable(QueryResultReader.readShowResult(row("7"), AT), "no second column");
        assertUnusable(QueryResultReader.readShowResult(rows(2, "a", 1, "b", 2), AT), "2 rows");
        assertUnusable(QueryResultReader.readShowResult(QueryResult.EMPTY, AT), "no row");
        assertUnusable(QueryResultReader.readShowResult(row("Innodb_status", "ON"), AT), "'ON'");
    }

    /** The manual of the original freno has this wrong query. */
    @Test
    void unknownVariableInShowVariablesSuggestsTheRightQuery() {
        QueryResult none = new QueryResult(List.of("Variable_name", "Value"), List.of(), 0);
        assertThat(QueryResultReader.readShowResult("show global variables like 'threads_running'", none, 1))
                .isEqualTo(QueryResultReader.parseFailure("no row: there is no such variable; use threads-running", 1));
        assertThat(QueryResultReader.readShowResult("SHOW VARIABLES LIKE 'questions'", none, 1))
                .isEqualTo(QueryResultReader.parseFailure(
                        "no row: there is no such variable; for status variables, use show global status", 1));
        assertThat(QueryResultReader.readShowResult("show global status like 'x'", none, 1))
                .isEqualTo(QueryResultReader.parseFailure("no row", 1));
    }
}
