package dev.freno.change.plan.check;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.change.catalog.Catalog.ColumnDefinition;
import dev.freno.change.catalog.Catalog.TriggerEvent;
import dev.freno.change.catalog.ForeignKey.ReferentialAction;
import dev.freno.change.catalog.Routine;
import dev.freno.change.catalog.Routine.Behavior;
import dev.freno.change.plan.RepeatSafety.Level;
import dev.freno.change.plan.effects.ChunkedStatement;
import dev.freno.change.plan.effects.ChunkedStatement.ChunkedTable;
import dev.freno.change.plan.effects.EffectsAnalyzer;
import dev.freno.change.plan.effects.JobEffects;
import dev.freno.change.plan.planner.RepeatAnalyzer;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.SqlTokenizer;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the analysis of jobs on the table {@code orders} without a database, in PostgreSQL's syntax. */
class EffectsAnalyzerTest {
    private static final SqlTokenizer SYNTAX = new SqlTokenizer(true, false, false);
    private static final List<String> KEY = List.of("id");

    private final FakeCatalog catalog = new FakeCatalog()
            .table("orders", "id", "customer", "total", "state", "closed")
            .column("orders", new ColumnDefinition("gross", "(total * 2)", "", false))
            .column("orders", new ColumnDefinition("changed", "", "", true))
            .column("orders", new ColumnDefinition("token", "", "random()", false))
            .table("items", "id", "order_id", "price")
            .table("notes", "id", "item")
            .table("shops", "id", "quota")
            .table("archive", "id", "total")
            .foreignKey("items", "order_id", "orders", ReferentialAction.CASCADE)
            .foreignKey("notes", "item", "items", ReferentialAction.CASCADE)
            .view("hidden", null)
            .aggregate("avg")
            .aggregate("max")
            .function("now", Behavior.ROW_ONLY)
            .function("random", Behavior.RANDOM)
            .function("nextval", Behavior.CALL_ORDER)
            .function("secret", Behavior.UNKNOWN);

    private final ChunkedTable orders = new ChunkedTable(catalog.resolve("orders"), KEY);

    private ChunkedStatement resolve(String sql) throws SQLException {
        return new ChunkedStatement(catalog, orders, new SqlTemplate(SYNTAX, sql));
    }

    private JobEffects analyse(ChunkedStatement statement) throws SQLException {
        return new EffectsAnalyzer(catalog, orders, List.of(statement), false).analyseJobWithCondition();
    }

    private boolean deleteSeesOwnWrites(String condition) throws SQLException {
        JobEffects effects = analyse(resolve("DELETE FROM orders WHERE (" + condition + ") AND {chunk}"));
        return effects.terms().stream().anyMatch(term -> effects.findConflict(term.allReads()) != null);
    }

    private List<ChunkedStatement> resolveAll(String script) throws SQLException {
        List<ChunkedStatement> statements = new ArrayList<>();
        for (String sql : script.split(";", -1)) {
            statements.add(resolve(sql));
        }
        return statements;
    }

    /** Returns the reason for which statements are refused, or {@code accepted}. */
    private String judge(String script) throws SQLException {
        List<ChunkedStatement> statements = resolveAll(script);
        try {
            new EffectsCheck(
                            catalog,
                            new EffectsAnalyzer(catalog, orders, statements, false).analyseStatements(),
                            statements)
                    .check();
            return "accepted";
        } catch (RefusedException refusal) {
            return refusal.reason().name();
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "total < 5 AND closed < now()",
                "customer IN (SELECT id FROM shops)",
                "id NOT IN (SELECT order_id FROM items)",
                "state = 'x' OR NOT EXISTS (SELECT 1 FROM items WHERE order_id = orders.id)",
                "NOT EXISTS (SELECT 1 FROM items i JOIN notes n ON n.item = i.id WHERE i.order_id = shop.orders.id)",
                "id IN (SELECT o.id FROM shop.orders o LEFT JOIN items i ON i.order_id = o.id WHERE i.id IS NULL)",
                "id IN (SELECT order_id FROM items GROUP BY order_id HAVING max(price) < 5)",
                "id IN (SELECT n FROM (SELECT id AS n FROM orders WHERE total < 5) c)",
            })
    void conditionOnTheRowItsChildrenOrUnchangedTablesIsIndependentOfOtherChunks(String condition) throws SQLException {
        assertThat(deleteSeesOwnWrites(condition)).isFalse();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "total < (SELECT avg(total) FROM shop.orders)",
                "total < (SELECT avg(total) FROM (TABLE orders) o)",
                "total < (SELECT 1 FROM hidden)",
                "secret(id)",
                "id + 1 IN (SELECT order_id FROM items)",
                "id IN (SELECT max(order_id) FROM items)",
                "id IN (SELECT order_id FROM items LIMIT 5)",
                "id IN (SELECT n FROM (SELECT id AS n, max(total) OVER () AS m FROM orders) c WHERE m > 5)",
                "id IN (SELECT n FROM orders AS o (customer, n))",
                "id NOT IN (SELECT i.order_id FROM shops s LEFT JOIN items i ON i.price = s.quota)",
                "EXISTS (SELECT 1 FROM items WHERE order_id = id)",
                "EXISTS (SELECT 1 FROM items i, shops orders WHERE i.order_id = orders.id)",
                "EXISTS (SELECT 1 FROM items i LEFT JOIN shops s ON i.order_id = orders.id)",
                "EXISTS (SELECT 1 FROM notes n WHERE n.item = orders.id)",
            })
    void anyOtherConditionOnChangedOrUnknownTablesSeesEarlierChunks(String condition) throws SQLException {
        assertThat(deleteSeesOwnWrites(condition)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "SELECT avg(total) FROM ONLY orders",
                "SELECT avg(total) FROM -- all\n \"orders\"",
                "SELECT 1 FROM shops s STRAIGHT_JOIN (shop.orders)",
                "TABLE orders",
                "BEGIN EXECUTE 'SELECT 1'; END",
                "SELECT secret(1)",
                "SELECT 'unclosed",
            })
    void bodyThatNamesTheTableOrCannotBeReadCountsAsReadingIt(String body) throws SQLException {
        catalog.function("inner_one", body)
                .function("outer_one", "SELECT inner_one()")
                .view("usual", body);
        assertThat(deleteSeesOwnWrites("total < outer_one()")).isTrue();
        assertThat(deleteSeesOwnWrites("total < (SELECT 1 FROM usual)")).isTrue();
    }

    @Test
    void aliasOrColumnWithTheNameOfTheTableIsNoRead() throws SQLException {
        catalog.view("usual", "SELECT s.orders, quota AS orders FROM shops s");
        assertThat(deleteSeesOwnWrites("total < (SELECT 1 FROM usual)")).isFalse();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '^',
            value = {
                "state = 'new', closed = now() | true | SAME_RESULT",
                "customer = gross | true | SAME_RESULT",
                "total = gross | true | UNSAFE",
                "closed = changed | true | UNSAFE",
                "closed = changed, changed = changed | true | SAME_RESULT",
                "total = total + 1 | true | UNSAFE",
                "state = orders::text | true | UNSAFE",
                "total = (SELECT o.total + 1 FROM orders o WHERE o.id = orders.id) | true | UNSAFE",
                "total = random() | true | UNSAFE",
                "token = DEFAULT | true | UNSAFE",
                "total = 1 | random() < 0.5 | UNSAFE",
                "total = random() | total IS NULL | IF_CHANGED_ROWS_STOP_MATCHING",
                "total = total + 1, state = 'new' | state = 'old' | IF_CHANGED_ROWS_STOP_MATCHING",
                "total = total + 1 | total = 0 | IF_CHANGED_ROWS_STOP_MATCHING",
                "total = total + 30 | total < 40 | UNSAFE",
            })
    void updateIsSafeToRepeatOnlyIfItsValuesDoNotDependOnWhatItChanges(String set, String where, Level expected)
            throws SQLException {
        ChunkedStatement update = resolve("UPDATE orders SET " + set + " WHERE (" + where + ") AND {chunk}");
        assertThat(new RepeatAnalyzer(analyse(update), KEY)
                        .ofJobWithCondition(update)
                        .level())
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "DELETE FROM items WHERE order_id IN (SELECT id FROM orders WHERE {chunk}) | SAME_RESULT",
                "INSERT INTO archive SELECT id, total FROM orders WHERE {chunk} | UNSAFE",
                "WITH gone AS (DELETE FROM orders WHERE {chunk} RETURNING id) INSERT INTO archive SELECT id FROM gone | SAME_RESULT",
                "INSERT INTO archive SELECT id FROM orders o WHERE o.total < 5 AND {chunk}; DELETE FROM orders WHERE total < 5 AND {chunk} | SAME_RESULT",
                "INSERT INTO archive SELECT id FROM orders WHERE {chunk}; DELETE FROM orders WHERE total < 5 AND {chunk} | UNSAFE",
            })
    void statementsAreSafeToRepeatOnlyIfTheyDeleteAllRowsThatTheyProcess(String script, Level expected)
            throws SQLException {
        List<ChunkedStatement> statements = resolveAll(script);
        JobEffects effects = new EffectsAnalyzer(catalog, orders, statements, false).analyseStatements();
        assertThat(new RepeatAnalyzer(effects, KEY).ofStatements(statements).level())
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "BEGIN NEW.state := NEW.id; IF NEW.id = 1 THEN NEW.total = 0; END IF; RETURN NEW; END | false",
                "BEGIN INSERT INTO archive VALUES (NEW.id); RETURN coalesce(NEW, OLD); END | false",
                "BEGIN NEW.id := 1; RETURN NEW; END | true",
                "BEGIN IF true THEN NEW.id = 1; END IF; RETURN NEW; END | true",
                "BEGIN SELECT 1, 2 INTO NEW.total, NEW.id; RETURN NEW; END | true",
                "BEGIN NEW := stamp(NEW); RETURN NEW; END | true",
                "BEGIN RETURN stamp(NEW); END | true",
                "DECLARE r ALIAS FOR NEW; BEGIN r.id := 1; RETURN NEW; END | true",
            })
    void triggerChangesTheKeyUnlessItsAssignmentsAreKnown(String body, boolean changesKey) throws SQLException {
        catalog.trigger("orders", TriggerEvent.UPDATE, Routine.Kind.BEFORE_ROW_TRIGGER, body);
        assertThat(analyse(resolve("UPDATE orders SET state = 'x' WHERE {chunk}"))
                        .mayChangeColumns(KEY))
                .isEqualTo(changesKey);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "UPDATE orders o SET state = p.total FROM orders p WHERE p.id = o.customer AND o.{chunk} | accepted",
                "UPDATE orders o SET total = p.gross FROM orders p WHERE p.id = o.customer AND o.{chunk} | READS_OWN_WRITES",
                "UPDATE orders o SET state = p::text FROM orders p WHERE p.id = o.customer AND o.{chunk} | READS_OWN_WRITES",
                "UPDATE orders SET total = secret(id) WHERE {chunk} | UNKNOWN_EFFECTS",
                "UPDATE orders SET total = nextval(1) WHERE {chunk} | UNKNOWN_EFFECTS",
                "UPDATE orders SET total = (SELECT random()) WHERE {chunk} | UNKNOWN_EFFECTS",
                "UPDATE orders SET total = (SELECT random() * total) WHERE {chunk} | accepted",
                "INSERT INTO archive SELECT id, total FROM orders WHERE id NOT IN (SELECT id FROM archive) AND {chunk} | accepted",
                "INSERT INTO archive SELECT id, total FROM orders WHERE id NOT IN (SELECT total FROM archive) AND {chunk} | READS_OWN_WRITES",
                "INSERT INTO archive SELECT id, secret(id) FROM orders WHERE {chunk} | UNKNOWN_EFFECTS",
                "INSERT INTO archive SELECT n.id FROM orders o JOIN items i ON i.order_id = o.id JOIN notes n ON n.item = i.id WHERE o.{chunk}; DELETE FROM orders WHERE {chunk} | accepted",
                "INSERT INTO archive SELECT i.id FROM orders o JOIN items i ON i.price = o.total WHERE o.{chunk}; DELETE FROM orders WHERE {chunk} | READS_OWN_WRITES",
            })
    void newValuesAndCopiesMustNotDependOnEarlierChunks(String script, String expected) throws SQLException {
        assertThat(judge(script)).isEqualTo(expected);
    }

    @Test
    void policyCountsAsAConditionThatNoKeyListCanFix() throws SQLException {
        catalog.function("is_allowed", "SELECT max(total) > 5 FROM orders").policy("orders", "is_allowed()");
        assertThat(judge("UPDATE orders SET total = 0 WHERE {chunk}")).isEqualTo("READS_OWN_WRITES");
        assertThat(judge("UPDATE orders SET state = 'x' WHERE {chunk}")).isEqualTo("accepted");
    }

    @Test
    void triggerOfACascadeCountsAsAWriteOfTheJob() throws SQLException {
        assertThat(deleteSeesOwnWrites("total < (SELECT quota FROM shops)")).isFalse();
        catalog.trigger(
                "notes", TriggerEvent.DELETE, Routine.Kind.OTHER_TRIGGER, "BEGIN UPDATE ONLY shops SET quota = 0; END");
        assertThat(deleteSeesOwnWrites("total < (SELECT quota FROM shops)")).isTrue();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '#',
            quoteCharacter = '^',
            value = {
                "EXECUTE format('INSERT INTO %I SELECT ($1).*', 'archive') USING OLD # accepted",
                "EXECUTE TG_ARGV[0] # NEEDS_ALL_ROWS",
                "EXECUTE 'SELECT 1'; UPDATE orders SET total = 0 # READS_OWN_WRITES",
            })
    void triggerWithDynamicSqlIsJudgedByItsOtherStatements(String body, String expected) throws SQLException {
        catalog.trigger("orders", TriggerEvent.UPDATE, Routine.Kind.OTHER_TRIGGER, "BEGIN " + body + "; END");
        assertThat(judge("UPDATE orders SET state = total WHERE {chunk}")).isEqualTo(expected);
    }

    /** Regression: {@code SET _rowid = _rowid + 100} moved rows into later chunks, which updated them again. */
    @Test
    void assignmentToAnotherNameOfAColumnIsRefused() throws SQLException {
        assertThatThrownBy(() -> judge("UPDATE orders SET _rowid = 1 WHERE {chunk}"))
                .isInstanceOf(SQLException.class)
                .hasMessageContaining("no column _rowid");
        String name = "c".repeat(63);
        catalog.column("orders", new ColumnDefinition(name, "", "", false));
        assertThat(judge("UPDATE orders SET " + name + " = (SELECT max(" + name + "x) FROM orders) WHERE {chunk}"))
                .isEqualTo("READS_OWN_WRITES");
    }

    /** Regression: a later chunk overwrote what the trigger had written, or passed the changed row to the trigger. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "UPDATE | UPDATE orders SET state = 1 WHERE id = NEW.customer | NEEDS_ALL_ROWS",
                "UPDATE | UPDATE orders SET state = 1 WHERE id = NEW.id OR total = 1 | NEEDS_ALL_ROWS",
                "UPDATE | NEW.id := NEW.customer; UPDATE orders SET state = 1 WHERE id = NEW.id | NEEDS_ALL_ROWS",
                "UPDATE | DELETE FROM orders WHERE id = NEW.id + 1 | NEEDS_ALL_ROWS",
                "UPDATE | UPDATE orders SET closed = 1 WHERE id = NEW.customer | accepted",
                "UPDATE | UPDATE orders o SET state = 1 WHERE o.id = NEW.id | accepted",
                "UPDATE | DELETE FROM orders WHERE id = NEW.id AND total = 0 | accepted",
                "DELETE | UPDATE orders SET total = OLD.total WHERE customer = OLD.id | NEEDS_ALL_ROWS",
                "DELETE | UPDATE orders SET total = total - 1 WHERE id = OLD.customer | accepted",
                "DELETE | DELETE FROM orders WHERE customer = OLD.id | accepted",
            })
    void triggerMustNotChangeWhatALaterChunkAssignsOrPassesToATrigger(TriggerEvent event, String body, String expected)
            throws SQLException {
        catalog.trigger("orders", event, Routine.Kind.OTHER_TRIGGER, "BEGIN " + body + "; RETURN OLD; END");
        String change = event == TriggerEvent.UPDATE ? "UPDATE orders SET state = 5" : "DELETE FROM orders";
        assertThat(judge(change + " WHERE {chunk}")).isEqualTo(expected);
    }

    /** Regression: the plain statement kept the last duplicate of each group, but the job deleted all of them. */
    @Test
    void functionOfTheRowThatSeesTheStatementsOwnChangesIsRefused() throws SQLException {
        catalog.function("twins", "SELECT count(*) FROM orders WHERE customer = $1");
        ChunkedStatement delete = resolve("DELETE FROM orders WHERE (twins(customer) > 1) AND {chunk}");
        assertThatThrownBy(() -> new EffectsCheck(catalog, analyse(delete), List.of(delete)).check())
                .hasMessageContaining("twins() reads orders");

        ChunkedStatement update = resolve("UPDATE orders SET state = 1 WHERE (twins(customer) > 1) AND {chunk}");
        new EffectsCheck(catalog, analyse(update), List.of(update)).check();
    }

    /** Regression: the trigger recorded the totals between two chunks, which the plain statement never shows it. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "INSERT INTO archive SELECT NEW.id, avg(total) FROM orders WHERE customer = NEW.customer | NEEDS_ALL_ROWS",
                "INSERT INTO archive VALUES (NEW.id, (SELECT max(total) FROM orders)) | NEEDS_ALL_ROWS",
                "INSERT INTO archive SELECT NEW.id, max(customer) FROM orders | accepted",
                "INSERT INTO archive SELECT id, total FROM orders WHERE id = NEW.id | accepted",
                "INSERT INTO archive SELECT 1, max(total) FROM orders ON CONFLICT (id) DO UPDATE SET total = 1 | accepted",
                "DELETE FROM archive; INSERT INTO archive SELECT 1, max(total) FROM orders | accepted",
                "INSERT INTO archive VALUES (NEW.id); UPDATE shops SET quota = (SELECT max(total) FROM orders) | accepted",
            })
    void afterTriggerMustNotLogTotalsThatTheJobChanges(String body, String expected) throws SQLException {
        catalog.trigger(
                "orders", TriggerEvent.UPDATE, Routine.Kind.OTHER_TRIGGER, "BEGIN " + body + "; RETURN NULL; END");
        assertThat(judge("UPDATE orders SET total = 5 WHERE {chunk}")).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {"NEW.closed := now() | accepted", "INSERT INTO archive VALUES (NEW.id) | READS_OWN_WRITES"})
    void setNullInATreeMayFireOnlyTriggersThatSetColumns(String body, String expected) throws SQLException {
        catalog.foreignKey("orders", "customer", "orders", ReferentialAction.SET_NULL)
                .trigger(
                        "orders",
                        TriggerEvent.UPDATE,
                        Routine.Kind.BEFORE_ROW_TRIGGER,
                        "BEGIN " + body + "; RETURN NEW; END");
        assertThat(judge("DELETE FROM orders WHERE {chunk}")).isEqualTo(expected);
    }

    /** The cascade deletes the items after their order, so a counter in that order no longer changes what is audited. */
    @ParameterizedTest
    @CsvSource({"order_id, accepted", "price, NEEDS_ALL_ROWS"})
    void triggerOfACascadeMayUpdateOnlyTheDeletedParent(String column, String expected) throws SQLException {
        catalog.trigger(
                        "orders",
                        TriggerEvent.DELETE,
                        Routine.Kind.OTHER_TRIGGER,
                        "BEGIN INSERT INTO archive VALUES (OLD.*); RETURN NULL; END")
                .trigger(
                        "items",
                        TriggerEvent.DELETE,
                        Routine.Kind.OTHER_TRIGGER,
                        "BEGIN UPDATE orders SET total = total - 1 WHERE id = OLD." + column + "; RETURN NULL; END");
        assertThat(judge("DELETE FROM orders WHERE {chunk}")).isEqualTo(expected);
    }
}
