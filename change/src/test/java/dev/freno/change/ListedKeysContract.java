package dev.freno.change;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.change.plan.planner.JobPlanner;
import dev.freno.change.plan.planner.ListedKeys;
import dev.freno.change.table.Dialect;
import dev.freno.change.task.ChangeTask;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Each chunk sent the whole list of {@code id IN (…)}, so the time of a job grew with the square of the list. */
interface ListedKeysContract {
    String EVEN_NUMBERS =
            IntStream.rangeClosed(1, 1_000).mapToObj(n -> "" + 2 * n).collect(Collectors.joining(", "));

    ConcurrentWritesFixture database();

    private void createAccounts() throws SQLException {
        database()
                .executeSql(
                        "CREATE TABLE accounts (id INT PRIMARY KEY, owner INT, n INT)",
                        "CREATE TABLE old_accounts (id INT PRIMARY KEY, owner INT, n INT)",
                        "INSERT INTO accounts SELECT n, n, 0 FROM numbers");
    }

    private Connection connectAndRecord(List<String> statements) throws SQLException {
        Connection connection = database().connect();
        return (Connection) Proxy.newProxyInstance(
                Connection.class.getClassLoader(), new Class<?>[] {Connection.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("prepareStatement")) {
                        statements.add((String) arguments[0]);
                    }
                    try {
                        return method.invoke(connection, arguments);
                    } catch (InvocationTargetException failed) {
                        throw failed.getCause();
                    }
                });
    }

    @Test
    default void chunksTestTheOtherTermsAgainWithoutTheListOfKeys() throws SQLException {
        createAccounts();
        List<String> statements = new ArrayList<>();
        ChangeTask update =
                new ChangeTask.Update("accounts", "n = n + 1", "owner > 0 AND id IN (" + EVEN_NUMBERS + ")");
        ChangeTask move =
                new ChangeTask.Delete("accounts", "accounts.id NOT IN (" + EVEN_NUMBERS + ")", "old_accounts");

        ChangeJob stopped = database().createJob(update, () -> connectAndRecord(statements));
        ConcurrentWritesFixture.runOneChunk(stopped);
        database().executeSql("UPDATE accounts SET owner = 0 WHERE id = 300");
        statements.clear();
        ConcurrentWritesFixture.runOneChunk(stopped);
        assertThat(statements).isNotEmpty().noneMatch(sql -> sql.contains(EVEN_NUMBERS));
        ConcurrentWritesFixture.runToEnd(database().createJob(update));
        ConcurrentWritesFixture.runToEnd(database().createJob(move, () -> connectAndRecord(statements)));

        assertThat(database().countRows("accounts")).isEqualTo(500);
        assertThat(database().countRows("accounts WHERE n = 1")).isEqualTo(499);
        assertThat(database().countRows("old_accounts WHERE n = 0 AND id % 2 = 1"))
                .isEqualTo(500);
        assertThat(statements)
                .filteredOn(sql -> sql.startsWith("DELETE") || sql.startsWith("INSERT"))
                .noneMatch(sql -> sql.contains(EVEN_NUMBERS));
    }

    private boolean dropsList(String condition) throws SQLException {
        try (Connection connection = database().connect()) {
            ChangeTask task = new ChangeTask.Delete("accounts", condition.replace("…", EVEN_NUMBERS), null);
            return ListedKeys.planWithoutList(JobPlanner.plan(connection, Dialect.of(connection), task)) != null;
        }
    }

    @Test
    default void listStaysInTheChunksIfItDependsOnMoreThanTheKey() throws SQLException {
        createAccounts();

        assertThat(dropsList("owner IN (…)")).isFalse();
        assertThat(dropsList("id IN (…, owner)")).isFalse();
        assertThat(dropsList("id IN (…) OR n = 1")).isFalse();
        assertThat(dropsList("id IN (…, (SELECT MAX(n) FROM numbers))")).isFalse();
        assertThat(dropsList("(id IN (-1, '3', …) OR id = 5) AND n = 0")).isTrue();
        if (database().isPostgres()) {
            assertThat(dropsList("id = ANY ('{…}'::bigint[])")).isTrue();
            assertThat(dropsList("id = ANY (ARRAY[…])")).isTrue();
            assertThat(dropsList("id = ANY ((ARRAY[…])[1:n])")).isFalse();
        }
    }
}
