package dev.freno.change.plan.check;

import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.Planning;
import dev.freno.change.plan.effects.Names;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.syntax.Name;
import dev.freno.change.syntax.QueryBody.Select;
import dev.freno.change.syntax.QueryBody.SelectItem;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.table.UniqueKeyFinder;
import dev.freno.change.task.ParsedJob;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Refuses an increment, a copy or a move whose tables cannot roll back. A chunk that fails or is killed halfway would leave its
 * first rows changed, and neither the checkpoint nor the rows would show which.
 */
final class RollbackCheck {
    /** Matches a value for which {@code AUTO_INCREMENT} generates a key, and a call such as {@code NOW()} or {@code UUID()}. */
    private static final Pattern NEW_IN_EACH_ATTEMPT =
            Pattern.compile("(?is)NULL|0|CURRENT_(TIMESTAMP|TIME|DATE)|.*\\w\\(\\d?\\).*");

    private RollbackCheck() {}

    static void check(Planning planning, ChangePlan plan) throws SQLException {
        if (plan.copying().copiesAndDeletes() && !plan.statements().get(0).isPostgres()) {
            checkMove(planning, plan);
        }
        if (!plan.repeatSafety().mayAccumulate()) {
            return;
        }
        for (String table : plan.tables()) {
            String engine = planning.dialect().findNonTransactionalEngine(planning.connection(), table);
            if (engine != null) {
                throw new RefusedException(
                        RefusedException.Reason.CANNOT_ROLL_BACK,
                        table.replace("`", "") + " has the engine " + engine
                                + ", which cannot roll back, so an interrupted chunk would change some rows twice."
                                + " Convert the table to InnoDB, or write a statement that is safe to repeat, such as"
                                + " SET b = a + 1, or INSERT IGNORE into a table with a unique key");
            }
        }
    }

    /**
     * A failed chunk must keep the copy of each row that stays deleted. If it keeps a copy of a row that is still in the source,
     * a unique key must prevent the second copy.
     */
    private static void checkMove(Planning planning, ChangePlan plan) throws SQLException {
        String source = plan.tables().get(plan.tables().size() - 1);
        String sourceEngine = findEngine(planning, source);
        for (int i = 0; i < plan.statements().size(); i++) {
            SqlTemplate statement = plan.statements().get(i);
            if (ParsedJob.isSetting(statement) || !(statement.tree() instanceof SqlStatement.Insert copy)) {
                continue;
            }
            String target = plan.tables().get(i);
            String targetEngine = findEngine(planning, target);
            if (targetEngine == null && sourceEngine != null) {
                throw refuseMove(source, sourceEngine, "delete rows and lose their copies", "");
            }
            boolean mayAddUp = copy.upsert() != null && plan.copying().keepsOnlyTombstonesOrSums();
            if (targetEngine != null && (mayAddUp || !fillsUniqueKey(planning, copy, target))) {
                throw refuseMove(
                        target,
                        targetEngine,
                        "leave copies that the next attempt writes again",
                        sourceEngine == null ? "" : ", and likewise " + source.replace("`", ""));
            }
        }
    }

    private static @Nullable String findEngine(Planning planning, String table) throws SQLException {
        return planning.dialect().findOwnNonTransactionalEngine(planning.connection(), table);
    }

    private static boolean fillsUniqueKey(Planning planning, SqlStatement.Insert copy, String target)
            throws SQLException {
        List<String> columns = copy.columns().isEmpty()
                ? planning.dialect().writableColumns(planning.connection(), target)
                : copy.columns().stream().map(Name::last).toList();
        Set<String> filled = new HashSet<>(Names.normalize(columns));
        Select select = copy.source().select();
        List<SelectItem> items = select == null ? List.of() : select.items();
        boolean isAfterStar = false;
        for (int i = 0; i < items.size(); i++) {
            isAfterStar |= items.get(i).isStar();
            int column = isAfterStar ? columns.size() - items.size() + i : i;
            if (column >= 0
                    && column < columns.size()
                    && NEW_IN_EACH_ATTEMPT.matcher(items.get(i).value().text()).matches()) {
                filled.remove(Names.normalize(columns.get(column)));
            }
        }
        return UniqueKeyFinder.findAll(planning.connection(), planning.dialect(), target).stream()
                .anyMatch(key -> filled.containsAll(Names.normalize(key)));
    }

    private static RefusedException refuseMove(String quotedTable, String engine, String harm, String furtherTable) {
        String table = quotedTable.replace("`", "");
        return new RefusedException(
                RefusedException.Reason.CANNOT_ROLL_BACK,
                table + " has the engine " + engine
                        + ", which cannot roll back, so an interrupted chunk of this move could "
                        + harm + ". Convert the table with ALTER TABLE " + table + " ENGINE=InnoDB" + furtherTable
                        + ". That blocks writers meanwhile. You can instead move the rows to a MyISAM table that has the same primary key");
    }
}
