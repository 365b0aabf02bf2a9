package com.example;

import dev.freno.client.Freno;
import dev.freno.client.Throttler;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;

/** Example: the minimal throttled job, which waits for freno's permission before deleting each chunk. */
public final class DeleteInALoop {

    @SuppressWarnings("try") // The turn only needs to be closed.
    public static void main(String[] args) throws Exception {
        Freno freno = Freno.at(System.getenv("FRENO_URL"));
        Throttler throttler = freno.throttler("archiver", "mysql/main1");

        int deleted;
        do {
            try (var turn = throttler.awaitTurn()) {
                deleted = deleteChunk();
            }
            System.out.println(deleted + " orders deleted");
        } while (deleted > 0);
    }

    /**
     * Deletes one chunk on a new connection, because the server may close a connection that is idle during a long wait.
     * A real application would take the connection from its pool.
     */
    private static int deleteChunk() throws SQLException {
        try (Connection connection = DriverManager.getConnection(System.getenv("DB_URL"));
                Statement statement = connection.createStatement()) {
            // Omit ORDER BY id: with an index on the column created, MariaDB would sort all old orders for each chunk.
            return statement.executeUpdate("DELETE FROM orders WHERE created < '2020-01-01' LIMIT 500");
        }
    }
}
