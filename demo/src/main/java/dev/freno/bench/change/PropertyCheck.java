package dev.freno.bench.change;

import dev.freno.bench.change.JobCase.Action;
import dev.freno.bench.change.JobCase.Reads;
import dev.freno.bench.change.Schema.ForeignKey;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Verifies each step of a test job by comparing the tables before and after the step. Does not rely on anything that
 * the job reports or stores. Orders are identified by their column {@code n}.
 */
final class PropertyCheck {
    /** The factor by which a chunk may exceed its size, because chunk boundaries can be estimated from key density. */
    private static final int CHUNK_TOLERANCE = 2;

    /** The number of parent and child rows that one transaction of {@code --children-first} may always delete. */
    private static final int FAMILY_ROWS = 100;

    /** The maximum number of characters that one step may write to, or remove from, freno's checkpoint tables. */
    private static final int CHECKPOINT_CHARACTERS = 128 * 1024;

    /** The maximum number of characters that a finished job may leave in freno's checkpoint tables. */
    private static final int LEFT_CHARACTERS = 16 * 1024;

    private final JobCase job;
    private final Database shop;
    private final Database untouched;
    private final String condition;

    private Snapshot now;
    private Set<String> checkpointRows = Set.of();

    /** The orders that would match the job's condition now if the job had changed nothing. */
    private Set<Integer> wouldMatch;

    private final Set<Integer> matchedThroughout = new TreeSet<>();
    private final Set<Integer> wouldHaveMatchedThroughout = new TreeSet<>();
    private final Set<Integer> changed = new HashSet<>();

    /** The rows that one step of the job has changed: the numbers of the orders, and the count of deleted items. */
    record Changes(Set<Integer> orders, int items) {}

    PropertyCheck(JobCase job, OracleServer server) throws SQLException {
        this.job = job;
        this.shop = server.shop();
        this.untouched = server.untouched();
        this.condition = job.reads() == Reads.CHANCE ? "true" : job.condition();
        this.now = shop.snapshot(condition);
        this.wouldMatch = now.matching();
        expectMatchingRows();
    }

    Snapshot now() {
        return now;
    }

    int changedOrders() {
        return changed.size();
    }

    /** Rereads the tables after other sessions have written, so that their writes are not attributed to the job. */
    void observeWrites() throws SQLException {
        Snapshot before = now;
        now = shop.snapshot(condition);
        wouldMatch = untouched.matching(condition);
        Set<Integer> withNewKeys = filter(
                now.orders().keySet(),
                n -> before.orders().containsKey(n)
                        && !row(before.orders(), n)
                                .get("stage")
                                .equals(row(now.orders(), n).get("stage")));
        matchedThroughout.removeAll(withNewKeys);
        wouldHaveMatchedThroughout.removeAll(withNewKeys);
        matchedThroughout.retainAll(now.matching());
        wouldHaveMatchedThroughout.retainAll(wouldMatch);
    }

    /**
     * Records that the job must change the currently matching rows before it exits with status 0, unless those rows
     * stop matching.
     */
    void expectMatchingRows() {
        if (job.reads() != Reads.CHANCE) {
            matchedThroughout.addAll(now.matching());
            wouldHaveMatchedThroughout.addAll(wouldMatch);
        }
    }

    /** Verifies the changes that the job has made since the tables were last read, and returns those changes. */
    Changes checkStep() throws SQLException {
        Snapshot before = now;
        Set<Integer> orders = checkOnce();
        Set<Integer> allowed = new TreeSet<>(before.matching());
        allowed.addAll(wouldMatch);
        Set<Integer> direct = new TreeSet<>(orders);
        if (job.deletes() && job.schema().follows() == ForeignKey.CASCADE) {
            direct.removeIf(n -> orders.contains(row(before.orders(), n).number("follows")));
        }
        require(filter(direct, n -> !allowed.contains(n)), Property.STILL_MATCHING, "changed orders that do not match");
        int items = checkItems(before, orders, allowed);
        if (direct.size() > CHUNK_TOLERANCE * job.chunkRows()) {
            throw Property.BOUNDED.violation("changed more orders than a chunk has", direct);
        }
        if (job.deletesChildrenFirst() && orders.size() + items > FAMILY_ROWS) {
            throw Property.BOUNDED.violation("deleted more children than a chunk has", items);
        }
        if (job.hasLongKeys()) {
            checkCheckpointWrites();
        }
        return new Changes(orders, items);
    }

    /** Rereads the tables, verifies that no order was changed twice, and returns the newly changed orders. */
    Set<Integer> checkOnce() throws SQLException {
        Snapshot before = now;
        now = shop.snapshot(condition);
        Set<Integer> deleted =
                filter(before.orders().keySet(), n -> !now.orders().containsKey(n));
        Set<Integer> updated = filter(before.orders().keySet(), n -> isUpdated(row(before.orders(), n), deleted));
        Set<Integer> copied = checkCopies(before);
        if (job.action() == Action.MOVE) {
            require(filter(deleted, n -> !copied.contains(n)), Property.ONCE, "deleted orders without a copy");
            require(filter(copied, n -> !deleted.contains(n)), Property.ONCE, "copied orders that it did not delete");
        }
        require(job.deletes() ? Set.of() : deleted, Property.STILL_MATCHING, "deleted orders");
        require(job.copies() ? Set.of() : copied, Property.STILL_MATCHING, "copied orders");
        require(job.action() == Action.UPDATE ? Set.of() : updated, Property.STILL_MATCHING, "updated orders");
        Set<Integer> orders = job.deletes() ? deleted : job.copies() ? copied : updated;
        require(filter(orders, changed::contains), Property.ONCE, "changed orders twice");
        require(filter(updated, n -> row(now.orders(), n).number("times") > 1), Property.ONCE, "changed orders twice");
        changed.addAll(orders);
        matchedThroughout.retainAll(now.matching());
        return orders;
    }

    /** Returns whether an order's values have changed, ignoring a reference cleared by {@code ON DELETE SET NULL}. */
    private boolean isUpdated(Row before, Set<Integer> deleted) {
        Row after = now.orders().get(before.number("n"));
        boolean isCleared = job.schema().follows() == ForeignKey.SET_NULL && deleted.contains(before.number("follows"));
        return after != null && !after.equals(isCleared ? before.with("follows", Row.NULL) : before);
    }

    /** Verifies that each newly archived order was copied once and with all its values, and returns those orders. */
    private Set<Integer> checkCopies(Snapshot before) {
        List<Row> added = new ArrayList<>(now.archive());
        before.archive().forEach(added::remove);
        Set<Integer> copied = new TreeSet<>();
        for (Row copy : added) {
            Row original = before.orders().get(copy.number("n"));
            if (!copy.equals(original)) {
                throw Property.ONCE.violation("copied an order with other values", original + " as " + copy);
            }
            if (!copied.add(copy.number("n"))) {
                throw Property.ONCE.violation("changed orders twice", copy);
            }
        }
        return copied;
    }

    /** Verifies that the step changed only items of matching orders, and returns the number of deleted items. */
    private int checkItems(Snapshot before, Set<Integer> orders, Set<Integer> allowed) {
        Set<Integer> deleted =
                filter(before.items().keySet(), id -> !now.items().containsKey(id));
        require(job.action() == Action.MOVE ? deleted : Set.of(), Property.ONCE, "deleted items without a copy");
        Set<Integer> parents = new HashSet<>(job.deletes() ? orders : Set.of());
        if (job.action() == Action.DELETE_WITH_ITEMS) {
            parents.addAll(allowed);
        }
        Set<Integer> touched = filter(
                before.items().keySet(),
                id -> !row(before.items(), id).equals(now.items().get(id)));
        require(
                filter(touched, id -> !parents.contains(row(before.items(), id).number("ordered"))),
                Property.STILL_MATCHING,
                "changed items of orders that do not match");
        return deleted.size();
    }

    private void checkCheckpointWrites() throws SQLException {
        Set<String> before = checkpointRows;
        Set<String> after = shop.checkpointRows();
        checkpointRows = after;
        int written = characters(filter(after, row -> !before.contains(row)));
        int removed = characters(filter(before, row -> !after.contains(row)));
        if (Math.max(written, removed) > CHECKPOINT_CHARACTERS) {
            throw Property.BOUNDED.violation(
                    "changed too much of its own tables in one step",
                    written + " characters written, " + removed + " removed");
        }
    }

    /**
     * Returns the orders that matched throughout the job but were not changed, for one tenant or, if empty, for all.
     */
    Set<Integer> missedOrders(String tenant) {
        return filter(
                now.orders().keySet(),
                n -> (matchedThroughout.contains(n) || wouldHaveMatchedThroughout.contains(n))
                        && !changed.contains(n)
                        && (tenant.isEmpty()
                                || row(now.orders(), n).get("tenant").equals(tenant)));
    }

    void checkKeyListIsRemoved() throws SQLException {
        int left = job.hasLongKeys() ? characters(shop.checkpointRows()) : 0;
        if (left > LEFT_CHARACTERS) {
            throw Property.BOUNDED.violation("left its key list behind", left + " characters");
        }
    }

    /** Runs the job's SQL without chunks in the control database, and verifies that both databases are then equal. */
    void checkSameResult() throws SQLException {
        untouched.execute(job.plainStatements(wouldMatch));
        Snapshot plain = untouched.snapshot("false");
        requireSameRows("orders", plain.orders().values(), now.orders().values());
        requireSameRows("items", plain.items().values(), now.items().values());
        requireSameRows("old_orders", plain.archive(), now.archive());
    }

    private static void requireSameRows(String table, Collection<Row> expected, Collection<Row> found) {
        List<Row> missing = new ArrayList<>(expected);
        missing.removeAll(new HashSet<>(found));
        List<Row> extra = new ArrayList<>(found);
        extra.removeAll(new HashSet<>(expected));
        if (!missing.isEmpty() || !extra.isEmpty()) {
            throw Property.SAME_RESULT.violation(
                    table + " differs from the plain statement's",
                    "%d rows are missing, such as %s; %d should not be there, such as %s"
                            .formatted(
                                    missing.size(),
                                    missing.stream().limit(1).toList(),
                                    extra.size(),
                                    extra.stream().limit(1).toList()));
        }
    }

    /** Reports a violation of the property unless the set of wrong rows is empty. */
    static void require(Set<Integer> wrongRows, Property property, String what) {
        if (!wrongRows.isEmpty()) {
            throw property.violation(what, wrongRows);
        }
    }

    private static Row row(Map<Integer, Row> rows, int number) {
        return Objects.requireNonNull(rows.get(number));
    }

    private static int characters(Set<String> rows) {
        return rows.stream().mapToInt(String::length).sum();
    }

    private static <T extends Comparable<T>> Set<T> filter(Set<T> all, Predicate<T> wanted) {
        Set<T> found = new TreeSet<>();
        all.stream().filter(wanted).forEach(found::add);
        return found;
    }
}
