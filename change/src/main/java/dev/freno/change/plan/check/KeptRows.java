package dev.freno.change.plan.check;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.TableId;
import dev.freno.change.plan.Planning;
import dev.freno.change.plan.effects.ChunkedStatement;
import dev.freno.change.plan.effects.Names;
import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.QueryBody.Select;
import dev.freno.change.syntax.QueryBody.SelectItem;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlStatement.Insert;
import dev.freno.change.syntax.TableSource;
import dev.freno.change.syntax.With;
import dev.freno.change.table.UniqueKeyFinder;
import java.sql.SQLException;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Distinguishes an insert that keeps the rows of a table from one that only logs them, such as
 * {@code INSERT INTO tombstones SELECT id, now() FROM posts}. Whoever archives a row would miss its child rows, whereas
 * whoever writes a tombstone or a sum wants the cascade. In doubt, the rows count as kept.
 */
final class KeptRows {
    /** A log may have this many columns besides the key, provided that it leaves out half of the table's columns. */
    private static final int MAX_LOGGED_COLUMNS = 3;

    private KeptRows() {}

    /** Whether a statement may insert so much of a table's rows that deleting those rows is a move. */
    static boolean areKept(Planning planning, ChunkedStatement statement, TableId table) throws SQLException {
        SqlStatement root = statement.scopes.root;
        if (!root.descendants(SqlStatement.Merge.class).isEmpty()) {
            return true;
        }
        List<Insert> inserts = root.descendants(Insert.class).stream()
                .filter(insert -> GroupedUpsert.findAll(root, insert).noneMatch(GroupedUpsert::addsUp))
                .toList();
        if (inserts.isEmpty()) {
            return false;
        }
        Set<String> names = root.descendants(SelectItem.class).stream()
                .flatMap(item -> item.descendants(Expression.class).stream())
                .flatMap(value -> value.names().stream())
                .map(name -> Names.normalize(name.last()))
                .collect(Collectors.toSet());
        if (mayInsertUnnamedColumns(root, inserts, names)) {
            return true;
        }
        Set<String> omitted = planning.catalog().columns(table).stream()
                .map(Catalog.ColumnDefinition::name)
                .map(Names::normalize)
                .collect(Collectors.toCollection(HashSet::new));
        Set<String> logged = new HashSet<>(omitted);
        logged.retainAll(names);
        omitted.removeAll(names);
        boolean omitsHalf = omitted.size() >= logged.size();
        logged.removeAll(
                Names.normalize(UniqueKeyFinder.findColumns(planning.connection(), planning.dialect(), table.name())));
        // A copy of a large object's OID is worthless if a trigger frees the object.
        return omitted.isEmpty()
                || logged.size() > (omitsHalf ? MAX_LOGGED_COLUMNS : 0)
                || !Collections.disjoint(
                        logged, Names.normalize(planning.catalog().largeObjectColumns(table)));
    }

    /** Recognises {@code SELECT *} from a table or from {@code RETURNING *}, {@code to_jsonb(posts)}, and renamed columns. */
    private static boolean mayInsertUnnamedColumns(SqlStatement root, List<Insert> inserts, Set<String> names) {
        boolean usesWholeRow = root.descendants(TableSource.Factor.class).stream()
                        .anyMatch(factor -> names.contains(Names.normalize(factor.qualifier()))
                                || (factor.alias() != null
                                        && !factor.alias().columns().isEmpty()))
                || root.descendants(With.Cte.class).stream()
                        .anyMatch(cte -> !cte.columns().isEmpty())
                || root.descendants(SelectItem.class).stream()
                        .anyMatch(item -> !item.isStar() && item.text().matches("(?s).*\\.\\s*\\*.*"));
        List<Select> stars = root.descendants(Select.class).stream()
                .filter(select ->
                        select.items().isEmpty() || select.items().stream().anyMatch(SelectItem::isStar))
                .toList();
        boolean insertsStar = inserts.stream()
                .anyMatch(insert ->
                        stars.stream().anyMatch(select -> insert.source().span().contains(select.span())));
        boolean starReadsTable = stars.stream()
                        .anyMatch(select -> select.factors().stream().anyMatch(TableSource.Table.class::isInstance))
                || root.descendants(SqlStatement.Delete.class).stream()
                        .anyMatch(delete -> delete.returning().stream().anyMatch(SelectItem::isStar));
        return usesWholeRow || (insertsStar && starReadsTable);
    }
}
