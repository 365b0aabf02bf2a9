package dev.freno.change.plan.check;

import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.Job;
import dev.freno.change.plan.Planning;
import dev.freno.change.plan.SingleTableChange;
import dev.freno.change.plan.effects.ChunkedStatement;
import dev.freno.change.plan.effects.EffectsAnalyzer;
import dev.freno.change.plan.effects.JobEffects;
import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.QueryBody.Select;
import dev.freno.change.syntax.RowSelection;
import dev.freno.change.syntax.Span;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.task.ArchiveColumns;
import dev.freno.change.task.ParsedJob;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Turns a {@link ParsedJob} into a {@link Job}: resolves its names, decides its kind, and collects its effects. No other
 * class decides the kind of a job, or whether a job copies the rows that it deletes.
 */
public final class JobResolver {
    private final Planning planning;
    private final ParsedJob parsed;

    private JobResolver(Planning planning, ParsedJob parsed) {
        this.planning = planning;
        this.parsed = parsed;
    }

    /**
     * Resolves a job without executing any part of it.
     *
     * @param isAdvice whether the job is SQL that freno is about to suggest
     */
    public static Job resolve(Planning planning, ParsedJob parsed, boolean isAdvice) throws SQLException {
        JobResolver resolver = new JobResolver(planning, parsed);
        return parsed.hasChunkPlaceholder() ? resolver.resolveStatements(isAdvice) : resolver.resolveSimpleChange();
    }

    /** Analyses the tree of the user's own statement, since the condition needs no rewrite. */
    private Job resolveSimpleChange() throws SQLException {
        SqlTemplate statement = parsed.statements().get(0).escapedForDriver();
        String table = planning.key().table();
        SingleTableChange change = SingleTableChange.ofSimpleStatement(statement, table);
        String archive = parsed.archive();
        if (archive == null) {
            return resolveJobWithCondition(statement, change, null, List.of(table));
        }
        Connection connection = planning.connection();
        Job.Copy copy =
                new Job.Copy(ArchiveColumns.buildInsertSelect(connection, planning.dialect(), table, archive), "");
        return resolveJobWithCondition(
                statement, change, copy, List.of(planning.dialect().quotedTableName(connection, archive), table));
    }

    private Job resolveStatements(boolean isAdvice) throws SQLException {
        List<ChunkedStatement> changes = new ArrayList<>();
        List<String> tables = new ArrayList<>();
        for (SqlTemplate statement : parsed.statements()) {
            if (ParsedJob.isSetting(statement)) {
                tables.add(planning.key().table());
            } else {
                ChunkedStatement change = JobChecks.resolveIfLimitedToChunk(planning, statement, isAdvice);
                changes.add(change);
                tables.add(findWrittenTable(change));
            }
        }
        ChunkedStatement last = changes.get(changes.size() - 1);
        boolean changesChunkedTable = last.targets().size() == 1
                && last.limitedTables().size() == 1
                && last.isLimited(last.targets().get(0).table());
        SingleTableChange change = changesChunkedTable ? SingleTableChange.of(last.scopes.sql, planning.key()) : null;
        Job.Copy copy = parsed.statements().size() == 2 ? findCopyOfMove(changes.get(0), last) : null;
        if (change != null && (parsed.statements().size() == 1 || copy != null)) {
            SqlTemplate statement = last.scopes.sql.of(change.withWhere(change.limitToChunk(change.where())));
            return resolveJobWithCondition(statement, change, copy, tables);
        }
        JobEffects effects =
                new EffectsAnalyzer(planning.catalog(), planning.table(), changes, false).analyseStatements();
        return new Job(
                planning, parsed, Job.Kind.STATEMENTS, changes, tables, effects, null, null, findCopying(changes));
    }

    private Job resolveJobWithCondition(
            SqlTemplate statement, SingleTableChange change, Job.@Nullable Copy copy, List<String> tables)
            throws SQLException {
        List<ChunkedStatement> statements = new ArrayList<>();
        Job.Kind kind = statement.tree() instanceof SqlStatement.Update ? Job.Kind.UPDATE : Job.Kind.DELETE;
        ChangePlan.Copying copying = new ChangePlan.Copying(false, false, Set.of());
        if (copy != null) {
            SqlTemplate insert = statement.of(copy.withWhere(change.chunkPlaceholder()));
            statements.add(planning.resolve(insert));
            kind = Job.Kind.MOVE;
            boolean movesRows = parsed.archive() != null
                    || KeptRows.areKept(
                            planning, statements.get(0), planning.table().id());
            copying = new ChangePlan.Copying(true, movesRows, mustInsertEachRow(insert.tree()) ? Set.of(1) : Set.of());
        }
        statements.add(planning.resolve(statement));
        JobEffects effects =
                new EffectsAnalyzer(planning.catalog(), planning.table(), statements, false).analyseJobWithCondition();
        return new Job(planning, parsed, kind, statements, tables, effects, change, copy, copying);
    }

    /** Returns the first statement as the copy of a move, if the second one deletes the same rows of a single table. */
    private static Job.@Nullable Copy findCopyOfMove(ChunkedStatement first, ChunkedStatement second) {
        if (!(first.scopes.root instanceof SqlStatement.Insert insert)
                || !selectsSameRows(insert, second.scopes.root)) {
            return null;
        }
        SqlTemplate sql = first.scopes.sql;
        Select select = Objects.requireNonNull(insert.source().select());
        Span where = Objects.requireNonNull(select.where()).span();
        String tail = sql.textOfTokenRange(where.end(), sql.tokens.size());
        return select.factors().size() == 1 && first.targets().isEmpty()
                ? new Job.Copy(sql.textOfTokenRange(0, where.start() - 1), tail.isEmpty() ? "" : " " + tail)
                : null;
    }

    /** Examines statements that run as they are written, such as {@code WITH gone AS (DELETE …) INSERT …}. */
    private ChangePlan.Copying findCopying(List<ChunkedStatement> changes) throws SQLException {
        boolean inserts = changes.stream()
                .flatMap(change -> change.scopes.root.descendants(SqlStatement.class).stream())
                .anyMatch(part -> part instanceof SqlStatement.Insert || part instanceof SqlStatement.Merge);
        Set<Integer> deletes = new HashSet<>();
        List<SqlTemplate> statements = parsed.statements();
        if (!ParsedJob.isSetting(statements.get(0))
                && statements.get(0).tree() instanceof SqlStatement.Insert insert
                && mustInsertEachRow(insert)) {
            for (int i = 1; i < statements.size(); i++) {
                if (!ParsedJob.isSetting(statements.get(i))
                        && selectsSameRows(insert, statements.get(i).tree())) {
                    deletes.add(i);
                }
            }
        }
        boolean copiesAndDeletes = inserts && changes.get(changes.size() - 1).onlyDeletes();
        boolean movesRows = false;
        for (ChunkedStatement change : copiesAndDeletes ? changes : List.<ChunkedStatement>of()) {
            movesRows |= KeptRows.areKept(planning, change, planning.table().id());
        }
        return new ChangePlan.Copying(copiesAndDeletes, movesRows, deletes);
    }

    /** With {@code ON CONFLICT} or {@code ON DUPLICATE KEY UPDATE}, the user has said what happens to an existing copy. */
    private static boolean mustInsertEachRow(SqlStatement copy) {
        return copy instanceof SqlStatement.Insert insert && insert.with() == null && insert.upsert() == null;
    }

    /** Whether an {@code INSERT … SELECT} and a {@code DELETE} have the same text from their tables to the end of the condition. */
    private static boolean selectsSameRows(SqlStatement.Insert insert, SqlStatement other) {
        Select select = insert.source().select();
        return select != null
                && other instanceof SqlStatement.Delete delete
                && !tablesAndCondition(delete).isEmpty()
                && tablesAndCondition(select).equals(tablesAndCondition(delete));
    }

    private static List<String> tablesAndCondition(RowSelection query) {
        Expression where = query.where();
        return where == null || query.from().isEmpty()
                ? List.of()
                : where.span()
                        .source()
                        .normalizedTokens(
                                query.from().get(0).span().start(), where.span().end());
    }

    /** Returns the table whose rows the server counts for a statement; the chunked table if the statement changes several. */
    private String findWrittenTable(ChunkedStatement statement) throws SQLException {
        List<ChunkedStatement.Target> targets = statement.targets();
        String table = statement.scopes.root instanceof SqlStatement.Insert insert
                ? insert.target().name().text()
                : targets.size() == 1
                        ? targets.get(0).table().name().text()
                        : planning.key().table();
        return planning.table().id().equals(planning.catalog().resolve(table))
                ? planning.key().table()
                : planning.dialect().quotedTableName(planning.connection(), table);
    }
}
