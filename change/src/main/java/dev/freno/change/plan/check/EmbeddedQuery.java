package dev.freno.change.plan.check;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.Routine;
import dev.freno.change.catalog.TableId;
import dev.freno.change.plan.effects.Names;
import dev.freno.change.plan.effects.SqlCode;
import dev.freno.change.syntax.SqlTemplate;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * A {@code SELECT} in the body of a routine, which freno does not parse.
 *
 * @param body the whole body
 * @param start the index of the token {@code SELECT}
 * @param from the index of the token {@code FROM}
 * @param end the index of the first token after the query
 */
record EmbeddedQuery(SqlTemplate body, int start, int from, int end) {
    /** Returns the queries of a body that name a table after {@code FROM} or {@code JOIN}. */
    static List<EmbeddedQuery> findAll(SqlCode code, TableId table) {
        SqlTemplate body = code.sql();
        String name = lastPartOf(body.of(table.name()).qualifiedNameAt(0));
        List<EmbeddedQuery> queries = new ArrayList<>();
        for (int start = 0; start < body.tokens.size(); start++) {
            if (!body.tokenEquals(start, "SELECT")) {
                continue;
            }
            int group = body.tokens.get(start).group();
            int end = start + 1;
            boolean readsTable = false;
            for (; end < body.tokens.size() && !endsQuery(body, end, group); end++) {
                readsTable |= body.tokens.get(end).group() == group
                        && body.isKeyword(end - 1, Set.of("FROM", "JOIN", "ONLY"))
                        && lastPartOf(body.qualifiedNameAt(end)).equals(name);
            }
            int from = body.findKeyword(start, group, Set.of("FROM"));
            if (readsTable && from < end) {
                queries.add(new EmbeddedQuery(body, start, from, end));
            }
        }
        return queries;
    }

    private static boolean endsQuery(SqlTemplate body, int token, int group) {
        int groupOfToken = body.tokens.get(token).group();
        return body.tokenEquals(token, ";")
                || groupOfToken < group
                || (groupOfToken == group && body.tokenEquals(token, "SELECT"));
    }

    private static String lastPartOf(List<String> name) {
        return name.isEmpty() ? "" : Names.normalize(name.get(name.size() - 1));
    }

    /** Returns the lower-case names of the aggregates that the select list calls. */
    List<String> findAggregates(Catalog catalog) throws SQLException {
        return catalog.routines(new SqlCode(body.of(body.textOfTokenRange(start, from))).calls()).stream()
                .filter(routine -> routine.kind() == Routine.Kind.AGGREGATE)
                .map(routine -> Names.normalize(routine.name()))
                .toList();
    }

    /** Whether a join, the condition or the order names all these lower-case columns. */
    boolean selectsOrSortsBy(Set<String> columns) {
        return new SqlCode(body.of(body.textOfTokenRange(from, end))).words().containsAll(columns);
    }

    SqlCode code() {
        return new SqlCode(body.of(body.textOfTokenRange(start, end)));
    }

    /** Whether the query is part of an {@code INSERT} that only adds rows, unlike an upsert. */
    boolean isInPlainInsert() {
        int first = start;
        while (first > 0 && !body.tokenEquals(first - 1, ";")) {
            first--;
        }
        int last = end;
        while (last < body.tokens.size() && !body.tokenEquals(last, ";")) {
            last++;
        }
        int insert = body.findKeyword(first, "INSERT");
        return insert < start && body.findKeyword(insert, "UPDATE") >= last;
    }
}
