package dev.freno.change;

import org.junit.jupiter.api.Tag;

/** Runs {@link BusyDatabaseIT} on a real MySQL: see CONTRIBUTING.md. */
@Tag("mysql")
class BusyDatabaseMySqlIT extends BusyDatabaseIT {}
