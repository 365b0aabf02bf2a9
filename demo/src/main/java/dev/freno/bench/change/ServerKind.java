package dev.freno.bench.change;

/** The database servers on which jobs are checked. */
public enum ServerKind {
    MARIADB,
    MYSQL,
    POSTGRESQL
}
