package dev.freno.bench.change;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.bench.change.SyntaxCases.Expectation;
import dev.freno.change.sql.RefusedException.Reason;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * {@code docs/statements.md} has each reason for a refusal. Each of its examples is a line of {@code syntax-cases.txt},
 * which the integration tests run on the databases that the page names.
 */
class StatementsPageTest {
    private static final Path PAGE = Path.of("..", "docs", "statements.md");
    private static final String BEGIN = "<!-- begin: %s, rendered by StatementsPageTest -->\n";
    private static final String END = "<!-- end -->";

    /** A section of the page: a kind of statement that freno accepts or refuses. */
    private record Section(String title, String text, List<String> examples) {
        Section(String title, String text, String... examples) {
            this(title, text, List.of(examples));
        }

        /** Renders the examples below a comment that names the databases on which they have this outcome. */
        String render(Expectation outcome) {
            StringBuilder sql = new StringBuilder();
            String previous = "";
            for (String example : examples) {
                String products = productsOf(example, outcome);
                sql.append(products.equals(previous) ? "" : "-- " + products + "\n");
                sql.append(example.replace("; ", ";\n")).append(";\n");
                previous = products;
            }
            return "\n### " + title + "\n\n" + text + (examples.isEmpty() ? "" : "\n```sql\n" + sql + "```\n");
        }
    }

    private static final List<Section> ACCEPTED = List.of(
            new Section(
                    "DELETE and UPDATE of one table",
                    """
                    freno splits the statement by the rows of the changed table. The condition can read other tables, and the changed
                    table itself.
                    """,
                    "DELETE FROM orders WHERE state = 'old'",
                    "UPDATE orders SET n = n + 1 WHERE state = 'old'",
                    "DELETE FROM orders WHERE id NOT IN (SELECT ordered FROM items)",
                    "WITH poor AS (SELECT customer FROM customers WHERE credit < 250) DELETE FROM orders WHERE customer IN (SELECT customer FROM poor)",
                    "DELETE FROM orders WHERE id NOT IN (SELECT DISTINCT ON (customer) id FROM orders ORDER BY customer, total, id)"),
            new Section(
                    "DELETE and UPDATE with a join",
                    """
                    freno splits the statement by the rows of the changed table. If a `DELETE` names a parent and a child table, each
                    chunk deletes its parents together with their children.
                    """,
                    "DELETE FROM orders USING customers c WHERE c.customer = orders.customer AND c.region = 1",
                    "UPDATE orders o SET n = c.credit FROM customers c WHERE c.customer = o.customer",
                    "DELETE orders FROM orders JOIN customers USING (customer) WHERE region = 1",
                    "DELETE o, c FROM orders o JOIN customers c ON c.customer = o.customer WHERE c.region = 1",
                    "UPDATE orders o JOIN customers c USING (customer) SET o.n = c.credit WHERE c.region = 1"),
            new Section(
                    "INSERT … SELECT and REPLACE … SELECT",
                    """
                    freno splits the statement by the rows of one table of the `SELECT`. It tries the tables in order, and takes the first
                    that works. A `GROUP BY` must contain that table's key.
                    """,
                    "INSERT INTO copies SELECT * FROM orders WHERE state = 'old'",
                    "INSERT INTO copies (id, n) SELECT o.id, sum(i.price) FROM orders o JOIN items i ON i.ordered = o.id GROUP BY o.id HAVING sum(i.price) > 6",
                    "INSERT INTO totals SELECT id, total FROM orders ON CONFLICT DO NOTHING",
                    "REPLACE INTO totals SELECT id, total FROM orders"),
            new Section(
                    "Counts and sums by group",
                    """
                    A copy may group by other columns than the key if it adds each chunk's `COUNT` or `SUM` to the stored value, or
                    combines a `MAX` with `GREATEST`, or a `MIN` with `LEAST`. The target needs a unique key on the grouped columns. A sum
                    must be exact and never `NULL`: write `COALESCE(SUM(cost), 0)`. To sum up rows and then delete them, write a
                    [move](#moves) with this `INSERT`.
                    """,
                    "INSERT INTO totals SELECT customer, count(*) FROM orders GROUP BY customer ON CONFLICT (customer) DO UPDATE SET total = totals.total + excluded.total",
                    "INSERT INTO totals SELECT customer, count(*) FROM orders GROUP BY customer ON DUPLICATE KEY UPDATE total = totals.total + VALUES(total)"),
            new Section(
                    "Moves",
                    """
                    An `INSERT … SELECT` that is directly followed by a `DELETE` with the same condition is a move, if both name the same
                    table and have no join. Write the table and the condition in the same way in both statements. Each chunk copies and
                    deletes its rows in one transaction.

                    A move must not lose child rows, so freno refuses a cascade. It allows the cascade if the `INSERT` only adds up sums,
                    or writes tombstones: only the key, or up to three more columns if that omits half of the table's columns. freno
                    then notes that the child rows get no copy, and reports the rows as inserted and deleted, not as moved.
                    """,
                    "INSERT INTO copies SELECT * FROM orders WHERE state = 'old'; DELETE FROM orders WHERE state = 'old'",
                    "WITH gone AS (DELETE FROM orders WHERE state = 'old' RETURNING *) INSERT INTO copies SELECT * FROM gone"),
            new Section(
                    "Other statements in a script",
                    """
                    Between the changes, a script can have `SET`, a `SELECT` that changes nothing, `ANALYZE`, and `VACUUM` without `FULL`.
                    `BEGIN` and `COMMIT` are accepted, but each chunk is still committed separately.
                    """,
                    "SELECT max(total) - 30 INTO @bound FROM orders; DELETE FROM orders WHERE total > @bound"));

    /** The switch has no default, so a new reason does not compile until the page describes it. */
    private static Section describe(Reason reason) {
        return switch (reason) {
            case MALFORMED_INPUT -> new Section("Malformed input", """
                    A quote or a comment is not closed, the condition is empty, or the options contradict each other.

                    **Instead:** correct the input. `--where` takes only a condition, without `ORDER BY`, `LIMIT` or a semicolon.
                    """);
            case INPUT_TOO_LARGE -> new Section("A script that is too large", """
                    The script exceeds a [limit on its size or nesting](limits.md#scripts-and-statements).

                    **Instead:** [load the keys into a table](change.md#ids-from-a-file), and write one statement.
                    """);
            case UNSUPPORTED_SYNTAX ->
                new Section(
                        "A clause that is not in freno's grammar",
                        """
                        freno runs only clauses whose effect in chunks is known. Among the others are `FOR SYSTEM_TIME`, `FOR PORTION OF`,
                        `WHERE CURRENT OF`, `TABLESAMPLE` without `REPEATABLE`, executable comments, and the hint `SET_VAR`, unless it sets
                        `optimizer_switch` or the size of a buffer such as `sort_buffer_size`. freno ignores such a hint.

                        **Instead:** write the statement without the clause that the message quotes. To set a variable, put `SET` before the
                        statement.
                        """,
                        "DELETE FROM orders WHERE state = 'old' /*!80000 AND total > 50 */",
                        "INSERT INTO copies SELECT * FROM orders TABLESAMPLE BERNOULLI (50)");
            case UNSUPPORTED_STATEMENT ->
                new Section("A statement that freno does not execute", """
                        Among these are `TRUNCATE`, `CREATE INDEX`, `OPTIMIZE`, `INSERT … VALUES`, `LOCK TABLES` and procedures. A script
                        also cannot set timeouts, the isolation level, `sql_log_bin` or global variables.

                        **Instead:** run the statement with `psql` or `mysql`. For a lock timeout, use `--lock-timeout`.
                        """, "INSERT INTO copies (id) VALUES (1)");
            case NEEDS_SEPARATE_STEPS ->
                new Section(
                        "A script that needs separate steps",
                        """
                        The script mixes changes with statements that freno does not execute, or uses a temporary table, which exists in
                        only one of freno's sessions.

                        **Instead:** run the printed steps in order: some with `psql` or `mysql`, and the others with freno. In these steps,
                        an ordinary table replaces a temporary one.
                        """,
                        "INSERT INTO totals VALUES (9, 0); DELETE FROM orders WHERE state = 'old'");
            case PROBABLE_MISTAKE ->
                new Section(
                        "A missing WHERE, a LIMIT, or another probable mistake",
                        """
                        A `DELETE` or `UPDATE` has no `WHERE`, ends with `ORDER BY` or `RETURNING`, or reads a user variable that the script
                        does not set. Or it has a `LIMIT`, which usually belongs to a loop that freno replaces.

                        **Instead:** write `WHERE true` for all rows. Remove `ORDER BY` and `RETURNING` if nothing depends on them. Remove
                        `LIMIT` only if all matching rows are to change. To change a certain number of rows, select their keys in a subquery
                        with `LIMIT … OFFSET 0`: freno accepts a `LIMIT` that has an `OFFSET`, or that is in `NOT IN (…)`.

                        One job has the result of one statement. If its changes make further rows match, as when it deletes rows whose parent in
                        the same table is gone, repeat the command until it changes no row, as the loop did.
                        """,
                        "UPDATE orders SET state = 'old'",
                        "DELETE FROM orders WHERE state = 'old' LIMIT 1000",
                        "DELETE FROM orders WHERE id IN (SELECT id FROM orders WHERE state = 'old' LIMIT 1000)");
            case NEEDS_ALL_ROWS ->
                new Section(
                        "A clause that needs all rows at once",
                        """
                        Each chunk would be grouped, numbered or sorted separately. This applies to an `INSERT … SELECT` with `DISTINCT`, an
                        aggregate, a window function, a set operation other than `UNION ALL`, or a `GROUP BY` without the table's key, and to
                        an `ORDER BY` that decides which duplicate is kept or which row gets which serial number. It also applies to
                        `ROWNUM`, `:=`, and an `UPDATE` that relies on a deferrable unique constraint.

                        **Instead:** group or sort by the table's key, [add up the groups](#counts-and-sums-by-group), or run the statement
                        with `psql` or `mysql`. For a deferrable constraint, first move the values to an unused range.
                        """,
                        "INSERT INTO copies (customer) SELECT DISTINCT customer FROM orders",
                        "INSERT INTO copies (customer, total) SELECT customer, max(total) FROM orders GROUP BY customer",
                        "INSERT INTO copies (id, n) SELECT id, rank() OVER (ORDER BY total) FROM orders");
            case NOT_LIMITED_TO_CHUNK ->
                new Section(
                        "Rows outside of the chunk",
                        """
                        Some rows would be in no chunk, or in every chunk: those of a `UNION ALL` branch that does not read the split table,
                        the unmatched rows of a `FULL JOIN`, or the rows that `{chunk} OR …` selects.

                        **Instead:** make each branch a statement of its own, write an inner join, or combine `{chunk}` with `AND`.
                        """,
                        "INSERT INTO copies (id) SELECT id FROM orders UNION ALL SELECT 0",
                        "INSERT INTO copies (id, n) SELECT id, price FROM orders FULL JOIN items ON ordered = id");
            case CHANGES_ROW_TWICE ->
                new Section(
                        "A row that could be changed twice",
                        """
                        An `UPDATE` computes a new key, which can move the row into a later chunk. Or a join leads from several chunks to the
                        same changed or copied row.

                        **Instead:** do not compute the key by which the job is split. In a statement with `{chunk}`, name the changed table
                        with `--table`.
                        """,
                        "UPDATE orders SET id = id + 100 WHERE state = 'old'");
            case READS_OWN_WRITES ->
                new Section(
                        "Values that earlier chunks have changed",
                        """
                        The statement computes new values from rows that the job itself changes, directly or through a view, a function or
                        a trigger, or it copies rows within one table. Later chunks would read the results of earlier ones.

                        **Instead:** write the new values into another table first, and join that table.
                        """,
                        "UPDATE orders SET total = (SELECT max(o.total) FROM orders o WHERE o.id < orders.id) WHERE id > 1");
            case UNKNOWN_EFFECTS ->
                new Section(
                        "Sequences, seeded random values and unknown functions",
                        """
                        A value depends on the order of the rows, as with `nextval()` and `RAND(7)`, or would be drawn again in each chunk.
                        Or it comes from a function whose source freno cannot read or analyse.

                        **Instead:** write the values into another table first, and join that table. To number rows, make the sequence the
                        column's default, and write `SET n = DEFAULT`.
                        """,
                        "UPDATE orders SET n = RAND(7) * 100 WHERE state = 'old'",
                        "UPDATE orders SET n = (SELECT random() * 100) WHERE state = 'old'");
            case NO_SUCH_TABLE -> new Section("A missing table", """
                    A table does not exist. freno does not create the table of `--move-to`.

                    **Instead:** correct the name or its quotes, or create the table first.
                    """);
            case NO_USABLE_KEY ->
                new Section("A table without a usable key", """
                        An `UPDATE` needs a primary key, or a unique key whose columns are all `NOT NULL`, unless it runs on PostgreSQL and
                        [marks its rows as done](#tables-without-a-primary-key). So does a condition that is random or reads its own
                        table again. Other deletes, moves and copies work without a key, [within limits](limits.md#rows-of-a-job). A view has
                        no key.

                        **Instead:** add a key, or name the table instead of its view. In the example, `visits` has no key.
                        """, "UPDATE visits SET n = n + 1 WHERE page > 1");
            case LOSES_DATA ->
                new Section(
                        "A move that would lose data",
                        """
                        A copy and a delete select different rows, or are not one move, so a row could be deleted without a current copy. Or
                        a trigger would delete further rows. Or the table of `--move-to` lacks a column, or its type could change a value.

                        **Instead:** write both statements as a [move](#moves), or use the printed `DELETE`, which compares each row with its
                        copy. Give the destination the columns and types of the original.
                        """,
                        "INSERT INTO copies SELECT * FROM orders WHERE total > 50; DELETE FROM orders WHERE total > 30");
            case UNCOPIED_CHILD_ROWS -> new Section("A move whose cascade would delete child rows", """
                    A foreign key with `ON DELETE CASCADE` would delete the children of the moved rows without a copy.

                    **Instead:** run the printed commands, which move the children first.
                    """);
            case CHILDREN_FIRST_IMPOSSIBLE -> new Section("Tables on which --children-first is not possible", """
                    `--children-first` works only for a single `DELETE` from one table with a unique key. It is refused if the foreign
                    keys form a cycle, if the condition reads a child table other than with a plain `NOT EXISTS` or `NOT IN`, or if a
                    trigger, a rule or row level security would act differently once the children are gone.

                    **Instead:** delete the child rows with jobs of their own. If the condition is the cause, first mark the parents in a
                    column, and then delete the marked rows.
                    """);
            case MISSING_PRIVILEGE -> new Section("A missing right", """
                    The account cannot see the foreign keys that a move must check, or the query plan of a view (MySQL and MariaDB).

                    **Instead:** have an administrator run the printed `GRANT`.
                    """);
            case NEEDS_CHECKPOINT -> new Section("A job that cannot save its checkpoint", """
                    A copy, or an update that is not safe to repeat, such as `SET n = n + 1`, starts only if it can save its progress in
                    the table `freno_jobs`.

                    **Instead:** have an administrator run the printed `CREATE TABLE` and `GRANT`.
                    """);
            case TOO_MANY_ROWS -> new Section("Too many matching rows", """
                    More rows match than `--at-most` allows, or than [fit into a key list](limits.md#rows-of-a-job).

                    **Instead:** check the condition, and raise `--at-most` if the count is right. A [table of keys](change.md#ids-from-a-file) needs no key list.
                    """);
            case CANNOT_ROLL_BACK -> new Section("A dry run that cannot be rolled back", """
                    The table's engine, such as MyISAM, has no transactions, so `--dry-run` would change rows for good.

                    **Instead:** try the statement on a copy of the table, or convert the table to InnoDB.
                    """);
        };
    }

    private static String productsOf(String example, Expectation outcome) {
        List<String> products = Stream.of(DatabaseProduct.POSTGRESQL, DatabaseProduct.MYSQL, DatabaseProduct.MARIADB)
                .filter(product -> SyntaxCases.read(product).stream()
                        .anyMatch(tested -> tested.sql().equals(example) && tested.expectation() == outcome))
                .map(product -> switch (product) {
                    case POSTGRESQL -> "PostgreSQL";
                    case MYSQL -> "MySQL";
                    case MARIADB -> "MariaDB";
                })
                .toList();
        assertThat(products).as("the databases that test " + example).isNotEmpty();
        return String.join(", ", products);
    }

    private static String replaceBlock(String page, String label, Stream<Section> sections, Expectation outcome) {
        String begin = BEGIN.formatted(label);
        assertThat(page).contains(begin);
        int from = page.indexOf(begin) + begin.length();
        String rendered = sections.map(section -> section.render(outcome)).collect(Collectors.joining());
        return page.substring(0, from) + rendered + "\n" + page.substring(page.indexOf(END, from));
    }

    @Test
    void pageHasEachReasonForARefusalAndOnlyTestedExamples() throws IOException {
        String page = Files.readString(PAGE);
        String expected = replaceBlock(
                replaceBlock(page, "accepted", ACCEPTED.stream(), Expectation.RUNS),
                "refused",
                Stream.of(Reason.values()).map(StatementsPageTest::describe),
                Expectation.REFUSE);
        Path written = Path.of("target", "golden", "statements.md");
        Files.createDirectories(written.getParent());
        Files.writeString(written, expected);

        assertThat(page).as("docs/statements.md, against bench/" + written).isEqualTo(expected);
    }
}
