package dev.freno.bench.workers;

import java.nio.file.Path;
import java.sql.SQLException;

/** The database servers that a scene needs. */
public enum Servers {
    MARIADB("MariaDB with a replica that applies serially. Except in rows-8 and each-row-healthy, a chunk sleeps"
            + " in its statement, which imitates a primary with many cores."),
    MYSQL("MySQL with a replica that has four parallel appliers. In mysql-32, a chunk sleeps, which imitates"
            + " servers with many cores."),
    POSTGRESQL(
            "PostgreSQL with real rows. The standby's replay is stopped for 90 of each 100 ms, which imitates a slow disk."),
    POSTGRESQL_ALONE(
            "PostgreSQL without standbys, with real rows and an application. Commits do not wait for the disk."),
    MARIADB_ALONE("MariaDB without replicas, with real rows and an application. Commits do not wait for the disk.");

    private final String description;

    Servers(String description) {
        this.description = description;
    }

    public String description() {
        return description;
    }

    /**
     * Starts the servers, and creates their tables.
     *
     * @param mySql the directory of the MySQL installation, which only {@link #MYSQL} uses
     */
    public Testbed start(Path mySql) throws SQLException {
        Testbed testbed =
                switch (this) {
                    case MARIADB -> new MariaDbTestbed(1);
                    case MYSQL -> new MySqlTestbed(mySql);
                    case POSTGRESQL -> new PostgresTestbed(1);
                    case POSTGRESQL_ALONE -> new PostgresTestbed(0);
                    case MARIADB_ALONE -> new MariaDbTestbed(0);
                };
        try {
            testbed.createTables();
            return testbed;
        } catch (SQLException | RuntimeException e) {
            testbed.close();
            throw e;
        }
    }
}
