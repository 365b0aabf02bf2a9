package dev.freno.change.script;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.SqlTokenizer;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StatementSafetyChecksTest {
    /** Regression: the advice for an outer join spoke of "all joined rows", and following it emptied the table. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            my | all rows        | DELETE FROM t
            my | all rows        | DELETE t FROM t LEFT JOIN a ON a.id = t.id
            my | all rows        | DELETE FROM t USING t left outer join a USING (id)
            my | all rows        | DELETE t FROM a RIGHT JOIN t ON a.id = t.id
            my | all rows        | DELETE t FROM a JOIN b USING (id) NATURAL RIGHT OUTER JOIN t
            my | all rows        | DELETE t FROM t JOIN a USING (id) LEFT JOIN b USING (id)
            my | all rows        | DELETE t FROM t LEFT JOIN a JOIN b ON a.id = b.id ON a.id = t.id
            my | all rows        | DELETE t FROM (t LEFT JOIN a USING (id)) JOIN b USING (id)
            my | all rows        | DELETE t FROM t JOIN (SELECT id FROM t LEFT JOIN a USING (id)) b USING (id)
            my | all rows        | DELETE t FROM t, a JOIN b USING (id)
            my | all rows        | DELETE t FROM a JOIN b USING (id) CROSS JOIN t
            my | all rows        | UPDATE t LEFT JOIN a USING (id) SET t.n = a.n
            pg | all rows        | DELETE FROM t USING a JOIN b USING (id)
            pg | all rows        | DELETE FROM t USING a LEFT JOIN b USING (id)
            pg | all rows        | UPDATE t SET n = a.n FROM a FULL JOIN b USING (id)
            my | all joined rows | DELETE t FROM t JOIN a ON a.code = LEFT(t.code, 2)
            my | all joined rows | UPDATE t INNER JOIN a USING (id) STRAIGHT_JOIN b ON b.id = a.id SET t.n = b.n
            """)
    void adviceForAMissingWhereNamesJoinedRowsOnlyForInnerJoins(String server, String rows, String sql)
            throws SQLException {
        boolean isPostgres = server.equals("pg");
        SqlTemplate statement = new SqlTemplate(new SqlTokenizer(isPostgres, !isPostgres, !isPostgres), sql);

        var refusal = StatementSafetyChecks.checkDataChange(statement, List.of(), table -> List.of("id"));

        assertThat(Objects.requireNonNull(refusal).cause())
                .isEqualTo("this statement has no WHERE. If it is meant for " + rows + ", write WHERE true");
    }
}
