package dev.freno.client.jdbc;

import org.junit.jupiter.api.Tag;

/** The same on a real MySQL. */
@Tag("mysql")
class ChunkedJobMySqlIT extends ChunkedJobIT {}
