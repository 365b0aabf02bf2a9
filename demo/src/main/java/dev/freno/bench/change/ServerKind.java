package dev.freno.bench.change;

/** The database products against which {@code freno change} is tested. */
public enum ServerKind {
    MARIADB,
    MYSQL,
    POSTGRESQL
}
