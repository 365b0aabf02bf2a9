package dev.freno.change.syntax;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SqlStatementTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '^', textBlock = """
            my | DELETE FROM `s`.`my t` WHERE {chunk} | `s`.`my t`
            my | DELETE o FROM orders o JOIN (users u JOIN shops) USING (id) WHERE o.{chunk} | orders
            my | DELETE QUICK FROM o.*, u.* USING orders AS o JOIN users u WHERE o.{chunk} | orders, users
            my | UPDATE LOW_PRIORITY users u, orders o SET o.a = 1, o.b = u.c WHERE o.{chunk} | orders
            my | UPDATE t SET a = EXTRACT(YEAR FROM b), c = (SELECT d FROM u, v ORDER BY e, f) WHERE {chunk} | t
            my | INSERT INTO a (b, c) SELECT d, e FROM t WHERE {chunk} ON DUPLICATE KEY UPDATE b = 1, c = 2 | ^^
            pg | WITH gone AS (DELETE FROM ONLY t WHERE a IS DISTINCT FROM b RETURNING *) INSERT INTO u SELECT * FROM gone | t
            pg | MERGE INTO t USING u ON t.{chunk} WHEN MATCHED THEN UPDATE SET a = 1, b = 2 | t
            """)
    void findsTheTablesThatAStatementChanges(String server, String statement, String changed) {
        boolean isPostgres = server.equals("pg");
        SqlTemplate sql = new SqlTemplate(new SqlTokenizer(isPostgres, !isPostgres, !isPostgres), statement);

        assertThat(sql.tree().changedTables().stream()
                        .map(table -> table.name().text())
                        .collect(Collectors.joining(", ")))
                .isEqualTo(changed);
    }
}
