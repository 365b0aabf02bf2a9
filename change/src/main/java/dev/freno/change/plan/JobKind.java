package dev.freno.change.plan;

import dev.freno.change.catalog.ForeignKey;
import dev.freno.change.family.ChildTableTree;
import dev.freno.change.plan.ChangePlan.ChangeWithWhereClause;
import dev.freno.change.syntax.SqlTemplate;
import java.util.List;

/**
 * What a job does to the rows of each chunk.
 *
 * <p>Immutable.
 */
public sealed interface JobKind {
    /** A job that changes the rows of one table which match one condition. Only such a job can have a key list. */
    sealed interface WithCondition extends JobKind {
        ChangeWithWhereClause rows();
    }

    record Delete(ChangeWithWhereClause rows) implements WithCondition {}

    /**
     * A delete with {@code --children-first}.
     *
     * @param watchedColumns the quoted columns of a parent that no hidden trigger may change while its children are deleted
     */
    record ChildrenFirstDelete(ChangeWithWhereClause rows, ChildTableTree childTables, List<String> watchedColumns)
            implements WithCondition {}

    record Update(ChangeWithWhereClause rows) implements WithCondition {}

    /** A copy and a delete of the same rows. */
    record Move(ChangeWithWhereClause rows, ArchiveMoveForeignKeys foreignKeys) implements WithCondition {}

    /**
     * Statements that run as they are written, such as a copy, or an {@code UPDATE} with a join.
     *
     * @param uncopiedChildren the queries that must find no row before the statements run; empty unless the
     *     statements copy and delete rows to which a cascading foreign key refers
     */
    record Statements(boolean endsWithDelete, List<ChildRowsQuery> uncopiedChildren) implements JobKind {}

    /** A query with {@code {chunk}} that finds a row which a foreign key would delete together with the chunk's rows. */
    record ChildRowsQuery(ForeignKey key, SqlTemplate query) {}
}
