package dev.freno.cli;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@link ChangeOracleIT} on a real MySQL: see CONTRIBUTING.md. */
@Tag("mysql")
class ChangeOracleMySqlIT {
    @Test
    void generatedJobsLeaveTheSameRowsAsThePlainStatement() throws Exception {
        ChangeOracleIT.compare(TwinDatabases.ServerProduct.MYSQL);
    }
}
