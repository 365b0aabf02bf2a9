package dev.freno.client.change.plan;

import dev.freno.client.change.sql.Catalog;
import dev.freno.client.change.sql.Catalog.Routine;
import dev.freno.client.change.sql.SqlTemplate;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The tables that an expression reads in subqueries, including those behind views and stored functions.
 *
 * <p>Not changed after {@link #of} has returned.
 */
public final class TableReads {
    /**
     * A table that an expression reads.
     *
     * @param use the table's position in the expression; null if a view or function reads the table
     */
    public record Read(String table, String rootTable, SqlTemplate.@Nullable TableReference use) {}

    private final Catalog catalog;
    private final List<Read> reads = new ArrayList<>();
    private final List<String> hiddenViews = new ArrayList<>();
    private final Set<String> visited = new HashSet<>();
    private final Set<String> wordsOfFunctions = new HashSet<>();
    private String hiddenFunction = "";
    private boolean isNondeterministic;

    private TableReads(Catalog catalog) {
        this.catalog = catalog;
    }

    public static TableReads of(Catalog catalog, SqlTemplate expression) throws SQLException {
        TableReads found = new TableReads(catalog);
        for (SqlTemplate.TableReference use : expression.tableReferences()) {
            // Skip names that only look like tables, such as the name of a WITH query, or the column in EXTRACT(YEAR
            // FROM created).
            String table = use.enclosingQueryStart() < 0 ? "" : catalog.canonicalName(use.table());
            if (!table.isEmpty()) {
                found.addTableOrView(table, use);
            }
        }
        if (expression.containsKeyword(Set.of("TABLE"))) {
            found.addTablesReadBySql(expression.toString());
        }
        found.addTablesOfCalledFunctions(expression.toString());
        return found;
    }

    /** Finds the base tables behind a view; for an ordinary table, returns that table. */
    static TableReads ofTable(Catalog catalog, String table) throws SQLException {
        TableReads found = new TableReads(catalog);
        found.addTableOrView(table, null);
        return found;
    }

    /** Finds only the tables that the stored functions in a piece of SQL read. */
    static TableReads ofFunctions(Catalog catalog, String sql) throws SQLException {
        TableReads found = new TableReads(catalog);
        found.addTablesOfCalledFunctions(sql);
        return found;
    }

    private void addTableOrView(String table, SqlTemplate.@Nullable TableReference use) throws SQLException {
        if (!catalog.isView(table)) {
            reads.add(new Read(table, catalog.partitionRoot(table), use));
        } else if (visited.add(table)) {
            String definition = catalog.viewDefinition(table);
            if (definition == null) {
                hiddenViews.add(table);
            } else {
                addTablesReadBySql(definition);
                addTablesOfCalledFunctions(definition);
            }
        }
    }

    private void addTablesReadBySql(String sql) throws SQLException {
        for (String name : SqlTextSearch.findReadTables(sql)) {
            for (String table : catalog.findTablesByName(name)) {
                addTableOrView(table, null);
            }
        }
    }

    private void addTablesOfCalledFunctions(String sql) throws SQLException {
        isNondeterministic |= SqlTextSearch.isNondeterministic(sql);
        Set<String> calls = SqlTextSearch.findCalledRoutines(sql);
        calls.removeAll(Set.of("and", "or", "not", "in", "exists", "where", "from", "select", "on", "any"));
        for (Routine function : catalog.routines(calls)) {
            String source = function.source();
            if (function.isPure()) {
                continue;
            }
            if (source == null || SqlTextSearch.usesDynamicSql(source)) {
                hiddenFunction = function.name();
            } else if (visited.add(source)) {
                wordsOfFunctions.addAll(SqlTextSearch.findKeywordsAndIdentifiers(source));
                addTablesReadBySql(source);
                addTablesOfCalledFunctions(source);
            }
        }
    }

    public List<Read> tables() {
        return reads;
    }

    /**
     * Returns the views whose definition the account may not read, and which are therefore assumed to read any table.
     */
    List<String> unreadableViews() {
        return hiddenViews;
    }

    /** Returns the name of a called function whose body is hidden or uses dynamic SQL; empty if there is none. */
    String unanalyzableFunctionName() {
        return hiddenFunction;
    }

    /** Whether all tables that the expression reads are known, because no view or function is hidden. */
    public boolean areAllTablesKnown() {
        return hiddenViews.isEmpty() && hiddenFunction.isEmpty();
    }

    /** Whether the expression may read a table, or one of its partitions, given the table's {@link Catalog#partitionRoot}. */
    public boolean mayReadTable(String rootTable) {
        return !areAllTablesKnown()
                || reads.stream().anyMatch(read -> read.rootTable().equals(rootTable));
    }

    /**
     * Returns all words in the bodies of the called functions, in lower case, including the names of the columns that
     * they read.
     */
    Set<String> wordsInFunctionBodies() {
        return wordsOfFunctions;
    }

    boolean isEmpty() {
        return reads.isEmpty() && areAllTablesKnown();
    }

    /** Whether the expression can have another value each time for the same rows, as with {@code random()}. */
    public boolean isNondeterministic() {
        return isNondeterministic;
    }
}
