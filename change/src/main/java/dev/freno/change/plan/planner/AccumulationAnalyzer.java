package dev.freno.change.plan.planner;

import dev.freno.change.catalog.TableId;
import dev.freno.change.plan.Planning;
import dev.freno.change.plan.effects.ChunkedStatement;
import dev.freno.change.plan.effects.JobEffects;
import dev.freno.change.plan.effects.Names;
import dev.freno.change.plan.effects.Scopes;
import dev.freno.change.sql.Sql;
import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.Expression.Call;
import dev.freno.change.syntax.Name;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlStatement.Assignment;
import dev.freno.change.syntax.SqlTokenizer.Token;
import dev.freno.change.syntax.TableSource;
import dev.freno.change.table.UniqueKeyFinder;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Finds the writes that add up if a job meets a row twice: an increment such as {@code SET n = n + 1}, and a copy that does not
 * skip the rows which its target already has. Whatever reads its own column counts as an increment, unless a second application
 * is known to change nothing, as with {@code SET mail = lower(mail)}.
 */
final class AccumulationAnalyzer {
    /** The functions for which f(f(x, a), a) = f(x, a). */
    private static final Set<String> IDEMPOTENT_FUNCTIONS = Set.of(
            "lower",
            "upper",
            "initcap",
            "trim",
            "ltrim",
            "rtrim",
            "btrim",
            "left",
            "right",
            "coalesce",
            "ifnull",
            "nullif",
            "least",
            "greatest",
            "abs",
            "floor",
            "ceil",
            "ceiling",
            "round",
            "trunc",
            "truncate",
            "json_set",
            "jsonb_set",
            "json_replace",
            "json_remove",
            "json_merge_patch",
            "date_trunc",
            "jsonb_strip_nulls",
            "array_remove");

    private final Planning planning;
    private final ChunkedStatement statement;
    private final JobEffects effects;

    AccumulationAnalyzer(Planning planning, ChunkedStatement statement, JobEffects effects) {
        this.planning = planning;
        this.statement = statement;
        this.effects = effects;
    }

    /** Returns descriptions such as {@code shop.users.credits} and {@code shop.copies from shop.users}. Checkpoints store them. */
    Set<String> findAccumulatingWrites() throws SQLException {
        Set<String> writes = new TreeSet<>();
        for (ChunkedStatement.Target target : statement.targets()) {
            addIncrements(writes, target.table(), target.assignments());
        }
        for (SqlStatement.Insert insert : statement.scopes.root.descendants(SqlStatement.Insert.class)) {
            SqlStatement.Upsert upsert = insert.upsert();
            TableId target = statement.scopes.tableOf(insert.target());
            if (upsert != null) {
                addIncrements(writes, insert.target(), upsert.assignments());
            }
            if (target != null && !skipsDuplicates(insert, target) && !readsTable(insert, target)) {
                writes.add(qualify(target) + " from " + qualify(effects.table()));
            }
        }
        return writes;
    }

    /** PostgreSQL omits a schema of the search path from a name, so the tables of all tenants' schemas would have one name. */
    private String qualify(TableId table) throws SQLException {
        if (!statement.scopes.sql.isPostgres()) {
            return table.name();
        }
        return Sql.queryString(
                planning.connection(),
                "SELECT relnamespace::regnamespace || '.' || quote_ident(relname) FROM pg_catalog.pg_class"
                        + " WHERE oid = to_regclass(?)",
                table.name());
    }

    /** {@code INSERT IGNORE} does not if the target's only unique key is a generated number. */
    private boolean skipsDuplicates(SqlStatement.Insert insert, TableId target) throws SQLException {
        Set<String> filled =
                Names.normalize(insert.columns().stream().map(Name::last).toList());
        return insert.handlesDuplicates()
                && UniqueKeyFinder.findIncludingNullable(planning.connection(), planning.dialect(), target.name())
                        .stream()
                        .anyMatch(key -> filled.isEmpty() || filled.containsAll(Names.normalize(key)));
    }

    private boolean readsTable(SqlStatement.Insert insert, TableId target) throws SQLException {
        for (TableSource.Table table : insert.descendants(TableSource.Table.class)) {
            if (!Scopes.isSame(table, insert.target()) && target.equals(statement.scopes.tableOf(table))) {
                return true;
            }
        }
        return false;
    }

    private void addIncrements(Set<String> writes, TableSource.Table table, List<Assignment> assignments)
            throws SQLException {
        TableId id = statement.scopes.tableOf(table);
        if (id == null) {
            return;
        }
        // The effects add the generated columns, which change with the assigned ones.
        Set<String> changed = new HashSet<>(Objects.requireNonNullElse(effects.columnsUpdatedIn(id), Set.of()));
        assignments.forEach(assignment -> changed.addAll(statement.columnsOf(assignment)));
        for (Assignment assignment : assignments) {
            for (String column : statement.columnsOf(assignment)) {
                if (!isIdempotent(assignment.value(), column, id, changed)) {
                    writes.add(qualify(id) + "." + column);
                }
            }
        }
    }

    private boolean isIdempotent(Expression value, String column, TableId table, Set<String> changed)
            throws SQLException {
        if (!readsChangedColumn(value, table, changed)) {
            return true;
        }
        Name name = value.asName();
        if (name != null) {
            return Names.normalize(name.last()).equals(column);
        }
        if (setsBits(value, column) || mergesJson(value, column, table)) {
            return true;
        }
        Call call = value.asCall();
        if (call == null || call.name().parts().size() > 1) {
            return false;
        }
        List<Expression> arguments = value.argumentsOf(call);
        // With a negative length, PostgreSQL's left() and right() cut off characters each time.
        boolean shortens = (call.isNamed("left") || call.isNamed("right"))
                && call.arguments().text().contains("-");
        if ((shortens
                        || !IDEMPOTENT_FUNCTIONS.contains(
                                Names.normalize(call.name().last())))
                && !removesText(call, arguments)) {
            return false;
        }
        for (Expression argument : arguments) {
            if (!isIdempotent(argument, column, table, changed)) {
                return false;
            }
        }
        return true;
    }

    /** Whether a value is {@code flags | 4} or {@code flags & ~4}. */
    private static boolean setsBits(Expression value, String column) {
        return value.names().size() == 1
                && Names.normalize(value.names().get(0).last()).equals(column)
                && value.text().matches("[^|&()]+[|&]\\s*~?\\s*\\d+")
                && value.span().start() == value.names().get(0).span().start()
                && value.span()
                        .source()
                        .tokens
                        .get(value.names().get(0).span().end())
                        .text()
                        .matches("[|&]");
    }

    /** Whether a value adds or removes keys of a {@code jsonb} object, as {@code data || '{"a": 1}'} does, and reads none. */
    private boolean mergesJson(Expression value, String column, TableId table) throws SQLException {
        if (!statement.scopes.sql.isPostgres()
                || !value.subqueries().isEmpty()
                || value.text().matches("(?s).*(->|#>|\\[|_array\\b|_extract|_path).*")) {
            return false;
        }
        return planning.dialect().declaredColumnTypes(planning.connection(), table.name()).entrySet().stream()
                .anyMatch(type -> Names.normalize(type.getKey()).equals(column)
                        && type.getValue().name().equals("jsonb"));
    }

    /** {@code replace(url, 'http:', 'https:')} does, but {@code replace(url, 'shop.com', 'www.shop.com')} does not. */
    private static boolean removesText(Call call, List<Expression> arguments) {
        if (!call.isNamed("replace") || arguments.size() != 3) {
            return false;
        }
        String searched = readLiteral(arguments.get(1));
        String replacement = readLiteral(arguments.get(2));
        return searched != null && replacement != null && !replacement.contains(searched);
    }

    private static @Nullable String readLiteral(Expression value) {
        List<Token> tokens = value.span().tokens();
        String text = value.text();
        boolean isPlain = tokens.size() == 1
                && tokens.get(0).kind() == Token.Kind.TEXT
                && (text.startsWith("'") || text.startsWith("\""));
        return isPlain ? text.substring(1, text.length() - 1) : null;
    }

    private boolean readsChangedColumn(Expression value, TableId table, Set<String> changed) throws SQLException {
        for (Expression part : value.descendants(Expression.class)) {
            for (Name name : part.names()) {
                if (!changed.contains(Names.normalize(name.last())) || isOfNewRow(name)) {
                    continue;
                }
                Scopes.Column source = statement.scopes.resolve(name, part);
                if (source == null || table.equals(statement.scopes.tableOf(source.factor()))) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Whether a name is an upsert's {@code EXCLUDED.n} or {@code VALUES(n)}. */
    private static boolean isOfNewRow(Name name) {
        return name.qualifier().equalsIgnoreCase("excluded")
                || name.span().source().isKeyword(name.span().start() - 2, Set.of("VALUES", "VALUE"));
    }
}
