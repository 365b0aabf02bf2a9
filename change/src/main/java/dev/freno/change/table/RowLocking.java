package dev.freno.change.table;

import dev.freno.change.sql.Sql;
import dev.freno.change.sql.Sql.Condition;
import java.sql.Connection;
import java.sql.SQLException;

/** How a database isolates a chunk from other transactions, and the SQL that takes its row locks. */
public enum RowLocking {
    POSTGRESQL {
        @Override
        public boolean locksRowsThatAreRead() {
            return false;
        }

        @Override
        public boolean failsOnRowsChangedSinceSnapshot() {
            return true;
        }

        // An update does not conflict with a transaction that inserts a child row. FOR UPDATE would wait for that
        // transaction, and then not see its row.
        @Override
        public String lockClause(boolean deletesRows) {
            return deletesRows ? " FOR UPDATE" : " FOR NO KEY UPDATE";
        }

        @Override
        public String prefixForSkipLocked(Connection connection) {
            return "";
        }

        @Override
        public String findChildRowSql(String parent, String child, String join, String where) {
            return "SELECT 1 FROM %s parent JOIN %s child ON %s WHERE %s LIMIT 1".formatted(parent, child, join, where);
        }

        @Override
        public long countRowsToChange(Connection connection, Condition select) throws SQLException {
            String count = "SELECT COUNT(*) FROM (" + select.sql() + ") chosen";
            return Long.parseLong(
                    Sql.queryString(connection, count, select.values().toArray()));
        }
    },

    INNODB {
        @Override
        public boolean locksRowsThatAreRead() {
            return true;
        }

        @Override
        public boolean failsOnRowsChangedSinceSnapshot() {
            return false;
        }

        @Override
        public String lockClause(boolean deletesRows) {
            return " FOR UPDATE";
        }

        // Only MariaDB allows a lock timeout of 0, and then fails with error 1180 instead of skipping a locked row.
        @Override
        public String prefixForSkipLocked(Connection connection) throws SQLException {
            String timeout = Sql.queryString(connection, "SELECT @@innodb_lock_wait_timeout");
            return timeout.equals("0") ? "SET STATEMENT innodb_lock_wait_timeout = 1 FOR " : "";
        }

        @Override
        public String findChildRowSql(String parent, String child, String join, String where) {
            return "SELECT 1 FROM %s parent STRAIGHT_JOIN %s child ON %s WHERE %s LIMIT 1 LOCK IN SHARE MODE"
                    .formatted(parent, child, join, where);
        }

        // In a SET statement, InnoDB also locks the rows that subqueries read, so that the count remains true.
        @Override
        public long countRowsToChange(Connection connection, Condition select) throws SQLException {
            String count = "SET @freno_matches = (SELECT COUNT(*) FROM (" + select.sql() + " FOR UPDATE) chosen)";
            Sql.execute(connection, count, select.values().toArray());
            return Long.parseLong(Sql.queryString(connection, "SELECT @freno_matches"));
        }
    };

    /** Returns whether a writing statement can also lock the rows and gaps that it only reads, as in a subquery. */
    public abstract boolean locksRowsThatAreRead();

    /** Returns whether locking a row in {@code REPEATABLE READ} always fails if the row has changed since the snapshot. */
    public abstract boolean failsOnRowsChangedSinceSnapshot();

    /** Returns the clause with which a {@code SELECT} takes the same locks as a plain delete or update. */
    public abstract String lockClause(boolean deletesRows);

    /** Returns what must precede a {@code SELECT … SKIP LOCKED} in this session; usually nothing. */
    public abstract String prefixForSkipLocked(Connection connection) throws SQLException;

    /** Returns a query for one child of locked rows. The conditions use the aliases {@code parent} and {@code child}. */
    public abstract String findChildRowSql(String parent, String child, String join, String where);

    /** Counts the rows of a query, which the open transaction is about to change. */
    public abstract long countRowsToChange(Connection connection, Condition select) throws SQLException;
}
