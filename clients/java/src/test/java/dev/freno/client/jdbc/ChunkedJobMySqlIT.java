package dev.freno.client.jdbc;

import org.junit.jupiter.api.Tag;

/** Runs {@link ChunkedJobIT} on MySQL. */
@Tag("mysql")
class ChunkedJobMySqlIT extends ChunkedJobIT {}
