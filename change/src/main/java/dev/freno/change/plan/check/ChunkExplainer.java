package dev.freno.change.plan.check;

import dev.freno.change.sql.Sql;
import dev.freno.change.syntax.RowChange;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.TableKey;
import java.io.StringReader;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import javax.xml.xpath.XPathExpressionException;
import javax.xml.xpath.XPathFactory;
import org.xml.sax.InputSource;

/**
 * Uses {@code EXPLAIN} to confirm that {@code {chunk}} limits a statement: if {@code {chunk}} is replaced by {@code
 * FALSE}, the query plan must read no rows. {@code paid OR lost AND {chunk}} fails this test.
 */
final class ChunkExplainer {
    /**
     * An XPath for PostgreSQL's XML plan that finds table scans, ignoring those below a {@code One-Time Filter: false}
     * and those in an {@code InitPlan} or {@code SubPlan}.
     */
    private static final String TABLE_SCAN_XPATH = """
            boolean(//Plan[contains(Node-Type, 'Scan') and Node-Type != 'Subquery Scan']
              [Node-Type != 'CTE Scan' or //Plan[starts-with(Subplan-Name, 'CTE ') and Node-Type != 'ModifyTable']]
              [not(ancestor-or-self::Plan[One-Time-Filter = 'false' or Node-Type != 'ModifyTable'
                and (Parent-Relationship = 'InitPlan' or Parent-Relationship = 'SubPlan')])])""";

    /** The values of {@code select_type} in the plans of MySQL and MariaDB for steps outside of subqueries. */
    private static final Set<String> OUTER_SELECT_TYPES =
            Set.of("SIMPLE", "PRIMARY", "UNION", "INSERT", "REPLACE", "UPDATE", "DELETE");

    private final Connection connection;
    private final Dialect dialect;
    private final TableKey key;

    ChunkExplainer(Connection connection, Dialect dialect, TableKey key) {
        this.connection = connection;
        this.dialect = dialect;
        this.key = key;
    }

    /**
     * Whether the query plan still reads rows when each {@code {chunk}} is replaced by {@code FALSE}.
     *
     * @param chunk the index of one {@code {chunk}} that is replaced by {@code TRUE} instead; -1 for none
     */
    boolean queryPlanReadsRows(SqlTemplate statement, int chunk) throws SQLException {
        AtomicInteger next = new AtomicInteger();
        // Include the key columns in the replacement for {chunk}, so that EXPLAIN fails if a key column is ambiguous or
        // unknown.
        String sql = statement.replacePlaceholders(alias -> key.of(alias).columnNames().stream()
                .map(name -> name + " = " + name)
                .collect(Collectors.joining(
                        " AND ", next.getAndIncrement() == chunk ? "(TRUE OR " : "(FALSE AND ", ")")));
        if (statement.syntax.isPostgres) {
            String plan = Sql.queryString(connection, "EXPLAIN (VERBOSE, COSTS OFF, FORMAT XML) " + sql);
            try {
                return XPathFactory.newInstance()
                        .newXPath()
                        .evaluate(
                                TABLE_SCAN_XPATH,
                                new InputSource(new StringReader(plan.replaceFirst(" xmlns=\"[^\"]*\"", "")
                                        .replaceAll("\\p{Cntrl}", " "))))
                        .equals("true");
            } catch (XPathExpressionException e) {
                throw new IllegalStateException("no plan: " + plan, e);
            }
        }
        // MariaDB reports "Impossible WHERE" for a condition with a subquery only in a SELECT, so a SELECT is
        // explained.
        SqlTemplate full = statement.of(sql);
        String query = statement.tree() instanceof RowChange change && change.with() == null && change.where() != null
                ? toSelect((RowChange) full.tree())
                : sql;
        List<Map<String, String>> steps = Sql.queryRows(connection, dialect.explainPrefix() + query);
        return !(statement.tree() instanceof SqlStatement.Insert && readsOnlyEmptyDerivedTable(steps))
                && steps.stream()
                        .anyMatch(step -> OUTER_SELECT_TYPES.contains(step.getOrDefault("select_type", ""))
                                && !"Impossible WHERE".equals(step.get("extra")));
    }

    /** A derived table with {@code GROUP BY} is not merged into its outer query, so only its own step shows the FALSE. */
    private static boolean readsOnlyEmptyDerivedTable(List<Map<String, String>> steps) {
        return steps.size() == 2
                && steps.get(0)
                        .getOrDefault("extra", "")
                        .matches("(?i)(const row not found|no matching row in const table).*")
                && "DERIVED".equals(steps.get(1).get("select_type"))
                && "Impossible WHERE".equals(steps.get(1).get("extra"));
    }

    private static String toSelect(RowChange change) {
        return "SELECT 1 FROM " + change.fromText() + " WHERE " + change.whereText();
    }
}
