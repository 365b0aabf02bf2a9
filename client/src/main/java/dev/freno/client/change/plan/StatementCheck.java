package dev.freno.client.change.plan;

import dev.freno.client.change.sql.Dialect;
import dev.freno.client.change.sql.Query;
import dev.freno.client.change.sql.Sql;
import dev.freno.client.change.sql.SqlFailure;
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
 * Checks that statements with {@code {chunk}} have the same result in chunks as they would have at once. The database
 * confirms that the chunk limits them: with a chunk that has no rows, their plan must read nothing. No statement is
 * executed.
 */
public final class StatementCheck {
    /** Keywords that make a statement skip rows of its chunk, which the job would never visit again. */
    private static final Set<String> LIMITS = Set.of("LIMIT", "FETCH", "SKIP");

    /** Keywords whose result for the whole table is not the union of their results for its chunks. */
    private static final Set<String> WHOLE =
            Set.of("GROUP", "DISTINCT", "DISTINCTROW", "HAVING", "OVER", "UNION", "EXCEPT", "INTERSECT", "RECURSIVE");

    private static final Pattern AGGREGATE =
            Pattern.compile("(?i)ANY_VALUE|AVG|\\w*AGG|(BIT|BOOL)_(AND|OR|XOR)|CORR|COUNT|COVAR_\\w+|EVERY|GROUP_CONCAT"
                    + "|MAX|MIN|MODE|PERCENTILE_\\w+|REGR_\\w+|ST_COLLECT|STD\\w*|SUM|VAR\\w*");

    /** An upsert that adds the new sums to the stored ones, so that the sums of the chunks add up. */
    private static final Pattern ADDING_UPSERT = Pattern.compile("(?i).*(?:ONDUPLICATEKEYUPDATE|DOUPDATESET)"
            + "(?:(\\w+)=(?:(?:\\w+\\.)?\\1\\+(?:VALUES\\(\\1\\)|EXCLUDED\\.\\1)"
            + "|(?:VALUES\\(\\1\\)|EXCLUDED\\.\\1)\\+(?!EXCLUDED)(?:\\w+\\.)?\\1)(?:,|$))+");

    /** The tokens before a subquery that only filters the rows of its outer query. */
    private static final Set<String> FILTERS =
            Set.of("IN", "EXISTS", "ANY", "SOME", "ALL", "ARRAY", "AS", "MATERIALIZED", "=", "<", ">");

    /**
     * Finds scans in PostgreSQL's plan that are neither below a false condition nor part of a subquery for one value.
     */
    private static final String READING = """
            boolean(//Plan[contains(Node-Type, 'Scan') and Node-Type != 'Subquery Scan']
              [Node-Type != 'CTE Scan' or //Plan[starts-with(Subplan-Name, 'CTE ') and Node-Type != 'ModifyTable']]
              [not(ancestor-or-self::Plan[One-Time-Filter = 'false' or Node-Type != 'ModifyTable'
                and (Parent-Relationship = 'InitPlan' or Parent-Relationship = 'SubPlan')])])""";

    /** The values of {@code select_type} in the plans of MySQL and MariaDB for steps outside of subqueries. */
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

    /** The name of the job's table in messages. */
    private final String table;

    private boolean isCheckingProposal;

    public StatementCheck(Connection connection, Dialect dialect, TableKey key) {
        this.connection = connection;
        this.dialect = dialect;
        this.tables = new Dependencies(connection, dialect);
        this.key = key;
        this.table = key.table().replace("`", "");
    }

    /**
     * Plans the statements.
     *
     * @throws IllegalArgumentException if they would have another result in chunks
     */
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
            if (wrong.getErrorCode() == SqlFailure.NO_EXPLAIN_IN_MYSQL) {
                throw new IllegalArgumentException(
                        "the account may not see the query plan of a view, by which freno checks the statement."
                                + " Run first: GRANT SHOW VIEW ON `"
                                + connection.getCatalog().replace("`", "``") + "`.* TO " + dialect.account(connection),
                        wrong);
            }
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
                    ? changedOrDriver(statement, key)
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
        if (rows != null) {
            return ChangePlan.of(connection, dialect, key, copies, tables, rows);
        }
        List<Template> executed = new ArrayList<>();
        for (Template statement : statements) {
            executed.add(withoutFullScans(connection, dialect, statement, key));
        }
        return new ChangePlan(key, executed, tables, null);
    }

    /** A statement that changes several tables is listed under the job's table. */
    private static String changedOrDriver(Template statement, TableKey key) {
        return statement.changed().size() > 1 ? key.table() : changed(statement);
    }

    /** Rewrites two kinds of statements for which the database would read a whole table in each chunk. */
    private static Template withoutFullScans(Connection connection, Dialect dialect, Template statement, TableKey key) {
        Joins joins = Joins.of(connection, dialect, statement, key);
        if (joins != null) {
            return joins.withGroupsOfChunk();
        }
        if (statement.isPostgres() || !statement.is(0, "DELETE") || !statement.is(1, "FROM")) {
            return statement;
        }
        // MariaDB before 11.1 turns IN (SELECT …) into a join only in the syntax for several tables.
        Query delete = new Query(statement, 0);
        Query.Source target = delete.sources.get(0);
        boolean isSimple =
                delete.sources.size() == 1 && target.isBare() && target.alias().isEmpty() && delete.tail == delete.end;
        return isSimple ? statement.of(statement.replace(1, 1, target.table())) : statement;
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
     * @throws IllegalArgumentException if it changes none, or several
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
     * Refuses statements that would change other rows in chunks than at once.
     *
     * @return the change, if there is a single {@code DELETE} or {@code UPDATE} of the job's table; otherwise null
     * @throws IllegalArgumentException with a statement to write instead, if one is known
     * @throws SQLException if the database refuses a statement
     */
    private @Nullable RowChange check(List<Template> statements) throws SQLException {
        List<Template> parts =
                statements.stream().filter(part -> !part.is(0, "SET")).toList();
        if (parts.isEmpty()) {
            throw new IllegalArgumentException("a job needs a statement");
        }
        // The condition of a move gets a key list if it reads what the job changes.
        boolean isMove = statements.size() == 2
                && RowChange.isMove(statements.get(0), statements.get(1))
                && new Query(statements.get(1), 0).sources.size() == 1
                && !statements.get(1).chunks().isEmpty()
                && RowChange.of(statements.get(1), key) != null;
        RowChange rows = null;
        int volatileStatements = 0;
        Set<String> changed = new LinkedHashSet<>();
        Set<String> read = new LinkedHashSet<>();
        for (Template part : parts) {
            checkLimit(part);
            Set<Use> limited = limited(part);
            Joins joins = Joins.of(connection, dialect, part, key);
            if (joins != null && joins.changesSeveralTables()) {
                checkSeveralTargets(part, joins);
            } else {
                checkOnce(part, limited);
            }
            volatileStatements += parts.size() > 1 && isVolatile(part) ? 1 : 0;
            Set<Use> own = part.changed();
            rows = statements.size() == 1 && own.equals(limited) ? RowChange.of(part, key) : null;
            own.forEach(use -> changed.add(use.table()));
            for (Use use : rows == null && part.is(0, "UPDATE") ? own : Set.<Use>of()) {
                tables.checkFunctions(
                        use.table(), part.of(part.with(alias -> "TRUE")), ChangePlan.assignedColumns(part));
            }
            if (rows == null && !isMove && part.is(0, "DELETE")) {
                checkCascades(part);
            }
            int end = isMove ? part.find(0, "WHERE") : part.tokens.size();
            List<Use> others = part.tables().stream()
                    .filter(use -> use.at() < end)
                    .filter(use -> !own.contains(use) && !limited.contains(use) && !part.is(use.at() - 1, "INTO"))
                    .filter(use -> part.chunks().stream()
                            .noneMatch(i -> selectsKeysOfChunk(part, i) && part.query(part.query(i)) == use.query()))
                    .toList();
            for (Use use : rows == null ? others : List.<Use>of()) {
                if (parts.size() > 1 || joins == null || !joins.isUnaffectedByEarlierChunks(use)) {
                    read.add(use.table());
                }
            }
        }
        for (String own : rows == null ? changed : Set.<String>of()) {
            tables.checkReads(own, read);
        }
        if (volatileStatements > 1) {
            throw new IllegalArgumentException(
                    "chance or the clock can select other rows in the next statement. Write now()"
                            + " for the time. For others, first note in a column which rows are meant");
        }
        return rows;
    }

    private void checkCascades(Template delete) throws SQLException {
        Query query = new Query(delete, 0);
        for (Query.Source target : query.hasWhere() ? query.targets() : List.<Query.Source>of()) {
            Template condition = delete.of(delete.of(query.condition()).with(alias -> "TRUE"));
            List<String> name = delete.of(target.qualifier()).name(0);
            tables.checkCascades(target.table(), name.get(name.size() - 1), condition);
        }
    }

    private void checkLimit(Template part) throws SQLException {
        int chunks = part.chunks().size();
        if (chunks == 0) {
            throw refusal(part, "without {chunk} this would change all rows at once");
        }
        List<String> whole = IntStream.range(0, part.tokens.size())
                .filter(i -> needsWholeTable(part, i) && isAroundChunk(part, i) && !isOfGroupsByKey(part, i))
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
        // A branch that reads no table, such as SELECT 0, 'unknown', leaves no trace in the query plan.
        long unions = IntStream.range(0, part.tokens.size())
                .filter(i -> part.isKeyword(i, Set.of("UNION"))
                        && enclosesChunk(part, part.tokens.get(i).group()))
                .count();
        if (unions >= chunks) {
            throw refusal(
                    part, "a branch of the UNION would be repeated in each chunk. Make it a statement of its own");
        }
        for (int i = 0; chunks > 1 && i < chunks; i++) {
            if (!reads(part, i)) {
                throw refusal(part, "write {chunk} only once, since related rows can be in different chunks");
            }
        }
    }

    /** Whether a {@code {chunk}} is within a pair of parentheses; -1 stands for the whole statement. */
    private static boolean enclosesChunk(Template part, int open) {
        return open < 0 || part.chunks().stream().anyMatch(chunk -> chunk > open && chunk < part.closing(open));
    }

    static boolean needsWholeTable(Template part, int i) {
        return (part.isKeyword(i, WHOLE) && !(part.is(i, "UNION") && part.is(i + 1, "ALL")))
                || (part.isKeyword(i, LIMITS) && (!part.is(i, "SKIP") || part.is(i + 1, "LOCKED")))
                || (part.is(i + 1, "(")
                        && AGGREGATE.matcher(part.tokens.get(i).text()).matches());
    }

    /**
     * Whether a token is in the query with the {@code {chunk}}, or in a query around it. After {@code WITH}, each query
     * can read the chunk's rows, except the subqueries of the chunk's own query.
     */
    private static boolean isAroundChunk(Template part, int i) {
        int query = part.query(i);
        int first = part.query(part.chunks().get(0));
        boolean isInSubquery = part.chunks().size() == 1
                && query > first
                && IntStream.iterate(query, verb -> verb >= 0, part::query).anyMatch(verb -> verb == first);
        return (part.find(0, "WITH") < part.tokens.size() && !isInSubquery)
                || part.chunks().stream()
                        .flatMapToInt(chunk -> IntStream.iterate(part.query(chunk), verb -> verb >= 0, part::query))
                        .anyMatch(verb -> verb == query);
    }

    /** Whether a word belongs to the grouping of a query in which each group is one row of the chunk. */
    private boolean isOfGroupsByKey(Template part, int i) {
        int chunk = part.chunks().get(0);
        boolean isGrouping = part.isKeyword(i, Set.of("GROUP", "HAVING"))
                || (part.is(i + 1, "(")
                        && AGGREGATE.matcher(part.text(i, i + 1)).matches())
                || (part.is(i, "DISTINCT") && part.is(i - 1, "("));
        if (!isGrouping
                || !key.isUnique()
                || !part.is(part.query(i), "SELECT")
                || part.query(i) != part.query(chunk)
                || part.has(Set.of("ROLLUP", "CUBE", "GROUPING"))) {
            return false;
        }
        Query query = new Query(part, part.query(i));
        Query.Span list = new Query.Span(query.tail + 2, query.find(query.tail, query.end, "HAVING", "ORDER", "ON"));
        List<String> groups = !part.is(query.tail, "GROUP")
                ? List.of()
                : query.items(list).stream()
                        .map(group -> comparable(part.text(group.start(), group.end())))
                        .toList();
        return key.of(part.tokens.get(chunk).alias()).names().stream()
                .allMatch(column -> groups.contains(comparable(column)));
    }

    private static String comparable(String column) {
        return column.replaceAll("[`\"]", "").toLowerCase(Locale.ROOT);
    }

    private static boolean addsUp(Template part) {
        String text = part.tokens.stream().map(Token::text).collect(Collectors.joining());
        return ADDING_UPSERT.matcher(text.replaceAll("[`\"]", "")).matches()
                && IntStream.range(0, part.tokens.size())
                        .noneMatch(
                                i -> needsWholeTable(part, i) && !part.isKeyword(i, Set.of("GROUP", "SUM", "COUNT")));
    }

    /** Whether the plan reads rows if only the {@code {chunk}} with this index has any; -1 for none of them. */
    private boolean reads(Template part, int chunk) throws SQLException {
        AtomicInteger next = new AtomicInteger();
        // The key's columns are named so that the database reports an ambiguous or unknown one.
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
        // MariaDB folds a false condition with a subquery only in a SELECT.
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

    /** Advice to move the {@code {chunk}} to the outermost condition. A statement in it has passed all checks. */
    private String proposal(Template part) throws SQLException {
        int where = part.find(0, "WHERE");
        int first = part.chunks().get(0);
        if (!isCheckingProposal && first > where && part.find(where, AFTER_WHERE) == part.tokens.size()) {
            String condition = part.of(part.text(where + 1, part.tokens.size()))
                    .with(alias -> "\0")
                    .replaceAll("(?i) ?AND +\0|\0 +AND ", "")
                    .replace("\0", "TRUE");
            String chunk = part.query(first) == 0 ? part.tokens.get(first).text() : Template.CHUNK;
            Template other = part.of(part.text(0, where) + " WHERE (" + condition + ") AND " + chunk);
            isCheckingProposal = true;
            try {
                check(List.of(other));
                return "\nWrite " + other;
            } catch (SQLException | IllegalArgumentException refused) {
                // For example, the outermost query has no table with the job's key.
            } finally {
                isCheckingProposal = false;
            }
        }
        return "\nWrite AND {chunk} at the end of the outermost condition, for the table that is changed";
    }

    /** The tables that have a {@code {chunk}}. Each must be the job's table, whose keys the ranges are taken from. */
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
                    .anyMatch(i -> part.is(i, "FULL") || part.is(i, i < place ? "LEFT" : "RIGHT"))) {
                throw refusal(part, "write JOIN, since rows that have none in " + table + " would be in no chunk");
            }
        }
        return limited;
    }

    private boolean isOwn(Use use) throws SQLException {
        return tables.fullName(use.table()).equalsIgnoreCase(tables.fullName(key.table()));
    }

    /** Refuses a statement that would change or copy a row twice: in two chunks, or again after its key has changed. */
    private void checkOnce(Template part, Set<Use> limited) throws SQLException {
        boolean selectsKeysOfChunk = part.chunks().stream().allMatch(chunk -> selectsKeysOfChunk(part, chunk));
        for (Use use : part.changed()) {
            if (isOwn(use) && !limited.contains(use)) {
                throw refusal(part + proposal(part), "the changed rows of " + table + " need their own {chunk}");
            }
            if (isOwn(use) && !part.is(use.query(), "DELETE")) {
                checkKey(part);
            }
            if (!isOwn(use) && !part.is(use.query(), "DELETE") && !selectsKeysOfChunk) {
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
                && !selectsKeysOfChunk
                && part.chunks().stream()
                        .anyMatch(i -> isInFilter(part, part.tokens.get(i).group()))) {
            throw refusal(part, "a row can be copied once for each chunk of " + table + ". Write its own {chunk}");
        }
    }

    private void checkSeveralTargets(Template part, Joins joins) throws SQLException {
        if (part.is(0, "UPDATE")) {
            checkKey(part);
        }
        if (!joins.hasEachTargetInOneChunk()) {
            throw refusal(
                    part,
                    "a row that this statement changes can be joined to several rows of " + table
                            + ", which would be in different chunks");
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
    private boolean selectsKeysOfChunk(Template part, int chunk) {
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

    /** Whether a condition calls a volatile function, so that it can match other rows in the next statement. */
    private boolean isVolatile(Template part) throws SQLException {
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
