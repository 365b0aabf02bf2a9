package dev.freno.change.plan.effects;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.change.ChangeJob;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.planner.JobPlanner;
import dev.freno.change.run.JobOptions;
import dev.freno.change.run.StepResult;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.table.Dialect;
import dev.freno.change.task.ChangeTask;
import dev.freno.change.task.JobFlags;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs jobs that fire PostgreSQL's triggers, in the schema of {@link EffectsContract}. */
abstract class PostgresTriggerContract extends EffectsContract {
    private static final String SELECT_TALLY_AND_RELAY =
            "SELECT t.*, m, (SELECT sum(amount) FROM history) FROM relay LEFT JOIN tally t ON true";

    /** Creates the trigger {@code watch}, for example with the timing {@code AFTER DELETE ON orders FOR EACH ROW}. */
    private void createTrigger(String timing, String body) throws SQLException {
        execute(
                "CREATE FUNCTION watch() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN " + body
                        + "; RETURN coalesce(NEW, OLD); END $$",
                "CREATE TRIGGER watch " + timing + " EXECUTE FUNCTION watch()");
    }

    /** Regression: PostgreSQL 13 and 14 mark the partition's copy of the trigger as internal, so freno ignored it. */
    @Test
    void triggerThatAPartitionInheritsIsSeen() throws SQLException {
        execute(
                "CREATE TABLE events (id INT PRIMARY KEY) PARTITION BY RANGE (id)",
                "CREATE TABLE early PARTITION OF events FOR VALUES FROM (0) TO (999)",
                "INSERT INTO events SELECT id FROM orders",
                "CREATE TABLE counter AS SELECT 100 AS n");
        createTrigger("AFTER DELETE ON events FOR EACH ROW", "UPDATE counter SET n = n - 1");

        assertSameAsPlain("DELETE FROM early WHERE (SELECT n FROM counter) > 60", "SELECT * FROM events ORDER BY id");
    }

    private void runAllowingTriggers(ChangeTask task) {
        JobOptions options = new JobOptions(null, null, Duration.ofSeconds(30), 1_000, new JobFlags(false, true));
        try (ChangeJob job = new ChangeJob(task, options, this::connect, notices::add)) {
            for (StepResult step = job.runNextStep();
                    !(step instanceof StepResult.ChunkDone done && done.isLast());
                    step = job.runNextStep()) {
                assertThat(step).isNotInstanceOf(StepResult.Failed.class);
            }
        }
    }

    @Test
    void moveKeepsTheLargeObjectsThatATriggerWouldUnlink() throws SQLException {
        execute("UPDATE orders SET note = lo_create(0)");
        createTrigger("BEFORE DELETE ON orders FOR EACH ROW", "PERFORM lo_unlink(OLD.note::oid)");
        ChangeTask move = new ChangeTask.Delete("orders", "true", "old_orders");

        assertThatThrownBy(() -> run(move, false)).hasMessageContaining("large objects");
        assertThat(countRows("orders JOIN pg_largeobject_metadata m ON m.oid = note::oid"))
                .isEqualTo(100);

        runAllowingTriggers(move);
        assertThat(countRows("old_orders")).isEqualTo(100);
    }

    @Test
    void triggerWithAComputedTableNameIsConfirmedByTheCounters() throws SQLException {
        createTrigger(
                "AFTER DELETE ON orders FOR EACH ROW",
                "EXECUTE format('UPDATE %I SET total = $1 WHERE id = 100', OLD.note) USING OLD.total");
        execute("UPDATE orders SET note = CASE WHEN id <= 50 THEN 'old_orders' ELSE 'orders' END");

        assertSameAsPlain("DELETE FROM orders WHERE id <= 50", "SELECT * FROM orders ORDER BY id");
        assertThat(notices).anyMatch(line -> line.startsWith("freno cannot tell what these triggers do: watch."));

        assertThatThrownBy(() -> run("DELETE FROM orders WHERE true")).hasMessageContaining("further rows of orders");
        assertThat(countRows("orders")).isEqualTo(50);
    }

    /** Regression: rows that the trigger had deleted ahead of their chunks did not fire it, so rows were left over. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {"WHEN (pg_trigger_depth() = 0) | true", "'' | pg_trigger_depth() = 1"})
    void deleteStopsIfAnUnknownTriggerWithARecursionGuardDeletesFurtherRows(String when, String guard)
            throws SQLException {
        createTrigger(
                "AFTER DELETE ON orders FOR EACH ROW " + when,
                "IF " + guard + " THEN EXECUTE 'DELETE FROM ' || 'orders WHERE id = $1 + 30' USING OLD.id; END IF");

        assertThatThrownBy(() -> run("DELETE FROM orders WHERE id <= 50"))
                .hasMessageContainingAll("deleted further rows of orders", "--allow-triggers");
        assertThat(countRows("orders")).isEqualTo(100);
    }

    /** Regression: with a readable body, the same trigger left rows over, and the job reported success. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {"WHEN (pg_trigger_depth() = 0) | true", "'' | pg_trigger_depth() = 1"})
    void deleteIsRefusedIfATriggerWithARecursionGuardDeletesFurtherRows(String when, String guard) throws SQLException {
        createTrigger(
                "AFTER DELETE ON orders FOR EACH ROW " + when,
                "IF " + guard + " THEN DELETE FROM orders WHERE id = OLD.id + 30; END IF");

        assertThatThrownBy(() -> run("DELETE FROM orders WHERE id <= 50"))
                .hasMessageContainingAll("tests pg_trigger_depth()", "--allow-triggers");
        assertThat(countRows("orders")).isEqualTo(100);
    }

    @Test
    void deleteRunsIfATriggerWithARecursionGuardOnlyWritesAnotherTable() throws SQLException {
        createTrigger(
                "AFTER DELETE ON orders FOR EACH ROW WHEN (pg_trigger_depth() = 0)",
                "DELETE FROM old_orders WHERE id = OLD.id");

        assertSameAsPlain("DELETE FROM orders WHERE id <= 50", "SELECT * FROM orders ORDER BY id");
    }

    @Test
    void deleteRunsIfAnUnknownTriggerDeletesFurtherRowsRecursively() throws SQLException {
        createTrigger(
                "AFTER DELETE ON orders FOR EACH ROW",
                "EXECUTE 'DELETE FROM ' || 'orders WHERE id = $1 + 30' USING OLD.id");

        assertSameAsPlain("DELETE FROM orders WHERE id <= 50 AND id % 2 = 0", "SELECT * FROM orders ORDER BY id");
    }

    /** Regression: beside any trigger with {@code EXECUTE}, these jobs were refused, and a purge had to list its keys. */
    @Test
    void unknownTriggerThatWritesOnlyItsHistoryNeedsNeitherAKeyListNorAFlag() throws SQLException {
        execute("CREATE TABLE history (id INT)", "CREATE TABLE totals AS SELECT id, id * 2 AS total FROM orders");
        createTrigger(
                "AFTER UPDATE OR DELETE ON orders FOR EACH ROW",
                "EXECUTE 'UPDATE ' || 'history' || ' SET id = -id WHERE id = $1' USING OLD.id");

        assertThat(plan("DELETE FROM orders WHERE total < 5").reasonToCollectKeysFirst())
                .isEmpty();
        assertSameAsPlain(
                "UPDATE orders o SET total = t.total FROM totals t WHERE t.id = o.id",
                "SELECT * FROM orders ORDER BY id");
        run(new ChangeTask.Delete("orders", "id <= 60", "old_orders"), false);
        assertThat(countRows("old_orders")).isEqualTo(60);
    }

    /** Regression: the trigger of a temporal table returns a computed row, so it seemed to change the key. */
    @Test
    void updateWithAJoinRunsBesideAnUnknownTriggerThatReturnsAComputedRow() throws SQLException {
        execute("CREATE TABLE totals AS SELECT id, id * 2 AS total FROM orders");
        createTrigger(
                "BEFORE UPDATE ON orders FOR EACH ROW",
                "EXECUTE 'SELECT 1'; RETURN jsonb_populate_record(NEW, jsonb_build_object('note', 'changed'))");

        assertSameAsPlain(
                "UPDATE orders o SET total = t.total FROM totals t WHERE t.id = o.id",
                "SELECT * FROM orders ORDER BY id");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "DELETE FROM orders | 0",
                "DELETE FROM orders | 30",
                "UPDATE orders SET total = total + 1 | 0",
            })
    void jobStartsAgainWithAKeyListIfAnUnknownTriggerChangesItsCondition(String change, int lastHarmlessId)
            throws SQLException {
        createUnknownTriggerThatLowersAQuota(lastHarmlessId);
        assertSameAsPlain(change + " WHERE (SELECT n FROM quota) > 90", "SELECT * FROM orders ORDER BY id");
    }

    @Test
    void updateThatIsHalfDoneStopsIfAnUnknownTriggerChangesWhatItReads() throws SQLException {
        createUnknownTriggerThatLowersAQuota(30);

        assertThatThrownBy(() -> run("UPDATE orders SET total = 0 WHERE (SELECT n FROM quota) > 90"))
                .hasMessageContainingAll("updated further rows of quota", "--allow-triggers");
        assertThatThrownBy(() -> run("UPDATE orders SET total = (SELECT n FROM quota) WHERE id > 30"))
                .hasMessageContainingAll("updated further rows of quota", "--allow-triggers");

        assertThat(countRows("orders WHERE total <> id")).isEqualTo(25);
    }

    private void createUnknownTriggerThatLowersAQuota(int lastHarmlessId) throws SQLException {
        execute("CREATE TABLE quota AS SELECT 100 AS n");
        createTrigger(
                "AFTER UPDATE OR DELETE ON orders FOR EACH ROW",
                "EXECUTE 'UPDATE quota SET n = n - 1 WHERE $1 > " + lastHarmlessId + "' USING OLD.id");
    }

    @Test
    void moveKeepsTheRowsThatAnUnknownTriggerWouldDelete() throws SQLException {
        execute("CREATE TABLE new AS SELECT id FROM orders");
        createTrigger(
                "AFTER DELETE ON orders FOR EACH ROW",
                "EXECUTE format('DELETE FROM %I WHERE id = $1', OLD.note) USING OLD.id");

        assertThatThrownBy(() -> run(new ChangeTask.Delete("orders", "true", "old_orders"), false))
                .hasMessageContainingAll("deleted rows of new", "--allow-triggers");
        assertThat(countRows("new")).isEqualTo(100);
    }

    @Test
    void triggerForOtherColumnsDoesNotCountAndTheRefusalHasAWayOut() throws SQLException {
        createTrigger(
                "AFTER UPDATE OF total ON orders FOR EACH ROW",
                "UPDATE orders SET note = OLD.note WHERE id = NEW.id + 1");
        assertSameAsPlain("UPDATE orders SET note = id WHERE true", "SELECT * FROM orders ORDER BY id");

        assertThatThrownBy(() -> run("UPDATE orders SET total = 0 WHERE total > 0"))
                .hasMessageContaining("--allow-triggers");
        ChangePlan plan = JobPlanner.plan(
                connection,
                Dialect.of(connection),
                new ChangeTask.Update("orders", "total = 0", "total > 0"),
                new JobFlags(false, true));
        assertThat(plan.triggers().areAllowed()).isTrue();
    }

    @Test
    void adviceForATriggerThatChecksWholeGroupsCompletesTheMove() throws SQLException {
        execute(
                "UPDATE orders SET total = (id + 1) / 2",
                "CREATE TABLE pairs (id INT PRIMARY KEY)",
                "INSERT INTO pairs SELECT DISTINCT total FROM orders");
        createTrigger(
                "AFTER DELETE ON orders FOR EACH ROW",
                "IF EXISTS (SELECT 1 FROM orders WHERE total = OLD.total) THEN RAISE 'half a pair'; END IF");
        assertThatThrownBy(() -> run(new ChangeTask.Delete("orders", "true", "old_orders"), false))
                .hasMessageContaining("--table")
                .hasMessageContaining("half a pair");

        String rows = " FROM orders WHERE id > 0 AND total IN (SELECT id FROM pairs WHERE {chunk})";
        run(
                new ChangeTask.Statements("pairs", List.of("INSERT INTO old_orders SELECT *" + rows, "DELETE" + rows)),
                false);

        assertThat(countRows("old_orders")).isEqualTo(100);
        assertThat(countRows("orders")).isZero();
    }

    /** Regression: the job ended with 0, and the trigger had added other amounts than with the plain statement. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "FOR EACH STATEMENT | UPDATE tally SET n = n + 1",
                "FOR EACH STATEMENT | UPDATE tally SET n = n * 2",
                "FOR EACH STATEMENT | UPDATE tally t SET n = (SELECT t.n + 1 FROM pair)",
                "FOR EACH STATEMENT | INSERT INTO tally VALUES (0)",
                "FOR EACH STATEMENT | INSERT INTO tally VALUES (0); DELETE FROM tally WHERE n < 0",
                "REFERENCING OLD TABLE gone | UPDATE tally SET n = (SELECT count(*) FROM gone)",
                "REFERENCING OLD TABLE gone | UPDATE tally SET n = n + (SELECT max(total) FROM gone)",
                "REFERENCING OLD TABLE gone | UPDATE tally SET n = n + d.c FROM (SELECT count(DISTINCT total) c FROM gone) d",
                "FOR EACH ROW | DECLARE c INT; BEGIN SELECT count(*) INTO c FROM orders; INSERT INTO tally VALUES (c); END",
                "FOR EACH ROW | DECLARE c INT; BEGIN c := (SELECT count(*) FROM orders); IF c > 0 THEN INSERT INTO tally VALUES (1); END IF; END",
                "FOR EACH ROW | DECLARE c INT; BEGIN SELECT id INTO c FROM orders; IF FOUND THEN INSERT INTO tally VALUES (1); END IF; END",
                "FOR EACH STATEMENT | INSERT INTO pair VALUES (1, 0) ON CONFLICT (id) DO UPDATE SET n = pair.n + 1",
                "REFERENCING OLD TABLE gone | INSERT INTO tally SELECT count(*) FROM gone",
                "REFERENCING OLD TABLE gone | UPDATE tally SET n = tally.n - 1 FROM gone",
                "REFERENCING OLD TABLE gone | UPDATE tally SET n = n + (SELECT count(*) FROM gone, orders)",
                "FOR EACH ROW | UPDATE tally SET n = n + o.total FROM orders o WHERE o.id = OLD.id + 1",
                "FOR EACH ROW | IF EXISTS (SELECT FROM orders WHERE id > OLD.id) THEN INSERT INTO tally VALUES (1); END IF"
            })
    void triggerThatMayAddOtherAmountsInChunksNeedsTheFlag(String firing, String body) throws SQLException {
        execute("CREATE TABLE tally AS SELECT 0 AS n", "CREATE TABLE pair (id INT PRIMARY KEY, n INT)");
        createTrigger("AFTER DELETE ON orders " + firing, body);
        ChangeTask purge = new ChangeTask.Delete("orders", "true", null);

        assertThatThrownBy(() -> run(purge, false)).hasMessageContainingAll("the trigger watch", "--allow-triggers");
        assertThat(countRows("orders")).isEqualTo(100);

        runAllowingTriggers(purge);
        assertThat(countRows("orders")).isZero();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "REFERENCING OLD TABLE gone | INSERT INTO tally SELECT id FROM gone",
                "REFERENCING OLD TABLE gone | UPDATE tally SET n = tally.n - d.n FROM (SELECT count(*) n FROM gone) d",
                "FOR EACH STATEMENT | UPDATE tally SET n = (SELECT count(*) FROM orders)",
                "REFERENCING OLD TABLE gone | INSERT INTO tally SELECT count(*), 1 FROM gone"
                        + " ON CONFLICT (id) DO UPDATE SET n = tally.n + excluded.n",
                "REFERENCING OLD TABLE gone | DECLARE c INT; BEGIN SELECT count(*) INTO c FROM gone; UPDATE tally SET n = n - c; END",
                "REFERENCING OLD TABLE gone | UPDATE tally SET n = greatest(n, (SELECT max(id) FROM gone))",
                "FOR EACH STATEMENT | DELETE FROM tally; INSERT INTO tally SELECT count(*) FROM orders",
                "FOR EACH ROW | UPDATE tally SET n = n - OLD.id"
            })
    void triggerThatAddsForEachRowOrOverwritesRuns(String firing, String body) throws SQLException {
        execute("CREATE TABLE tally (n INT, id INT UNIQUE)", "INSERT INTO tally VALUES (0, 1)");
        createTrigger("AFTER DELETE ON orders " + firing, body);

        assertSameAsPlain("DELETE FROM orders WHERE id > 10", "SELECT * FROM tally ORDER BY n");
    }

    /** Regression: freno refused a trigger that recounts, although nothing that it adds depends on the count. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "DECLARE c INT; BEGIN SELECT count(*) INTO c FROM orders; UPDATE tally SET total = c WHERE id = 0;"
                        + " INSERT INTO history VALUES (OLD.id); END",
                "DECLARE c INT; BEGIN c := (SELECT count(*) FROM orders); UPDATE tally SET total = c WHERE id = 0;"
                        + " INSERT INTO history VALUES (OLD.id); END",
                "UPDATE tally SET total = (SELECT count(*) FROM orders), version = version + 1",
                "UPDATE tally SET total = (SELECT sum(total) - 1 FROM orders)",
                "INSERT INTO history SELECT o.id FROM orders AS o WHERE o.id = OLD.id; UPDATE tally SET total = 1"
            })
    void triggerThatRecountsBesideAnAdditionRuns(String body) throws SQLException {
        execute("CREATE TABLE tally AS SELECT 0 AS id, 0 AS total, 0 AS version", "CREATE TABLE history (id INT)");
        createTrigger("AFTER DELETE ON orders FOR EACH ROW", body);

        assertSameAsPlain("DELETE FROM orders WHERE id > 10", "SELECT *, (SELECT sum(id) FROM history) FROM tally");
    }

    /** Regression: the job ended with 0, and the trigger had left other values than with the plain statement. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "REFERENCING OLD TABLE gone | DECLARE c INT; BEGIN SELECT n INTO c FROM tally; UPDATE tally SET n = c + 1; END",
                "REFERENCING OLD TABLE gone | DECLARE c INT := (SELECT n FROM tally); d INT; BEGIN d = c + 1; UPDATE tally SET n = d; END",
                "REFERENCING OLD TABLE gone | UPDATE tally SET n = (SELECT max(n) FROM tally) + 1",
                "REFERENCING OLD TABLE gone | UPDATE tally SET n = n + d.c FROM (SELECT max(id) c FROM gone) d",
                "REFERENCING OLD TABLE gone | UPDATE tally SET n = n + d.c FROM (SELECT DISTINCT 1 AS c FROM gone) d",
                "REFERENCING OLD TABLE gone | UPDATE tally SET flag = NOT flag",
                "REFERENCING OLD TABLE gone | DECLARE c INT; BEGIN SELECT count(*) INTO c FROM gone; UPDATE tally SET n = c; END",
                "REFERENCING OLD TABLE gone | DECLARE c INT; BEGIN SELECT max(id) INTO c FROM gone; UPDATE tally SET n = n + c; END",
                "REFERENCING OLD TABLE gone | UPDATE tally SET n = d.c FROM (SELECT count(*) c FROM gone) d",
                "REFERENCING OLD TABLE gone | IF (SELECT count(*) FROM gone) > 50 THEN UPDATE tally SET flag = true; END IF",
                "REFERENCING OLD TABLE gone | UPDATE tally SET flag = true WHERE EXISTS (SELECT FROM orders WHERE id > 10)",
                "FOR EACH ROW | UPDATE tally SET flag = true WHERE EXISTS (SELECT FROM orders WHERE id > 10)",
                "FOR EACH ROW | IF EXISTS (SELECT FROM orders WHERE id > 10) THEN DELETE FROM tally; END IF",
                "FOR EACH ROW | IF NOT EXISTS (SELECT FROM orders WHERE id > 10) THEN RETURN NULL; END IF; UPDATE tally SET flag = true",
                "FOR EACH ROW | PERFORM FROM orders WHERE id > 10; IF FOUND THEN UPDATE tally SET flag = true; END IF",
                "FOR EACH ROW | DECLARE c INT; BEGIN SELECT count(*) INTO c FROM orders; IF c <> (SELECT n FROM tally) THEN UPDATE tally SET flag = true; END IF; END",
                "FOR EACH ROW | UPDATE tally SET n = greatest(n, (SELECT count(*) FROM orders))",
                "FOR EACH ROW | UPDATE tally SET flag = true WHERE EXISTS (SELECT FROM recent)",
                "FOR EACH STATEMENT | UPDATE tally SET id = n, n = (SELECT count(*) FROM orders)",
                "FOR EACH ROW | UPDATE tally SET n = d.c FROM (SELECT count(*) c FROM orders WHERE id > 10 GROUP BY id > 10) d"
            })
    void triggerWhoseWriteNoLaterChunkCorrectsNeedsTheFlag(String firing, String body) throws SQLException {
        createTallyAndTrigger(firing, body);

        assertThatThrownBy(() -> run("DELETE FROM orders WHERE id > 10"))
                .hasMessageContainingAll("the trigger watch", "--allow-triggers");
        assertThat(countRows("orders")).isEqualTo(100);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "REFERENCING OLD TABLE gone | UPDATE tally SET flag = true",
                "REFERENCING OLD TABLE gone | DECLARE c INT; BEGIN SELECT count(*) INTO c FROM gone; IF c > 0 THEN UPDATE tally SET flag = true; END IF; END",
                "REFERENCING OLD TABLE gone | DECLARE r RECORD; BEGIN FOR r IN SELECT 1 AS k, count(*) AS c FROM gone LOOP UPDATE tally SET n = n + r.c WHERE id = r.k; END LOOP; END",
                "REFERENCING OLD TABLE gone | UPDATE tally t SET n = d.c FROM (SELECT count(o.id) c FROM (SELECT DISTINCT 1 FROM gone) g LEFT JOIN orders o ON true) d",
                "REFERENCING OLD TABLE gone | UPDATE tally SET n = n - d.c FROM (SELECT coalesce(sum(id), 0) c FROM gone) d",
                "FOR EACH ROW | UPDATE tally SET (n, flag) = (SELECT count(*), max(id) > 0 FROM orders)",
                "FOR EACH ROW | UPDATE tally SET n = (SELECT count(*) FROM recent)",
                "REFERENCING OLD TABLE gone | UPDATE tally t SET n = t.n + d.n, id = abs(t.n + d.n) FROM (SELECT count(*) n FROM gone) d",
                "FOR EACH ROW | UPDATE tally SET flag = NOT EXISTS (SELECT FROM orders WHERE id > 10)",
                "FOR EACH ROW | UPDATE tally SET flag = true WHERE NOT EXISTS (SELECT FROM orders WHERE id > 10)",
                "FOR EACH ROW | IF EXISTS (SELECT FROM orders WHERE id > 10) THEN RETURN NULL; END IF; DELETE FROM tally",
                "FOR EACH ROW | IF EXISTS (SELECT FROM orders WHERE id > 10) THEN UPDATE tally SET n = 1; ELSE UPDATE tally SET n = 2; END IF",
                "FOR EACH ROW | PERFORM FROM orders WHERE id > 10; IF NOT FOUND THEN DELETE FROM tally; END IF",
                "FOR EACH ROW | DECLARE c INT; BEGIN SELECT count(*) INTO c FROM orders; IF c <> (SELECT n FROM tally) THEN UPDATE tally SET n = c; END IF; END",
                "FOR EACH ROW | DECLARE c INT; BEGIN SELECT count(*) INTO c FROM orders WHERE id > 10; IF c = 0 THEN DELETE FROM tally; END IF; END",
                "FOR EACH ROW | DECLARE c INT; BEGIN SELECT count(*) INTO c FROM orders; UPDATE tally SET n = c WHERE n <> c; END",
                "FOR EACH ROW | INSERT INTO tally SELECT 1, count(*) FROM orders WHERE id > 10 ON CONFLICT (id) DO UPDATE SET n = excluded.n"
            })
    void triggerWhoseWriteIsRightAfterTheLastChunkRuns(String firing, String body) throws SQLException {
        createTallyAndTrigger(firing, body);

        assertSameAsPlain("DELETE FROM orders WHERE id > 10", "SELECT * FROM tally");
    }

    /** Regression: the job ended with 0, and a value of an early chunk had reached a column that no later chunk corrects. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            FOR EACH ROW | UPDATE relay SET m = (SELECT count(*) FROM orders); UPDATE tally SET n = greatest(n, (SELECT m FROM relay))
            FOR EACH ROW | UPDATE relay SET m = (SELECT count(*) FROM orders); INSERT INTO history SELECT m FROM relay
            FOR EACH ROW | UPDATE relay SET m = (SELECT count(*) FROM orders); INSERT INTO history SELECT m FROM relayed
            FOR EACH ROW | UPDATE tally SET n = (SELECT count(*) FROM orders); UPDATE tally SET flag = true WHERE n > 50
            FOR EACH ROW | WITH r AS (UPDATE relay SET m = (SELECT count(*) FROM orders) RETURNING m) UPDATE tally SET n = greatest(n, m) FROM r
            FOR EACH ROW | DELETE FROM relay; INSERT INTO relay SELECT count(*) FROM orders; UPDATE tally SET flag = true FROM relay WHERE m > 50
            FOR EACH ROW | UPDATE relay SET m = (SELECT count(*) FROM joined); UPDATE tally SET flag = true FROM relay WHERE m > 50
            FOR EACH ROW | PERFORM keep_peak((SELECT count(*) FROM orders))
            FOR EACH ROW | DECLARE c INT; BEGIN SELECT count(*) INTO c FROM orders; PERFORM pass_on(c); END
            FOR EACH ROW | DECLARE c INT; BEGIN c := recount(); UPDATE tally SET n = greatest(n, c); END
            FOR EACH STATEMENT | UPDATE relay SET m = (SELECT n FROM tally); UPDATE tally SET n = (SELECT count(*) FROM orders)
            FOR EACH STATEMENT | UPDATE relay SET m = 1 WHERE (SELECT flag FROM tally); UPDATE tally SET flag = true
            REFERENCING OLD TABLE gone | DECLARE c INT; BEGIN SELECT count(*) INTO c FROM gone; PERFORM keep_peak(c); END
            REFERENCING OLD TABLE gone | INSERT INTO history SELECT id FROM gone; UPDATE tally SET flag = true WHERE (SELECT count(*) FROM history) < 50
            """)
    void triggerThatPassesOnAValueOfItsChunkNeedsTheFlag(String firing, String body) throws SQLException {
        createRelay();
        createTallyAndTrigger(firing, body);

        assertThatThrownBy(() -> run("DELETE FROM orders WHERE id > 10"))
                .hasMessageContainingAll("the trigger watch", "--allow-triggers");
        assertThat(countRows("orders")).isEqualTo(100);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            FOR EACH ROW | PERFORM recount()
            FOR EACH ROW | DECLARE c INT := OLD.id; BEGIN PERFORM recount(); PERFORM pass_on(c); END
            FOR EACH ROW | UPDATE relay SET m = (SELECT count(*) FROM orders); UPDATE tally SET n = (SELECT sum(m) FROM relay)
            FOR EACH ROW | UPDATE relay SET m = (SELECT count(*) FROM orders); UPDATE tally SET n = n - 1; DELETE FROM tally WHERE n = 0
            FOR EACH ROW | UPDATE tally SET n = (SELECT count(*) FROM orders); UPDATE tally SET flag = true WHERE id = 1
            FOR EACH ROW | UPDATE relay SET m = (SELECT count(*) FROM orders); INSERT INTO history SELECT id FROM tally
            REFERENCING OLD TABLE gone | PERFORM recount() FROM gone
            REFERENCING OLD TABLE gone | UPDATE tally SET flag = true; INSERT INTO history SELECT tally.id FROM gone, tally WHERE to_jsonb(gone.*) IS NOT NULL
            REFERENCING OLD TABLE gone | UPDATE tally SET n = n - (SELECT count(*) FROM gone); UPDATE tally SET n = n + (SELECT sum(id) FROM gone)
            """)
    void triggerThatKeepsTheValuesOfItsChunkInPlaceRuns(String firing, String body) throws SQLException {
        createRelay();
        createTallyAndTrigger(firing, body);

        assertSameAsPlain("DELETE FROM orders WHERE id > 10", SELECT_TALLY_AND_RELAY);
    }

    /** Regression: the same happened if a second trigger got the value, or ran once for each chunk. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            FOR EACH ROW       | AFTER UPDATE ON tally FOR EACH ROW   | INSERT INTO history VALUES (NEW.n)
            FOR EACH ROW       | AFTER UPDATE ON tally FOR EACH ROW WHEN (OLD.* IS DISTINCT FROM NEW.*) | INSERT INTO history VALUES (NEW.id)
            FOR EACH ROW       | BEFORE UPDATE ON tally FOR EACH ROW  | IF NEW.n > 50 THEN NEW.flag := true; END IF
            FOR EACH ROW       | BEFORE UPDATE ON tally FOR EACH ROW  | NEW.id := greatest(NEW.id, NEW.n)
            FOR EACH ROW       | BEFORE UPDATE ON tally FOR EACH ROW  | NEW.id := OLD.n
            FOR EACH ROW       | BEFORE UPDATE ON tally FOR EACH ROW WHEN (OLD.* IS DISTINCT FROM NEW.*) | NEW.id := OLD.id + 1
            FOR EACH ROW       | AFTER UPDATE ON tally FOR EACH ROW   | UPDATE relay SET m = greatest(m, (SELECT n FROM tally))
            FOR EACH ROW       | AFTER DELETE ON orders FOR EACH ROW  | INSERT INTO history SELECT n FROM tally
            FOR EACH STATEMENT | AFTER UPDATE ON tally FOR EACH ROW   | INSERT INTO history VALUES (NEW.id)
            FOR EACH STATEMENT | AFTER UPDATE ON tally REFERENCING OLD TABLE was NEW TABLE became | UPDATE relay SET m = m + (SELECT sum(n) FROM became)
            FOR EACH STATEMENT | BEFORE UPDATE ON tally FOR EACH ROW  | NEW.id := OLD.id + 1
            """)
    void recountThatAnotherTriggerObservesNeedsTheFlag(String firing, String timing, String body) throws SQLException {
        createRecountAndSecondTrigger(firing, timing, body);

        assertThatThrownBy(() -> run("DELETE FROM orders WHERE id > 10"))
                .hasMessageContainingAll("the trigger watch", "witness", "--allow-triggers");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            FOR EACH ROW       | AFTER UPDATE ON tally FOR EACH ROW         | INSERT INTO history VALUES (NEW.id)
            FOR EACH ROW       | AFTER UPDATE ON tally FOR EACH ROW WHEN (OLD.id <> NEW.id) | INSERT INTO history VALUES (NEW.id)
            FOR EACH ROW       | BEFORE UPDATE ON tally FOR EACH ROW        | NEW.id := OLD.id + 1
            FOR EACH ROW       | BEFORE UPDATE ON tally FOR EACH ROW        | NEW.flag := NEW.n > 50
            FOR EACH ROW       | AFTER UPDATE ON tally FOR EACH ROW         | UPDATE relay SET m = (SELECT sum(n) FROM tally)
            FOR EACH STATEMENT | AFTER UPDATE ON tally REFERENCING OLD TABLE was NEW TABLE became | UPDATE relay SET m = m + (SELECT sum(n) FROM became) - (SELECT sum(n) FROM was)
            FOR EACH STATEMENT | AFTER UPDATE OF flag ON tally FOR EACH ROW | INSERT INTO history VALUES (NEW.n)
            FOR EACH STATEMENT | BEFORE UPDATE ON tally FOR EACH ROW        | IF NEW IS DISTINCT FROM OLD THEN NEW.flag := true; END IF
            FOR EACH STATEMENT | AFTER UPDATE ON tally FOR EACH ROW         | PERFORM pg_notify(TG_NAME, NEW.n::text)
            FOR EACH STATEMENT | AFTER DELETE ON orders FOR EACH ROW        | INSERT INTO history VALUES (OLD.id)
            """)
    void recountBesideATriggerThatCannotObserveItRuns(String firing, String timing, String body) throws SQLException {
        createRecountAndSecondTrigger(firing, timing, body);

        assertSameAsPlain("DELETE FROM orders WHERE id > 10", SELECT_TALLY_AND_RELAY);
    }

    /** Regression: freno took the time for an intermediate value, which the second trigger could use. */
    @Test
    void recountThatSetsTheTimeRunsBesideATriggerThatSetsItToo() throws SQLException {
        createRelay();
        createTallyAndTrigger("FOR EACH ROW", "UPDATE tally SET n = (SELECT count(*) FROM orders), updated = now()");
        execute("ALTER TABLE tally ADD updated TIMESTAMPTZ");
        createSecondTrigger(
                "BEFORE UPDATE ON tally FOR EACH ROW",
                "IF NEW.updated IS NOT DISTINCT FROM OLD.updated THEN NEW.updated := now(); END IF");

        assertSameAsPlain("DELETE FROM orders WHERE id > 10", "SELECT n, updated IS NULL FROM tally");
    }

    /** Regression: the history got the intermediate counts through the generated column. */
    @Test
    void recountNeedsTheFlagIfAnotherTriggerRecordsAColumnGeneratedFromIt() throws SQLException {
        createRecountAndSecondTrigger(
                "FOR EACH ROW", "AFTER UPDATE ON tally FOR EACH ROW", "INSERT INTO history VALUES (NEW.twice)");
        execute("ALTER TABLE tally ADD twice INT GENERATED ALWAYS AS (2 * n) STORED");

        assertThatThrownBy(() -> run("DELETE FROM orders WHERE id > 10"))
                .hasMessageContainingAll("the trigger watch", "witness", "--allow-triggers");

        execute("ALTER TABLE tally DROP twice, ADD twice INT GENERATED ALWAYS AS (2 * id) STORED");
        assertSameAsPlain("DELETE FROM orders WHERE id > 10", SELECT_TALLY_AND_RELAY);
    }

    /** Regression: the version rose once for each chunk. */
    @Test
    void recountThatSkipsUnchangedRowsNeedsTheFlagBesideAVersion() throws SQLException {
        createRelay();
        createTallyAndTrigger(
                "FOR EACH ROW",
                "DECLARE c INT; BEGIN SELECT count(*) INTO c FROM orders; UPDATE tally SET n = c WHERE n <> c; END");
        createSecondTrigger("BEFORE UPDATE ON tally FOR EACH ROW", "NEW.id := OLD.id + 1");

        assertThatThrownBy(() -> run("DELETE FROM orders WHERE id > 10"))
                .hasMessageContainingAll("the trigger watch", "witness", "--allow-triggers");
    }

    @Test
    void triggerThatOnlyUpdatesItsOwnRowRunsBesideAnAuditTrigger() throws SQLException {
        createRelay();
        createTrigger(
                "AFTER UPDATE OF total ON orders FOR EACH ROW", "UPDATE orders SET note = total WHERE id = NEW.id");
        createSecondTrigger(
                "AFTER UPDATE ON orders FOR EACH ROW", "INSERT INTO history VALUES (length(to_jsonb(NEW)::text))");

        assertSameAsPlain("UPDATE orders SET total = 0 WHERE id > 10", "SELECT count(*), sum(amount) FROM history");
    }

    /** Regression: a statement trigger saw the intermediate values of an ordinary counter. */
    @Test
    void statementTriggerThatTestsTheCounterOfARowTriggerNeedsTheFlag() throws SQLException {
        createRelay();
        createTallyAndTrigger("", "UPDATE tally SET flag = true WHERE (SELECT m FROM relay) < 50");
        createSecondTrigger("AFTER DELETE ON orders FOR EACH ROW", "UPDATE relay SET m = m + 1");

        assertThatThrownBy(() -> run("DELETE FROM orders WHERE id > 10"))
                .hasMessageContainingAll("the trigger watch", "witness", "--allow-triggers");
    }

    /** Regression: freno accepted each body in which it did not recognise a dependence on the chunks. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
            REFERENCING OLD TABLE gone | DECLARE a INT[]; BEGIN SELECT array_agg(id) INTO a FROM gone; UPDATE tally SET n = cardinality(a); END
            REFERENCING OLD TABLE gone | DECLARE a INT[]; BEGIN a := ARRAY(SELECT id FROM gone); PERFORM keep_peak(cardinality(a)); END
            REFERENCING OLD TABLE gone | DECLARE c INT := 0; r RECORD; BEGIN FOR r IN SELECT id FROM gone LOOP c := c + 1; END LOOP; UPDATE tally SET n = c; END
            REFERENCING OLD TABLE gone | DECLARE c INT; BEGIN INSERT INTO history SELECT id FROM gone; GET DIAGNOSTICS c = ROW_COUNT; UPDATE tally SET n = c; END
            REFERENCING OLD TABLE gone | DELETE FROM history; INSERT INTO history SELECT id FROM gone
            REFERENCING OLD TABLE gone | UPDATE tally SET n = g.id FROM (SELECT id FROM gone ORDER BY id LIMIT 1) g
            REFERENCING OLD TABLE gone | UPDATE tally SET flag = EXISTS (SELECT FROM gone WHERE id = 11)
            REFERENCING OLD TABLE gone | DELETE FROM tally WHERE 11 NOT IN (SELECT id FROM gone)
            REFERENCING OLD TABLE gone | IF NOT EXISTS (SELECT FROM gone WHERE id = 11) THEN DELETE FROM tally; END IF
            REFERENCING OLD TABLE gone | IF (SELECT count(*) FROM gone WHERE id = 11) = 0 THEN DELETE FROM tally; END IF
            FOR EACH STATEMENT | EXECUTE 'UPDATE tally SET n = n + 1'
            FOR EACH STATEMENT | EXECUTE 'NOTIFY changes'; UPDATE tally SET n = n + 1
            FOR EACH ROW | EXECUTE 'INSERT INTO history SELECT count(*) FROM orders'
            FOR EACH ROW | DECLARE c INT; BEGIN SELECT count(*) INTO c FROM orders; EXECUTE 'INSERT INTO history VALUES ($1)' USING c; END
            FOR EACH ROW | DECLARE c INT; BEGIN EXECUTE concat('SELECT count(*) FROM ', TG_TABLE_NAME) INTO c; EXECUTE 'INSERT INTO history VALUES ($1)' USING c; END
            FOR EACH ROW | EXECUTE format('UPDATE tally SET n = greatest(n, (SELECT count(*) FROM %I))', TG_TABLE_NAME)
            FOR EACH ROW | DECLARE t TEXT := concat('ord', 'ers'); BEGIN EXECUTE format('INSERT INTO history SELECT count(*) FROM %I', t); END
            FOR EACH ROW | EXECUTE 'UPDATE tally SET flag = true WHERE EXISTS (SELECT FROM orders WHERE id > 10)'
            FOR EACH ROW | EXECUTE format('INSERT INTO history SELECT id FROM %I WHERE id = $1 + 1', TG_TABLE_NAME) USING OLD.id
            FOR EACH ROW | IF EXISTS (SELECT FROM orders WHERE id > 10) THEN EXECUTE 'UPDATE tally SET flag = true'; END IF
            FOR EACH ROW | PERFORM set_config('a.b', (SELECT count(*) FROM orders)::text, true); UPDATE tally SET n = greatest(n, current_setting('a.b')::int)
            FOR EACH ROW | DECLARE c INT := 0; BEGIN IF EXISTS (SELECT FROM orders WHERE id > 10) THEN c := 99; END IF; UPDATE tally SET n = greatest(n, c); END
            """)
    void triggerOfAnUnknownShapeNeedsTheFlag(String firing, String body) throws SQLException {
        triggerThatPassesOnAValueOfItsChunkNeedsTheFlag(firing, body);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
            REFERENCING OLD TABLE gone | DECLARE a INT[]; BEGIN SELECT array_agg(id) INTO a FROM gone; IF a IS NULL THEN RETURN NULL; END IF; UPDATE tally SET flag = true WHERE id + 10 = ANY (a); END
            REFERENCING OLD TABLE gone | DECLARE c INT; r RECORD; BEGIN FOR r IN SELECT DISTINCT id % 2 AS k FROM gone LOOP SELECT count(*) INTO c FROM orders; UPDATE tally SET n = c WHERE id = r.k; END LOOP; END
            REFERENCING OLD TABLE gone | IF NOT EXISTS (SELECT FROM gone LIMIT 1) THEN RETURN NULL; END IF; UPDATE tally SET flag = true
            REFERENCING OLD TABLE gone | DELETE FROM history WHERE amount IN (SELECT id FROM gone); INSERT INTO history SELECT id FROM gone
            REFERENCING OLD TABLE gone | DELETE FROM tally USING gone WHERE tally.id + 10 = gone.id
            FOR EACH ROW | EXECUTE 'NOTIFY changes'; UPDATE tally SET flag = true
            FOR EACH ROW | EXECUTE 'INSERT INTO history SELECT count(*) FROM history'
            FOR EACH ROW | EXECUTE format('DELETE FROM %I WHERE id = $1', 'tally') USING OLD.id - 10
            FOR EACH ROW | EXECUTE format('UPDATE %I SET n = 1 WHERE n IS DISTINCT FROM %L', 'tally', 1)
            FOR EACH ROW | EXECUTE format('SELECT n FROM %I WHERE id = 1 FOR UPDATE', lower('TALLY')); EXECUTE 'UPDATE tally SET n = n - 1'
            FOR EACH ROW | EXECUTE 'INSERT INTO history SELECT count(*) + length($2) FROM jsonb_each($1)' USING to_jsonb(OLD), TG_TABLE_NAME
            FOR EACH ROW | DECLARE c INT; BEGIN SELECT sum(id) INTO c FROM orders; IF c IS NULL THEN c := 0; END IF; UPDATE tally SET n = c; EXCEPTION WHEN OTHERS THEN NULL; END
            FOR EACH ROW | DECLARE k INT; BEGIN IF TG_OP = 'DELETE' THEN k := 1; ELSE k = 2; END IF; UPDATE tally SET n = (SELECT count(*) FROM orders) WHERE id = k; END
            """)
    void triggerOfAKnownShapeRuns(String firing, String body) throws SQLException {
        triggerThatKeepsTheValuesOfItsChunkInPlaceRuns(firing, body);
    }

    /** Regression: the job ended with 0, and the trigger recorded the counts after early chunks. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "DECLARE c INT; BEGIN EXECUTE format('SELECT count(*) FROM %I', TG_TABLE_NAME) INTO c; INSERT INTO history VALUES (c); END",
                "EXECUTE 'INSERT INTO history VALUES ($1)' USING recount()",
                "EXECUTE format('INSERT INTO %I SELECT count(*) FROM recent', 'history')",
                "EXECUTE format('INSERT INTO history SELECT count(*) FROM (SELECT FROM %I FOR UPDATE) s', TG_TABLE_NAME)",
                "EXECUTE format('INSERT INTO history SELECT count(*) FROM tally, %2$I.%1$I', TG_TABLE_NAME, TG_TABLE_SCHEMA)",
                "EXECUTE E'INSERT INTO history SELECT count(*)\\nFROM ' || TG_RELID::regclass",
                "EXECUTE 'INSERT INTO history SELECT count(*) FROM' || ' \"' || TG_TABLE_NAME || '\"'",
                "EXECUTE $q$INSERT INTO history SELECT count(*) FROM $q$ || quote_ident(OLD.note)",
                "EXECUTE format('INSERT INTO history SELECT count(*) FROM %I.recent', TG_TABLE_SCHEMA)",
                "EXECUTE format('INSERT INTO history SELECT count(*) FROM %I', TG_TABLE_NAME || '_open')",
                "EXECUTE 'INSERT INTO history SELECT count(*) FROM ' || lower('ORDER') || 's'",
                "DECLARE q TEXT := 'INSERT INTO history SELECT count(*) FROM '; BEGIN q := q || lower('ORDERS'); EXECUTE q; END",
                "DECLARE q TEXT; BEGIN SELECT INTO STRICT q format('INSERT INTO history SELECT count(*) FROM %I', TG_TABLE_NAME); EXECUTE q; END",
                "DECLARE q TEXT := 'INSERT INTO history SELECT count(*) FROM <t>'; BEGIN EXECUTE replace(q, '<t>', TG_TABLE_NAME); END",
                "DECLARE r RECORD; BEGIN FOR r IN EXECUTE 'SELECT $1' USING 1 LOOP EXECUTE 'INSERT INTO history SELECT count(*) FROM ' || TG_TABLE_NAME; END LOOP; END",
                "EXECUTE replace('INSERT INTO ? SELECT count(*) FROM orders', '?', 'history')",
                "DECLARE q TEXT := 'INSERT INTO history SELECT count(*)'; BEGIN q := q || ' FROM orders'; EXECUTE q; END",
                "DECLARE q TEXT; BEGIN SELECT format('INSERT INTO history SELECT count(*) FROM %I', 'orders') INTO q; EXECUTE q; END"
            })
    void rowTriggerWhoseExecuteSeesTheChunksNeedsTheFlag(String body) throws SQLException {
        execute("CREATE VIEW orders_open AS SELECT id FROM orders");

        triggerThatPassesOnAValueOfItsChunkNeedsTheFlag("FOR EACH ROW", body);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "EXECUTE format('INSERT INTO history SELECT count(*) FROM %I', 'tally')",
                "EXECUTE format('INSERT INTO history SELECT count(*) FROM %I', TG_TABLE_NAME || '_log')",
                "DECLARE t TEXT := TG_TABLE_NAME || '_log'; BEGIN EXECUTE 'INSERT INTO history SELECT count(*) FROM ' || t; END",
                "DECLARE t TEXT := 'history'; u TEXT; BEGIN u := CASE WHEN true THEN t ELSE concat(1 = 1) END; EXECUTE format('INSERT INTO %I VALUES (1)', t); END",
                "DECLARE q TEXT := 'INSERT INTO history VALUES ('; BEGIN IF OLD.id > 50 THEN q := q || '1)'; ELSE q := q || '2)'; END IF; EXECUTE q; END",
                "DECLARE q TEXT := 'INSERT INTO history SELECT count(*) FROM '; BEGIN q := q || 'tally'; EXECUTE q; END",
                "EXECUTE format('INSERT INTO history SELECT length(%L) FROM %I', ARRAY[1, 2], 'tally')",
                "EXECUTE format('INSERT INTO history SELECT extract(year FROM %L::date)', '2020-01-01')",
                "EXECUTE 'INSERT INTO history VALUES (length($1))' USING 'Deleted from ' || TG_TABLE_NAME",
                "EXECUTE format('INSERT INTO history SELECT count(*) + 1 FROM %I WHERE id = $1', TG_TABLE_NAME) USING OLD.id"
            })
    void rowTriggerWhoseExecuteCannotSeeTheChunksRuns(String body) throws SQLException {
        execute("CREATE TABLE orders_log AS SELECT 1 AS id");

        triggerThatKeepsTheValuesOfItsChunkInPlaceRuns("FOR EACH ROW", body);
    }

    /** Regression: the job ended with 0, and the trigger recorded the counts after early chunks. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "EXECUTE (SELECT action FROM rules)",
                "DECLARE q TEXT; BEGIN SELECT action INTO q FROM rules; EXECUTE q; END",
                "DECLARE q TEXT; BEGIN SELECT action INTO q FROM rules; EXECUTE replace(q, '<id>', OLD.id::text); END",
                "DECLARE r RECORD; BEGIN FOR r IN SELECT * FROM rules LOOP EXECUTE r.action USING OLD; END LOOP; END",
                "DECLARE r RECORD; BEGIN SELECT * INTO r FROM rules; EXECUTE 'INSERT INTO history SELECT ' || r.formula; END",
                "DECLARE t TEXT; f TEXT; BEGIN SELECT target, formula INTO t, f FROM rules; EXECUTE format('INSERT INTO %I SELECT %s', t, f); END",
                "DECLARE f TEXT; BEGIN SELECT formula INTO f FROM rules; EXECUTE 'INSERT INTO history SELECT ' || replace(f, ':id', OLD.id::text); END",
                "DECLARE f TEXT; g TEXT; BEGIN SELECT formula FROM rules INTO f; g := trim(f); EXECUTE 'INSERT INTO history SELECT ' || lower(g); END",
                "DECLARE r RECORD; BEGIN SELECT * INTO r FROM rules; EXECUTE format('INSERT INTO history SELECT %s', coalesce(r.formula, '0')); END",
                "DECLARE q TEXT; BEGIN SELECT format('INSERT INTO history SELECT %s', formula) INTO q FROM rules; EXECUTE q; END",
                "EXECUTE format('INSERT INTO history SELECT %s', read_formula())",
                "EXECUTE current_setting('app.action')"
            })
    void rowTriggerThatExecutesStoredSqlNeedsTheFlag(String body) throws SQLException {
        createRules();

        triggerThatPassesOnAValueOfItsChunkNeedsTheFlag("FOR EACH ROW", body);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "DECLARE t TEXT; BEGIN SELECT target INTO t FROM rules; EXECUTE 'INSERT INTO ' || t || ' VALUES (' || OLD.id || ')'; END",
                "DECLARE r RECORD; BEGIN SELECT * INTO r FROM rules; EXECUTE format('INSERT INTO %I (%I) VALUES (length(%L))', r.target, r.field, r.formula); END",
                "DECLARE r RECORD; BEGIN SELECT * INTO r FROM rules; EXECUTE 'INSERT INTO history (' || quote_ident(r.field) || ') SELECT length(' || quote_literal(r.formula) || ')'; END",
                "DECLARE t TEXT; BEGIN SELECT target INTO t FROM rules; EXECUTE 'NOTIFY ' || t; UPDATE tally SET flag = true; END",
                "DECLARE c TEXT; BEGIN SELECT attname INTO c FROM pg_attribute WHERE attrelid = 'history'::regclass AND attnum = 1; EXECUTE 'INSERT INTO history (' || c || ') VALUES (1)'; END",
                "DECLARE t TEXT; BEGIN SELECT target INTO t FROM rules; EXECUTE 'CREATE TABLE IF NOT EXISTS ' || t || ' ()'; UPDATE tally SET flag = true; END",
                "DECLARE c TEXT; BEGIN PERFORM FROM rules; SELECT attname INTO c FROM pg_attribute WHERE attrelid = 'history'::regclass AND attnum = 1; EXECUTE format('INSERT INTO history (%s) VALUES (1)', c); END",
                "DECLARE q TEXT; BEGIN SELECT format('INSERT INTO %I VALUES (1)', target) INTO q FROM rules; EXECUTE q; END",
                "DECLARE k INT; BEGIN SELECT length(target) INTO k FROM rules; EXECUTE format('INSERT INTO history VALUES (%s)', k); END",
                "DECLARE q TEXT; BEGIN SELECT format('INSERT INTO history VALUES (%L)', OLD.id) INTO q; EXECUTE q; END"
            })
    void rowTriggerThatExecutesOnlyStoredNamesAndValuesRuns(String body) throws SQLException {
        createRules();

        triggerThatKeepsTheValuesOfItsChunkInPlaceRuns("FOR EACH ROW", body);
    }

    /** Regression: freno took each table whose name begins with pg_ for a system catalog, which yields no SQL. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "DECLARE f TEXT; BEGIN SELECT formula INTO f FROM pg_formulas; EXECUTE 'INSERT INTO history SELECT ' || f; END",
                "EXECUTE 'INSERT INTO history SELECT ' || read_pg_formula()"
            })
    void rowTriggerThatExecutesSqlFromATableNamedLikeACatalogNeedsTheFlag(String body) throws SQLException {
        execute(
                "CREATE TABLE pg_formulas AS SELECT '(SELECT count(*) FROM orders)' AS formula",
                "CREATE FUNCTION read_pg_formula() RETURNS TEXT LANGUAGE sql AS 'SELECT formula FROM pg_formulas'");

        triggerThatPassesOnAValueOfItsChunkNeedsTheFlag("FOR EACH ROW", body);
    }

    /** Regression: the job ended with 0, and the trigger recorded the counts after early chunks. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "EXECUTE 'INSERT INTO history SELECT ' || OLD.formula",
                "DECLARE r RECORD; BEGIN r := OLD; EXECUTE format('INSERT INTO history SELECT %s', r.formula); END",
                "DECLARE f TEXT; BEGIN SELECT OLD.formula INTO f; EXECUTE 'INSERT INTO history SELECT ' || f; END",
                "EXECUTE 'INSERT INTO history SELECT ' || current_setting('app.formula')",
                "EXECUTE 'INSERT INTO history SELECT ' || (to_jsonb(OLD) ->> 'formula')",
                "EXECUTE 'INSERT INTO history SELECT ' || CASE WHEN OLD.id > 0 THEN OLD.formula ELSE '0' END",
                "DECLARE f TEXT; BEGIN EXECUTE 'SELECT ($1).formula' INTO f USING OLD; EXECUTE 'INSERT INTO history SELECT ' || f; END",
                "EXECUTE 'INSERT INTO history VALUES (' || lower('RECOUNT') || '())'",
                "INSERT INTO history SELECT length(query_to_xml('SELECT ' || OLD.formula, true, true, '')::text)",
                "PERFORM record_named(OLD.formula)",
                "PERFORM record_unnamed(OLD.formula)",
                "EXECUTE 'INSERT INTO history SELECT ' || TG_ARGV[0]",
                "EXECUTE format('INSERT INTO history SELECT %I()', lower('RECOUNT'))"
            })
    void rowTriggerThatSplicesATextIntoItsSqlNeedsTheFlag(String body) throws SQLException {
        createTriggerWithTexts(body, "(SELECT count(*) FROM orders)");

        assertThatThrownBy(() -> run("DELETE FROM orders WHERE id > 10"))
                .hasMessageContainingAll("the trigger watch", "--allow-triggers");
        assertThat(countRows("orders")).isEqualTo(100);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "EXECUTE 'INSERT INTO history VALUES (' || OLD.id || ')'",
                "EXECUTE 'INSERT INTO history SELECT length(' || quote_literal(OLD.formula) || ')'",
                "EXECUTE 'INSERT INTO history SELECT length(''' || OLD.formula || ''')'",
                "EXECUTE 'INSERT INTO history SELECT ' || length(OLD.formula)",
                "EXECUTE 'INSERT INTO history SELECT length($1)' USING OLD.formula",
                "EXECUTE 'INSERT INTO hist' || left(OLD.formula, 0) || 'ory VALUES (1)'",
                "EXECUTE 'INSERT INTO history SELECT ' || current_setting('app.tenant')::int",
                "EXECUTE format('INSERT INTO history SELECT length(%L)', current_setting('app.formula'))",
                "EXECUTE 'INSERT INTO history SELECT length(' || coalesce(quote_literal(OLD.formula), 'NULL') || ')'",
                "EXECUTE 'INSERT INTO history SELECT ' || CASE WHEN OLD.formula = '' THEN 1 ELSE 2 END",
                "EXECUTE 'INSERT INTO history SELECT length(''it was ' || OLD.formula || ' then'')'",
                "PERFORM record_number(OLD.id, 'history')",
                "EXECUTE 'INSERT INTO history (' || TG_ARGV[0] || ') VALUES (1)'"
            })
    void rowTriggerThatSplicesOnlyNamesAndValuesRuns(String body) throws SQLException {
        createTriggerWithTexts(body, "amount");

        assertSameAsPlain("DELETE FROM orders WHERE id > 10", "SELECT count(*), sum(amount) FROM history");
    }

    @Test
    void rowTriggerWithAQueryAsItsArgumentNeedsTheFlag() throws SQLException {
        createTriggerWithTexts(
                "EXECUTE 'INSERT INTO history ' || TG_ARGV[0]", "SELECT id FROM orders ORDER BY id DESC LIMIT 1");

        assertThatThrownBy(() -> run("DELETE FROM orders WHERE id > 10"))
                .hasMessageContainingAll("the trigger watch", "--allow-triggers");
    }

    /** Regression: freno printed only a note, although such a function can record the counts after early chunks. */
    @Test
    void afterTriggerThatCallsAFunctionWithoutSourceNeedsTheFlag() throws SQLException {
        execute("CREATE FUNCTION in_c(TEXT, BOOL, BOOL, TEXT) RETURNS XML LANGUAGE internal AS 'query_to_xml'");

        triggerThatPassesOnAValueOfItsChunkNeedsTheFlag(
                "FOR EACH ROW", "INSERT INTO history SELECT length(in_c('TABLE orders', true, true, '')::text)");
    }

    @Test
    void afterTriggerWithoutSourceNeedsTheFlag() throws SQLException {
        execute(
                "CREATE FUNCTION in_c() RETURNS trigger LANGUAGE internal AS 'suppress_redundant_updates_trigger'",
                "CREATE TRIGGER watch AFTER DELETE ON orders FOR EACH ROW EXECUTE FUNCTION in_c()");

        assertThatThrownBy(() -> run("DELETE FROM orders WHERE id > 10"))
                .hasMessageContainingAll("the trigger watch", "cannot read", "--allow-triggers");
    }

    private void createTriggerWithTexts(String body, String argument) throws SQLException {
        createRelay();
        createTallyAndTrigger("FOR EACH ROW", body);
        execute(
                "ALTER TABLE orders ADD formula TEXT DEFAULT '(SELECT count(*) FROM orders)'",
                "ALTER FUNCTION watch SET app.formula = '(SELECT count(*) FROM orders)' SET app.tenant = 7",
                "DROP TRIGGER watch ON orders",
                "CREATE TRIGGER watch AFTER DELETE ON orders FOR EACH ROW EXECUTE FUNCTION watch('" + argument + "')",
                "CREATE FUNCTION record_named(f TEXT) RETURNS VOID LANGUAGE plpgsql AS"
                        + " $$BEGIN EXECUTE 'INSERT INTO history SELECT ' || f; END$$",
                "CREATE FUNCTION record_unnamed(TEXT) RETURNS VOID LANGUAGE plpgsql AS"
                        + " $$BEGIN EXECUTE 'INSERT INTO history SELECT ' || $1; END$$",
                "CREATE FUNCTION record_number(k BIGINT, t TEXT) RETURNS VOID LANGUAGE plpgsql AS"
                        + " $$BEGIN EXECUTE 'INSERT INTO ' || t || ' SELECT ' || k; END$$");
    }

    private void createRules() throws SQLException {
        execute(
                "CREATE TABLE rules AS SELECT 'INSERT INTO history SELECT count(*) FROM orders' AS action,"
                        + " '(SELECT count(*) FROM orders)' AS formula, 'history' AS target, 'amount' AS field",
                "CREATE FUNCTION read_formula() RETURNS TEXT LANGUAGE sql AS 'SELECT formula FROM rules'");
    }

    /** Regression: the job ended with 0, because these queries had no syntax tree in which their join would have shown. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "PERFORM pass_on(a.id) FROM gone a JOIN gone b ON b.id = a.id + 1",
                "DECLARE c INT; BEGIN c := count(*) FROM gone a JOIN gone b ON b.id = a.id + 1; UPDATE tally SET n = n + c; END",
                "INSERT INTO history SELECT a.id FROM gone a JOIN gone b ON b.id = a.id + 1 WHERE COLLATION FOR (a.note) IS NOT NULL"
            })
    void selfJoinOfATransitionTableInAnUnusualStatementNeedsTheFlag(String body) throws SQLException {
        triggerThatPassesOnAValueOfItsChunkNeedsTheFlag("REFERENCING OLD TABLE gone", body);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "PERFORM pass_on(id) FROM gone",
                "DECLARE c INT; BEGIN c := count(*) FROM gone; UPDATE tally SET n = n + c; END"
            })
    void transitionTableInAStatementWithoutSelectRuns(String body) throws SQLException {
        triggerThatKeepsTheValuesOfItsChunkInPlaceRuns("REFERENCING OLD TABLE gone", body);
    }

    /** Regression: the planning did not end, because each variable tripled the text. */
    @Test
    void triggerThatBuildsItsSqlThroughManyVariablesRuns() throws SQLException {
        StringBuilder variables = new StringBuilder("DECLARE v0 TEXT := '1';");
        StringBuilder steps = new StringBuilder();
        for (int i = 1; i <= 30; i++) {
            variables.append(" v%d TEXT;".formatted(i));
            steps.append(" v%d := v%d;".formatted(i, i - 1).repeat(3));
        }

        triggerThatKeepsTheValuesOfItsChunkInPlaceRuns(
                "FOR EACH ROW", variables + " BEGIN" + steps + " EXECUTE 'INSERT INTO history SELECT ' || v30; END");
    }

    @Test
    void triggerThatPassesACountToAFunctionWithExecuteNeedsTheFlag() throws SQLException {
        execute("CREATE FUNCTION store(v BIGINT) RETURNS VOID LANGUAGE plpgsql AS $$"
                + " BEGIN EXECUTE 'INSERT INTO history VALUES ($1)' USING v; END $$");

        triggerThatPassesOnAValueOfItsChunkNeedsTheFlag("FOR EACH ROW", "PERFORM store((SELECT count(*) FROM recent))");
    }

    /** Regression: the job ended with 0, although these queries give another result for each chunk than for all rows. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "DELETE FROM tally WHERE id IN (SELECT t.id FROM tally t LEFT JOIN gone g ON g.id = 11 WHERE g.id IS NULL)",
                "DELETE FROM tally WHERE id + 10 IN (SELECT 11 EXCEPT SELECT id FROM gone)",
                "INSERT INTO history SELECT total FROM gone UNION SELECT 1 FROM gone",
                "INSERT INTO history SELECT id FROM gone UNION ALL SELECT 1",
                "INSERT INTO history SELECT a.id FROM gone a JOIN gone b ON b.id = a.id + 1",
                "INSERT INTO history SELECT id FROM gone a WHERE EXISTS (SELECT FROM gone b WHERE b.id = a.id + 1)",
                "INSERT INTO history SELECT id FROM tally WHERE id IN (SELECT sign(id) FROM gone)",
                "INSERT INTO history SELECT 1 WHERE EXISTS (SELECT FROM gone)",
                "IF EXISTS (SELECT FROM gone) THEN INSERT INTO history VALUES (1); END IF",
                "INSERT INTO history SELECT id FROM tally WHERE id IN (SELECT id % 3 FROM gone)",
                "INSERT INTO history SELECT a.id FROM gone a JOIN (SELECT id FROM gone) b ON b.id = a.id + 1",
                "DELETE FROM tally WHERE id IN (SELECT t.id FROM tally t LEFT JOIN gone g ON g.id = 11 WHERE g.id ISNULL)",
                "UPDATE tally SET n = n + (SELECT count(*) FROM (SELECT 1 FROM gone UNION SELECT 2 FROM gone) u)",
                "INSERT INTO history SELECT 1 FROM tally t WHERE EXISTS (SELECT FROM gone g WHERE g.total > t.n AND g.id > 0)",
                "INSERT INTO history SELECT id FROM tally WHERE id = ANY (ARRAY(SELECT sign(id) FROM gone))",
                "INSERT INTO history SELECT t.id FROM tally t LEFT JOIN gone g ON g.id = t.id + 11",
                "INSERT INTO history SELECT t.id FROM gone g RIGHT JOIN tally t ON g.id = t.id + 11",
                "WITH g AS (SELECT * FROM gone) INSERT INTO history SELECT a.id FROM g a JOIN g b ON b.id = a.id + 1",
                "WITH g AS (SELECT sign(id) k FROM gone) INSERT INTO history SELECT id FROM tally WHERE id IN (SELECT k FROM g)",
                "UPDATE tally SET n = n + id WHERE id IN (SELECT sign(id) FROM gone)"
            })
    void triggerThatRelatesTheRowsOfItsChunkNeedsTheFlag(String body) throws SQLException {
        triggerThatPassesOnAValueOfItsChunkNeedsTheFlag("REFERENCING OLD TABLE gone", body);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "INSERT INTO history SELECT total FROM gone UNION ALL SELECT 1 FROM gone",
                "INSERT INTO history SELECT id FROM gone EXCEPT SELECT n + 10 FROM tally",
                "WITH g AS (SELECT * FROM gone) INSERT INTO history SELECT 1 FROM g UNION ALL SELECT 2 FROM g",
                "INSERT INTO history SELECT x FROM gone, LATERAL (SELECT id x UNION ALL SELECT 1) f",
                "INSERT INTO history SELECT id FROM (TABLE gone) g",
                "INSERT INTO history SELECT id FROM tally WHERE (id + 10)::text IN (SELECT id::text FROM gone)",
                "IF EXISTS (SELECT FROM gone) THEN INSERT INTO history SELECT id FROM gone; END IF",
                "INSERT INTO history SELECT g.id FROM gone g LEFT JOIN tally t ON t.n + 10 = g.id WHERE t.id IS NULL",
                "INSERT INTO history SELECT id FROM tally WHERE id + 10 IN (SELECT id FROM gone)",
                "INSERT INTO history SELECT id FROM tally t WHERE EXISTS (SELECT FROM gone g WHERE g.id = t.id + 10)",
                "UPDATE tally SET n = n - (SELECT count(*) FROM gone) WHERE id IN (SELECT sign(id) FROM gone)",
                "UPDATE tally SET flag = true WHERE id IN (SELECT total FROM gone UNION SELECT 1 FROM gone)"
            })
    void triggerThatTreatsEachRowOfItsChunkAloneRuns(String body) throws SQLException {
        triggerThatKeepsTheValuesOfItsChunkInPlaceRuns("REFERENCING OLD TABLE gone", body);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "INSERT INTO history SELECT total FROM (SELECT * FROM became EXCEPT SELECT * FROM was) changed",
                "INSERT INTO history SELECT b.id FROM became b LEFT JOIN was w USING (id, total) WHERE w.id IS NULL",
                "INSERT INTO history SELECT w.total FROM was w JOIN became b ON (b.id = w.id) AND b.total <> w.total",
                "INSERT INTO history SELECT was.total FROM was, became WHERE was.id IS NOT DISTINCT FROM became.id",
                "INSERT INTO history SELECT id FROM was NATURAL LEFT JOIN became",
                "INSERT INTO history SELECT w.total FROM was w JOIN became b ON w.\"id\"::text = b.id::text",
                "INSERT INTO history SELECT total FROM was WHERE id = ANY (SELECT id FROM became)",
                "INSERT INTO history SELECT total FROM was w WHERE EXISTS (SELECT FROM became b WHERE b.id = w.id)",
                "INSERT INTO history SELECT total FROM was WHERE id IN (SELECT id FROM became WHERE total = 5)",
                "WITH b AS (SELECT * FROM became) INSERT INTO history SELECT w.total FROM was w JOIN b USING (id)"
            })
    void triggerThatComparesEachRowWithItsFormerVersionRuns(String body) throws SQLException {
        createRelay();
        createTrigger("AFTER UPDATE ON orders REFERENCING OLD TABLE was NEW TABLE became", body);

        assertSameAsPlain("UPDATE orders SET total = 5 WHERE id > 10", "SELECT count(*), sum(amount) FROM history");
    }

    /** Regression: the job ended with 0, and the pairs whose rows were in different chunks were missing. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "INSERT INTO history SELECT w.id FROM was w JOIN became b ON b.id = w.id + 1",
                "INSERT INTO history SELECT w.id FROM was w JOIN became b USING (note)",
                "INSERT INTO history SELECT w.id FROM was w, became b WHERE w.id = b.id OR w.total = b.total",
                "INSERT INTO history SELECT w.id FROM was w CROSS JOIN became",
                "INSERT INTO history SELECT w.id FROM was w JOIN tally t ON t.id = w.id JOIN became b ON b.total = t.n",
                "INSERT INTO history SELECT id FROM was NATURAL JOIN (SELECT note FROM became) b",
                "INSERT INTO history SELECT id FROM was w WHERE EXISTS (SELECT FROM became b WHERE b.id = w.id + 1)",
                "INSERT INTO history SELECT id FROM was WHERE id + 1 IN (SELECT id FROM became)",
                "INSERT INTO history SELECT (SELECT b.total FROM became b WHERE b.id = w.id + 1) FROM was w",
                "WITH b AS (SELECT * FROM became) INSERT INTO history SELECT w.id FROM was w JOIN b ON b.id = w.id + 1"
            })
    void triggerThatPairsDifferentOldAndNewRowsNeedsTheFlag(String body) throws SQLException {
        createRelay();
        execute("CREATE TABLE tally (id INT UNIQUE, n INT)");
        createTrigger("AFTER UPDATE ON orders REFERENCING OLD TABLE was NEW TABLE became", body);

        assertThatThrownBy(() -> run("UPDATE orders SET total = 5 WHERE id > 10"))
                .hasMessageContainingAll("the trigger watch joins its transition tables", "--allow-triggers");
    }

    /** Regression: the job ended with 0, and the count after an early chunk stayed in the table. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "UPDATE tally SET n = (SELECT count(*) FROM orders) WHERE n = 7 AND id <> 5",
                "UPDATE tally SET n = (SELECT count(*) FROM orders), flag = true WHERE NOT flag",
                "INSERT INTO tally (id, n) VALUES (2, (SELECT count(*) FROM orders)) ON CONFLICT (id) DO UPDATE SET flag = excluded.n > 0",
                "INSERT INTO tally VALUES (2, (SELECT count(*) FROM orders)) ON CONFLICT (id) DO UPDATE SET flag = true",
                "INSERT INTO tally VALUES (2, (SELECT count(*) FROM orders)) ON CONFLICT (id) DO UPDATE SET n = excluded.n WHERE tally.n IS NULL",
                "INSERT INTO tally (id, n) VALUES ((SELECT count(*) FROM orders), 1) ON CONFLICT (id) DO UPDATE SET n = 1",
                "INSERT INTO tally (id, n) VALUES (2, (SELECT count(*) FROM orders)) ON CONFLICT (id) DO UPDATE SET flag = true",
                "IF true THEN INSERT INTO history VALUES ((SELECT count(*) FROM orders)); UPDATE history SET amount = 0 WHERE false; END IF"
            })
    void recountThatNoLaterChunkReplacesNeedsTheFlag(String body) throws SQLException {
        triggerThatPassesOnAValueOfItsChunkNeedsTheFlag("FOR EACH ROW", body);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "UPDATE tally SET n = (SELECT count(*) FROM orders) WHERE n IS NULL OR n <> (SELECT count(*) FROM orders)",
                "UPDATE tally SET n = (SELECT count(*) FROM orders) WHERE n > 0",
                "UPDATE tally SET n = 100 WHERE n = 7; UPDATE tally SET n = (SELECT max(id) FROM orders) WHERE n = OLD.id",
                "DECLARE r RECORD; BEGIN SELECT 2 AS k, count(*) AS c INTO r FROM orders;"
                        + " INSERT INTO tally (id, n) VALUES (r.k, r.c) ON CONFLICT (id) DO UPDATE SET n = excluded.n; END",
                "INSERT INTO tally (id, n) VALUES (2, (SELECT count(*) FROM orders)) ON CONFLICT (id) DO UPDATE SET n = excluded.n",
                "DECLARE c INT; BEGIN SELECT count(*) INTO c FROM orders; UPDATE tally SET n = c WHERE id = 2;"
                        + " IF NOT FOUND THEN INSERT INTO tally VALUES (2, c); END IF; END"
            })
    void recountThatEachChunkReplacesRuns(String body) throws SQLException {
        triggerThatKeepsTheValuesOfItsChunkInPlaceRuns("FOR EACH ROW", body);
    }

    /** Regression: the trigger stored the count from before the last chunk. */
    @Test
    void triggerBeforeTheStatementMustNotReadWhatTheJobChanges() throws SQLException {
        createRelay();
        createTallyAndTrigger("", "NULL");
        createSecondTrigger("BEFORE DELETE ON orders", "UPDATE tally SET n = (SELECT count(*) FROM orders)");

        assertThatThrownBy(() -> run("DELETE FROM orders WHERE id > 10"))
                .hasMessageContainingAll("the trigger witness", "--allow-triggers");

        execute("DROP FUNCTION witness CASCADE");
        createSecondTrigger("BEFORE DELETE ON orders", "UPDATE tally SET flag = true");
        assertSameAsPlain("DELETE FROM orders WHERE id > 10", SELECT_TALLY_AND_RELAY);
    }

    private void createRecountAndSecondTrigger(String firing, String timing, String body) throws SQLException {
        createRelay();
        createTallyAndTrigger(firing, "UPDATE tally SET n = (SELECT count(*) FROM orders)");
        createSecondTrigger(timing, body);
    }

    private void createSecondTrigger(String timing, String body) throws SQLException {
        execute(
                "CREATE FUNCTION witness() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN " + body
                        + "; RETURN NEW; END $$",
                "CREATE TRIGGER witness " + timing + " EXECUTE FUNCTION witness()");
    }

    private void createRelay() throws SQLException {
        String function =
                "CREATE FUNCTION %s RETURNS INT LANGUAGE plpgsql AS $$ DECLARE r INT; BEGIN %s; RETURN r; END $$";
        execute(
                "CREATE TABLE relay AS SELECT 0 AS m",
                "CREATE TABLE history (amount INT)",
                "CREATE VIEW relayed AS SELECT m FROM relay LEFT JOIN history ON false",
                "CREATE VIEW joined AS SELECT id FROM orders LEFT JOIN history ON false",
                function.formatted("keep_peak(v BIGINT)", "UPDATE tally SET n = greatest(n, v)"),
                function.formatted("pass_on(v BIGINT)", "PERFORM keep_peak(v)"),
                function.formatted("recount()", "SELECT count(*) INTO r FROM orders; UPDATE relay SET m = r"));
    }

    /** Regression: freno took the removal of a JSON key for a subtraction, and the keys of one row for several rows. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "UPDATE documents SET data = data - 'cache' WHERE id IN (SELECT id FROM gone)",
                "INSERT INTO documents SELECT id, (SELECT jsonb_object_agg(key, value) FROM jsonb_each(to_jsonb(gone)) WHERE key = 'id') FROM gone"
            })
    void statementTriggerThatHandlesJsonForEachRowRuns(String body) throws SQLException {
        createDocumentsAndTrigger(body);

        assertSameAsPlain("DELETE FROM orders WHERE id > 10", "SELECT id, data::text FROM documents ORDER BY 1, 2");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "UPDATE documents SET id = id - '1'",
                "UPDATE documents SET due = due - 'P1D'",
                "UPDATE documents SET data = data - 'cache', id = d.c FROM (SELECT min(id) c FROM gone) d",
                "INSERT INTO documents SELECT 1, (SELECT jsonb_object_agg(key, value) FROM jsonb_each('{}'), gone)",
                "INSERT INTO documents SELECT 1, (SELECT jsonb_object_agg(key, value) FROM gone, jsonb_each(to_jsonb(gone)))",
                "INSERT INTO documents SELECT count(*), (SELECT jsonb_object_agg(key, value) FROM jsonb_each('{}')) FROM gone"
            })
    void statementTriggerThatOnlyResemblesJsonForEachRowNeedsTheFlag(String body) throws SQLException {
        createDocumentsAndTrigger(body);

        assertThatThrownBy(() -> run("DELETE FROM orders WHERE id > 10"))
                .hasMessageContainingAll("the trigger watch", "--allow-triggers");
    }

    private void createDocumentsAndTrigger(String body) throws SQLException {
        execute(
                "CREATE TABLE documents (id INT, data JSONB, due TIMESTAMP)",
                "INSERT INTO documents VALUES (50, jsonb_build_object('cache', 1, 'title', 2))");
        createTrigger("AFTER DELETE ON orders REFERENCING OLD TABLE gone", body);
    }

    private void createTallyAndTrigger(String firing, String body) throws SQLException {
        execute("CREATE TABLE tally (id INT UNIQUE, n INT, flag BOOL)", "INSERT INTO tally VALUES (1, 7, false)");
        execute("CREATE VIEW recent AS SELECT id FROM orders WHERE id > 10");
        createTrigger("AFTER DELETE ON orders " + firing, body);
    }

    /** Regression: freno refused the audit trigger of PostgreSQL's manual because of its branch for inserts. */
    @Test
    void functionThatCopiesTheTransitionTableOfEachEventRuns() throws SQLException {
        execute("CREATE TABLE tally AS SELECT 0 AS n");
        createTrigger(
                "AFTER DELETE ON orders REFERENCING OLD TABLE gone",
                "IF TG_OP = 'DELETE' THEN INSERT INTO tally SELECT o.id FROM gone o;"
                        + " ELSE INSERT INTO tally SELECT a.id FROM added a; END IF");
        execute("CREATE TRIGGER watch_inserts AFTER INSERT ON orders REFERENCING NEW TABLE added"
                + " EXECUTE FUNCTION watch()");

        assertSameAsPlain("DELETE FROM orders WHERE id > 10", "SELECT * FROM tally ORDER BY n");
    }

    @Test
    void statementLevelTriggerGetsANote() throws SQLException {
        createTrigger("AFTER DELETE ON orders", "UPDATE old_orders SET total = 0");
        run("DELETE FROM orders WHERE true");
        assertThat(notices).anyMatch(line -> line.matches("These triggers run once for each chunk.*: watch."));
    }

    @Test
    void castCountsOnlyWhereItsTypeCanOccur() throws SQLException {
        execute(
                "CREATE TYPE shape AS (layer int)",
                "CREATE FUNCTION draw(shape) RETURNS text STABLE LANGUAGE plpgsql AS $$ BEGIN EXECUTE 'SELECT 1'; RETURN 1; END $$",
                "CREATE CAST (shape AS text) WITH FUNCTION draw AS IMPLICIT",
                "ALTER TABLE orders ADD outline shape");
        assertSameAsPlain("UPDATE orders SET note = 'x' WHERE id > 5", "SELECT * FROM orders ORDER BY id");
        assertRefused(Reason.UNKNOWN_EFFECTS, "UPDATE orders SET note = upper(outline) WHERE id > 5");
    }
}
