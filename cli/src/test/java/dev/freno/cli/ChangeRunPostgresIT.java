package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.Eventually;
import java.nio.file.Path;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ChangeRunPostgresIT extends ChangeRunContract {
    ChangeRunPostgresIT() {
        super(TwinDatabases.ServerProduct.POSTGRESQL);
    }

    @Test
    void serverEndsTheSlowKeySearchOfAKilledJob(@TempDir Path directory) {
        try (FrenoProcess job =
                startChangeCommand(directory, "--delete-from", "orders", "--where", slowKeySearchCondition())) {
            awaitSleepingKeySearch();
            job.kill();
        }
        awaitSleepingStatement(false);
    }

    /** Regression: the job exited with status 1, and the user's retry changed all rows a second time. */
    @Test
    void backfillSucceedsDespiteConcurrentInserts(@TempDir Path directory) throws SQLException {
        execute("begin");
        execute("select * from orders for update"); // the job waits for these locks
        try (FrenoProcess job =
                startChangeCommand(directory, "--update=orders", "--set=total = total * 100", "--where=true")) {
            Eventually.eventually("the count", NodeFixture.SOON, () -> job.out().contains("orders: 4 rows match"));
            execute("insert into orders values (5, 0)");
            execute("commit");
            assertThat(job.awaitExit()).as(job.logs()).isZero();
            assertThat(job.out()).contains(" rows updated in ").doesNotContain("double in size");
        }
        assertThat(queryLong("select sum(total) from orders")).isEqualTo(10_000);
    }
}
