package dev.freno.server.stores.postgresql;

import org.junit.jupiter.api.Tag;

/**
 * Tests logical subscribers on the oldest PostgreSQL that freno supports. Needs {@code -Dpostgresql.home} with the
 * directory {@code 13}. Has the tag {@code mysql}, as do all tests whose server Debian lacks.
 */
@Tag("mysql")
class SubscribersOldestPostgresIT extends SubscribersIT {
    @Override
    int serverVersion() {
        return 13;
    }
}
