package dev.freno.change.script;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.Sql;
import dev.freno.change.task.ChangeTask;
import dev.freno.change.task.ResumeMode;
import dev.freno.lab.PostgresCluster;
import dev.freno.lab.TestClusterConfig;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@link FixedTimeContract} on PostgreSQL. */
@Tag("slow")
class FixedTimePostgresIT extends FixedTimeContract {
    private static final String SET_ZONE = "SET TIME ZONE 'Pacific/Chatham'";

    private PostgresCluster lab;

    @BeforeAll
    void start() {
        lab = PostgresCluster.start(TestClusterConfig.ofReplicas(0));
    }

    @AfterAll
    void stop() {
        lab.close();
    }

    @Override
    Connection connect() throws SQLException {
        return lab.primary().connect();
    }

    @Override
    String timeType() {
        return "TIMESTAMPTZ";
    }

    @Override
    String createFunction() {
        return "CREATE FUNCTION cutoff() RETURNS timestamptz STABLE LANGUAGE sql AS 'SELECT now()'";
    }

    @Override
    void createTrigger(String table, String event, String body) throws SQLException {
        execute(
                "CREATE FUNCTION %s() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN %s RETURN COALESCE(NEW, OLD); END $$"
                        .formatted(table, body.replace("SET NEW.", "NEW.")),
                "CREATE TRIGGER %1$s %2$s ON %1$s FOR EACH ROW EXECUTE FUNCTION %1$s()".formatted(table, event));
    }

    private Connection connectInOtherZone() throws SQLException {
        Connection other = connect();
        Sql.execute(other, SET_ZONE);
        return other;
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "now()",
                "pg_catalog.transaction_timestamp()",
                "CURRENT_TIMESTAMP(2)",
                "current_date - 1",
                "CURRENT_TIME(0)",
                "LOCALTIME",
                "LOCALTIMESTAMP(3)",
                "now() AT TIME ZONE 'UTC'",
                "age(timestamp '2020-02-29 13:00')",
                "age(timestamptz '2020-02-29 13:00+00')",
                "age(date '2020-02-29')",
                "(SELECT n.now FROM (SELECT now()) n)",
                "'now'::timestamptz",
                "timestamp 'now'",
                "'now'::time",
                "CAST('Today' AS date)",
                "'yesterday 06:00'::timestamptz",
                "'[yesterday,tomorrow)'::tsrange",
            })
    void replacementHasTheValueAndTheTypeOfTheOriginal(String original) throws SQLException {
        execute(SET_ZONE);
        connection.setAutoCommit(false);
        String fixed = fix(original, FixedTime.read(connection, true), this::connectInOtherZone);
        String describe = "SELECT (%1$s)::text || ' ' || pg_typeof(%1$s)";
        assertThat(Sql.queryString(connection, describe.formatted(fixed)))
                .isEqualTo(Sql.queryString(connection, describe.formatted(original)));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "created < 'now'",
                "created < clock_timestamp() AND COALESCE(note, 'today') = 'today' AND note IS DISTINCT FROM 'now'",
                "created < statement_timestamp()",
                "created < timeofday()::timestamptz",
            })
    void otherSpellingsHaveOneTimeToo(String condition) throws SQLException {
        assertPurgeLeavesNoOrphan(PURGE.formatted(condition));
    }

    @Test
    void timeInTheRepeatedHourKeepsItsOffset() throws SQLException {
        execute("SET TIME ZONE 'Europe/Berlin'");
        FixedTime time = new FixedTime(Instant.parse("2026-10-25T00:30:00Z").toEpochMilli() * 1000);
        assertThat(Sql.queryString(connection, "SELECT " + fix("now()", time, this::connect) + "::text"))
                .isEqualTo("2026-10-25 02:30:00+02");
    }

    @Test
    void partitionsAreStillPruned() throws SQLException {
        execute(
                "CREATE TABLE days (day date) PARTITION BY RANGE (day)",
                "CREATE TABLE past PARTITION OF days FOR VALUES FROM (MINVALUE) TO ('2020-01-01')",
                "CREATE TABLE present PARTITION OF days DEFAULT");
        String today = fix("CURRENT_DATE", FixedTime.read(connection, true), this::connect);
        assertThat(Sql.queryColumn(connection, "EXPLAIN SELECT * FROM days WHERE day > " + today))
                .noneMatch(line -> line.contains("past"));
    }

    @Test
    void savedTimeIsRemovedAlthoughTheScriptEndsInAnotherSchema() throws SQLException {
        execute("CREATE SCHEMA other");
        String script = "DELETE FROM items WHERE now() IS NULL; SET search_path = other;"
                + " DELETE FROM public.orders WHERE created < now()";
        Command command = new Command(script, ResumeMode.AUTOMATIC).runJob().runJob();
        long rows = countRows("public.freno_jobs");
        execute("SET search_path = other");
        command.finish();
        assertThat(countRows("public.freno_jobs")).isEqualTo(rows - 1);
    }

    /** Regression: after the change of the schema, a suspended run continued with its own time. */
    @Test
    void replacedTimeIsNoticedInAnotherSchema() throws SQLException {
        execute("CREATE SCHEMA elsewhere");
        String script = "DELETE FROM items WHERE now() IS NULL; SET search_path = elsewhere;"
                + " DELETE FROM public.orders WHERE created < now()";
        Command suspended = new Command(script, ResumeMode.AUTOMATIC).runJob();
        Command later = new Command(script, ResumeMode.RESTART).runJob();

        assertThatIllegalStateException().isThrownBy(suspended::finish).withMessageContaining("another run");
        later.finish();
        assertThat(countRows("orders")).isEqualTo(10);
    }

    /** Regression: the job used the time of each chunk, and so skipped the rows that had expired since its start. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "n = n + 1, expires = now() WHERE expires > now()",
                "expires = now() WHERE expires > now()",
                "expires = now() WHERE now() < expires",
                "expires = now() WHERE NOT (expires IS NULL OR expires <= now())",
                "expires = now() WHERE expires <= now() IS FALSE"
            })
    void updateWhoseRowsCanExpireNeedsACheckpoint(String update) throws SQLException {
        createPassesWithoutJobsTable();

        assertThatExceptionOfType(RefusedException.class)
                .isThrownBy(() -> planAsClerk("UPDATE passes SET " + update))
                .withMessageContainingAll("needs a checkpoint", "GRANT");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "revoked = now() WHERE revoked IS NULL AND expires < now() - interval '1 day'",
                "revoked = now() WHERE revoked IS NULL AND expires > now()",
                "revoked = now() WHERE revoked IS NULL AND seen <= now()",
                "revoked = now(), n = n + 1 WHERE revoked IS NULL AND (n > 5 OR now() >= seen)",
                "revoked = now(), expires = now() WHERE revoked IS NULL AND expires > now()",
                "n = 1, expires = now() WHERE n = 0 AND expires <= now()",
                "expires = now() + interval '1 day' WHERE expires <= now()"
            })
    void updateThatCannotSkipARowKeepsOneTimeWithoutACheckpoint(String update) throws SQLException {
        createPassesWithoutJobsTable();

        assertThat(planAsClerk("UPDATE passes SET " + update).jobs())
                .singleElement()
                .matches(Script.Job::needsFixedTime);
    }

    /** The trigger makes a second update of a row visible, so no update of this table is idempotent. */
    private void createPassesWithoutJobsTable() throws SQLException {
        execute(
                "DROP SCHEMA IF EXISTS closed CASCADE",
                "DROP ROLE IF EXISTS clerk",
                "CREATE ROLE clerk",
                "CREATE SCHEMA closed",
                "CREATE TABLE closed.passes (id INT PRIMARY KEY, n INT, expires TIMESTAMPTZ, revoked TIMESTAMPTZ,"
                        + " seen TIMESTAMPTZ)",
                "CREATE FUNCTION closed.touch() RETURNS trigger LANGUAGE plpgsql"
                        + " AS $$ BEGIN NEW.seen := now(); RETURN NEW; END $$",
                "CREATE TRIGGER touch BEFORE UPDATE ON closed.passes FOR EACH ROW EXECUTE FUNCTION closed.touch()",
                "GRANT USAGE ON SCHEMA closed TO clerk",
                "GRANT SELECT, UPDATE ON closed.passes TO clerk");
    }

    private Script planAsClerk(String sql) throws SQLException {
        return Script.validate(new ChangeTask.Statements(null, List.of(sql)), () -> {
            Connection opened = connect();
            Sql.execute(opened, "SET ROLE clerk");
            Sql.execute(opened, "SET search_path = closed");
            return opened;
        });
    }

    /** Regression: the trigger let an order go whose items the first statement had kept. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "IF OLD.created > now() THEN RETURN NULL; END IF;",
                "DECLARE c timestamptz := now() - interval '1 day'; BEGIN IF OLD.created > c THEN RETURN NULL; END IF; END;",
                "IF OLD.created > cutoff() THEN RETURN NULL; END IF;",
            })
    void triggerThatKeepsRowsByTheClockIsRefused(String body) throws SQLException {
        String table = copyOrders();
        createTrigger(table, "BEFORE DELETE", body);
        String delete = "; DELETE FROM " + table + " WHERE id > 0";

        assertRefused("DELETE FROM orders WHERE created < now()" + delete, "the trigger " + table);
        new Command("DELETE FROM orders WHERE id <= 10" + delete, ResumeMode.AUTOMATIC).finish();
        assertThat(countRows(table)).isEqualTo(10);
    }

    @Test
    void clockInTheWhenClauseOfATriggerIsRefused() throws SQLException {
        String table = copyOrders();
        execute(
                "CREATE FUNCTION keep_row() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END'",
                "CREATE TRIGGER keep BEFORE DELETE ON " + table
                        + " FOR EACH ROW WHEN (OLD.created > now()) EXECUTE FUNCTION keep_row()");

        assertRefused(
                "DELETE FROM orders WHERE created < now(); DELETE FROM " + table + " WHERE id > 0", "the trigger keep");
    }

    @Test
    void triggerThatOnlyRejectsNewRowsIsAccepted() throws SQLException {
        String table = copyOrders();
        createTrigger(table, "BEFORE DELETE", "IF OLD.created > now() THEN RAISE EXCEPTION 'too new'; END IF;");
        new Command(
                        "DELETE FROM orders WHERE created < now(); DELETE FROM " + table + " WHERE created < now()",
                        ResumeMode.AUTOMATIC)
                .finish();
        assertThat(countRows(table)).isEqualTo(10);
    }

    /** Regression: the policy showed further orders to the second statement, whose items the first had kept. */
    @ParameterizedTest
    @ValueSource(strings = {"created < now()", "created < cutoff()"})
    void policyThatReadsTheClockIsRefusedForTheRolesThatItRestricts(String condition) throws SQLException {
        String table = copyOrders();
        execute(
                "CREATE ROLE " + table,
                "GRANT ALL ON items, %1$s TO %1$s".formatted(table),
                "ALTER TABLE " + table + " ENABLE ROW LEVEL SECURITY",
                "CREATE POLICY old ON " + table + " USING (" + condition + ")");
        String script =
                "DELETE FROM items WHERE id IN (SELECT id FROM %1$s); DELETE FROM %1$s WHERE id > 0".formatted(table);

        assertRefused("SET ROLE " + table + "; " + script, "reads the clock");
        new Command(script, ResumeMode.AUTOMATIC).finish();
        assertThat(countRows(table)).isZero();
    }
}
