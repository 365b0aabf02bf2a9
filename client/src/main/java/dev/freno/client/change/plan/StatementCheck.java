package dev.freno.client.change.plan;

import dev.freno.client.change.sql.Dialect;
import dev.freno.client.change.sql.Sql;
import dev.freno.client.change.sql.SqlTokenizer.Token;
import dev.freno.client.change.sql.TableKey;
import dev.freno.client.change.sql.Template;
import dev.freno.client.change.sql.Template.Use;
import java.io.StringReader;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.xml.xpath.XPathExpressionException;
import javax.xml.xpath.XPathFactory;
import org.jspecify.annotations.Nullable;
import org.xml.sax.InputSource;

/**
 * Whether statements do the same in chunks as they would at once. The database is asked: if there is no row in the
 * chunk, it must have nothing to read. No statement is executed.
 */
public final class StatementCheck {
    /** What leaves out rows of a chunk. */
    private static final Set<String> LIMITS = Set.of("LIMIT", "FETCH", "SKIP");

    /** What returns something else for the whole table than for its chunks. */
    private static final Set<String> WHOLE =
            Set.of("GROUP", "DISTINCT", "DISTINCTROW", "HAVING", "OVER", "UNION", "EXCEPT", "INTERSECT", "RECURSIVE");

    private static final Pattern SUM =
            Pattern.compile("(?i)ANY_VALUE|AVG|\\w*AGG|(BIT|BOOL)_(AND|OR|XOR)|CORR|COUNT|COVAR_\\w+|EVERY|GROUP_CONCAT"
                    + "|MAX|MIN|MODE|PERCENTILE_\\w+|REGR_\\w+|ST_COLLECT|STD\\w*|SUM|VAR\\w*");

    /** Values by which an {@code INSERT} adds sums to those that are there. */
    private static final Pattern ADDED = Pattern.compile("(?i).*(?:ONDUPLICATEKEYUPDATE|DOUPDATESET)"
            + "(?:(\\w+)=(?:(?:\\w+\\.)?\\1\\+(?:VALUES\\(\\1\\)|EXCLUDED\\.\\1)"
            + "|(?:VALUES\\(\\1\\)|EXCLUDED\\.\\1)\\+(?!EXCLUDED)(?:\\w+\\.)?\\1)(?:,|$))+");

    /** Before the parentheses of a query that only decides which rows of another one are meant. */
    private static final Set<String> FILTERS =
            Set.of("IN", "EXISTS", "ANY", "SOME", "ALL", "ARRAY", "AS", "MATERIALIZED", "=", "<", ">");

    /** Steps of a plan that read rows, and are neither behind a condition that is false nor for a single value. */
    private static final String READING = """
            boolean(//Plan[contains(Node-Type, 'Scan') and Node-Type != 'Subquery Scan']
              [Node-Type != 'CTE Scan' or //Plan[starts-with(Subplan-Name, 'CTE ') and Node-Type != 'ModifyTable']]
              [not(ancestor-or-self::Plan[One-Time-Filter = 'false' or Node-Type != 'ModifyTable'
                and (Parent-Relationship = 'InitPlan' or Parent-Relationship = 'SubPlan')])])""";

    /** What MySQL and MariaDB call the steps of a plan that are in no subquery. */
    private static final Set<String> OUTER =
            Set.of("SIMPLE", "PRIMARY", "UNION", "INSERT", "REPLACE", "UPDATE", "DELETE");

    private static final String[] AFTER_WHERE = {"UNION", "ON", "GROUP", "ORDER", "LIMIT", "RETURNING"};

    private static final Set<String> CHANCE =
            Set.of("RAND", "RANDOM_BYTES", "UUID", "UUID_SHORT", "SYSDATE", "NEXTVAL");

    private static final String AMBIGUOUS = "42702";
    private static final int AMBIGUOUS_IN_MYSQL = 1052;

    private final Connection connection;
    private final Dialect dialect;
    private final Dependencies tables;
    private final TableKey key;

    /** The job's table, for people. */
    private final String table;

    public StatementCheck(Connection connection, Dialect dialect, TableKey key) {
        this.connection = connection;
        this.dialect = dialect;
        this.tables = new Dependencies(connection, dialect);
        this.key = key;
        this.table = key.table().replace("`", "");
    }

    /** What statements mean, if they do the same in chunks as they would at once. */
    public static ChangePlan work(Connection connection, Dialect dialect, Task.Statements task) throws SQLException {
        List<Template> statements = new ArrayList<>();
        for (String text : task.text()) {
            statements.addAll(Template.of(connection, text).parts());
        }
        if (statements.isEmpty()) {
            throw new IllegalArgumentException("a job needs a statement");
        }
        for (Template statement : statements) {
            if (statement.is(0, "SET") && !isChunkSetting(statement)) {
                throw refusal(statement, "a job cannot execute this. Write the value into the statement that uses it");
            }
        }
        Template last = statements.get(statements.size() - 1);
        TableKey key = TableKey.of(connection, dialect, task.table() == null ? changed(last) : task.table());
        RowChange rows;
        try {
            rows = new StatementCheck(connection, dialect, key).check(statements);
        } catch (SQLException wrong) {
            throw AMBIGUOUS.equals(wrong.getSQLState()) || wrong.getErrorCode() == AMBIGUOUS_IN_MYSQL
                    ? new SQLException(
                            wrong.getMessage() + ". If it is in the key of " + key.table()
                                    + ", write o.{chunk}, with the table's alias",
                            AMBIGUOUS,
                            wrong)
                    : wrong;
        }
        List<String> tables = new ArrayList<>();
        for (Template statement : statements) {
            if (statement.is(0, "SET")) {
                tables.add(key.table());
                continue;
            }
            int into = statement.find(0, "INTO") + 1;
            String written = into > statement.tokens.size()
                    ? changed(statement)
                    : statement.text(into, into + 2 * statement.name(into).size() - 1);
            tables.add(dialect.quoted(connection, written));
        }
        boolean deletes = statements.stream().anyMatch(statement -> statement.has(Set.of("DELETE")));
        if (deletes && !tables.get(0).equals(key.table())) {
            ChangePlan.checkCopies(connection, dialect, key.table());
        }
        List<String> copies = new ArrayList<>();
        if (statements.size() == 2 && RowChange.isMove(statements.get(0), last)) {
            Template copy = statements.get(0);
            copies.add(copy.text(0, copy.find(0, "WHERE")));
            rows = RowChange.of(last, key);
        }
        return rows == null
                ? new ChangePlan(key, statements, tables, null)
                : ChangePlan.of(connection, dialect, key, copies, tables, rows);
    }

    /** Whether a {@code SET} of PostgreSQL ends with the transaction of a chunk, and changes the meaning of no name. */
    private static boolean isChunkSetting(Template set) {
        return set.syntax.isPostgres
                && set.is(1, "LOCAL")
                && !set.has(Set.of("SEARCH_PATH", "SCHEMA", "ROLE", "AUTHORIZATION"));
    }

    /**
     * The table that a statement changes.
     *
     * @throws IllegalArgumentException if it is not one
     */
    public static String changed(Template statement) {
        Set<String> changed = statement.parts().stream()
                .flatMap(part -> part.changed().stream())
                .map(Use::table)
                .collect(Collectors.toSet());
        if (changed.size() != 1) {
            throw new IllegalArgumentException("--table is missing: along which table does this go? " + statement);
        }
        return changed.iterator().next();
    }

    /**
     * Refuses what would change other rows than the plain statements.
     *
     * @return what a single statement does to the rows of the job's table; null if it is something else
     * @throws IllegalArgumentException that shows what to write, if possible
     * @throws SQLException if a statement is wrong
     */
    private @Nullable RowChange check(List<Template> statements) throws SQLException {
        List<Template> parts =
                statements.stream().filter(part -> !part.is(0, "SET")).toList();
        if (parts.isEmpty()) {
            throw new IllegalArgumentException("a job needs a statement");
        }
        RowChange rows = null;
        int byChance = 0;
        Set<String> changed = new LinkedHashSet<>();
        Set<String> read = new LinkedHashSet<>();
        for (Template part : parts) {
            checkLimit(part);
            Set<Use> limited = limited(part);
            checkOnce(part, limited);
            byChance += parts.size() > 1 && isByChance(part) ? 1 : 0;
            Set<Use> own = part.changed();
            rows = statements.size() == 1 && own.equals(limited) ? RowChange.of(part, key) : null;
            own.forEach(use -> changed.add(use.table()));
            part.tables().stream()
                    .filter(use -> !own.contains(use) && !limited.contains(use) && !part.is(use.at() - 1, "INTO"))
                    .filter(use -> part.chunks().stream()
                            .noneMatch(i -> isOfKeys(part, i) && part.query(part.query(i)) == use.query()))
                    .forEach(use -> read.add(use.table()));
        }
        for (String own : rows == null ? changed : Set.<String>of()) {
            tables.checkReads(own, read);
        }
        if (byChance > 1) {
            throw new IllegalArgumentException(
                    "chance or the clock can select other rows in the next statement. Write now()"
                            + " for the time. For others, first note in a column which rows are meant");
        }
        return rows;
    }

    private void checkLimit(Template part) throws SQLException {
        int chunks = part.chunks().size();
        if (chunks == 0) {
            throw refusal(part, "without {chunk} this would change all rows at once");
        }
        List<String> whole = IntStream.range(0, part.tokens.size())
                .filter(i -> isWhole(part, i) && isAroundChunk(part, i))
                .mapToObj(i -> part.tokens.get(i).text().toUpperCase(Locale.ROOT))
                .toList();
        if (!whole.isEmpty() && !addsUp(part)) {
            String why = LIMITS.contains(whole.get(0))
                    ? " would leave out rows of the chunk. Remove it"
                    : " would return something else for a chunk than for the whole table";
            throw refusal(part, whole.get(0) + why);
        }
        if (reads(part, -1)) {
            throw refusal(part + proposal(part), "this would change rows outside of the chunk");
        }
        for (int i = 0; chunks > 1 && i < chunks; i++) {
            if (!reads(part, i)) {
                throw refusal(part, "write {chunk} only once, since related rows can be in different chunks");
            }
        }
    }

    private static boolean isWhole(Template part, int i) {
        return (part.isKeyword(i, WHOLE) && !(part.is(i, "UNION") && part.is(i + 1, "ALL")))
                || (part.isKeyword(i, LIMITS) && (!part.is(i, "SKIP") || part.is(i + 1, "LOCKED")))
                || (part.is(i + 1, "(")
                        && SUM.matcher(part.tokens.get(i).text()).matches());
    }

    /** Whether a word is in the query of a {@code {chunk}} or in one around it, as that of a {@code WITH} can be. */
    private static boolean isAroundChunk(Template part, int i) {
        int query = part.query(i);
        return part.find(0, "WITH") < part.tokens.size()
                || part.chunks().stream()
                        .flatMapToInt(chunk -> IntStream.iterate(part.query(chunk), verb -> verb >= 0, part::query))
                        .anyMatch(verb -> verb == query);
    }

    private static boolean addsUp(Template part) {
        String text = part.tokens.stream().map(Token::text).collect(Collectors.joining());
        return ADDED.matcher(text.replaceAll("[`\"]", "")).matches()
                && IntStream.range(0, part.tokens.size())
                        .noneMatch(i -> isWhole(part, i) && !part.isKeyword(i, Set.of("GROUP", "SUM", "COUNT")));
    }

    /** Whether the database would read rows if only this {@code {chunk}} had some. */
    private boolean reads(Template part, int chunk) throws SQLException {
        AtomicInteger next = new AtomicInteger();
        // The columns are there so that the database looks for them.
        String sql = part.with(alias -> key.of(alias).names().stream()
                .map(name -> name + " = " + name)
                .collect(Collectors.joining(
                        " AND ", next.getAndIncrement() == chunk ? "(TRUE OR " : "(FALSE AND ", ")")));
        if (part.syntax.isPostgres) {
            String plan = Sql.text(connection, "EXPLAIN (VERBOSE, COSTS OFF, FORMAT XML) " + sql);
            try {
                return XPathFactory.newInstance()
                        .newXPath()
                        .evaluate(
                                READING,
                                new InputSource(new StringReader(plan.replaceFirst(" xmlns=\"[^\"]*\"", "")
                                        .replaceAll("\\p{Cntrl}", " "))))
                        .equals("true");
            } catch (XPathExpressionException e) {
                throw new IllegalStateException("no plan: " + plan, e);
            }
        }
        // MariaDB sees only in a SELECT that a condition with a subquery is false.
        Template full = part.of(sql);
        int where = full.find(0, "WHERE");
        boolean isChange = (full.is(0, "DELETE") || full.is(0, "UPDATE")) && where < full.tokens.size();
        String query = isChange
                ? "SELECT 1 FROM " + RowChange.from(full) + " " + full.text(where, full.find(where, "RETURNING"))
                : sql;
        return Sql.rows(connection, dialect.explain() + query).stream()
                .anyMatch(step -> OUTER.contains(step.getOrDefault("select_type", ""))
                        && !"Impossible WHERE".equals(step.get("extra")));
    }

    /** What to write instead. */
    private String proposal(Template part) throws SQLException {
        int where = part.find(0, "WHERE");
        int first = part.chunks().get(0);
        if (first > where && part.find(where, AFTER_WHERE) == part.tokens.size()) {
            String condition = part.of(part.text(where + 1, part.tokens.size()))
                    .with(alias -> "\0")
                    .replaceAll("(?i) ?AND +\0|\0 +AND ", "")
                    .replace("\0", "TRUE");
            String chunk = part.query(first) == 0 ? part.tokens.get(first).text() : Template.CHUNK;
            Template other = part.of(part.text(0, where) + " WHERE (" + condition + ") AND " + chunk);
            try {
                if (!reads(other, -1)) {
                    return "\nWrite " + other;
                }
            } catch (SQLException wrong) {
                // The key is that of another table.
            }
        }
        return "\nWrite AND {chunk} at the end of the outermost condition, for the table that is changed";
    }

    /** The tables that have a {@code {chunk}}. The job skips rows of a table whose keys it does not go along. */
    private Set<Use> limited(Template part) throws SQLException {
        Set<Use> limited = new LinkedHashSet<>();
        for (int chunk : part.chunks()) {
            List<String> alias = part.of(part.tokens.get(chunk).alias()).name(0);
            List<Use> named = part.named(chunk, alias.isEmpty() ? "" : alias.get(alias.size() - 1));
            Use own = null;
            for (Use use : named) {
                own = own == null && isOwn(use) ? use : own;
            }
            if (own == null) {
                String other = named.isEmpty() ? "a query" : named.get(0).table();
                String where = "{chunk} is of " + other + ", but the job goes along " + table;
                throw refusal(part + proposal(part), where + ". Write that table's {chunk}, or add --table");
            }
            limited.add(own);
            int place = own.at();
            if (IntStream.range(own.query(), part.tokens.size())
                    .filter(i -> part.is(i + 1, "JOIN") || part.is(i + 1, "OUTER"))
                    .anyMatch(i -> part.is(i, "RIGHT") || part.is(i, "FULL") || (i < place && part.is(i, "LEFT")))) {
                throw refusal(part, "write JOIN, since rows that have none in " + table + " would be in no chunk");
            }
        }
        return limited;
    }

    private boolean isOwn(Use use) throws SQLException {
        return tables.fullName(use.table()).equalsIgnoreCase(tables.fullName(key.table()));
    }

    /** A row that belongs to several chunks, or gets a later place in the job's order, is changed or copied again. */
    private void checkOnce(Template part, Set<Use> limited) throws SQLException {
        boolean isOfKeys = part.chunks().stream().allMatch(chunk -> isOfKeys(part, chunk));
        for (Use use : part.changed()) {
            if (isOwn(use) && !limited.contains(use)) {
                throw refusal(part + proposal(part), "the changed rows of " + table + " need their own {chunk}");
            }
            if (isOwn(use) && !part.is(use.query(), "DELETE")) {
                checkKey(part);
            }
            if (!isOwn(use) && !part.is(use.query(), "DELETE") && !isOfKeys) {
                String other = use.table();
                throw refusal(
                        part, "rows of " + other + " can be in several chunks of " + table + ": use --table " + other);
            }
        }
        for (Use use : part.tables()) {
            if (part.is(use.at() - 1, "INTO") && !part.is(use.query(), "MERGE") && isOwn(use)) {
                throw refusal(part, "this would copy the new rows of " + table + " again. Use another table first");
            }
        }
        if (part.changed().isEmpty()
                && !isOfKeys
                && part.chunks().stream()
                        .anyMatch(i -> isInFilter(part, part.tokens.get(i).group()))) {
            throw refusal(part, "a row can be copied once for each chunk of " + table + ". Write its own {chunk}");
        }
    }

    /** Refuses a {@code SET} of the key. */
    public void checkKey(Template part) {
        for (int i : part.assigned()) {
            List<String> column = part.name(i);
            String name = column.isEmpty() ? "" : column.get(part.syntax.isPostgres ? 0 : column.size() - 1);
            if (key.names().stream().anyMatch(own -> part.of(own).name(0).get(0).equalsIgnoreCase(name))) {
                throw refusal(part, "a row could be changed twice, since the job goes along " + table + " by " + name);
            }
        }
    }

    private static boolean isInFilter(Template part, int group) {
        return group > 0
                && (FILTERS.contains(part.tokens.get(group - 1).text().toUpperCase(Locale.ROOT))
                        || isInFilter(part, part.tokens.get(group).group()));
    }

    /** Whether each row belongs to one chunk, as by {@code order_id IN (SELECT id FROM orders WHERE {chunk})}. */
    private boolean isOfKeys(Template part, int chunk) {
        int query = part.query(chunk);
        int group = part.tokens.get(query).group();
        int column = query + 2 * part.name(query + 1).size() - 1;
        return group > 0
                && part.is(group - 1, "IN")
                && key.names().size() == 1
                && part.is(column + 1, "FROM")
                && part.tables().stream().filter(use -> use.query() == query).count() == 1
                && part.name(column).equals(part.of(key.names().get(0)).name(0))
                && !isInFilter(part, part.tokens.get(group).group());
    }

    /** Whether the next statement can select other rows with the same condition, by chance or by a later time. */
    private boolean isByChance(Template part) throws SQLException {
        int all = part.tokens.size();
        int from = Math.min(part.find(0, "WHERE"), part.find(0, "FROM"));
        if (part.syntax.isPostgres) {
            Stream<String> calls = IntStream.range(from, all)
                    .filter(i -> part.is(i + 1, "("))
                    .mapToObj(i -> part.tokens.get(i).text());
            return !tables.function(calls, "provolatile = 'v' OR proname = 'statement_timestamp'")
                    .isEmpty();
        }
        return IntStream.range(from, all).anyMatch(i -> part.isKeyword(i, CHANCE) && part.is(i + 1, "("));
    }

    private static IllegalArgumentException refusal(Object statement, String reason) {
        return new IllegalArgumentException(reason + ": " + statement);
    }
}
