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
 * which the integration tests run on real databases.
 */
class StatementsPageTest {
    private static final Path PAGE = Path.of("..", "docs", "statements.md");
    private static final String BEGIN = "<!-- begin: %s, rendered by StatementsPageTest -->\n";
    private static final String END = "<!-- end -->";

    /** A section of the page: a kind of statement that freno accepts. */
    private record Section(String title, String text, List<String> examples) {
        Section(String title, String text, String... examples) {
            this(title, text, List.of(examples));
        }

        /** Renders the examples below a comment that names the databases on which they run. */
        String render() {
            StringBuilder sql = new StringBuilder();
            String previous = "";
            for (String example : examples) {
                String products = productsOf(example, Expectation.RUNS);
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
                    The condition can read other tables, and even on MySQL the changed table itself.
                    """,
                    "UPDATE orders SET n = n + 1 WHERE state = 'old'",
                    "DELETE FROM orders WHERE id NOT IN (SELECT ordered FROM items)"),
            new Section(
                    "DELETE and UPDATE with a join",
                    """
                    If a `DELETE` names a parent and a child table, each chunk deletes its parents together with their children.
                    [Backfill a column](backfill.md#values-from-another-table) has updates with a join.
                    """,
                    "DELETE FROM orders USING customers c WHERE c.customer = orders.customer AND c.region = 1",
                    "DELETE o, c FROM orders o JOIN customers c ON c.customer = o.customer WHERE c.region = 1"),
            new Section(
                    "INSERT … SELECT and REPLACE … SELECT",
                    """
                    freno splits the statement by the rows of one table of the `SELECT`. A `GROUP BY` must contain that table's key.
                    New `AUTO_INCREMENT` numbers are consecutive. They can have gaps if a chunk is rolled back, if the table has no key, or if the statement
                    has a subquery, or groups, multiplies or upserts rows.
                    """,
                    "INSERT INTO copies (id, n) SELECT o.id, sum(i.price) FROM orders o JOIN items i ON i.ordered = o.id GROUP BY o.id HAVING sum(i.price) > 6",
                    "INSERT INTO totals SELECT id, total FROM orders ON CONFLICT DO NOTHING",
                    "REPLACE INTO totals SELECT id, total FROM orders"),
            new Section(
                    "Counts and sums by group",
                    """
                    A copy may group by other columns than the key if it adds each chunk's `COUNT` or `SUM` to the stored value, or
                    combines a `MAX` with `GREATEST`, or a `MIN` with `LEAST`. The target needs a unique key on the grouped columns. A sum
                    must be exact and never `NULL`: write `COALESCE(SUM(cost), 0)`. Such an `INSERT` can be part of a [move](#moves).
                    """,
                    "INSERT INTO totals SELECT customer, count(*) FROM orders GROUP BY customer ON CONFLICT (customer) DO UPDATE SET total = totals.total + excluded.total",
                    "INSERT INTO totals SELECT customer, count(*) FROM orders GROUP BY customer ON DUPLICATE KEY UPDATE total = totals.total + VALUES(total)"),
            new Section(
                    "Moves",
                    """
                    An `INSERT … SELECT` that is directly followed by a `DELETE` is a move, if both spell the table and the condition in the same
                    way, and have no join. Each chunk copies and deletes its rows in one transaction.

                    freno refuses a move with `ON DELETE CASCADE`, unless the `INSERT` only adds up sums, or writes tombstones. A tombstone has the key and at most
                    three more columns, and then omits at least half of the columns. **The child rows then get no copy.**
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
    private static String describe(Reason reason) {
        return switch (reason) {
            case MALFORMED_INPUT ->
                "An unclosed quote or comment, an empty condition, or options that contradict each other.";
            case INPUT_TOO_LARGE ->
                "A script above the [limits on size and nesting](limits.md#scripts-and-statements).";
            case UNSUPPORTED_SYNTAX ->
                "Clauses with an unknown effect in chunks, such as `FOR SYSTEM_TIME`, `FOR PORTION OF`, "
                        + "`WHERE CURRENT OF`, `TABLESAMPLE` without `REPEATABLE`, executable comments, and most "
                        + "`SET_VAR` hints.";
            case UNSUPPORTED_STATEMENT ->
                "Other statements, such as DDL, `INSERT … VALUES`, `LOCK TABLES` and procedures. A `SET` of "
                        + "timeouts, the isolation level, `sql_log_bin` or global variables.";
            case NEEDS_SEPARATE_STEPS ->
                "A script that mixes changes with such statements, or uses a temporary table, which only one "
                        + "of freno's sessions would see.";
            case PROBABLE_MISTAKE ->
                withExample(
                        "Probable mistakes: [a `LIMIT`](#change-only-some-rows), a final `ORDER BY` or `RETURNING`, "
                                + "an unset variable, or a missing `WHERE`. For all rows, write `WHERE true`.",
                        "UPDATE orders SET state = 'old'");
            case NEEDS_ALL_ROWS ->
                withExample(
                        "Clauses that need all rows at once: `ROWNUM`, `:=`, or a deferrable unique constraint. In a "
                                + "copy: `DISTINCT`, aggregates, window functions, set operations other than `UNION ALL`, and "
                                + "an `ORDER BY` that decides duplicates or serial numbers.",
                        "INSERT INTO copies (customer) SELECT DISTINCT customer FROM orders");
            case NOT_LIMITED_TO_CHUNK ->
                withExample(
                        "Rows that would be in no chunk, or in every chunk, as with a `FULL JOIN` or `{chunk} OR …`.",
                        "INSERT INTO copies (id) SELECT id FROM orders UNION ALL SELECT 0");
            case CHANGES_ROW_TWICE ->
                withExample(
                        "A row that several chunks could change, through a join or because it gets a new key.",
                        "UPDATE orders SET id = id + 100 WHERE state = 'old'");
            case READS_OWN_WRITES ->
                "New values from rows that the job itself changes, also through a view, function or trigger; "
                        + "and a copy within one table. Write the values into another table first, and join that table.";
            case UNKNOWN_EFFECTS ->
                withExample(
                        "Values from `nextval()`, a seeded `RAND`, a random subquery, or a function that freno cannot"
                                + " analyse. To number rows, make the sequence the column's default, and write `SET n = "
                                + "DEFAULT`.",
                        "UPDATE orders SET n = RAND(7) * 100 WHERE state = 'old'");
            case NO_SUCH_TABLE -> "A missing table, including that of `--move-to`.";
            case NO_USABLE_KEY -> "A view, and some jobs on a [table without a key](#tables-without-a-primary-key).";
            case LOSES_DATA ->
                "A move that could lose data: the copy and the delete select different rows, a trigger "
                        + "deletes further rows, or the table of `--move-to` lacks a column or could change a value.";
            case UNCOPIED_CHILD_ROWS ->
                "A move whose `ON DELETE CASCADE` would delete child rows without a copy. The printed "
                        + "commands move the children first.";
            case CHILDREN_FIRST_IMPOSSIBLE ->
                "`--children-first` on [some tables](change.md#delete-rows-with-their-children).";
            case MISSING_PRIVILEGE ->
                "An account that cannot see the foreign keys that a move must check, or the query plan of a " + "view.";
            case NEEDS_CHECKPOINT ->
                "A job that needs a checkpoint, [without `freno_jobs`](jobs.md#jobs-without-freno_jobs).";
            case TOO_MANY_ROWS ->
                "More matching rows than `--at-most` allows, or than [fit into a key "
                        + "list](limits.md#rows-of-a-job). This can also stop a script halfway.";
            case CANNOT_ROLL_BACK ->
                "A dry run on an engine without transactions, such as MyISAM. Try a copy of the table.";
        };
    }

    private static String withExample(String description, String refusedStatement) {
        assertThat(productsOf(refusedStatement, Expectation.REFUSE)).isNotEmpty();
        return description + " Example: `" + refusedStatement + "`.";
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

    private static String replaceBlock(String page, String label, String rendered) {
        String begin = BEGIN.formatted(label);
        assertThat(page).contains(begin);
        int from = page.indexOf(begin) + begin.length();
        return page.substring(0, from) + rendered + "\n" + page.substring(page.indexOf(END, from));
    }

    @Test
    void pageHasEachReasonForARefusalAndOnlyTestedExamples() throws IOException {
        String page = Files.readString(PAGE);
        String accepted = ACCEPTED.stream().map(Section::render).collect(Collectors.joining());
        String refused = Stream.of(Reason.values())
                .map(reason -> "* " + describe(reason) + "\n")
                .collect(Collectors.joining("", "\n", ""));
        String expected = replaceBlock(replaceBlock(page, "accepted", accepted), "refused", refused);
        Path written = Path.of("target", "golden", "statements.md");
        Files.createDirectories(written.getParent());
        Files.writeString(written, expected);

        assertThat(page).as("docs/statements.md, against bench/" + written).isEqualTo(expected);
    }
}
