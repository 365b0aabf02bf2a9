package dev.freno.server.group.mysql;

import dev.freno.core.rules.Rule;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.rules.Rules;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maintains the table {@code rule_origins}: who set each rule, from which address, and why. It is separate so that the
 * original freno's tables stay unchanged. {@link RuleTable} joins it by name and by the second in which the rule was
 * set, because other programs overwrite rules without updating their origin. If the table is missing or access is
 * denied, rules are stored without origins. Not thread-safe.
 */
final class RuleAuthorTable {
    static final String NAME = "rule_origins";

    private static final int MAX_DELETED = 1000;
    private static final Logger LOG = LoggerFactory.getLogger(RuleAuthorTable.class);

    private static final String WRITE = "insert into " + NAME
            + " (rule_table, rule_name, set_at, set_by, set_from, reason) values (?, ?, from_unixtime(?), ?, ?, ?)"
            + " on duplicate key update set_at = values(set_at), set_by = values(set_by), set_from = values(set_from),"
            + " reason = values(reason)";
    private static final String OLD = "select rule_table, rule_name, cast(unix_timestamp(set_at) as signed) from "
            + NAME + " where set_at < now() - interval 60 second limit "
            + 2 * (Rules.MAX_THROTTLES + Rules.MAX_SKIPPED_HOSTS);
    private static final String DELETE =
            "delete from " + NAME + " where rule_table = ? and rule_name = ? and set_at = from_unixtime(?)";

    private boolean isMissingTableLogged;

    /** Identifies one version of a rule: its table, its name, and the epoch second in which it was set. */
    record RuleVersion(String table, String name, long atSeconds) {}

    /**
     * Stores in {@code rule_origins} who set a rule and why, and returns the rule. If that table is unusable, the
     * returned rule lacks those details, as it will when it is read back.
     */
    Rule writeRuleAuthor(Connection transaction, RuleTable table, Rule rule) throws SQLException {
        RuleOrigin origin = rule.origin();
        try {
            JdbcStatements.executeUpdate(
                    transaction,
                    WRITE,
                    table.table,
                    rule.key(),
                    RuleTable.createdAtSeconds(rule),
                    origin.who(),
                    origin.from(),
                    origin.reason());
            return rule;
        } catch (SQLException e) {
            return runFallbackWithoutAuthorTable(e, () -> RuleTable.withoutAuthorAndReason(rule));
        }
    }

    /** A fallback that works without the table {@code rule_origins}. */
    interface FallbackWithoutAuthors<T> {
        T run() throws SQLException;
    }

    /**
     * Handles an SQL error of {@code rule_origins}. If the table or a privilege is missing, runs the fallback and logs
     * a warning the first time; any transient error is rethrown.
     */
    <T> T runFallbackWithoutAuthorTable(SQLException error, FallbackWithoutAuthors<T> fallback) throws SQLException {
        if (!BackendErrors.isSchemaOrPrivilegeError(error)) {
            throw error;
        }
        T done = fallback.run();
        if (!isMissingTableLogged) {
            isMissingTableLogged = true;
            LOG.warn(
                    "the backend's table {} cannot be used: {}. Rules do not tell who set them and why, all else works."
                            + " `freno schema` prints it",
                    NAME,
                    BackendErrors.describeError(error));
        }
        return done;
    }

    /** Deletes up to 1000 rows of {@code rule_origins} whose rule was removed, or overwritten by another program. */
    void deleteOrphanedRows(Connection connection) throws SQLException {
        List<RuleVersion> old = JdbcStatements.queryRows(
                connection, OLD, row -> new RuleVersion(row.getString(1), row.getString(2), row.getLong(3)));
        Set<RuleVersion> needed = new HashSet<>();
        for (RuleTable table : RuleTable.values()) {
            // Query only the rule tables that rule_origins refers to, because an optional table such as exempt_apps may
            // not exist.
            if (old.stream().anyMatch(key -> key.table().equals(table.table))) {
                needed.addAll(table.readNamesAndCreationTimes(connection));
            }
        }
        try (PreparedStatement delete = connection.prepareStatement(DELETE)) {
            for (RuleVersion key : old.stream()
                    .filter(each -> !needed.contains(each))
                    .limit(MAX_DELETED)
                    .toList()) {
                delete.setString(1, key.table());
                delete.setString(2, key.name());
                delete.setLong(3, key.atSeconds());
                delete.addBatch();
            }
            delete.executeBatch();
        }
    }
}
