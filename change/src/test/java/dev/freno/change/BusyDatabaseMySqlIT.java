package dev.freno.change;

import org.junit.jupiter.api.Tag;

/** On MySQL, see CONTRIBUTING.md. */
@Tag("mysql")
class BusyDatabaseMySqlIT extends BusyDatabaseIT {}
