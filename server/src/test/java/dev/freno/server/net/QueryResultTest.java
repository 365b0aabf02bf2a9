package dev.freno.server.net;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class QueryResultTest {
    private static QueryResult createResult(String prefix, int columnCount) {
        return new QueryResult(
                IntStream.range(0, columnCount).mapToObj(i -> prefix + i).toList(), List.of(), 0);
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 60, ColumnNames.MAX_COLUMNS + 1})
    void columnIndexIgnoresCaseAndPrefersTheFirstNameThatExists(int columnCount) {
        for (int repetition = 0; repetition < 2; repetition++) {
            QueryResult result = createResult("Column_", columnCount);

            assertThat(result.columnIndex("missing", "COLUMN_2", "Column_1")).isEqualTo(2);
            assertThat(result.columnIndex("missing")).isEqualTo(-1);
            assertThat(createResult("Other_", columnCount).columnIndex("COLUMN_2"))
                    .isEqualTo(-1);
        }
    }

    @Test
    void numberOfSharedColumnListsIsLimited() {
        List<String> first = createResult("First_", 60).columns();
        for (int i = 0; i < ColumnNames.MAX_SHARED; i++) {
            var _ = createResult("Version" + i + "_", 60);
        }

        assertThat(createResult("First_", 60).columns()).isEqualTo(first).isNotSameAs(first);
    }
}
