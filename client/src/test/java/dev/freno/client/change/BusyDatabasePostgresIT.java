package dev.freno.client.change;

import dev.freno.lab.DatabaseServer;
import dev.freno.lab.LabConfig;
import dev.freno.lab.PostgresCluster;
import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;

/** On PostgreSQL. */
class BusyDatabasePostgresIT extends BusyDatabaseContract {
    private PostgresCluster lab;

    @BeforeAll
    void start() {
        lab = PostgresCluster.start(LabConfig.of(0));
        server().execute("CREATE ROLE busy_job LOGIN PASSWORD 'secret'");
    }

    @AfterAll
    void stop() {
        lab.close();
    }

    @Override
    DatabaseServer server() {
        return lab.primary();
    }

    @Override
    void resetSchema() {
        server().execute(
                        "DROP SCHEMA IF EXISTS busy CASCADE",
                        "CREATE SCHEMA busy",
                        "GRANT USAGE ON SCHEMA busy TO PUBLIC");
    }

    @Override
    Connection inSchema(Connection connection) throws SQLException {
        connection.setSchema("busy");
        return connection;
    }
}
