package dev.freno.server.group.mysql;

import dev.freno.core.rules.Exemption;
import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.Pause;
import dev.freno.core.rules.Rule;
import dev.freno.core.rules.RuleCommand;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.rules.RuleScope;
import dev.freno.core.rules.Rules;
import dev.freno.core.rules.SkippedHost;
import dev.freno.core.rules.Throttle;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The backend tables that hold rules. Times are written and read as epoch seconds, so time zones and the
 * backend's clock do not affect them. The columns hold whole seconds, and the leader must see the same rule as all
 * other nodes, so each rule is {@linkplain #roundToSeconds rounded} before it is written.
 */
enum RuleTable {
    THROTTLES("throttled_apps", "app_name", "throttled_at", Rules.MAX_THROTTLES),
    HOSTS("skipped_hosts", "host_name", "skipped_at", Rules.MAX_SKIPPED_HOSTS),
    EXEMPTIONS("exempt_apps", "app_name", "exempt_at", Rules.MAX_EXEMPTIONS),
    PAUSES("paused_stores", "store_name", "paused_at", Rules.MAX_PAUSES);

    private static final long SECOND = 1000;
    private static final int MAX_DELETED = 10_000;

    /**
     * The {@code expires_at} value that marks a rule as removed by a command such as {@code unthrottle-app}. No real
     * rule expires that early.
     */
    private static final String REMOVED_MARKER = "'1970-01-01 00:00:01'";

    /**
     * The {@code expires_at} value of a permanent throttle: the column's default, because the original freno omits the
     * column. With {@code explicit_defaults_for_timestamp = OFF}, that default is not NULL but 0000-00-00, whose
     * {@code unix_timestamp()} is 0.
     */
    private static final String NO_END = "default(expires_at)";

    private static final String OPTIONAL_END = "nullif(unix_timestamp(r.expires_at), 0)";

    private static final String COLUMNS =
            "select convert(r.{name} using utf8mb4), cast({end} * 1000 as signed), {ratio},"
                    + " cast(coalesce(unix_timestamp(r.{at}), 0) * 1000 as signed), {except}, ";
    private static final String PLAIN = COLUMNS + "null, null, null from {table} r";

    /**
     * Selects rules joined with {@code rule_origins}. Names must match exactly, whatever the rule table's collation.
     */
    private static final String WITH_ORIGINS = COLUMNS + "o.set_by, o.set_from, o.reason from {table} r left join "
            + RuleAuthorTable.NAME
            + " o on o.rule_table = '{table}' and o.rule_name = convert(r.{name} using utf8mb4) collate utf8mb4_bin"
            + " and o.set_at = r.{at}";

    final String table;
    private final String name;
    private final String timeColumn;

    /** The maximum number of rules that are loaded from this table. */
    final int maxRules;

    RuleTable(String table, String name, String timeColumn, int maxRules) {
        this.table = table;
        this.name = name;
        this.timeColumn = timeColumn;
        this.maxRules = maxRules;
    }

    /** Returns the table that a command changes, or null for {@code DropExpired}, which changes no single row. */
    static @Nullable RuleTable of(RuleCommand command) {
        return switch (command) {
            case RuleCommand.ThrottleApp _, RuleCommand.UnthrottleApp _ -> THROTTLES;
            case RuleCommand.ExemptApp _, RuleCommand.UnexemptApp _ -> EXEMPTIONS;
            case RuleCommand.PauseCommand _ -> PAUSES;
            case RuleCommand.SkipHost _, RuleCommand.RecoverHost _ -> HOSTS;
            case RuleCommand.DropExpired _ -> null;
        };
    }

    static RuleTable of(Rule rule) {
        return switch (rule) {
            case Throttle _ -> THROTTLES;
            case Exemption _ -> EXEMPTIONS;
            case Pause _ -> PAUSES;
            case SkippedHost _ -> HOSTS;
        };
    }

    /** Returns whether an error means that this table is one that older schemas lack, and is missing or not granted. */
    boolean isOptionalAndUnusable(SQLException error) {
        return (this == EXEMPTIONS || this == PAUSES) && BackendErrors.isSchemaOrPrivilegeError(error);
    }

    /** Explains which feature needs this optional table, and how to create the table. */
    String describeUnusableTable(SQLException error) {
        return "no app can be " + (this == PAUSES ? "paused" : "exempt") + ": the backend's table " + table
                + " cannot be used (" + BackendErrors.describeError(error)
                + "); run `freno schema`, which prints it, and create it";
    }

    private String fillInSqlTemplate(String template) {
        return template.replace("{table}", table)
                .replace("{name}", name)
                .replace("{at}", timeColumn)
                .replace("{ratio}", this == THROTTLES ? "r.ratio" : "1e0")
                .replace("{except}", this == PAUSES ? "r.except_apps" : "''")
                .replace("{end}", this == THROTTLES || this == PAUSES ? OPTIONAL_END : "unix_timestamp(r.expires_at)");
    }

    /**
     * Reads all unexpired rules with their origins, at most {@link #maxRules} + 1 so that the caller can detect an
     * overflow. A row that is not a valid rule yields an empty Optional.
     */
    List<Optional<Rule>> readActiveRules(Connection connection, RuleAuthorTable origins, long nowMillis)
            throws SQLException {
        String where =
                " where {end} is null or r.expires_at > from_unixtime(?) order by r.{name} limit " + (maxRules + 1);
        long now = nowMillis / SECOND;
        try {
            return JdbcStatements.queryRows(connection, fillInSqlTemplate(WITH_ORIGINS + where), this::parseRow, now);
        } catch (SQLException e) {
            return origins.runFallbackWithoutAuthorTable(
                    e,
                    () -> JdbcStatements.queryRows(connection, fillInSqlTemplate(PLAIN + where), this::parseRow, now));
        }
    }

    /**
     * Locks and reads the rule with the given name, without its origin; null if there is none. With a case-insensitive
     * collation, the returned rule's name may be spelled differently.
     */
    @Nullable Rule lockAndReadRule(Connection transaction, String key) throws SQLException {
        return JdbcStatements.queryRows(
                        transaction, fillInSqlTemplate(PLAIN + " where r.{name} = ? for update"), this::parseRow, key)
                .stream()
                .flatMap(Optional::stream)
                .findFirst()
                .orElse(null);
    }

    /** Converts a row to a rule. A NULL or out-of-range ratio, written by another program, throttles the app fully. */
    private Optional<Rule> parseRow(ResultSet row) throws SQLException {
        Long until = row.getObject(2, Long.class);
        Double ratio = row.getObject(3, Double.class);
        return toRule(
                row.getString(1),
                ratio != null && ratio >= 0 && ratio <= 1 ? ratio : 1.0,
                row.getString(5),
                until == null ? Expiry.NEVER : new Expiry(until),
                new RuleOrigin(row.getString(6), row.getString(7), row.getLong(4), row.getString(8)));
    }

    /**
     * Builds a rule from a row's values. Returns empty for invalid rows that other programs may write, such as a
     * throttle without an app or an exemption without an expiry.
     */
    Optional<Rule> toRule(String key, double ratio, String exceptApps, Expiry expiry, RuleOrigin origin) {
        // A rule's name is "app" or "app/store". Splitting it at the slash is safe, because app names contain none.
        int slash = key.indexOf('/');
        String app = slash < 0 ? key : key.substring(0, slash);
        String store = slash < 0 ? null : key.substring(slash + 1);
        boolean isRule =
                switch (this) {
                    case THROTTLES -> !app.isEmpty();
                    case HOSTS -> !key.isEmpty();
                    case PAUSES -> true;
                    case EXEMPTIONS -> !app.isEmpty() && !expiry.isPermanent();
                };
        if (!isRule) {
            return Optional.empty();
        }
        return Optional.of(
                switch (this) {
                    case THROTTLES -> {
                        RuleScope scope = RuleScope.parse(store);
                        double share = scope.alert() == null ? ratio + 0.0 : 1; // Adding 0.0 turns -0.0 into 0.0.
                        yield new Throttle(app, scope.store(), scope.alert(), share, expiry, origin);
                    }
                    case HOSTS -> new SkippedHost(key, expiry, origin);
                    case EXEMPTIONS -> new Exemption(app, store, expiry, origin);
                    case PAUSES -> new Pause(key.isEmpty() ? null : key, splitAppNames(exceptApps), expiry, origin);
                });
    }

    private static List<String> splitAppNames(String apps) {
        return Stream.of(apps.split(Pause.APP_SEPARATOR))
                .filter(app -> !app.isEmpty())
                .limit(Pause.MAX_EXCEPT_APPS)
                .toList();
    }

    /** Inserts or replaces the row of a rule, with its times in whole seconds. */
    void upsertRule(Connection transaction, Rule rule) throws SQLException {
        String until = rule.expiry().isPermanent()
                ? NO_END
                : "from_unixtime(" + rule.expiry().epochMillis() / SECOND + ")";
        // ON DUPLICATE KEY UPDATE also replaces a row whose name is equal only by collation, such as Archive for
        // archive. The caller has verified that such a row has expired.
        String update = " on duplicate key update {name} = values({name}), {at} = values({at}),"
                + " expires_at = values(expires_at)";
        if (rule instanceof Throttle throttle) {
            String insert = "insert into {table} ({name}, {at}, expires_at, ratio) values (?, from_unixtime(?), "
                    + until + ", ?)";
            JdbcStatements.executeUpdate(
                    transaction,
                    fillInSqlTemplate(insert + update + ", ratio = values(ratio)"),
                    rule.key(),
                    createdAtSeconds(rule),
                    throttle.ratio());
        } else if (rule instanceof Pause pause) {
            String insert = "insert into {table} ({name}, {at}, expires_at, except_apps) values (?, from_unixtime(?), "
                    + until + ", ?)";
            JdbcStatements.executeUpdate(
                    transaction,
                    fillInSqlTemplate(insert + update + ", except_apps = values(except_apps)"),
                    rule.key(),
                    createdAtSeconds(rule),
                    String.join(Pause.APP_SEPARATOR, pause.exceptApps()));
        } else {
            String insert =
                    "insert into {table} ({name}, {at}, expires_at) values (?, from_unixtime(?), " + until + ")";
            JdbcStatements.executeUpdate(
                    transaction, fillInSqlTemplate(insert + update), rule.key(), createdAtSeconds(rule));
        }
    }

    /**
     * Removes a rule by setting its expiry to 1970. The row stays for a while, because nodes of the original freno do
     * not notice deleted rows.
     */
    void markRuleRemoved(Connection transaction, String key) throws SQLException {
        JdbcStatements.executeUpdate(
                transaction,
                fillInSqlTemplate(
                        "update {table} set expires_at = " + REMOVED_MARKER + ", {at} = now() where {name} = ?"),
                key);
    }

    /**
     * Deletes rules that a command removed over a minute ago, and rules that expired over a day ago on both the
     * backend's and this node's clock, so that one wrong clock cannot delete an active rule. If more than
     * {@link #maxRules} expired rows remain, the oldest are deleted too.
     */
    void purgeExpiredRules(Connection connection, long nowMillis) throws SQLException {
        JdbcStatements.executeUpdate(
                connection,
                fillInSqlTemplate("delete from {table} where (expires_at = " + REMOVED_MARKER
                        + " and {at} < now() - interval 60 second)"
                        + " or (expires_at > " + REMOVED_MARKER
                        + " and expires_at < least(now(), from_unixtime(?)) - interval 1 day) limit " + MAX_DELETED),
                nowMillis / SECOND);
        String over = " from {table} where expires_at > " + REMOVED_MARKER + " and expires_at < now()";
        long ended = JdbcStatements.queryRows(
                        connection, fillInSqlTemplate("select count(*)" + over), row -> row.getLong(1))
                .getFirst();
        if (ended > maxRules) {
            JdbcStatements.executeUpdate(
                    connection,
                    fillInSqlTemplate(
                            "delete" + over + " order by expires_at limit " + Math.min(ended - maxRules, MAX_DELETED)));
        }
    }

    long countActiveRules(Connection connection) throws SQLException {
        return JdbcStatements.queryRows(
                        connection,
                        fillInSqlTemplate("select count(*) from {table} r where {end} is null or r.expires_at > now()"),
                        row -> row.getLong(1))
                .getFirst();
    }

    /**
     * Returns the name and creation time, in epoch seconds, of every rule in this table that no command has removed,
     * even if it has expired. The rows of {@code rule_origins} for these rules must be kept.
     */
    List<RuleAuthorTable.RuleVersion> readNamesAndCreationTimes(Connection connection) throws SQLException {
        return JdbcStatements.queryRows(
                connection,
                fillInSqlTemplate(
                        "select convert({name} using utf8mb4), cast(coalesce(unix_timestamp({at}), 0) as signed)"
                                + " from {table} r where {end} is null or expires_at > " + REMOVED_MARKER),
                row -> new RuleAuthorTable.RuleVersion(table, row.getString(1), row.getLong(2)));
    }

    static long createdAtSeconds(Rule rule) {
        return Math.floorDiv(rule.origin().atMillis(), SECOND);
    }

    /** Rounds a rule's times to whole seconds, as the columns store them. The expiry is rounded up, never down. */
    static Rule roundToSeconds(Rule rule) {
        RuleOrigin origin = rule.origin();
        long until = rule.expiry().epochMillis();
        return copyRuleWithExpiryAndAuthor(
                rule,
                until > Long.MAX_VALUE - SECOND ? Expiry.NEVER : new Expiry(Math.ceilDiv(until, SECOND) * SECOND),
                new RuleOrigin(origin.who(), origin.from(), createdAtSeconds(rule) * SECOND, origin.reason()));
    }

    /**
     * Returns the rule as the original freno's tables store it: with its creation time, but without who set it and why.
     */
    static Rule withoutAuthorAndReason(Rule rule) {
        return copyRuleWithExpiryAndAuthor(
                rule, rule.expiry(), RuleOrigin.ofTimestampOnly(rule.origin().atMillis()));
    }

    private static Rule copyRuleWithExpiryAndAuthor(Rule rule, Expiry expiry, RuleOrigin origin) {
        return switch (rule) {
            case Throttle t ->
                // Adding 0.0 turns a ratio of -0.0 into 0.0.
                new Throttle(t.app(), t.store(), t.alert(), t.ratio() + 0.0, expiry, origin);
            case Exemption e -> new Exemption(e.app(), e.store(), expiry, origin);
            case Pause p -> new Pause(p.store(), p.exceptApps(), expiry, origin);
            case SkippedHost h -> new SkippedHost(h.host(), expiry, origin);
        };
    }
}
