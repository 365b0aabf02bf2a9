package dev.freno.change.table;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.change.sql.Sql;
import dev.freno.lab.PostgresCluster;
import dev.freno.lab.PostgresServer;
import dev.freno.lab.TestClusterConfig;
import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests how a job without a checkpoint notices a failover. */
@Tag("slow")
class ServerIdentityPostgresIT {
    /** Regression: on Aurora, whose WAL functions fail, all servers had the same empty identity. */
    @Test
    void promotedStandbyHasAnotherIdentityEvenWithoutTheWalFunctions() throws SQLException {
        try (PostgresCluster lab = PostgresCluster.start(TestClusterConfig.ofReplicas(1))) {
            PostgresServer primary = lab.primary();
            PostgresServer standby = lab.standby(0);
            primary.execute("CREATE ROLE job", "REVOKE ALL ON FUNCTION pg_current_wal_lsn() FROM PUBLIC");
            lab.awaitCaughtUp(standby, primary);
            String before = readIdentity(primary, "UTC");
            assertThat(readIdentity(primary, "Asia/Tokyo")).isEqualTo(before);

            lab.promote(0);

            assertThat(readIdentity(standby, "UTC")).isNotEqualTo(before);
        }
    }

    private static String readIdentity(PostgresServer server, String zone) throws SQLException {
        try (Connection connection = server.connect()) {
            Sql.execute(connection, "SET ROLE job");
            Sql.execute(connection, "SET TIME ZONE '" + zone + "'");
            return Dialect.of(connection).serverIdentity(connection);
        }
    }
}
