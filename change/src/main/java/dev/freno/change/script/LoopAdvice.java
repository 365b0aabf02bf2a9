package dev.freno.change.script;

import dev.freno.change.cost.LoopScaffolding;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.syntax.SqlTemplate;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** Makes sure that freno suggests the simple statement for the body of a loop; see {@link LoopScaffolding}. */
final class LoopAdvice {
    private LoopAdvice() {}

    /**
     * Refuses a suggested script in favour of a simpler one, if there is one. Examines the statements from {@code start}
     * up to the next setting, which could change the meaning of their table names.
     */
    static void requireSimpleStatements(Connection connection, List<SqlTemplate> script, int start)
            throws SQLException {
        List<String> given = script.stream().map(SqlTemplate::toString).toList();
        List<String> simple = new ArrayList<>(given);
        for (int i = start; i < script.size() && !SessionSettings.isSessionSettingStatement(script.get(i)); i++) {
            simple.set(i, LoopScaffolding.remove(connection, script.get(i)));
        }
        if (!simple.equals(given)) {
            throw new RefusedException(
                    Reason.PROBABLE_MISTAKE,
                    "The subquery that selects the keys of a batch is not needed either.",
                    simple);
        }
    }
}
