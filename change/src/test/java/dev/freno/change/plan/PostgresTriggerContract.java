package dev.freno.change.plan;

import java.sql.SQLException;
import org.junit.jupiter.api.Test;

/** Runs jobs that fire PostgreSQL's triggers, in the schema of {@link EffectsContract}. */
abstract class PostgresTriggerContract extends EffectsContract {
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
}
