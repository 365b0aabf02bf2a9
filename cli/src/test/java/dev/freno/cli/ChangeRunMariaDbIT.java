package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.Eventually;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Also has the tests of output and signals, which do not depend on the kind of database. */
@Tag("slow")
class ChangeRunMariaDbIT extends JobsCommandContract {
    ChangeRunMariaDbIT() {
        super(TwinDatabases.ServerProduct.MARIADB);
    }

    @Test
    void quietJobPrintsItsBufferedLogWhenItFails(@TempDir Path directory) throws SQLException {
        execute("alter table orders add check (total < 100)");
        try (FrenoProcess job = startChangeCommand(
                directory, "--quiet", "--json", "--update=orders", "--set=total = total * 3", "--where=true")) {
            assertThat(job.awaitExit()).as(job.logs()).isEqualTo(1);
            assertThat(job.err()).containsSubsequence("asking ", "Stopped", "0 rows updated", "error: ", "CONSTRAINT");
            assertThat(job.out()).startsWith("{\"Finished\":false,\"StoppedBy\":\"error\",\"Error\":\"127.0.0.1");
        }
    }

    /** While the job removes duplicates, the application deletes the one copy of an address that was to stay. */
    @Test
    void jobThatKeepsRowsExitsWith1AndPrintsACommandThatChangesThem(@TempDir Path directory) throws SQLException {
        execute("create table users (id int primary key, mail int, key (mail))");
        execute("insert into users select seq, seq % 200 from seq_1_to_400");
        execute("begin");
        execute("delete from users where id = 200");
        execute("select * from users where id = 400 for update"); // the job waits for this lock
        String duplicate = "exists (select 1 from users older where older.mail = users.mail and older.id < users.id)";
        String advised;
        try (FrenoProcess job = startChangeCommand(directory, "--json", "--delete-from=users", "--where", duplicate)) {
            Eventually.eventually(
                    "the key list", NodeFixture.SOON, () -> job.err().contains("200 rows match"));
            execute("commit");
            assertThat(job.awaitExit()).as(job.logs()).isEqualTo(1);
            assertThat(job.err()).contains("Stopped: 199 rows deleted.", "error: freno kept 1 row of users");
            assertThat(job.out()).contains("\"Finished\":false,\"StoppedBy\":\"kept-rows\"", "\"KeptRows\":1,");
            advised = job.err().substring(job.err().lastIndexOf(" change --"));
        }
        assertThat(queryLong("select count(*) from users where id = 400")).isEqualTo(1);
        try (FrenoProcess shell = FrenoProcess.start(List.of("sh", "-c", "exec \"$@\"" + advised, "sh"), directory)) {
            assertThat(shell.awaitExit()).as(shell.logs()).isZero();
        }
        assertThat(queryLong("select count(*) from users")).isEqualTo(199);
    }

    /** Regression: cron sent no mail about a job that could not change a row, night after night. */
    @Test
    void quietJobReportsThatItsTimeRanOutBeforeAnyChange(@TempDir Path directory) {
        try (MovableJobClock clock = new MovableJobClock(directory);
                FrenoProcess job = startChangeCommand(
                        directory,
                        "--quiet",
                        MovableJobClock.RUN_TIME_FLAG,
                        "--delete-from=orders",
                        "--where",
                        slowKeySearchCondition())) {
            awaitSleepingStatement(true);
            clock.expireRunTime();
            assertThat(job.awaitExit()).as(job.logs()).isZero();
            assertThat(job.out()).contains("Stopped", "0 rows deleted");
        }
        awaitSleepingStatement(false);
    }

    /** Regression: a dropped SSH session ended the job with status 129, and without a last line. */
    @Test
    void sighupStopsAJobLikeCtrlC(@TempDir Path directory) {
        List<String> notIgnoringSighup = List.of("env", "--default-signal=HUP");
        try (FrenoProcess job = startChangeCommandThrough(
                notIgnoringSighup, "job", directory, "--delete-from", "orders", "--where", slowCondition())) {
            awaitSleepingStatement(true);
            job.sendSignal("HUP");
            assertThat(job.awaitExit()).as(job.logs()).isEqualTo(130);
            assertThat(job.out()).contains("Stopped", "0 rows deleted");
        }
        awaitSleepingStatement(false);
    }

    /** Regression: only the first statement was counted, so freno printed "0 rows changed" after deleting orders. */
    @Test
    void jobWithSeveralStatementsReportsARowCountForEachTable(@TempDir Path directory) {
        String items = "DELETE FROM items WHERE order_id IN (SELECT id FROM orders WHERE total < 35 AND {chunk})";
        String orders = "DELETE FROM orders WHERE total < 35 AND {chunk}";
        try (FrenoProcess job = startChangeCommand(directory, "--dry-run", items, orders)) {
            assertThat(job.awaitExit()).as(job.logs()).isZero();
            assertThat(job.out()).contains("1 row would be deleted from items and 3 rows would be deleted from orders");
        }
        try (FrenoProcess job = startChangeCommand(directory, "--quiet", "--json", items, orders)) {
            assertThat(job.awaitExit()).as(job.logs()).isZero();
            assertThat(job.err()).isEmpty();
            assertThat(job.out()).hasLineCount(1).startsWith("""
                    {"Finished":true,"StoppedBy":null,"Error":null,"DryRun":false,"Tables":[\
                    {"Table":"items","Action":"deleted","Rows":1,"RowsOfAllRuns":1},\
                    {"Table":"orders","Action":"deleted","Rows":3,"RowsOfAllRuns":3}],"KeptRows":0,"RemainingRows":0,"Seconds":""");
        }
        assertThat(queryLong("select count(*) from orders")).isEqualTo(1);
    }
}
