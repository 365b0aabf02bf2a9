package dev.freno.bench.change;

import java.util.Locale;

/** The database accounts that run jobs. None is a superuser. */
enum Account {
    /** Has all rights in the database, and owns its tables on PostgreSQL. */
    OWNER,
    /** An account with read and write privileges on individual tables, which may also create {@code freno_jobs}. */
    COLLEAGUE,
    /** An account with read and write privileges on individual tables, which may not create {@code freno_jobs}. */
    GUEST,
    /** Like {@link #COLLEAGUE}, for the second tenant of a table with row level security. */
    NEIGHBOUR;

    String userName() {
        return "job_" + name().toLowerCase(Locale.ROOT);
    }
}
