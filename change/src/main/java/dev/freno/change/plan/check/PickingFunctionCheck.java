package dev.freno.change.plan.check;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.Routine;
import dev.freno.change.catalog.TableId;
import dev.freno.change.plan.Planning;
import dev.freno.change.plan.effects.ExpressionEffects;
import dev.freno.change.plan.effects.Names;
import dev.freno.change.plan.effects.Scopes;
import dev.freno.change.plan.effects.SqlCode;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.syntax.SqlStatement.Assignment;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.table.UniqueKeyFinder;
import java.sql.SQLException;
import java.util.List;

/**
 * Refuses a new value whose function returns the first of several rows of the updated table, as {@code SELECT id FROM
 * orders WHERE customer = $1} does. PostgreSQL stores an updated row in another place, so a later chunk would find
 * another row first.
 */
final class PickingFunctionCheck {
    private final Planning planning;
    private final Catalog catalog;
    private final TableId table;

    PickingFunctionCheck(Planning planning) {
        this.planning = planning;
        this.catalog = planning.catalog();
        this.table = planning.table().id();
    }

    void check(Scopes scopes) throws SQLException {
        SqlTemplate sql = scopes.sql;
        for (Assignment assignment : scopes.root.descendants(Assignment.class)) {
            for (Routine function : ExpressionEffects.ofCalls(
                            catalog, sql.of(assignment.value().text()))
                    .calledRoutines()) {
                SqlCode body = SqlCode.ofSource(sql.syntax, function.source());
                for (EmbeddedQuery query :
                        body == null ? List.<EmbeddedQuery>of() : EmbeddedQuery.findAll(body, table)) {
                    if (!ignoresOrderOfStorage(query)) {
                        throw RefusedException.ofStatement(
                                Reason.READS_OWN_WRITES,
                                function.name() + "() selects rows of " + table.displayName()
                                        + " without a unique key, and an update stores its rows in another order, so"
                                        + " the result would depend on the order of the rows. Sort the function's query"
                                        + " by the key last, or first write the new values into a table of their own",
                                sql);
                    }
                }
            }
        }
    }

    private boolean ignoresOrderOfStorage(EmbeddedQuery query) throws SQLException {
        List<String> aggregates = query.findAggregates(catalog);
        return query.body().tokenEquals(query.start() - 2, "EXISTS")
                || query.body().tokenEquals(query.start() - 2, "IN")
                || (!aggregates.isEmpty() && RowOrderCheck.SAME_FOR_TIED_ROWS.containsAll(aggregates))
                || UniqueKeyFinder.findIncludingNullable(
                                planning.connection(),
                                planning.dialect(),
                                planning.key().table())
                        .stream()
                        .map(Names::normalize)
                        .anyMatch(query::selectsOrSortsBy);
    }
}
