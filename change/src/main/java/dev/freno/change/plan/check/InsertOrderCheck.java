package dev.freno.change.plan.check;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.TableId;
import dev.freno.change.sql.Sql;
import dev.freno.change.syntax.QueryBody.SelectItem;
import dev.freno.change.syntax.Span;
import dev.freno.change.syntax.SqlStatement.Insert;
import dev.freno.change.table.Dialect;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/** Determines whether the order in which an {@code INSERT … SELECT} receives its rows can change the stored values. */
final class InsertOrderCheck {
    /** Finds the columns whose default is an identity or calls a function, such as {@code nextval()}. */
    private static final String NUMBERED_COLUMNS_OF_POSTGRESQL = """
            SELECT attname FROM pg_catalog.pg_attribute a JOIN pg_catalog.pg_type t ON t.oid = a.atttypid
            LEFT JOIN pg_catalog.pg_attrdef d ON d.adrelid = a.attrelid AND d.adnum = a.attnum
            WHERE attrelid = to_regclass(?) AND attnum > 0 AND NOT attisdropped AND attgenerated = ''
              AND (attidentity <> '' OR COALESCE(pg_get_expr(adbin, adrelid), typdefault) ~ '\\w\\(')
              AND COALESCE(pg_get_expr(adbin, adrelid), '') <> 'now()'""";

    private InsertOrderCheck() {}

    /**
     * Returns what depends on the order, to complete the sentence "the order …"; empty if nothing does.
     *
     * @param addsUp whether the insert must also pass the {@link AdditiveUpsertCheck}, whose sums have no order
     */
    static String findEffectOfOrder(Connection connection, Dialect dialect, Insert insert, boolean addsUp)
            throws SQLException {
        if (insert.handlesDuplicates() && !addsUp) {
            return "decides which of two rows with the same key is kept";
        }
        String table =
                dialect.quotedTableName(connection, insert.target().name().text());
        Catalog catalog = Catalog.of(connection, dialect);
        if (catalog.resolveExisting(table).kind() == TableId.Kind.VIEW
                || !catalog.triggers(table, Catalog.TriggerEvent.INSERT).isEmpty()) {
            return "can matter to the triggers of " + insert.target().name().text();
        }
        List<SelectItem> items = insert.source().descendants(SelectItem.class);
        if (!addsUp && items.stream().anyMatch(item -> !item.value().calls().isEmpty())) {
            return "can matter to the functions that compute the new values";
        }
        boolean hasOnlyColumns =
                items.stream().allMatch(item -> item.isStar() || item.value().asName() != null);
        boolean copiesWholeRows = insert.columns().isEmpty() && items.stream().allMatch(SelectItem::isStar);
        for (String column : findNumberedColumns(connection, insert, table)) {
            boolean isListed =
                    insert.columns().stream().anyMatch(name -> name.last().equalsIgnoreCase(column));
            Span overriding = insert.overriding();
            boolean isOverridden =
                    overriding != null && overriding.tokens().get(1).matches("USER");
            if (!hasOnlyColumns || isOverridden || !(isListed || copiesWholeRows)) {
                return "decides which row gets which value in " + column;
            }
        }
        return "";
    }

    private static List<String> findNumberedColumns(Connection connection, Insert insert, String table)
            throws SQLException {
        if (insert.span().source().isPostgres()) {
            return Sql.queryColumn(connection, NUMBERED_COLUMNS_OF_POSTGRESQL, table);
        }
        return Sql.queryRows(connection, "SHOW COLUMNS FROM " + table).stream()
                .filter(column -> column.getOrDefault("extra", "").contains("auto_increment")
                        || column.getOrDefault("default", "").matches("(?is)(?!current_timestamp).*\\(.*"))
                .map(column -> column.getOrDefault("field", ""))
                .toList();
    }
}
