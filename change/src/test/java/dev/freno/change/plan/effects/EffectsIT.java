package dev.freno.change.plan.effects;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatRuntimeException;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.Routine;
import dev.freno.change.catalog.Routine.Behavior;
import dev.freno.change.plan.planner.JobPlanner;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.SqlFailure;
import dev.freno.change.table.Dialect;
import dev.freno.change.task.ChangeTask;
import dev.freno.lab.DatabaseAccount;
import dev.freno.lab.StandaloneServer;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** On MariaDB. */
@Tag("slow")
class EffectsIT extends EffectsContract {
    private StandaloneServer standalone;

    @BeforeAll
    void start(TestInfo test) {
        standalone = StandaloneServer.start(test.getTags());
        standalone.server().execute("SET GLOBAL log_bin_trust_function_creators = 1");
    }

    @AfterAll
    void stop() {
        standalone.close();
    }

    @Override
    void resetSchema() {
        for (String sql :
                List.of("DROP DATABASE IF EXISTS crm", "DROP DATABASE IF EXISTS shop", "CREATE DATABASE shop")) {
            standalone.server().execute(sql);
        }
    }

    @Override
    Connection connect() throws SQLException {
        Connection opened = standalone.server().connect();
        opened.setCatalog("shop");
        return opened;
    }

    @Override
    String skipExistingRows(String table) {
        return "ON DUPLICATE KEY UPDATE id = " + table + ".id";
    }

    @Override
    void createFunction(String name, String query) throws SQLException {
        execute("CREATE FUNCTION " + name + "() RETURNS INT READS SQL DATA RETURN (" + query + ")");
    }

    @Override
    void createTriggerOnPrices(String column, String value) throws SQLException {
        execute("CREATE TRIGGER touch BEFORE UPDATE ON prices FOR EACH ROW SET NEW." + column + " = " + value);
    }

    private boolean isMariaDb() throws SQLException {
        return connection.getMetaData().getDatabaseProductVersion().contains("MariaDB");
    }

    @Test
    void viewWithStraightJoinIsSeenToReadTheTable() throws SQLException {
        execute(
                "CREATE TABLE shops (id INT PRIMARY KEY)",
                "INSERT INTO shops VALUES (1)",
                "CREATE VIEW usual AS SELECT AVG(o.total) AS mean FROM shops s STRAIGHT_JOIN orders o");
        assertDeletesHalfOfTheOrders("total < (SELECT mean FROM usual)");
    }

    @Test
    void columnWithOnUpdateCountsAsWritten() throws SQLException {
        execute(
                "CREATE TABLE prices (id INT, changed DATETIME NOT NULL ON UPDATE CURRENT_TIMESTAMP, closed DATETIME,"
                        + " cents INT, PRIMARY KEY (id, changed))",
                "INSERT INTO prices SELECT id, '2020-01-01', NULL, 5 FROM orders");
        assertThat(plan("UPDATE prices SET closed = changed WHERE true")
                        .repeatSafety()
                        .givesSameResult())
                .isFalse();
        assertThat(plan("UPDATE prices SET cents = 1, changed = changed WHERE true")
                        .reasonToCollectKeysFirst())
                .isEmpty();
        assertSameAsPlain("UPDATE prices SET cents = cents * 100 WHERE true", "SELECT cents FROM prices ORDER BY id");
    }

    /** Regression: on MariaDB, only the job's own database was searched for child tables. */
    @Test
    void cascadeIntoAnotherDatabaseIsNamed() throws SQLException {
        execute(
                "CREATE DATABASE crm",
                "CREATE TABLE crm.calls (order_id INT, FOREIGN KEY (order_id) REFERENCES shop.orders (id) ON DELETE CASCADE)",
                "INSERT INTO crm.calls SELECT id FROM orders");
        assertThat(plan("DELETE FROM orders WHERE id < (SELECT COUNT(*) FROM crm.calls)")
                        .reasonToCollectKeysFirst())
                .contains("crm.calls");
        run("DELETE FROM orders WHERE id <= 4");
        assertThat(notices).anyMatch(notice -> notice.startsWith("crm.calls: 4 rows will be deleted"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"RAND(7) * 100", "LAST_INSERT_ID(total)", "CONNECTION_ID()", "counted()"})
    void newValueThatDependsOnTheSessionOrTheOrderOfRowsIsRefused(String value) throws SQLException {
        execute("CREATE FUNCTION counted() RETURNS INT NO SQL BEGIN SET @n = COALESCE(@n, 0) + 1; RETURN @n; END");
        ChangeTask update = new ChangeTask.Update("orders", "total = " + value, "true");
        assertThat(catchThrowableOfType(
                                RefusedException.class,
                                () -> JobPlanner.plan(connection, Dialect.of(connection), update))
                        .reason())
                .isEqualTo(Reason.UNKNOWN_EFFECTS);
    }

    @Test
    void comparingAVariableIsNoAssignment() throws SQLException {
        assertThat(validate("SET @mode = 1", "UPDATE orders SET total = IF(id > 1, @mode = 1, 2) WHERE true")
                        .jobs())
                .hasSize(1);
    }

    /** Regression: MariaDB 11.4.5 hides the trigger as MySQL does, and rows were updated twice. */
    @ParameterizedTest
    @ValueSource(strings = {"DATETIME", "BIGINT"})
    void rowWhoseKeyAHiddenTriggerChangesIsUpdatedOnce(String type) throws SQLException {
        createPricesAndAccount(type);
        createTriggerOnPrices("changed", "NOW()");

        run(new ChangeTask.Update("prices", "cents = cents * 100", "true"), false, this::connectWithoutTriggerRight);

        assertThat(countRows("prices WHERE cents = 500")).isEqualTo(100);
    }

    /** Regression: an update with a join can have no key list, and changed rows twice. */
    @Test
    void joinChangesNoRowIfAHiddenTriggerChangesTheKey() throws SQLException {
        createPricesAndAccount("BIGINT");
        createTriggerOnPrices("changed", "NOW()");

        assertThatRuntimeException()
                .isThrownBy(this::multiplyPricesByJoin)
                .withMessageContainingAll("TRIGGER", "--allow-triggers");

        assertThat(countRows("prices WHERE cents = 5")).isEqualTo(100);
    }

    @Test
    void joinRunsIfAHiddenTriggerOnlyReadsTheKey() throws SQLException {
        createPricesAndAccount("DATETIME");
        execute("ALTER TABLE prices ADD origin INT");
        createTriggerOnPrices("origin", "NEW.id");
        if (!mayHideTriggersOfPrices()) {
            // This server lists the trigger without its body, for which freno refuses a join.
            execute("GRANT TRIGGER ON prices TO pricing");
        }

        multiplyPricesByJoin();

        assertThat(countRows("prices WHERE cents = 5 * id")).isEqualTo(100);
    }

    private void multiplyPricesByJoin() throws SQLException {
        String update = "UPDATE prices p JOIN orders o ON o.id = p.id SET p.cents = p.cents * o.id WHERE p.{chunk}";
        run(new ChangeTask.Statements(null, List.of(update)), false, this::connectWithoutTriggerRight);
    }

    private void createPricesAndAccount(String type) throws SQLException {
        execute(
                "CREATE TABLE prices (id INT, changed " + type + ", cents INT, PRIMARY KEY (id, changed))",
                "INSERT INTO prices SELECT id, 20200101, 5 FROM orders",
                "DROP USER IF EXISTS pricing",
                "CREATE USER pricing IDENTIFIED BY 'secret'",
                "GRANT SELECT, UPDATE ON shop.* TO pricing");
    }

    private Connection connectWithoutTriggerRight() throws SQLException {
        Connection opened =
                standalone.server().connect(new DatabaseAccount("pricing", "secret"), "&allowPublicKeyRetrieval=true");
        opened.setCatalog("shop");
        return opened;
    }

    @Test
    void rightsOfTheAccountDecideWhetherTriggersCanBeHidden() throws SQLException {
        createPricesAndAccount("DATETIME");
        assertThat(mayHideTriggersOfPrices()).isTrue();
        for (String scope : List.of("*.*", "shop.*", "shop.prices", "shop.orders")) {
            execute("GRANT TRIGGER ON " + scope + " TO pricing");
            boolean mayHide = mayHideTriggersOfPrices();
            execute("REVOKE TRIGGER ON " + scope + " FROM pricing");
            assertThat(mayHide).as(scope).isEqualTo(scope.equals("shop.orders"));
        }
    }

    private boolean mayHideTriggersOfPrices() throws SQLException {
        try (Connection pricing = connectWithoutTriggerRight()) {
            return Catalog.of(pricing, Dialect.of(pricing)).mayHideTriggers("`prices`");
        }
    }

    @Test
    void clockAndChanceAreAcceptedAsNewValues() throws SQLException {
        run(
                "UPDATE orders SET note = UUID(), total = RAND() * 9 + RAND(id) + YEAR(NOW()) + YEAR(SYSDATE()) WHERE true");
        assertThat(countRows("(SELECT DISTINCT note FROM orders) notes")).isEqualTo(100);
    }

    /** Returns null if the server rejects a query, as it does for the wrong number or type of arguments. */
    private @Nullable List<String> queryUnlessRejected(String select) throws SQLException {
        try {
            return Sql.queryColumn(connection, select);
        } catch (SQLException rejected) {
            if (!connection.isValid(60)) {
                throw rejected;
            }
            return null;
        }
    }

    /**
     * Calls each function that the server lists with zero to three arguments. A function that freno takes for row-only
     * must return one value for each row, and the same value in a later statement and in the reverse order of rows.
     */
    @Test
    void eachFunctionOfTheServerThatCountsAsRowOnlyBehavesSo() throws SQLException {
        Set<String> names = new TreeSet<>(Sql.queryColumn(
                connection,
                isMariaDb()
                        ? "SELECT LOWER(`function`) FROM information_schema.sql_functions"
                                + " UNION SELECT LOWER(word) FROM information_schema.keywords"
                        : "SELECT LOWER(name) FROM mysql.help_topic"
                                + " UNION SELECT LOWER(word) FROM information_schema.keywords"));
        names.removeIf(name -> !name.matches("\\w+"));
        execute("DELETE FROM orders WHERE id > 3", "SET timestamp = 1700000000", "SET sql_mode = ''");
        Catalog catalog = Catalog.of(connection, Dialect.of(connection));
        Set<String> confirmed = new TreeSet<>();
        for (String name : names) {
            List<Routine> routines = catalog.routines(List.of(new Catalog.Name("", name)));
            if (!routines.stream().allMatch(routine -> routine.behavior() == Behavior.ROW_ONLY)) {
                continue;
            }
            boolean isAggregate = routines.stream().anyMatch(routine -> routine.kind() == Routine.Kind.AGGREGATE);
            for (int arguments = 0; arguments <= 3 && !isAggregate; arguments++) {
                String call = name + "(" + String.join(", ", Collections.nCopies(arguments, "total")) + ")";
                String select = "SELECT HEX(" + call + ") FROM orders";
                List<String> values = queryUnlessRejected(select + " ORDER BY id");
                if (values != null) {
                    assertThat(values).as(call).hasSize(3);
                    assertThat(Sql.queryColumn(connection, select + " WHERE id >= 2 ORDER BY id DESC"))
                            .as(call)
                            .containsExactly(values.get(2), values.get(1));
                    confirmed.add(name);
                }
            }
        }
        assertThat(confirmed).hasSizeGreaterThan(120).contains("concat", "now", "crc32");
        assertThat(catalog.routines(List.of(new Catalog.Name("", "load_file"))))
                .extracting(Routine::behavior)
                .containsExactly(Behavior.UNKNOWN);
    }

    @Test
    void invisibleColumnInASubqueryWithGroupsIsNotTakenFromTheOuterTable() throws SQLException {
        execute(
                "CREATE TABLE items (order_id INT NOT NULL, total INT INVISIBLE, KEY (order_id))",
                "INSERT INTO items (order_id, total) SELECT id, id % 2 FROM orders");
        run("DELETE FROM orders WHERE id IN (SELECT order_id FROM items WHERE total = 1 GROUP BY order_id)");
        assertThat(countRows("orders")).isEqualTo(50);
    }

    @Test
    void cascadeIntoATableOfWhichTheAccountMayReadOnlySomeColumnsNeedsAKeyList() throws SQLException {
        execute(
                "CREATE TABLE items (id INT PRIMARY KEY, order_id INT,"
                        + " FOREIGN KEY (order_id) REFERENCES orders (id) ON DELETE CASCADE)",
                "CREATE USER IF NOT EXISTS purging IDENTIFIED BY 'secret'",
                "GRANT SELECT, DELETE ON shop.orders TO purging",
                "GRANT SELECT (id) ON shop.items TO purging",
                "GRANT SELECT ON shop.old_orders TO purging");
        try (Connection purging = standalone
                .server()
                .connect(new DatabaseAccount("purging", "secret"), "&allowPublicKeyRetrieval=true")) {
            purging.setCatalog("shop");
            ChangeTask hidden = new ChangeTask.Delete("orders", "total < (SELECT COUNT(id) FROM items)", null);
            ChangeTask visible = new ChangeTask.Delete("orders", "total < (SELECT COUNT(id) FROM old_orders)", null);
            assertThat(JobPlanner.plan(purging, Dialect.of(purging), hidden).reasonToCollectKeysFirst())
                    .contains("items");
            assertThat(JobPlanner.plan(purging, Dialect.of(purging), visible).reasonToCollectKeysFirst())
                    .isEmpty();
        }
    }

    @Test
    void checkingAScriptDoesNotRunAFunctionThatWrites() throws SQLException {
        execute("CREATE FUNCTION next_batch() RETURNS INT BEGIN INSERT INTO old_orders (id) VALUES (1); RETURN 1; END");
        RefusedException refusal = catchThrowableOfType(
                RefusedException.class,
                () -> validate("SET @batch = next_batch()", "UPDATE orders SET total = @batch WHERE true"));
        assertThat(refusal).hasMessageContaining("changes a table");
        assertThat(countRows("old_orders")).isZero();
    }

    /** Regression: the bounds of the chunks matched no row, and the job reported that it was done. */
    @Test
    void textKeyIsRefusedIfTheSessionAltersText() throws SQLException {
        execute("CREATE TABLE tags (name VARCHAR(9) PRIMARY KEY) CHARSET utf8mb4");
        List<String> settings = new ArrayList<>(List.of("SET character_set_connection = latin1", "SET NAMES utf8"));
        if (isMariaDb()) {
            settings.add("SET sql_mode = 'EMPTY_STRING_IS_NULL'");
        }
        for (String setting : settings) {
            assertThat(assertRefused(Reason.UNSUPPORTED_SYNTAX, setting, "DELETE FROM tags WHERE true"))
                    .hasMessageNotContaining("Step 1");
            assertThat(validate(setting, "DELETE FROM orders WHERE true").jobs())
                    .hasSize(1);
        }
    }

    /** Regression: without its join, the second assignment saw the result of the first. */
    @Test
    void updateWithAnAntiJoinKeepsTheOrderOfItsAssignments() throws SQLException {
        execute("ALTER TABLE orders ADD earlier INT DEFAULT 0");
        assertSameAsPlain(
                "UPDATE orders o LEFT JOIN old_orders a ON a.id = o.id SET o.earlier = o.total, o.total = o.earlier"
                        + " WHERE a.id IS NULL",
                "SELECT * FROM orders ORDER BY id");
    }

    /** Regression: the first parent took the shared child with it, so the other parents no longer matched. */
    @Test
    void childOfSeveralParentsNeedsAKeyList() throws SQLException {
        execute("CREATE INDEX by_note ON orders (note)");
        if (!isMariaDb()) {
            execute("SET restrict_fk_on_non_standard_key = OFF");
        }
        execute(
                "CREATE TABLE labels (note VARCHAR(40), FOREIGN KEY (note) REFERENCES orders (note) ON DELETE CASCADE)");
        assertThat(plan("DELETE FROM orders WHERE EXISTS (SELECT 1 FROM labels l WHERE l.note = orders.note)")
                        .reasonToCollectKeysFirst())
                .contains("labels");
    }

    @Test
    void upsertOfSumsIsRefusedIfOnUpdateWouldStampNewRows() throws SQLException {
        execute("CREATE TABLE prices (id INT PRIMARY KEY, cents INT, changed DATETIME ON UPDATE CURRENT_TIMESTAMP)");
        String upsert = "INSERT INTO prices (id, cents) SELECT total, COUNT(*) FROM orders GROUP BY total"
                + " ON DUPLICATE KEY UPDATE cents = cents + VALUES(cents)";
        assertThat(catchThrowableOfType(RefusedException.class, () -> validate(upsert)))
                .hasMessageContaining("ON UPDATE");
        execute("ALTER TABLE prices MODIFY changed DATETIME DEFAULT CURRENT_TIMESTAMP ON UPDATE CURRENT_TIMESTAMP");
        assertThat(validate(upsert).jobs()).hasSize(1);
    }

    /** Regression: each statement of the script called the function again, and got another value. */
    @Test
    void settingFromAStoredFunctionIsRefused() throws SQLException {
        createFunction("digits", "SELECT COUNT(*) DIV 20 FROM orders");
        String delete = "DELETE FROM orders WHERE true";
        assertThat(catchThrowableOfType(
                        RefusedException.class, () -> validate("SET div_precision_increment = digits()", delete)))
                .hasMessageContaining("could get another value");
        assertThat(validate("SET sql_mode = (SELECT REPLACE(@@sql_mode, 'ANSI', ''))", delete)
                        .jobs())
                .hasSize(1);
    }

    /** Regression: the last statement ran on a new connection, with the first value of the variable. */
    @ParameterizedTest
    @ValueSource(strings = {"DELETE FROM orders WHERE total > 50", "SET @other = counted()"})
    void variableThatATriggerOrFunctionAssignsIsRefused(String statement) throws SQLException {
        execute(
                "CREATE FUNCTION counted() RETURNS INT NO SQL BEGIN SET @n = @n + 1; RETURN @n; END",
                "CREATE TRIGGER counting BEFORE DELETE ON orders FOR EACH ROW SET @n = @n + 1");
        String update = "UPDATE orders SET total = @%s WHERE true";
        assertThat(catchThrowableOfType(
                        RefusedException.class, () -> validate("SET @n = 0", statement, update.formatted("n"))))
                .hasMessageContaining("assigns @n");
        assertThat(validate("SET @m = 0", statement, update.formatted("m")).jobs())
                .isNotEmpty();
    }

    @Test
    void triggerThatChangesATableOfItsStatementIsAPermanentError() throws SQLException {
        execute("CREATE TRIGGER circular AFTER UPDATE ON orders FOR EACH ROW DELETE FROM orders");
        SQLException failure = catchThrowableOfType(SQLException.class, () -> execute("UPDATE orders SET total = 0"));
        assertThat(SqlFailure.of(failure).kind()).isEqualTo(SqlFailure.Kind.FINAL);
    }
}
