package dev.freno.bench.change;

import java.sql.SQLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@link BusyDatabaseOracleIT} on a real MySQL: see CONTRIBUTING.md. */
@Tag("mysql")
class BusyDatabaseOracleMySqlIT {
    private static final int JOBS = 20;

    @Test
    void jobsDisturbedBetweenChunksViolateNoGuarantee() throws SQLException {
        BusyDatabaseOracleIT.runJobs(DatabaseProduct.MYSQL, JOBS);
    }
}
