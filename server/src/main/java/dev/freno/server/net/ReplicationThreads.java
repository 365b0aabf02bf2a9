package dev.freno.server.net;

import java.sql.SQLException;

/**
 * Counts the replication threads that are part of the status variable {@code Threads_running}.
 * MariaDB includes an I/O thread and an SQL thread for each running channel, and their common pool of appliers, even if all
 * of them are idle. MySQL includes none, and has no {@code Slaves_running}.
 */
public final class ReplicationThreads {
    /** Runs a query whose result is one number. */
    @FunctionalInterface
    public interface CountQuery {
        int readCount(String sql) throws SQLException;
    }

    private ReplicationThreads() {}

    /**
     * Returns the number of threads. The query needs no privilege.
     *
     * @param channels the status variable {@code Slaves_running}; 0 if the server has no such variable
     */
    public static int count(int channels, CountQuery query) throws SQLException {
        return channels == 0 ? 0 : 2 * channels + query.readCount("select @@global.slave_parallel_threads");
    }
}
