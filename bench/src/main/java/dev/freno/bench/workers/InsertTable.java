package dev.freno.bench.workers;

import java.sql.SQLException;

/** The tables that a {@link Chunk.Insert} writes to. */
enum InsertTable {
    /** A row takes about 1 kB of binary log or WAL. */
    WIDE("wide_rows", "repeat('x', 950)"),
    /** A row is small, but expensive for a MySQL or MariaDB replica, which has ten further indexes. */
    INDEXED("indexed_rows", "left(sha2(rand(), 256), 32)");

    static final int MAX_ROWS_OF_CHUNK = 400;

    private final String tableName;
    private final String payloadSql;

    InsertTable(String tableName, String payloadSql) {
        this.tableName = tableName;
        this.payloadSql = payloadSql;
    }

    static void createAll(Testbed testbed) throws SQLException {
        testbed.executeOnPrimary(
                "create table series (n int primary key)",
                "insert into series select n from " + testbed.numberSeriesSql(MAX_ROWS_OF_CHUNK));
        for (InsertTable table : values()) {
            testbed.executeOnPrimary(
                    "create table " + table.tableName + " (id serial primary key, payload varchar(1000))");
        }
        testbed.awaitHeartbeatOnReplica();
        if (testbed instanceof BinlogTestbed binlog) {
            for (int prefix = 5; prefix < 15; prefix++) {
                binlog.executeOnReplica(
                        "alter table bench." + INDEXED.tableName + " add key (payload(" + prefix + "))");
            }
        }
    }

    static void truncateAll(Testbed testbed) throws SQLException {
        for (InsertTable table : values()) {
            testbed.executeOnPrimary("truncate table " + table.tableName);
        }
    }

    String insertSql(int rows) {
        return "insert into " + tableName + " (payload) select " + payloadSql + " from series where n < " + rows;
    }
}
