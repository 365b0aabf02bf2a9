package dev.freno.cli.change;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.change.table.TableRowCount;
import dev.freno.change.table.TableRowCount.Action;
import dev.freno.cli.GeneratedPage;
import dev.freno.cli.change.StopSwitch.StopCause;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** {@code docs/commands.md} describes exactly the fields and values that {@code freno change --json} prints. */
class JsonResultPageTest {
    private static final String FIELDS = """
            | field | type | meaning |
            |---|---|---|
            | `Finished` | boolean | `true` if all statements have reached their end and `KeptRows` is 0. Exit status 0 does not imply that, because `--until` and `--run-time` also end a run with 0 |
            | `StoppedBy` | string or `null` | why the run ended early (see below); `null` if the job is finished |
            | `Error` | string or `null` | the message that comes with exit status 1 |
            | `DryRun` | boolean | whether the rows were rolled back. `Tables` then has only the rows that were tried |
            | `Tables` | array | one object for each table and action, with the next four fields |
            | `Table` | string | the name of the table |
            | `Action` | string | one of %s |
            | `Rows` | integer | the rows that this run has changed |
            | `RowsOfAllRuns` | integer | `Rows`, plus the rows that earlier, stopped runs of the same job have changed |
            | `KeptRows` | integer | the rows that freno left unchanged although they may match |
            | `Seconds` | number | the duration of this run |
            | `HeldSeconds` | number | how long the run waited for permission to write |
            | `SlowedSeconds` | number | how long the run paused although it was allowed to write |
            | `HeldBy` | string or `null` | the reason of the longest wait for permission, in words |
            | `SlowedBy` | object | the parts of `SlowedSeconds`, in the next six fields |
            | `Load` | number | pauses that gave way to the application on the primary |
            | `NearLimit` | number | waits for a turn, and pauses because the lag, retained WAL or `--max-busy` was close to its limit |
            | `MaxRate` | number | pauses for `--max-rate` |
            | `Gentle` | number | pauses for `--gentle` |
            | `Vacuum` | number | the time that `--vacuum` took |
            | `Locks` | number | waits for a lock that ended with `--lock-timeout` |
            """;

    private static String describe(StopCause cause) {
        return switch (cause) {
            case DEADLINE -> "the time of `--until` or `--run-time` was reached";
            case SIGNAL -> "the process received Ctrl-C, SIGTERM or SIGHUP";
            case STOP_REQUEST -> "somebody ran `freno jobs stop`, during this run or before it";
            case KILLED_SESSION -> "an administrator ended the job's session in the database";
            case KEPT_ROWS -> "the job reached its end, but `KeptRows` is above 0";
            case ERROR -> "freno refused the job, or the job failed";
        };
    }

    private static String printResult(StopCause cause) {
        return new ChangeResult(
                        cause,
                        null,
                        false,
                        deletedOrders(600_000),
                        deletedOrders(900_000),
                        0,
                        Duration.ofMillis(90_100),
                        Duration.ofMillis(12_500),
                        "db2 is 1.4 s behind",
                        Slowdowns.NONE.plus(Slowdowns.Cause.LOAD, Duration.ofMillis(3_200)))
                .toJson();
    }

    private static RowTotals deletedOrders(long rows) {
        return new RowTotals(List.of(new TableRowCount("orders", Action.DELETED, rows)));
    }

    /** Returns the first group of each match. */
    private static List<String> findAll(String regex, String text) {
        return Pattern.compile(regex)
                .matcher(text)
                .results()
                .map(match -> match.group(1))
                .toList();
    }

    @Test
    void describedFieldsAreThePrintedFieldsInTheSameOrder() {
        assertThat(findAll("(?m)^\\| `(\\w+)`", FIELDS))
                .isEqualTo(findAll("\"(\\w+)\":", printResult(StopCause.DEADLINE)));
    }

    @Test
    void pageShowsAPrintedResultAndAllValuesOfStoppedBy() throws IOException {
        String actions =
                Stream.of(Action.values()).map(RowTotals::pastTenseVerb).collect(Collectors.joining("`, `", "`", "`"));
        String causes = Stream.of(StopCause.values())
                .map(cause -> "| `"
                        + findAll("\"StoppedBy\":\"(.*?)\"", printResult(cause)).getFirst() + "` | " + describe(cause)
                        + " |\n")
                .collect(Collectors.joining());
        GeneratedPage.assertBlockEquals(
                "commands.md",
                "rendered by JsonResultPageTest",
                "```json\n" + printResult(StopCause.DEADLINE) + "```\n\n" + FIELDS.formatted(actions)
                        + "\n| `StoppedBy` | meaning |\n|---|---|\n" + causes);
    }
}
