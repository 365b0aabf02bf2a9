package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Also has the tests of output that does not depend on the kind of database. */
class ChangeRunMariaDbIT extends ChangeRunContract {
    ChangeRunMariaDbIT() {
        super(TwinDatabases.Kind.MARIADB);
    }

    @Test
    void quiet_whenTheJobFails_printsTheLinesThatItHeldBack(@TempDir Path directory) throws SQLException {
        execute("alter table orders add check (total < 100)");
        try (FrenoProcess job =
                change(directory, "--quiet", "--json", "--update=orders", "--set=total = total * 3", "--where=true")) {
            assertThat(job.awaitExit()).as(job.logs()).isEqualTo(1);
            assertThat(job.err()).containsSubsequence("asking ", "Stopped", "0 rows updated", "error: ", "CONSTRAINT");
            assertThat(job.out()).startsWith("{\"Finished\":false,\"StoppedBy\":\"error\",\"Error\":\"127.0.0.1");
        }
    }
}
