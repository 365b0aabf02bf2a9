package dev.freno.change.syntax;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

class SqlParserTest {
    private static final SqlTokenizer POSTGRESQL = new SqlTokenizer(true, false, false);
    private static final SqlTokenizer MYSQL = new SqlTokenizer(false, true, true);

    private static SqlStatement parse(SqlTokenizer syntax, String sql) {
        return SqlParser.parse(new SqlTemplate(syntax, sql));
    }

    private static SqlTokenizer syntaxOf(String server) {
        return server.equals("pg") ? POSTGRESQL : MYSQL;
    }

    private static List<String> tablesOf(SqlStatement statement) {
        return statement.descendants(TableSource.Table.class).stream()
                .map(table -> table.name().last())
                .distinct()
                .sorted()
                .toList();
    }

    /** Each statement reads or changes exactly the tables t and u. */
    static List<String> statementsOfPostgresql() {
        return """
                DELETE FROM ONLY t * AS a USING u WHERE a.id = u.id RETURNING a.*, 1 AS one
                DELETE FROM ONLY (t) USING u l LEFT OUTER JOIN u r ON r.id = l.id WHERE t.{chunk};
                WITH gone AS (DELETE FROM t WHERE {chunk} RETURNING *) INSERT INTO u SELECT * FROM gone
                WITH RECURSIVE r (n) AS NOT MATERIALIZED (SELECT 1 UNION ALL SELECT n FROM r, s) SEARCH DEPTH FIRST BY n SET o CYCLE n SET c TO 1 DEFAULT 0 USING p, s AS (TABLE u) DELETE FROM t WHERE id IN (TABLE r)
                UPDATE t SET (a, b) = ROW (1, DEFAULT), (c, d) = (SELECT 1, 2), e[1:2].f = DEFAULT, g.h = 1 FROM u WHERE true
                INSERT INTO t AS x (a, b) OVERRIDING SYSTEM VALUE SELECT 1, 2 FROM u ON CONFLICT (a COLLATE "C") WHERE b > 0 DO UPDATE SET b = excluded.b WHERE x.b < 1 RETURNING *
                INSERT INTO t (SELECT * FROM u CROSS JOIN u v) ON CONFLICT ON CONSTRAINT k DO NOTHING
                INSERT INTO t TABLE ONLY u
                INSERT INTO t VALUES (1, (SELECT max(id) FROM u)), (2, DEFAULT)
                MERGE INTO t USING u ON t.id = u.id WHEN MATCHED AND u.a THEN DELETE WHEN MATCHED THEN UPDATE SET a = 1 WHEN NOT MATCHED THEN INSERT (id) VALUES (u.id)
                SELECT DISTINCT ON (a, b) a x, b AS from FROM t GROUP BY DISTINCT ROLLUP (a), GROUPING SETS ((a), ()), () HAVING count(*) > 1 WINDOW w AS (ORDER BY (SELECT 1 FROM u)) ORDER BY a USING >, b DESC NULLS LAST OFFSET 1 ROW FETCH NEXT 2 ROWS WITH TIES
                SELECT FROM t, LATERAL (SELECT 1 FROM u) s (n) FOR NO KEY UPDATE OF t, s SKIP LOCKED FOR KEY SHARE NOWAIT LIMIT ALL
                SELECT * FROM t, unnest(a) WITH ORDINALITY AS e (v, n), f() AS (a numeric(9, 2), b text[]), ROWS FROM (g((TABLE u)), h()) r
                SELECT * FROM (t NATURAL FULL JOIN u) j JOIN t a JOIN t b USING (id) ON true
                ((SELECT 1 FROM t) EXCEPT ALL (SELECT 1 FROM u LIMIT 1)) INTERSECT VALUES (1) ORDER BY 1
                DELETE FROM t WHERE ((SELECT 1 FROM u) + 1) * 2 = ANY (ARRAY[1, 2]) AND id = ANY (ARRAY(SELECT 1))
                DELETE FROM t WHERE a::timestamp(3) with time zone AT TIME ZONE 'UTC' < timestamp without time zone '2020-01-01' - interval '1' day to second AND b::double precision > 1.5e-3 AND c::character varying(9)[] IS NOT DISTINCT FROM (TABLE u)
                DELETE FROM t WHERE a NOT BETWEEN SYMMETRIC .5 AND 1. AND b NOT SIMILAR TO E'x\\'' ESCAPE '!' AND c ? 'a' AND d #>> '{a}' ILIKE $x$'$x$ AND e ISNULL AND (f).g[1] OPERATOR(pg_catalog.=) ALL (SELECT 1 FROM u)
                DELETE FROM t WHERE CASE WHEN a THEN CASE b WHEN 1 THEN 2 END END IS NOT NULL AND left(a, 1) COLLATE "C" = U&'a' UESCAPE '!' AND j IS JSON OBJECT WITH UNIQUE KEYS AND extract(year FROM d) IN (SELECT 1 FROM u)
                SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY a) FILTER (WHERE b), sum(a) OVER w, set, values FROM t, u""".lines().toList();
    }

    static List<String> statementsOfMySql() {
        return """
                DELETE LOW_PRIORITY QUICK IGNORE FROM t PARTITION (p0, p1) WHERE id IN (TABLE u) ORDER BY id DESC LIMIT 5 RETURNING id
                DELETE t, b.* FROM shop.t STRAIGHT_JOIN u b FORCE INDEX FOR JOIN (PRIMARY) USE KEY () ON t.id = b.id
                DELETE FROM a.*, u USING (t AS a, u) NATURAL LEFT JOIN u c WHERE a.{chunk}
                UPDATE /*+ NO_MERGE(d) SET_VAR(sort_buffer_size = 16M) */ IGNORE t JOIN (SELECT 1, 2 FROM u) d SET t.a = 1, b = DEFAULT WHERE 1
                REPLACE DELAYED t PARTITION (p) (a, b) SELECT SQL_NO_CACHE DISTINCTROW a 'x', 1 + 1 "y" FROM u LOCK IN SHARE MODE
                INSERT t WITH c AS (SELECT * FROM u) SELECT * FROM c JOIN c d ON DUPLICATE KEY UPDATE a = (VALUES(a) + 1), b = VALUES(b)
                INSERT INTO t SET a = (SELECT 1 FROM u)
                INSERT INTO t SELECT 1 FROM DUAL WHERE 1 IN (VALUES ROW(1)) UNION DISTINCT SELECT a FROM u GROUP BY a DESC WITH ROLLUP LIMIT 1, 2 FOR UPDATE WAIT 5
                DELETE FROM t WHERE a < NOW() - INTERVAL 1 + 1 DAY_HOUR AND BINARY b SOUNDS LIKE _utf8mb4'x' COLLATE utf8mb4_bin XOR !c && d <=> @`x` || e DIV 2 MOD 3 = @@session.y AND f IN (SELECT 1 FROM u)
                DELETE FROM t WHERE MATCH (a) AGAINST ('x' IN BOOLEAN MODE) AND 1 MEMBER OF (j->>'$.a') AND d > {d '2020-01-01'} AND CASE WHEN end > 1 THEN end END AND order.x NOT REGEXP 'a' AND 2fa AND EXISTS (SELECT NEXT VALUE FOR s FROM u)
                SELECT offset, full, do FROM t, JSON_TABLE((SELECT j FROM u), '$[*]' COLUMNS (a INT PATH '$')) j OFFSET 1 ROWS FETCH FIRST ROW ONLY""".lines().toList();
    }

    @ParameterizedTest
    @MethodSource("statementsOfPostgresql")
    void findsTheTablesInEachClauseOfPostgresql(String sql) {
        assertThat(tablesOf(parse(POSTGRESQL, sql))).containsExactly("t", "u");
    }

    @ParameterizedTest
    @MethodSource("statementsOfMySql")
    void findsTheTablesInEachClauseOfMySql(String sql) {
        assertThat(tablesOf(parse(MYSQL, sql))).containsExactly("t", "u");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '^', textBlock = """
            my | DELETE FROM t FOR PORTION OF p FROM 1 TO 2 WHERE a            | FOR PORTION OF
            my | UPDATE t FOR PORTION OF p FROM 1 TO 2 SET a = 1               | FOR PORTION OF
            my | DELETE HISTORY FROM t BEFORE SYSTEM_TIME '2020-01-01'         | HISTORY
            my | INSERT INTO t SELECT * FROM u FOR SYSTEM_TIME ALL             | FOR SYSTEM_TIME
            my | INSERT INTO t SELECT * FROM u WHERE a QUALIFY b               | QUALIFY
            my | INSERT INTO t SELECT * FROM u MINUS SELECT * FROM v           | MINUS
            my | INSERT INTO t SELECT * FROM u LIMIT ROWS EXAMINED 5           | EXAMINED
            my | INSERT INTO t SELECT * FROM u FULL JOIN v                     | FULL JOIN
            my | INSERT INTO t SELECT * FROM { OJ u LEFT JOIN v ON a }         | OJ
            my | SELECT a INTO OUTFILE 'x' FROM t                              | INTO OUTFILE
            my | SELECT a FROM t PROCEDURE ANALYSE()                           | PROCEDURE
            my | DELETE FROM t WHERE ROWNUM() <= 10                            | ROWNUM
            my | UPDATE t SET a = (@n := @n + 1) WHERE true                    | :=
            my | DELETE /*+ SET_VAR(foreign_key_checks=OFF) */ FROM t WHERE a  | SET_VAR
            my | DELETE /*+ BKA(t) FUTURE_HINT(t) */ FROM t WHERE a            | FUTURE_HINT
            my | DELETE FROM t WHERE a /*!80000 AND b */                       | executable comment
            my | DELETE FROM t WHER id = 99                                    | id = 99
            pg | DELETE FROM t WHERE CURRENT OF c                              | CURRENT OF
            pg | INSERT INTO t SELECT * FROM u TABLESAMPLE SYSTEM (10)         | TABLESAMPLE
            pg | DELETE FROM t WHERE id IN (SELECT id FROM u s TABLESAMPLE SYSTEM (1)) | TABLESAMPLE
            pg | SELECT * INTO u FROM t                                        | INTO u
            pg | MERGE INTO t USING u ON a WHEN NOT MATCHED BY SOURCE THEN DELETE | BY SOURCE
            pg | DELETE FROM t WHERE f(1, SELECT 2)                            | SELECT 2
            pg | DELETE FROM t WHERE a AND                                     | ends too early
            """)
    void refusesWhatIsNotInTheGrammarAndQuotesIt(String server, String sql, String quoted) {
        assertThatExceptionOfType(RefusedException.class)
                .isThrownBy(() -> parse(syntaxOf(server), sql))
                .withMessageContaining(quoted);
    }

    @Test
    void refusalNamesTheLineInTheScript() {
        SqlTemplate script = new SqlTemplate(POSTGRESQL, "SELECT 1;\n-- two\nDELETE FROM t\nWHERE CURRENT OF c;");

        assertThatExceptionOfType(RefusedException.class)
                .isThrownBy(() -> SqlParser.parse(script.splitStatements().get(1)))
                .withMessageStartingWith("line 4: ");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '^', textBlock = """
            WITH u AS (SELECT * FROM u) DELETE FROM t WHERE id IN (TABLE u)                  | t u
            WITH t AS (SELECT 1) DELETE FROM t WHERE id IN (TABLE t)                         | t
            WITH "U" AS (SELECT 1) DELETE FROM t WHERE id IN (TABLE U)                       | t u
            WITH U AS (SELECT 1) DELETE FROM t WHERE id IN (TABLE "u")                       | t
            WITH u AS (SELECT 1) DELETE FROM t WHERE id IN (TABLE public.u)                  | t u
            WITH a AS (TABLE u), u AS (SELECT 1) DELETE FROM t WHERE id IN (TABLE a)         | t u
            DELETE FROM t WHERE id IN (WITH u AS (SELECT 1) TABLE u) AND id IN (TABLE u)     | t u
            """)
    void distinguishesTablesFromWithQueriesByScopeAndCase(String sql, String tables) {
        assertThat(String.join(" ", tablesOf(parse(POSTGRESQL, sql)))).isEqualTo(tables);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            pg | a LEFT JOIN b ON true JOIN c ON true      | b
            pg | a LEFT JOIN b JOIN c ON true ON true      | b c
            pg | a JOIN b ON true RIGHT JOIN c ON true, d  | a b
            pg | a FULL JOIN b ON true CROSS JOIN c        | a b
            my | a JOIN b RIGHT JOIN (c, d) ON true        | a b
            my | a NATURAL LEFT JOIN b JOIN c              | b
            """)
    void findsTheNullableSideOfJoins(String server, String from, String nullable) {
        QueryBody.Select select =
                Objects.requireNonNull(((Query) parse(syntaxOf(server), "SELECT 1 FROM " + from)).select());

        assertThat(select.factors().stream().filter(select::isOnNullableSide).map(TableSource.Factor::qualifier))
                .containsExactly(nullable.split(" ", -1));
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', textBlock = """
            a AND (b AND (c OR d))                          ; a, b, c OR d
            a AND b OR c                                    ; a AND b OR c
            a AND b || c                                    ; a AND b || c
            a BETWEEN 1 AND 2 AND b                         ; a BETWEEN 1 AND 2, b
            CASE WHEN end AND a OR b THEN end END AND c     ; CASE WHEN end AND a OR b THEN end END, c
            (SELECT a AND b) AND c                          ; (SELECT a AND b), c
            """)
    void splitsAConditionOnlyWhereEachTermMustHold(String condition, String terms) {
        assertThat(SqlParser.parseExpression(new SqlTemplate(MYSQL, condition)).conjuncts())
                .extracting(Expression::text)
                .containsExactly(terms.split(", ", -1));
    }

    @Test
    void expressionListsItsOwnCallsAndNamesButNotThoseOfSubqueries() {
        Expression expression = SqlParser.parseExpression(new SqlTemplate(
                MYSQL,
                "f(o.a, g(b)) IN (SELECT h(c)) AND NOT (@v < 1.5) AND rank() OVER (ORDER BY NULL) > NEXT VALUE FOR s"));

        assertThat(expression.calls())
                .extracting(call -> call.name().last())
                .containsExactly("f", "g", "rank", "NEXTVAL");
        assertThat(expression.calls()).filteredOn(call -> call.window() != null).hasSize(1);
        assertThat(expression.names())
                .extracting(Name::text)
                .contains("o.a", "b")
                .doesNotContain("c", "v", "s");
        assertThat(expression.argumentsOf(expression.calls().get(0)))
                .extracting(Expression::text)
                .containsExactly("o.a", "g(b)");
    }

    @Test
    void listOfConstantsIsOneToken() {
        for (String value : List.of("1", "-1.5", "'a'", "(1, 'a')", "X'00'", "UNHEX('00')")) {
            String sql = "DELETE FROM t WHERE a IN (" + (value + ", ").repeat(200_000) + "NULL)";

            assertThat(new SqlTemplate(MYSQL, sql).tokens).hasSize(9);
        }
    }

    @Test
    void deepNestingIsRefusedInsteadOfOverflowingTheStack() {
        for (String sql : List.of(
                "DELETE FROM t WHERE " + "(".repeat(5000) + "a" + ")".repeat(5000),
                "DELETE FROM t WHERE a IN " + "(SELECT ".repeat(400) + "1" + ")".repeat(400),
                "SELECT 1 FROM t" + " LEFT JOIN t".repeat(5000) + " ON true".repeat(5000))) {
            assertThatExceptionOfType(RefusedException.class)
                    .isThrownBy(() -> parse(POSTGRESQL, sql))
                    .satisfies(refusal -> assertThat(refusal.reason()).isEqualTo(Reason.INPUT_TOO_LARGE));
        }
    }

    /** The names of stopped jobs are derived from this text. */
    @Test
    void compactTextKeepsTheSpacingBetweenLiterals() {
        assertThat(new SqlTemplate(
                                MYSQL, " DELETE  FROM t -- old\nWHERE a IN ( 1 ,\n 2,  -3 ,  'x' )  AND f(b ,  4,\t5) ")
                        .withoutCommentsAndIndent())
                .hasToString("DELETE FROM t WHERE a IN ( 1 ,\n 2, -3 ,  'x' ) AND f(b , 4,\t5)");
    }
}
