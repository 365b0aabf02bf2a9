package dev.freno.bench.change;

import dev.freno.bench.change.ScenarioDatabase.PlainResult;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * An update that is stopped again and again. During each stop, the application clears the flag of some, most or all
 * updated rows, as a user does who has reset a password, and may purge others. The cleared rows match again, but the job
 * must leave them alone, and must reach its end.
 */
final class MatchesAgainCase {
    private static final int ROWS = 80;
    private static final List<String> SCHEMA = List.of("create table users (id int primary key, flag int, resets int)");

    /** With the last update, the rows with an odd id still match after they are updated. */
    private static final List<String> UPDATES = List.of(
            "flag = 1 where flag = 0",
            "flag = 1 where flag <> 1 and id > 3",
            "flag = 1 where true",
            "flag = flag + 1 where flag = 0",
            "flag = 1 - id % 2 where flag = 0");

    /** A job with a long list of keys searches for its rows, instead of splitting the table into ranges. */
    private static final String LISTED_KEYS = IntStream.rangeClosed(1, 2_000)
            .mapToObj(String::valueOf)
            .collect(Collectors.joining(",", " and id in (", ")"));

    /**
     * The conditions for the updated rows whose flag the application clears, and for those that it deletes.
     *
     * @param undoesAllChanges whether only the table's storage distinguishes the application's work from a reload
     */
    private record Application(String clears, String deletes, boolean undoesAllChanges) {}

    private static final List<Application> APPLICATIONS = List.of(
            new Application("id % 5 = 0", "false", false),
            new Application("id % 4 > 0", "false", false),
            new Application("true", "false", true),
            new Application("id % 7 = 0", "id % 7 > 0", true));

    private MatchesAgainCase() {}

    static ScenarioRun prepare(ScenarioDatabase database, SeededRandom dice) throws SQLException {
        Scenario scenario = Scenario.ofSql(
                SCHEMA,
                List.of(Scenario.insertRows("users", ROWS, id -> id + ", 0, 0")),
                "update users set " + dice.pickElement(UPDATES) + (dice.chanceOneIn(3) ? LISTED_KEYS : ""),
                dice.nextIntBetween(7, 9));
        int stepsOfRun = dice.nextIntBetween(5, 9);
        Application application = dice.pickElement(APPLICATIONS);
        boolean needsVisibleStorage = application.undoesAllChanges() && !database.isPostgres();
        TestAccount account = needsVisibleStorage ? TestAccount.COLLEAGUE : TestAccount.OWNER;
        return new ScenarioRun(database, scenario, account, run -> {
            if (needsVisibleStorage) {
                showStorageToColleague(database);
            }
            PlainResult plain = database.runAndRollBack(scenario.plain());
            run.log("during each stop: " + application);
            List<String> deletedIds = new ArrayList<>();
            JobStepResult end = run.runToEnd(steps -> {
                if (steps % stepsOfRun == 0) {
                    run.runSameCommandAgain();
                    deletedIds.addAll(clearAndDeleteRows(database, application));
                }
            });
            verifyAndRestoreClearedFlags(database);
            database.execute(deletedIds.stream()
                    .map(id -> "insert into users values (" + id + ", 1, 0)")
                    .toList());
            return run.verifySameResult(plain, end, database.readTables());
        });
    }

    /** MariaDB shows the storage to an account with {@code PROCESS}, and MySQL if the table has a file of its own. */
    private static void showStorageToColleague(ScenarioDatabase database) throws SQLException {
        String grant = "grant select, update on shop.users to " + TestAccount.COLLEAGUE.userName();
        database.server().jobDatabase().execute(List.of(grant));
        if (database.server().product() == DatabaseProduct.MYSQL) {
            database.alterSchema(List.of("alter table users tablespace innodb_file_per_table"));
        }
    }

    /** Returns the ids of the deleted rows. */
    private static List<String> clearAndDeleteRows(ScenarioDatabase database, Application application)
            throws SQLException {
        requireFlagsStillCleared(database);
        String purgedRows = "from users where flag = 1 and " + application.deletes();
        List<String> deletedIds = database.queryColumn("select id " + purgedRows);
        database.execute(List.of(
                "delete " + purgedRows,
                "update users set flag = 0, resets = 1 where flag = 1 and " + application.clears()));
        return deletedIds;
    }

    private static void verifyAndRestoreClearedFlags(ScenarioDatabase database) throws SQLException {
        requireFlagsStillCleared(database);
        database.execute(List.of("update users set flag = 1, resets = 0 where resets = 1"));
    }

    private static void requireFlagsStillCleared(ScenarioDatabase database) throws SQLException {
        List<String> ids = database.queryColumn("select id from users where resets = 1 and flag <> 0");
        if (!ids.isEmpty()) {
            throw BulkJobGuarantee.ONCE.newViolation("overwrote newer values of the application", ids);
        }
    }
}
