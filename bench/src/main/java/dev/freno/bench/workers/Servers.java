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
    MARIADB_ALONE("MariaDB without replicas, with real rows and an application. Commits do not wait for the disk."),
    MARIADB_LINK("MariaDB with real rows, and a replica whose link is limited."),
    MYSQL_LINK("MySQL with GTIDs and real rows, and a replica whose link is limited."),
    MYSQL_LINK_WITHOUT_GTIDS("MySQL without GTIDs, with real rows, and a replica whose link is limited."),
    POSTGRESQL_LINK("PostgreSQL under freno serve --database, with real rows, and a standby whose link is limited.");

    private final String description;

    Servers(String description) {
        this.description = description;
    }

    public String description() {
        return description;
    }

    public boolean needsMySql() {
        return this == MYSQL || this == MYSQL_LINK || this == MYSQL_LINK_WITHOUT_GTIDS;
    }

    boolean hasLimitedLink() {
        return switch (this) {
            case MARIADB, MYSQL, POSTGRESQL, POSTGRESQL_ALONE, MARIADB_ALONE -> false;
            case MARIADB_LINK, MYSQL_LINK, MYSQL_LINK_WITHOUT_GTIDS, POSTGRESQL_LINK -> true;
        };
    }

    /**
     * Starts the servers, and creates their tables.
     *
     * @param mySql the directory of the MySQL installation, if these servers need one
     */
    public Testbed start(Path mySql) throws SQLException {
        Testbed testbed =
                switch (this) {
                    case MARIADB, MARIADB_LINK -> new MariaDbTestbed(1);
                    case MYSQL, MYSQL_LINK, MYSQL_LINK_WITHOUT_GTIDS ->
                        new MySqlTestbed(mySql, this != MYSQL_LINK_WITHOUT_GTIDS);
                    case POSTGRESQL, POSTGRESQL_LINK -> new PostgresTestbed(1);
                    case POSTGRESQL_ALONE -> new PostgresTestbed(0);
                    case MARIADB_ALONE -> new MariaDbTestbed(0);
                };
        try {
            testbed.setUp(hasLimitedLink());
            return testbed;
        } catch (SQLException | RuntimeException e) {
            testbed.close();
            throw e;
        }
    }
}
