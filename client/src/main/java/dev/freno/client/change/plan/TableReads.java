package dev.freno.client.change.plan;

import dev.freno.client.change.sql.Catalog;
import dev.freno.client.change.sql.Catalog.Routine;
import dev.freno.client.change.sql.Template;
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
    public record Read(String table, String family, Template.@Nullable Use use) {}

    private final Catalog catalog;
    private final List<Read> reads = new ArrayList<>();
    private final List<String> hiddenViews = new ArrayList<>();
    private final Set<String> followed = new HashSet<>();
    private final Set<String> wordsOfFunctions = new HashSet<>();
    private String hiddenFunction = "";
    private boolean usesChance;

    private TableReads(Catalog catalog) {
        this.catalog = catalog;
    }

    public static TableReads of(Catalog catalog, Template expression) throws SQLException {
        TableReads found = new TableReads(catalog);
        for (Template.Use use : expression.tables()) {
            // Not a table: the name of a WITH query, or the column in EXTRACT(YEAR FROM created).
            String table = use.query() < 0 ? "" : catalog.fullName(use.table());
            if (!table.isEmpty()) {
                found.add(table, use);
            }
        }
        if (expression.has(Set.of("TABLE"))) {
            found.addNamedIn(expression.toString());
        }
        found.addCalledIn(expression.toString());
        return found;
    }

    /** Finds the base tables behind a view; for an ordinary table, returns that table. */
    static TableReads ofTable(Catalog catalog, String table) throws SQLException {
        TableReads found = new TableReads(catalog);
        found.add(table, null);
        return found;
    }

    /** Finds only the tables that the stored functions in a piece of SQL read. */
    static TableReads ofFunctions(Catalog catalog, String sql) throws SQLException {
        TableReads found = new TableReads(catalog);
        found.addCalledIn(sql);
        return found;
    }

    private void add(String table, Template.@Nullable Use use) throws SQLException {
        if (!catalog.isView(table)) {
            reads.add(new Read(table, catalog.family(table), use));
        } else if (followed.add(table)) {
            String definition = catalog.viewDefinition(table);
            if (definition == null) {
                hiddenViews.add(table);
            } else {
                addNamedIn(definition);
                addCalledIn(definition);
            }
        }
    }

    private void addNamedIn(String sql) throws SQLException {
        for (String name : SqlWords.reads(sql)) {
            for (String table : catalog.tablesNamed(name)) {
                add(table, null);
            }
        }
    }

    private void addCalledIn(String sql) throws SQLException {
        usesChance |= SqlWords.usesChance(sql);
        Set<String> calls = SqlWords.calls(sql);
        calls.removeAll(Set.of("and", "or", "not", "in", "exists", "where", "from", "select", "on", "any"));
        for (Routine function : catalog.routines(calls)) {
            String source = function.source();
            if (function.isPure()) {
                continue;
            }
            if (source == null || SqlWords.executesText(source)) {
                hiddenFunction = function.name();
            } else if (followed.add(source)) {
                wordsOfFunctions.addAll(SqlWords.words(source));
                addNamedIn(source);
                addCalledIn(source);
            }
        }
    }

    public List<Read> tables() {
        return reads;
    }

    /**
     * Returns the views whose definition the account may not read, and which are therefore assumed to read any table.
     */
    List<String> hiddenViews() {
        return hiddenViews;
    }

    /** Returns the name of a called function whose body is hidden or uses dynamic SQL; empty if there is none. */
    String hiddenFunction() {
        return hiddenFunction;
    }

    /** Whether all tables that the expression reads are known, because no view or function is hidden. */
    public boolean isComplete() {
        return hiddenViews.isEmpty() && hiddenFunction.isEmpty();
    }

    /** Whether the expression may read a table, or one of its partitions, given the table's {@link Catalog#family}. */
    public boolean mayRead(String family) {
        return !isComplete() || reads.stream().anyMatch(read -> read.family().equals(family));
    }

    /**
     * Returns all words in the bodies of the called functions, in lower case, including the names of the columns that
     * they read.
     */
    Set<String> wordsOfFunctions() {
        return wordsOfFunctions;
    }

    boolean isEmpty() {
        return reads.isEmpty() && isComplete();
    }

    /** Whether the expression can have another value each time for the same rows, as with {@code random()}. */
    boolean usesChance() {
        return usesChance;
    }
}
