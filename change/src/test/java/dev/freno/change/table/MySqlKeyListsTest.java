package dev.freno.change.table;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.change.sql.Sql;
import dev.freno.change.table.TableKey.Column;
import java.sql.Types;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MySqlKeyListsTest {
    /** Regression: with a branch for each row, an update cost MariaDB thirty times as much as the plain statement. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "1,7 1,8 2,4 1,9 | ((a IN (1) AND b IN (7, 8, 9)) OR (a IN (2) AND b IN (4)))",
                "1,7 2,7 3,7 3,8 | ((a IN (1, 2, 3) AND b IN (7)) OR (a IN (3) AND b IN (8)))",
                "1,7 2,8         | ((a IN (1) AND b IN (7)) OR (a IN (2) AND b IN (8)))",
            })
    void keysThatDifferInOneColumnShareABranch(String keys, String expected) {
        List<Column> columns = Stream.of("a", "b")
                .map(name -> new Column(name, "%s", "", Types.DECIMAL, Map.of(), true, true, "number"))
                .toList();

        Sql.Condition condition = MySqlKeyLists.toCondition(
                columns, Stream.of(keys.split(" ")).map(RowKey::decode).toList());

        Object[] values = condition.values().stream().map(Sql.Parameter::text).toArray();
        assertThat(condition.sql().replace("?", "%s").formatted(values)).isEqualTo(expected);
    }
}
