package dev.freno.change.plan.effects;

import org.junit.jupiter.api.Tag;

/**
 * Runs the tests of the catalog on the oldest PostgreSQL that freno supports. Needs {@code -Dpostgresql.home} with the
 * directory {@code 13}. Has the tag {@code mysql}, as do all tests whose server Debian lacks.
 */
@Tag("mysql")
class EffectsOldestPostgresIT extends EffectsPostgresIT {
    @Override
    int serverVersion() {
        return 13;
    }
}
