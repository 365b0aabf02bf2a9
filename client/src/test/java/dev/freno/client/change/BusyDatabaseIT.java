package dev.freno.client.change;

import dev.freno.lab.DatabaseServer;
import dev.freno.lab.MySqlServer;
import dev.freno.lab.SharedLab;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInfo;

/** On MariaDB. */
class BusyDatabaseIT extends BusyDatabaseContract {
    private DatabaseServer server;

    @BeforeAll
    void start(TestInfo test) {
        server = test.getTags().contains("mysql")
                ? MySqlServer.start(Path.of(System.getProperty("mysql.root", "/")), 1)
                : SharedLab.cluster().primary();
    }

    @AfterAll
    void stop() {
        server.execute("DROP DATABASE busy", "DROP USER busy_job");
        if (server instanceof MySqlServer mysql) {
            mysql.close();
        }
    }

    @Override
    DatabaseServer server() {
        return server;
    }

    @Override
    void resetSchema() {
        server.execute(
                "DROP DATABASE IF EXISTS busy",
                "CREATE DATABASE busy",
                "DROP USER IF EXISTS busy_job",
                "CREATE USER busy_job IDENTIFIED BY 'secret'");
    }

    @Override
    Connection inSchema(Connection connection) throws SQLException {
        connection.setCatalog("busy");
        return connection;
    }
}
