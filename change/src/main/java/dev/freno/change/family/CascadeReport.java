package dev.freno.change.family;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.ForeignKey;
import dev.freno.change.catalog.ForeignKey.ReferentialAction;
import dev.freno.change.session.JobConnectionFactory;
import dev.freno.change.session.TransactionRunner;
import dev.freno.change.sql.Sql;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Describes which other tables a delete changes through foreign keys, and about how many of their rows. It reads only a
 * sample, so that it delays a job by a few seconds at most. Confined to a thread.
 */
public final class CascadeReport {
    /** How many matching rows of the job's table are sampled to count their child rows. */
    private static final int MAX_SAMPLED_PARENTS = 10_000;

    /** The limit at which counting the rows of one child table stops. */
    private static final int MAX_COUNTED_CHILDREN = 100_000;

    /**
     * The chunk size assumed for the warning about large cascades. The real size depends on the server's speed, which
     * is not yet known.
     */
    private static final int TYPICAL_CHUNK_ROWS = 1_000;

    /** With more foreign keys than this, only those that reach the most rows get a line of their own. */
    private static final int MAX_LINES = 5;

    /** The time budget for counting child rows. Further child tables are reported without a count. */
    private static final Duration COUNTING_TIME = Duration.ofSeconds(3);

    private final TransactionRunner transactions;
    private final String table;
    private final boolean isChildrenFirst;

    /**
     * Prepares a report without querying the database.
     *
     * @param transactions the job's connection, which must be in autocommit mode, and is left in that mode
     * @param table the quoted name of the table that the job deletes from
     * @param isChildrenFirst whether the job runs with {@code --children-first}, and so also follows foreign keys
     *     without {@code ON DELETE CASCADE}
     */
    public CascadeReport(TransactionRunner transactions, String table, boolean isChildrenFirst) {
        this.transactions = transactions;
        this.table = table;
        this.isChildrenFirst = isChildrenFirst;
    }

    /**
     * The table and condition that select the parent rows which a job deletes.
     *
     * @param from the table as the condition names it, such as {@code orders o}
     * @param alias the prefix of its columns, such as {@code o.}; empty if there is none
     */
    public record ParentRows(String from, String alias, String where) {}

    /**
     * The number of rows that one chain of foreign keys reaches from the sampled parent rows.
     *
     * @param parents how many parent rows were sampled
     * @param maxRowsPerParent the highest number of rows reached from one parent row
     */
    private record ChildRowCount(long parents, long rows, long maxRowsPerParent) {
        boolean hasReachedCountLimit() {
            return rows >= MAX_COUNTED_CHILDREN;
        }
    }

    /**
     * What the last foreign key of a chain does to its child table.
     *
     * @param sample null if the rows were not counted
     */
    private record Effect(ForeignKey key, @Nullable ChildRowCount sample, boolean isLowerBound) {
        long countedRows() {
            return sample == null ? 0 : sample.rows();
        }

        boolean mayChangeRows() {
            return sample == null || sample.rows() > 0 || isLowerBound || isOfSomeParents();
        }

        boolean isOfSomeParents() {
            return sample != null && sample.parents() >= MAX_SAMPLED_PARENTS;
        }
    }

    /**
     * Returns a few lines about the affected child tables, and a warning if one parent row has more descendants than a
     * chunk has rows.
     *
     * @param parents null if the job has no single condition; the child tables are then named without counts
     */
    public List<String> describeCascades(@Nullable ParentRows parents) throws SQLException {
        long deadline = System.nanoTime() + COUNTING_TIME.toNanos();
        List<List<ForeignKey>> chains = foreignKeyChains();
        List<@Nullable ChildRowCount> samples = new ArrayList<>();
        Map<List<ForeignKey>, ChildRowCount> emptyChains = new HashMap<>();
        for (List<ForeignKey> chain : chains) {
            // A chain that reaches no row in one table reaches none in that table's children.
            ChildRowCount sample = emptyChains.get(chain.subList(0, chain.size() - 1));
            if (sample == null && parents != null && System.nanoTime() - deadline < 0) {
                sample = countChildRows(parents, chain);
            }
            if (sample != null && sample.rows() == 0) {
                emptyChains.put(chain, sample);
            }
            samples.add(sample);
        }
        Set<String> undercounted = tablesWithSeveralCascadePaths(chains, samples);
        List<Effect> effects = new ArrayList<>();
        List<ChildRowCount> cascadeCounts = new ArrayList<>();
        boolean isComplete = true;
        for (int i = 0; i < chains.size(); i++) {
            List<ForeignKey> chain = chains.get(i);
            ForeignKey last = chain.get(chain.size() - 1);
            ChildRowCount sample = samples.get(i);
            boolean isLowerBound = chain.stream().anyMatch(key -> undercounted.contains(key.parent()));
            effects.add(new Effect(last, sample, isLowerBound));
            if (!isChildrenFirst || last.onDelete() == ReferentialAction.SET_NULL) {
                isComplete &= sample != null
                        && sample.parents() < MAX_SAMPLED_PARENTS
                        && !sample.hasReachedCountLimit()
                        && !isLowerBound;
                if (sample != null && sample.maxRowsPerParent() > 0) {
                    cascadeCounts.add(sample);
                }
            }
        }
        transactions.connection().setAutoCommit(true);
        List<String> lines = describeEffects(effects);
        if (effects.stream().anyMatch(effect -> effect.countedRows() > 0 && effect.isOfSomeParents())) {
            lines.add("These numbers are for the first " + number(MAX_SAMPLED_PARENTS) + " matching rows of "
                    + displayName(table) + ".");
        }
        long largest = cascadeCounts.stream()
                .mapToLong(ChildRowCount::maxRowsPerParent)
                .sum();
        boolean onlyUpdatesChildren =
                chains.stream().allMatch(chain -> chain.get(chain.size() - 1).onDelete() == ReferentialAction.SET_NULL);
        String advice =
                isChildrenFirst || onlyUpdatesChildren || chains.stream().anyMatch(CascadeReport::isCycle)
                        ? ""
                        : " --children-first deletes child rows in chunks.";
        if (largest > TYPICAL_CHUNK_ROWS) {
            boolean isCut =
                    !undercounted.isEmpty() || cascadeCounts.stream().anyMatch(ChildRowCount::hasReachedCountLimit);
            lines.add("Warning: deleting one row of " + displayName(table) + " can change " + number(largest)
                    + (isCut ? " or more" : "") + " other rows in one transaction, which freno cannot throttle."
                    + advice);
        } else if (!isComplete) {
            lines.add("Not all child rows were counted. If a row of " + displayName(table)
                    + " has many, the server changes them in one transaction." + advice);
        }
        return lines;
    }

    private List<String> describeEffects(List<Effect> effects) throws SQLException {
        List<Effect> reached = effects.stream()
                .filter(effect -> effect.sample() == null || effect.countedRows() > 0)
                .toList();
        List<Effect> shown = reached.size() <= MAX_LINES
                ? reached
                : reached.stream()
                        .filter(effect -> effect.countedRows() > 0)
                        .sorted(Comparator.comparingLong(Effect::countedRows).reversed())
                        .limit(MAX_LINES)
                        .toList();
        List<String> lines = new ArrayList<>();
        Set<String> others = new TreeSet<>();
        for (Effect effect : shown) {
            ForeignKey key = effect.key();
            lines.add(displayName(key.child()) + ": " + formatRowCount(effect.sample(), effect.isLowerBound()) + " "
                    + describeOnDeleteAction(key) + " (" + describeForeignKey(key) + ")");
        }
        for (Effect effect : effects) {
            if ((isChildrenFirst || effect.mayChangeRows()) && !shown.contains(effect)) {
                others.add(displayName(effect.key().child()));
            }
        }
        // With --children-first, freno deletes rows that the schema would protect, so the user must see each table.
        List<String> named = others.stream()
                .limit(isChildrenFirst ? others.size() : MAX_LINES)
                .toList();
        if (!others.isEmpty()) {
            lines.add((shown.isEmpty() ? "Foreign keys" : "Further foreign keys") + " can delete or update rows of "
                    + String.join(", ", named)
                    + (named.size() < others.size() ? " and " + number(others.size() - named.size()) + " more" : "")
                    + ".");
        }
        return lines;
    }

    /**
     * Returns the tables whose rows are deleted through more than one chain of foreign keys, such as a table that
     * cascades to itself. Only the first chain is followed further, so the counts for their child tables are lower
     * bounds.
     */
    private static Set<String> tablesWithSeveralCascadePaths(
            List<List<ForeignKey>> chains, List<@Nullable ChildRowCount> samples) {
        Set<String> reached = new HashSet<>();
        Set<String> reachedTwice = new HashSet<>();
        for (int i = 0; i < chains.size(); i++) {
            ForeignKey last = chains.get(i).get(chains.get(i).size() - 1);
            ChildRowCount sample = samples.get(i);
            reached.add(last.parent());
            if (last.onDelete() != ReferentialAction.SET_NULL
                    && !reached.add(last.child())
                    && (sample == null || sample.rows() > 0)) {
                reachedTwice.add(last.child());
            }
        }
        return reachedTwice;
    }

    private static boolean isCycle(List<ForeignKey> chain) {
        ForeignKey last = chain.get(chain.size() - 1);
        return last.onDelete() != ReferentialAction.SET_NULL
                && chain.stream().anyMatch(key -> key.parent().equals(last.child()));
    }

    /**
     * Returns the chains of foreign keys from the job's table to each affected table, shortest first. A table's own
     * foreign keys are followed only once, so that cycles end and the list stays short.
     */
    private List<List<ForeignKey>> foreignKeyChains() throws SQLException {
        Catalog catalog = Catalog.of(transactions.connection(), transactions.dialect());
        List<List<ForeignKey>> chains = new ArrayList<>();
        Set<String> visited =
                new HashSet<>(Set.of(catalog.resolveExisting(table).name()));
        Deque<List<ForeignKey>> pendingChains = new ArrayDeque<>(List.of(List.of()));
        while (!pendingChains.isEmpty()) {
            List<ForeignKey> parentChain = pendingChains.remove();
            String parent = parentChain.isEmpty()
                    ? table
                    : parentChain.get(parentChain.size() - 1).child();
            for (ForeignKey key : catalog.foreignKeysTo(parent)) {
                if (isChildrenFirst || key.onDelete() != ReferentialAction.RESTRICT) {
                    List<ForeignKey> chain = new ArrayList<>(parentChain);
                    chain.add(key);
                    chains.add(chain);
                    if (key.onDelete() != ReferentialAction.SET_NULL && visited.add(key.child())) {
                        pendingChains.add(chain);
                    }
                }
            }
        }
        return chains;
    }

    /**
     * Counts the rows that a chain of foreign keys reaches. Returns null if the query fails, for example by a timeout
     * or a missing privilege.
     */
    private @Nullable ChildRowCount countChildRows(ParentRows parents, List<ForeignKey> chain) throws SQLException {
        List<String> referenced = chain.get(0).parentColumns();
        String sampled = "(SELECT " + prefixedColumnList(parents.alias(), referenced) + " FROM " + parents.from()
                + " WHERE (" + parents.where() + ") LIMIT " + MAX_SAMPLED_PARENTS + ") t0";
        StringBuilder joins = new StringBuilder(sampled);
        for (int level = 1; level <= chain.size(); level++) {
            ForeignKey key = chain.get(level - 1);
            joins.append(" JOIN ").append(key.child()).append(" t").append(level);
            for (int i = 0; i < key.columns().size(); i++) {
                joins.append(i == 0 ? " ON t" : " AND t").append(level).append('.');
                joins.append(key.columns().get(i)).append(" = t").append(level - 1);
                joins.append('.').append(key.parentColumns().get(i));
            }
        }
        // The parents are counted in a derived table of their own. If the condition is false for the whole table,
        // MariaDB can return NULL for a scalar subquery that stands beside aggregates.
        String sql = "SELECT parents, total, largest FROM (SELECT COUNT(*) AS parents FROM " + sampled
                + ") counted CROSS JOIN (SELECT COALESCE(SUM(size), 0) AS total,"
                + " COALESCE(MAX(size), 0) AS largest FROM (SELECT COUNT(*) AS size FROM (SELECT "
                + prefixedColumnList("t0.", referenced) + " FROM " + joins + " LIMIT " + MAX_COUNTED_CHILDREN
                + ") children GROUP BY "
                + prefixedColumnList("children.", referenced) + ") families) sizes";
        try {
            transactions.begin(JobConnectionFactory.TransactionPurpose.CHANGE, false);
            Map<String, String> row =
                    Sql.queryRows(transactions.connection(), sql).get(0);
            return new ChildRowCount(number(row, "parents"), number(row, "total"), number(row, "largest"));
        } catch (SQLException failed) {
            return null;
        } finally {
            transactions.rollback();
        }
    }

    private static String formatRowCount(@Nullable ChildRowCount sample, boolean isLowerBound) {
        if (sample == null) {
            return "an unknown number of rows";
        }
        boolean isPartial = isLowerBound || sample.hasReachedCountLimit() || sample.parents() >= MAX_SAMPLED_PARENTS;
        return (isPartial ? "at least " : "") + number(sample.rows()) + (sample.rows() == 1 ? " row" : " rows");
    }

    private String describeOnDeleteAction(ForeignKey key) {
        if (key.onDelete() == ReferentialAction.SET_NULL) {
            return "will be updated by ON DELETE SET NULL or SET DEFAULT";
        }
        return isChildrenFirst ? "will be deleted first" : "will be deleted by ON DELETE CASCADE";
    }

    /** Describes a foreign key for a message, such as {@code order_id refers to orders}. */
    private String describeForeignKey(ForeignKey key) throws SQLException {
        return String.join(", ", key.columns()).replace("`", "")
                + (key.columns().size() == 1 ? " refers to " : " refer to ")
                + displayName(key.parent());
    }

    private static String prefixedColumnList(String prefix, List<String> columns) {
        return columns.stream().map(column -> prefix + column).collect(Collectors.joining(", "));
    }

    private static long number(Map<String, String> row, String column) {
        return Long.parseLong(row.getOrDefault(column, ""));
    }

    private static String number(long value) {
        return String.format(Locale.ROOT, "%,d", value);
    }

    private String displayName(String quoted) throws SQLException {
        return ChildTableTree.displayName(transactions.connection(), quoted);
    }
}
