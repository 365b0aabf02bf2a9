package dev.freno.bench.change;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** The tables and jobs of {@link TriggerRaceGenerator} and {@link UnknownTriggerCase}. Each job changes {@code users}. */
final class TriggerTables {
    static final int USERS = 16;

    static final List<String> TABLES = List.of(
            "create table users (id int primary key, state varchar(9), points int)",
            "create table old_users (id int primary key, state varchar(9), points int)",
            "create table scores (usr int primary key, bonus int)",
            "create table guards (id int primary key)",
            "create table holds (id int primary key, usr int not null unique)",
            "create table history (usr int, n int)",
            "create table quota (n int)");

    /** Every fourth user is new, and has no score. On MySQL, the triggers also fire when {@code users} is emptied. */
    private static final List<String> ROWS = List.of(
            "delete from history",
            "delete from scores",
            Scenario.insertRows("users", USERS, id -> id + (id % 4 == 0 ? ", 'new', 0" : ", 'old', 0")),
            "insert into scores select id, id from users where state = 'old'",
            "insert into guards select id from users",
            "insert into quota values (100)");

    /** What a job does to the users that match its condition. */
    enum Job {
        DELETE,
        MOVE,
        UPDATE,
        /** Takes the new values from {@code scores}. */
        UPDATE_WITH_JOIN;

        List<String> plainStatements(boolean isPostgres, String condition) {
            String delete = "delete from users where " + condition;
            return switch (this) {
                case DELETE -> List.of(delete);
                case MOVE -> List.of("insert into old_users select * from users where " + condition, delete);
                case UPDATE -> List.of("update users set points = points + 1 where " + condition);
                case UPDATE_WITH_JOIN ->
                    List.of((isPostgres
                                    ? "update users set points = points + s.bonus from scores s where s.usr = users.id and "
                                    : "update users join scores s on s.usr = users.id set points = points + s.bonus where ")
                            + condition);
            };
        }

        Scenario toScenario(boolean isPostgres, List<String> schema, String condition, int chunkRows) {
            List<String> plain = plainStatements(isPostgres, condition);
            List<String> arguments = this == MOVE
                    ? List.of("--delete-from", "users", "--where", condition, "--move-to", "old_users")
                    : plain;
            return new Scenario(schema, ROWS, arguments, plain, chunkRows, Set.of());
        }
    }

    private TriggerTables() {}

    /** Returns the statements that run a body for each deleted or updated user. The body may use the variable {@code counted}. */
    static List<String> createTriggers(boolean isPostgres, String timing, String body) {
        if (isPostgres) {
            return List.of(
                    "create function watch() returns trigger language plpgsql as $$declare counted int; begin " + body
                            + "; return coalesce(new, old); end$$",
                    "create trigger watch " + timing
                            + " delete or update on users for each row execute function watch()");
        }
        List<String> triggers = new ArrayList<>();
        for (String event : List.of("delete", "update")) {
            triggers.add("create trigger watch_" + event + " " + timing + " " + event
                    + " on users for each row begin declare counted int; " + body + "; end");
        }
        return triggers;
    }

    /**
     * Converts a statement, in which {@code ~} stands for the user's id, so that its text names no table. The verb stays readable,
     * because freno refuses a job before its first chunk otherwise.
     */
    static String hideInExecute(String statement) {
        String[] verbAndRest = statement.replace("~", "$1").split(" ", 2);
        String reversed = new StringBuilder(verbAndRest[1]).reverse().toString();
        return "execute '" + verbAndRest[0] + " ' || reverse('" + reversed.replace("'", "''") + "') using old.id";
    }

    /** On MySQL and MariaDB, a trigger is unknown if the account may not read it. */
    static TestAccount account(boolean isPostgres, boolean isTriggerUnknown) {
        return isTriggerUnknown && !isPostgres ? TestAccount.APPLICATION : TestAccount.OWNER;
    }
}
