package dev.freno.change.plan.effects;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.Routine;
import dev.freno.change.catalog.Routine.Behavior;
import dev.freno.change.plan.planner.JobPlanner;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.sql.Sql;
import dev.freno.change.table.Dialect;
import dev.freno.change.task.ChangeTask;
import dev.freno.lab.PostgresCluster;
import dev.freno.lab.TestClusterConfig;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@link EffectsContract} on PostgreSQL. */
@Tag("slow")
class EffectsPostgresIT extends PostgresTriggerContract {
    private PostgresCluster lab;

    @BeforeAll
    void start() {
        lab = PostgresCluster.start(TestClusterConfig.ofReplicas(0).withVersion(serverVersion()));
    }

    /** Returns the server's major version, or 0 for the newest one that is installed. */
    int serverVersion() {
        return 0;
    }

    @AfterAll
    void stop() {
        lab.close();
    }

    @Override
    void resetSchema() {
        lab.primary().execute("DROP SCHEMA IF EXISTS shop CASCADE; CREATE SCHEMA shop");
    }

    @Override
    Connection connect() throws SQLException {
        Connection opened = lab.primary().connect();
        opened.setSchema("shop");
        return opened;
    }

    @Override
    String skipExistingRows(String table) {
        return "ON CONFLICT DO NOTHING";
    }

    @Override
    void createFunction(String name, String query) throws SQLException {
        execute("CREATE FUNCTION " + name + "() RETURNS INT STABLE LANGUAGE sql AS $$" + query + "$$");
    }

    @Override
    void createTriggerOnPrices(String column, String value) throws SQLException {
        execute(
                "CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW." + column + " = " + value
                        + "; RETURN NEW; END'",
                "CREATE TRIGGER touch BEFORE UPDATE ON prices FOR EACH ROW EXECUTE FUNCTION touch()");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '^',
            value = {
                "CREATE VIEW usual AS SELECT avg(total) AS mean FROM ONLY orders | total < (SELECT mean FROM usual)",
                "CREATE OPERATOR <<< (FUNCTION = is_small, RIGHTARG = int) | <<< total",
                "CREATE FUNCTION is_cheap(orders) RETURNS bool STABLE LANGUAGE sql AS 'SELECT is_small($1.total)' | orders.is_cheap",
                "SELECT 1 | (total).is_small",
                "CREATE TYPE size AS (is_little bool); CREATE FUNCTION to_size(int) RETURNS size STABLE LANGUAGE sql"
                        + " AS 'SELECT is_small($1)'; CREATE CAST (int AS size) WITH FUNCTION to_size | (total::size).is_little",
                "CREATE FUNCTION liar(n int) RETURNS bool IMMUTABLE LANGUAGE sql RETURN is_small(n) | liar(total)",
                "SELECT 1 | total < (xpath('//avg/text()', query_to_xml('SELECT avg(total) FROM orders', true, true, '')))[1]::text::numeric",
            })
    void tableBehindOtherSyntaxIsSeenToBeRead(String definition, String condition) throws SQLException {
        execute(
                "CREATE FUNCTION is_small(int) RETURNS bool STABLE LANGUAGE sql AS 'SELECT $1 < avg(total) FROM orders'",
                // A function body without quotes needs PostgreSQL 14.
                serverVersion() == 13 ? definition.replaceFirst("RETURN (.*)", "AS 'SELECT $1'") : definition);
        assertThat(plan("DELETE FROM orders WHERE " + condition).reasonToCollectKeysFirst())
                .isNotEmpty();
    }

    /** Regression: the lookup missed a name with a capital outside of ASCII, or of more than 63 bytes. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "\"Überweisungen\"",
                "Заказы",
                "ЗаказыКоторыеЖдутПроверкиБухгалтеромИОплаты",
                "orders_with_a_name_that_is_longer_than_the_63_bytes_which_the_server_keeps"
            })
    void tableAndFunctionAreFoundByAnyNameThatTheServerResolves(String name) throws SQLException {
        execute(
                "ALTER TABLE orders RENAME TO " + name,
                "CREATE FUNCTION " + name + "() RETURNS numeric STABLE LANGUAGE sql AS 'SELECT avg(total) FROM " + name
                        + "'");

        run("DELETE FROM " + name + " WHERE total < " + name + "()");

        assertThat(countRows(name)).isEqualTo(50);
    }

    @Test
    void backfillFromASequenceNumbersEachRowOnce() throws SQLException {
        execute("CREATE SEQUENCE numbers", "UPDATE orders SET note = CASE WHEN id > 60 THEN 'old' END");

        run("UPDATE orders o SET note = 'No. ' || nextval('numbers'::regclass) WHERE o.note IS NULL");

        assertThat(Sql.queryString(connection, "SELECT count(DISTINCT note) FROM orders WHERE note <> 'old'"))
                .isEqualTo("60");
        assertThat(countRows("orders WHERE note IS NULL")).isZero();
    }

    @Test
    void partitionAndItsParentShareRowsButTwoPartitionsDoNot() throws SQLException {
        execute(
                "CREATE TABLE events (id INT PRIMARY KEY, n INT) PARTITION BY RANGE (id)",
                "CREATE TABLE early PARTITION OF events FOR VALUES FROM (0) TO (50)",
                "CREATE TABLE late PARTITION OF events FOR VALUES FROM (50) TO (999)");
        assertThat(plan("DELETE FROM early WHERE n < (SELECT avg(n) FROM events)")
                        .reasonToCollectKeysFirst())
                .isNotEmpty();
        assertThat(plan("DELETE FROM early WHERE n < (SELECT avg(n) FROM late)").reasonToCollectKeysFirst())
                .isEmpty();
        assertRefused(Reason.READS_OWN_WRITES, "INSERT INTO late SELECT id + 50, n FROM events");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "UPDATE orders SET total = nextval('numbers') WHERE true",
                "UPDATE orders SET total = (SELECT nextval('numbers')) WHERE total IS NULL",
                "UPDATE orders SET total = nextval('numbers') + lastval() WHERE total IS NULL",
                "UPDATE orders SET total = nextval('numbers') WHERE total IS NULL OR id > 5",
                "DELETE FROM orders WHERE nextval('numbers') % 2 = 0",
                "UPDATE orders SET note = txid_current() WHERE true",
                "UPDATE orders SET note = (SELECT gen_random_uuid()) WHERE true",
                "UPDATE orders SET total = counted() WHERE true",
                "UPDATE orders SET total = drawn() WHERE true",
                "DELETE FROM orders WHERE counted() < 50",
                "INSERT INTO old_orders SELECT nextval('numbers'), total, note FROM orders",
                "INSERT INTO old_orders (id) SELECT largest(id) FROM orders",
                "INSERT INTO old_orders (id) SELECT o.count FROM orders o",
            })
    void statementThatDependsOnTheOrderOrTheNumberOfChunksIsRefused(String statement) throws SQLException {
        execute(
                "CREATE SEQUENCE numbers",
                "CREATE TABLE counter AS SELECT 0 AS n",
                "CREATE FUNCTION drawn() RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT (random() * 99)::int'",
                "CREATE FUNCTION counted() RETURNS int LANGUAGE sql AS 'UPDATE counter SET n = n + 1 RETURNING n'",
                "CREATE AGGREGATE largest (int) (SFUNC = int4larger, STYPE = int)");
        assertRefused(
                statement.startsWith("INSERT INTO old_orders (id)") ? Reason.NEEDS_ALL_ROWS : Reason.UNKNOWN_EFFECTS,
                statement);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ALSO INSERT INTO old_orders (id) SELECT count(*) FROM orders",
                "ALSO INSERT INTO old_orders (id) VALUES (0)",
                "ALSO UPDATE old_orders SET total = total + 1 WHERE note = OLD.note",
                "ALSO (INSERT INTO old_orders (id) VALUES (OLD.id); INSERT INTO old_orders (id) VALUES (0))",
                "INSTEAD UPDATE old_orders SET total = (SELECT max(total) FROM old_orders) WHERE id = OLD.id"
            })
    void ruleThatWouldRunOnceForEachChunkIsRefused(String action) throws SQLException {
        execute("CREATE RULE noted AS ON DELETE TO orders DO " + action);
        assertThat(assertRefused(Reason.NOT_LIMITED_TO_CHUNK, "DELETE FROM orders WHERE true"))
                .hasMessageNotContaining("Step 1");
    }

    @Test
    void ruleThatCopiesEachOldRowIsAccepted() throws SQLException {
        execute("CREATE RULE noted AS ON DELETE TO orders DO ALSO INSERT INTO old_orders (id) VALUES (OLD.id)");
        run("DELETE FROM orders WHERE true");
        assertThat(countRows("old_orders")).isEqualTo(100);
    }

    @ParameterizedTest
    @ValueSource(strings = {"PERFORM set_config('work_mem', '8MB', false)", "SET work_mem = '8MB'"})
    void conditionOnASettingThatATriggerChangesIsRolledBack(String change) throws SQLException {
        execute(
                "CREATE FUNCTION tune() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN " + change
                        + "; RETURN NULL; END $$",
                "CREATE TRIGGER tuned AFTER DELETE ON orders EXECUTE FUNCTION tune()");
        assertThatThrownBy(() -> run("DELETE FROM orders WHERE current_setting('work_mem') <> '8MB'"))
                .hasMessageContaining("has changed a setting");
        assertThat(countRows("orders")).isEqualTo(100);
    }

    @Test
    void sequenceCanFillAColumnAsItsDefault() throws SQLException {
        execute("CREATE SEQUENCE numbers START 500", "ALTER TABLE orders ALTER total SET DEFAULT nextval('numbers')");
        run("UPDATE orders SET total = DEFAULT WHERE true");
        assertThat(countRows("(SELECT DISTINCT total FROM orders WHERE total >= 500) numbered"))
                .isEqualTo(100);
    }

    @Test
    void clockChanceAndSetReturningFunctionsAreAcceptedAsNewValues() throws SQLException {
        run("UPDATE orders SET note = gen_random_uuid(), total = random() * 9 + extract(year FROM age(now()))"
                + " + length(clock_timestamp()::text) WHERE true");
        assertThat(countRows("(SELECT DISTINCT note FROM orders) notes")).isEqualTo(100);
        assertSameAsPlain(
                "INSERT INTO old_orders (id) SELECT id * 10 + generate_series(1, 3) FROM orders",
                "SELECT id FROM old_orders ORDER BY id");
    }

    @Test
    void moveInOneStatementIsRefusedIfACascadeWouldLoseChildren() throws SQLException {
        createItems();
        String move =
                "WITH gone AS (DELETE FROM orders WHERE id %s RETURNING *) INSERT INTO old_orders SELECT * FROM gone";
        assertRefused(Reason.UNCOPIED_CHILD_ROWS, move.formatted("> 0"));

        assertThat(validate("WITH gone AS (DELETE FROM orders WHERE id > 0 RETURNING id)"
                                + " INSERT INTO old_orders (id) SELECT id FROM gone")
                        .jobs())
                .as("noting the keys is no move")
                .hasSize(1);

        ChangeTask childless = validate(move.formatted("<= 70")).jobs().get(0).task();
        run(childless, false);
        assertThat(countRows("old_orders")).isEqualTo(70);
    }

    /** Regression: the first chunk collided with the unchanged rows of the second, and the job stopped. */
    @Test
    void updateThatNeedsADeferredUniqueCheckIsRefusedFirst() throws SQLException {
        execute("ALTER TABLE orders ADD UNIQUE (total) DEFERRABLE");
        assertRefused(Reason.NEEDS_ALL_ROWS, "UPDATE orders SET total = total + 1 WHERE true");
        assertSameAsPlain("UPDATE orders SET total = total + 1000 WHERE true", "SELECT * FROM orders ORDER BY id");
    }

    /** Regression: the job deleted in descending order of keys, and stopped at a parent with a higher key than its child. */
    @Test
    void treeIsDeletedFromItsLeavesWhateverTheKeysAre() throws SQLException {
        execute(
                "CREATE TABLE nodes (id INT PRIMARY KEY, parent INT REFERENCES nodes)",
                "INSERT INTO nodes SELECT id, CASE WHEN id < 50 THEN id + 50 WHEN id > 50 THEN 50 END FROM orders");
        assertSameAsPlain("DELETE FROM nodes WHERE id > 0", "SELECT * FROM nodes ORDER BY id");
    }

    /** The functions that run a query or read a table by its name are found by their arguments and symbols. */
    @Test
    void noFunctionOfTheServerCountsAsRowOnlyIfItIsVolatileOrReadsTables() throws SQLException {
        List<Map<String, String>> functions = Sql.queryRows(connection, """
                SELECT proname, bool_or(provolatile = 'v') AS is_volatile, bool_or(prokind IN ('a', 'w')) AS is_aggregate,
                    bool_or(prosrc ~ '^(table|query|cursor|schema|database)_to_xml|^ts_stat|_query$|^currtid'
                        AND proname !~ 'tsquery|json') AS reads_tables
                FROM pg_proc WHERE oid < 16384 AND proname = lower(proname) GROUP BY 1""");
        Map<String, List<Routine>> routines = Catalog.of(connection, Dialect.of(connection))
                .routines(functions.stream()
                        .map(function -> new Catalog.Name("", function.get("proname")))
                        .toList())
                .stream()
                .collect(Collectors.groupingBy(Routine::name));

        assertThat(functions).hasSizeGreaterThan(2_000);
        for (Map<String, String> function : functions) {
            List<Routine> overloads = routines.get(function.get("proname"));
            assertThat(overloads.stream().anyMatch(routine -> routine.kind() == Routine.Kind.AGGREGATE))
                    .as(function.toString())
                    .isEqualTo(function.get("is_aggregate").equals("t"));
            if (function.get("is_volatile").equals("t")) {
                assertThat(overloads)
                        .as(function.toString())
                        .anyMatch(routine -> routine.behavior() != Behavior.ROW_ONLY);
            }
            if (function.get("reads_tables").equals("t")) {
                assertThat(overloads)
                        .as(function.toString())
                        .anyMatch(routine -> routine.behavior() == Behavior.UNKNOWN_RESULT);
            }
        }
    }

    @Test
    void keyThatAnInheritingTableRepeatsSelectsBothRows() throws SQLException {
        execute(
                "CREATE TABLE rush_orders () INHERITS (orders)",
                "INSERT INTO rush_orders SELECT id, 1000, note FROM orders WHERE id % 10 = 0");
        run("DELETE FROM orders WHERE id IN (SELECT id FROM orders WHERE total <= 50)");
        assertThat(countRows("orders")).isEqualTo(55);
    }

    @Test
    void columnThatDiffersFromTheKeyOnlyInCaseIsNotTheKey() throws SQLException {
        execute("ALTER TABLE orders ADD \"ID\" INT", "UPDATE orders SET \"ID\" = id % 2");
        run("DELETE FROM orders WHERE \"ID\" IN (SELECT \"ID\" FROM orders WHERE total = 1)");
        assertThat(countRows("orders")).isEqualTo(50);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "ALTER TABLE old_orders ALTER total SET DEFAULT archived() | INSERT INTO old_orders (id) SELECT id FROM orders",
                "CREATE DOMAIN top AS INT DEFAULT highest(); ALTER TABLE orders ALTER total TYPE top"
                        + " | UPDATE orders SET total = DEFAULT WHERE true",
                "CREATE TRIGGER stamp BEFORE UPDATE ON orders FOR EACH ROW EXECUTE FUNCTION stamp()"
                        + " | UPDATE orders SET total = total + 100 WHERE true",
            })
    void stableDefaultOrTriggerThatReadsWhatTheJobWritesIsRefused(String definition, String statement)
            throws SQLException {
        createFunction("archived", "SELECT count(*)::int FROM old_orders");
        createFunction("highest", "SELECT max(total) + 1 FROM orders");
        execute(
                "CREATE FUNCTION stamp() RETURNS trigger STABLE LANGUAGE plpgsql AS 'BEGIN NEW.note := highest(); RETURN NEW; END'",
                definition);
        assertThatThrownBy(() -> validate(statement))
                .hasMessageMatching("(?s).*(order of the rows|into which it inserts).*");
    }

    @Test
    void upsertOfSumsIsRefusedIfATriggerUsesTheSum() throws SQLException {
        execute("CREATE TABLE prices (id INT PRIMARY KEY, cents INT, changed DATE)");
        String upsert = "INSERT INTO prices (id, cents) SELECT id % 3, count(*) FROM orders GROUP BY id % 3"
                + " ON CONFLICT (id) DO UPDATE SET cents = prices.cents + EXCLUDED.cents";
        createTriggerOnPrices("changed", "now()");
        assertThat(validate(upsert).jobs()).hasSize(1);
        execute("DROP FUNCTION touch CASCADE");
        createTriggerOnPrices("cents", "least(NEW.cents, 20)");
        assertThatThrownBy(() -> validate(upsert)).hasMessageContaining("partial sums");
        execute("DROP FUNCTION touch CASCADE");
        createTriggerOnPrices("changed", "OLD.changed + 1");
        assertThatThrownBy(() -> validate(upsert)).hasMessageContaining("partial sums");
    }

    /** Regression: the inner view counted as no table, so the average rose with each chunk. */
    @Test
    void viewInASchemaThatTheRoleMayNotUseIsSeenToReadTheTable() throws SQLException {
        execute(
                "CREATE SCHEMA internal",
                "CREATE VIEW internal.usual AS SELECT avg(total) AS mean FROM orders",
                "CREATE VIEW usual AS SELECT mean FROM internal.usual",
                "CREATE ROLE purging",
                "GRANT USAGE ON SCHEMA shop TO purging",
                "GRANT SELECT, DELETE ON orders, usual TO purging",
                "SET ROLE purging");
        ChangeTask delete = new ChangeTask.Delete("orders", "total < (SELECT mean FROM usual)", null);
        assertThat(JobPlanner.plan(connection, Dialect.of(connection), delete).reasonToCollectKeysFirst())
                .isNotEmpty();
    }

    @Test
    void ruleThatUpdatesOneRowForEachKeyIsAccepted() throws SQLException {
        execute(
                "INSERT INTO old_orders SELECT * FROM orders",
                "CREATE RULE noted AS ON DELETE TO orders DO ALSO (UPDATE old_orders SET total = total + 1 WHERE id = OLD.id;"
                        + " UPDATE old_orders SET note = 'seen' WHERE total = OLD.total)");
        assertThat(validate("DELETE FROM orders WHERE true").jobs()).hasSize(1);
    }

    /** Regression: the updated rows moved to the end of the table, so later chunks picked another row. */
    @Test
    void updateMustNotPickARowByWhereItIsStored() throws SQLException {
        String update = "UPDATE orders SET total = (%s) WHERE true";
        for (String first : List.of(
                "SELECT o.id FROM orders o WHERE o.note = orders.note LIMIT 1",
                "SELECT DISTINCT ON (note) id FROM orders",
                "SELECT (array_agg(id))[1] FROM orders",
                "SELECT (array_agg(id ORDER BY note DESC))[1] FROM orders",
                "(ARRAY(SELECT id FROM orders))[1]",
                "WITH o (n) AS (SELECT id FROM orders) SELECT n FROM o ORDER BY n / 9 LIMIT 1",
                "SELECT length(min(place)::text) FROM (SELECT ctid AS place FROM orders) o",
                "SELECT id FROM orders WHERE ctid = (SELECT min(ctid) FROM orders)")) {
            assertRefused(Reason.READS_OWN_WRITES, update.formatted(first));
        }
        validate(update.formatted("SELECT (array_agg(id ORDER BY id))[1] FROM orders"));
        validate(update.formatted("SELECT length(string_agg(note, ',' ORDER BY note)) FROM orders"));
        validate(
                update.formatted(
                        "SELECT length(string_agg(note, ',' ORDER BY id / 2)) FROM orders GROUP BY mod(id, 2) ORDER BY 1 LIMIT 1"));
        validate(update.formatted("(ARRAY(SELECT note FROM orders ORDER BY id))[1]::int"));
        validate(update.formatted("(5 = ANY (ARRAY(SELECT id FROM orders)))::int"));
        validate(update.formatted("SELECT length(o.note) FROM orders o ORDER BY 1 LIMIT 1"));
        assertSameAsPlain(
                update.formatted(
                        "SELECT o.id FROM orders o WHERE o.note = orders.note AND o.id < orders.id ORDER BY -o.id LIMIT 1"),
                "SELECT * FROM orders ORDER BY id");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ALTER TABLE prices ADD top INT GENERATED ALWAYS AS (highest(cents)) STORED",
                "ALTER TABLE prices ADD CHECK (logged())",
                "CREATE TRIGGER arrived AFTER INSERT ON prices FOR EACH ROW EXECUTE FUNCTION arrived()"
            })
    void functionThatTheDefinitionOfTheTableCallsCountsAsPartOfTheJob(String definition) throws SQLException {
        execute(
                "CREATE TABLE prices (state INT, id INT, cents INT, PRIMARY KEY (state, id)) PARTITION BY LIST (state)",
                "CREATE TABLE all_prices PARTITION OF prices DEFAULT",
                "CREATE FUNCTION highest(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN max(cents) FROM prices; END'",
                "CREATE FUNCTION logged() RETURNS bool LANGUAGE sql AS 'INSERT INTO old_orders VALUES (1) RETURNING true'",
                "CREATE FUNCTION arrived() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM logged(); RETURN NULL; END'",
                definition);
        assertRefused(
                Reason.READS_OWN_WRITES,
                "UPDATE prices SET state = 2, cents = (SELECT count(*) FROM old_orders) WHERE true");
    }

    @Test
    void generatedColumnOfAnInheritingTableCountsAsWritten() throws SQLException {
        execute("CREATE TABLE rush_orders (gross INT GENERATED ALWAYS AS (total * 2) STORED) INHERITS (orders)");
        assertRefused(
                Reason.READS_OWN_WRITES, "UPDATE orders SET total = (SELECT max(gross) FROM rush_orders) WHERE true");
    }

    /** Regression: a later chunk took the copy of another row for its own, and skipped the row. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "ALTER TABLE old_orders ALTER id TYPE numeric(9, -1)",
                "CREATE FUNCTION shift() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.id := NEW.id + 30; RETURN NEW; END';"
                        + " CREATE TRIGGER shift BEFORE INSERT ON old_orders FOR EACH ROW EXECUTE FUNCTION shift()"
            })
    void copyThatLooksForItsCopiesIsRefusedIfTheirKeysChange(String definition) throws SQLException {
        String copy = "INSERT INTO old_orders SELECT * FROM orders WHERE id NOT IN (SELECT id FROM old_orders)";
        execute("ALTER TABLE old_orders ALTER id TYPE bigint");
        assertThat(validate(copy).jobs()).hasSize(1);
        // A negative scale needs PostgreSQL 15.
        execute(serverVersion() == 13 ? definition.replace("numeric(9, -1)", "real") : definition);
        assertRefused(Reason.READS_OWN_WRITES, copy);
    }

    /** Regression: the plain statement fails, but in chunks the second row overwrote the first. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "(id) DO UPDATE SET total = excluded.total WHERE old_orders.total <> excluded.total",
                "(abs(id), (id + 1)) DO UPDATE SET total = excluded.total",
                "(id) WHERE total > 0 DO UPDATE SET total = excluded.total"
            })
    void upsertWithDuplicatesIsRefusedWhateverItsConflictClause(String clause) throws SQLException {
        execute("CREATE UNIQUE INDEX ON old_orders (abs(id), (id + 1))");
        String upsert = "INSERT INTO old_orders SELECT id %% %d, total FROM orders ON CONFLICT " + clause;
        assertThatThrownBy(() -> validate(upsert.formatted(50))).hasMessageContaining("a second time");
        assertThat(validate(upsert.formatted(500)).jobs()).hasSize(1);
    }

    /** Regression: the function found another row in each chunk. */
    @Test
    void functionMustNotPickARowOfTheUpdatedTableByWhereItIsStored() throws SQLException {
        String function = "CREATE OR REPLACE FUNCTION pick(int) RETURNS int STABLE LANGUAGE sql AS '%s'";
        String update = "UPDATE orders SET total = pick(id) WHERE true";
        execute(function.formatted("SELECT id FROM orders WHERE length(note) < $1"));
        assertRefused(Reason.READS_OWN_WRITES, update);
        for (String query : List.of(
                "SELECT id FROM orders WHERE length(note) < $1 ORDER BY id LIMIT 1",
                "SELECT length(note) FROM shop.orders WHERE id = $1 + 1",
                "SELECT max(id) FROM orders WHERE length(note) < $1",
                "SELECT EXISTS (SELECT 1 FROM orders WHERE length(note) < $1)::int")) {
            execute(function.formatted(query));
            assertThat(validate(update).jobs()).hasSize(1);
        }
    }
}
