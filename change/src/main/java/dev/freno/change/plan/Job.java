package dev.freno.change.plan;

import dev.freno.change.plan.effects.ChunkedStatement;
import dev.freno.change.plan.effects.JobEffects;
import dev.freno.change.task.ParsedJob;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A {@link ParsedJob} whose names are resolved in the catalog, with its kind and its effects. This is what each check and
 * the planner receive. Confined to a thread, and to one planning of the job.
 *
 * @param statements the statements that change rows. The copy of a {@link Kind#MOVE} has no condition here, because the
 *     condition is analysed once, as part of the {@code DELETE}
 * @param tables for each statement that a chunk executes, the table that the statement writes to
 * @param change the {@code DELETE} or {@code UPDATE}; null for {@link Kind#STATEMENTS}
 * @param copy null unless the job is a {@link Kind#MOVE}
 */
public record Job(
        Planning planning,
        ParsedJob parsed,
        Kind kind,
        List<ChunkedStatement> statements,
        List<String> tables,
        JobEffects effects,
        @Nullable SingleTableChange change,
        @Nullable Copy copy,
        ChangePlan.Copying copying) {
    /** What a job does; see {@link JobKind}, which adds what the chunks of each kind need. */
    public enum Kind {
        DELETE,
        UPDATE,
        MOVE,
        STATEMENTS
    }

    /** The {@code INSERT … SELECT} of a move: the text before its {@code WHERE}, and the text after its condition. */
    public record Copy(String head, String tail) {
        public String withWhere(String where) {
            return head + " WHERE " + where + tail;
        }
    }

    public ChunkedStatement lastStatement() {
        return statements.get(statements.size() - 1);
    }

    /** Returns the {@link #change} of a job that has a single condition. */
    public SingleTableChange requireChange() {
        return Objects.requireNonNull(change, "the job has a single condition");
    }
}
