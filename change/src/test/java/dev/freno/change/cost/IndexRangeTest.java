package dev.freno.change.cost;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.SqlTokenizer;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class IndexRangeTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "a < 5                              | (a < 5)                     | false",
                "5 >= t.a AND a IS NOT NULL         | (5 >= t.a) AND (a IS NOT NULL) | false",
                "b BETWEEN 1 AND 2 AND (a IN (3))   | (a IN (3)) AND (b BETWEEN 1 AND 2) | false",
                "NOT a AND b > 1 AND c = 2          | (NOT a) AND (b > 1)         | true",
                "a < 5 AND b = 1                    | (a < 5)                     | true",
                "a < 5 AND a % 7 = 0 AND a <> 3     | (a < 5)                     | true",
                "a < 5 AND (a < 2 OR c) AND a < c   | (a < 5)                     | true",
                "abs(a) = 1 AND aa = 1 AND b = 1    | ''                          | true",
            })
    void rangeHasTheTermsThatNarrowTheScanOfAnIndex(String condition, String range, boolean hasFilter) {
        SqlTemplate sql = new SqlTemplate(new SqlTokenizer(true, false, false), condition);
        assertThat(IndexRange.find(sql, List.of("a", "b"), List.of("a", "b", "c")))
                .isEqualTo(new IndexRange(range, hasFilter));
    }
}
