package dev.freno.change.plan;

import dev.freno.change.sql.Catalog.Name;
import dev.freno.change.sql.SqlTemplate;
import java.util.HashSet;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The existing rows that a routine with {@code EXECUTE} may update or delete, as far as its strings show. A trigger that
 * only inserts, as an audit log or the routing of rows to partitions does, changes none.
 *
 * @param tables the tables whose names follow {@code UPDATE}, {@code DELETE FROM} or the like in a string
 * @param insertedTables the tables whose names follow {@code INSERT INTO} in a string
 * @param mayChangeAnyTable whether such a name is computed, or the strings contain no statement at all
 */
record DynamicSql(Set<Name> tables, Set<Name> insertedTables, boolean mayChangeAnyTable) {
    /** Each string is searched with its quotes, so {@code TG_OP = 'UPDATE'} does not match. */
    private static final Pattern CHANGE = Pattern.compile(
            "(?s)(?:(?<!do |for |key )\\bupdate\\s(?=.*\\bset\\b)|\\bdelete\\s+from\\b|\\bmerge\\s+into\\b|\\btruncate\\s)"
                    + "\\s*+(?:(?:only|table)\\s+)?+(?:(?:(\\w+)\\.)?(\\w+)\\s)?");

    private static final Pattern INSERT =
            Pattern.compile("\\binsert\\s+into\\s+\"?(?:(\\w+)\"?\\.\"?)?(\\w+)\"?[\\s(]");

    private static final Pattern OTHER_STATEMENT =
            Pattern.compile("\\b(insert\\s+into|select\\s|create\\s|refresh\\s|notify\\s)");

    static DynamicSql of(SqlCode body) {
        SqlTemplate sql = body.sql();
        String strings = IntStream.range(0, sql.tokens.size())
                .filter(i -> sql.tokens.get(i).isLiteral())
                .mapToObj(i -> sql.textOfTokenRange(i, i + 1).toLowerCase(Locale.ROOT))
                .collect(Collectors.joining(","));
        Set<Name> inserted = INSERT.matcher(strings)
                .results()
                .map(insert -> new Name(insert.group(1) == null ? "" : insert.group(1), insert.group(2)))
                .collect(Collectors.toUnmodifiableSet());
        Set<Name> tables = new HashSet<>();
        for (Matcher change = CHANGE.matcher(strings); change.find(); ) {
            if (change.group(2) == null) {
                return new DynamicSql(Set.copyOf(tables), inserted, true);
            }
            tables.add(new Name(change.group(1) == null ? "" : change.group(1), change.group(2)));
        }
        return new DynamicSql(
                Set.copyOf(tables),
                inserted,
                tables.isEmpty() && !OTHER_STATEMENT.matcher(strings).find());
    }
}
