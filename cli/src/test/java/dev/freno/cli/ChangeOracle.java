package dev.freno.cli;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Compares the result of {@code freno change}, row by row, with that of the plain statement on a copy of the tables.
 * Not thread-safe, because it redirects {@code System.out}.
 */
final class ChangeOracle {
    /** Flags for small chunks and a time limit. A job that hangs is stopped, and its incomplete result is a failure. */
    private static final List<String> PACE =
            List.of("--chunk-time", "2ms", "--run-time", NodeUnderTest.SOON.toSeconds() + "s");

    private static final String CONSTRAINT = "23";
    private static final int DIFFERENCES = 5;

    enum Verdict {
        /** All tables have the same rows as after the plain statement. */
        SAME,
        /** The job exited with an error and changed nothing. */
        REFUSED,
        /** The plain statement breaks a constraint, and the job has failed as well. */
        BOTH_FAILED,
        /** The server does not accept the plain statement. */
        NOT_POSSIBLE,
        /** The job exited with an error after it had changed rows. */
        STOPPED_HALFWAY,
        /** The job exited with status 0, but its result differs from that of the plain statement. */
        WRONG
    }

    /** @param report the case, the command's output and the differing rows, for the message of a failed test */
    record Result(Verdict verdict, String report) {
        boolean isFailure() {
            return verdict == Verdict.STOPPED_HALFWAY || verdict == Verdict.WRONG;
        }
    }

    private final TwinDatabases databases;
    private final Map<String, Map<Verdict, Integer>> summary = new TreeMap<>();
    private final Map<String, Integer> refusals = new TreeMap<>();

    ChangeOracle(TwinDatabases databases) {
        this.databases = databases;
    }

    Result compareWithPlainSql(long seed) throws SQLException {
        return compareWithPlainSql("seed " + seed, RandomChangeCase.of(databases.kind(), seed));
    }

    /** @param name the name of the case in the report */
    Result compareWithPlainSql(String name, RandomChangeCase change) throws SQLException {
        databases.resetBothDatabases(change.tables());
        Map<String, List<String>> before = databases.readAllTables(databases.plainSqlConnection());
        String refusal = runPlainSql(change.plain());
        if (!refusal.isEmpty() && !refusal.startsWith(CONSTRAINT)) {
            return recordResult(change, Verdict.NOT_POSSIBLE, refusal);
        }
        List<String> command = Stream.of(List.of("change", "--database", databases.url()), PACE, change.arguments())
                .flatMap(List::stream)
                .toList();
        CommandNode.ExitCodeAndOutput outcome = runCapturingOutput(command);
        Map<String, List<String>> expected = databases.readAllTables(databases.plainSqlConnection());
        Map<String, List<String>> found = databases.readAllTables(databases.jobConnection());
        Verdict verdict = outcome.exitCode() == 0
                ? refusal.isEmpty() && found.equals(expected) ? Verdict.SAME : Verdict.WRONG
                : !refusal.isEmpty()
                        ? Verdict.BOTH_FAILED
                        : found.equals(before) ? Verdict.REFUSED : Verdict.STOPPED_HALFWAY;
        if (verdict == Verdict.REFUSED) {
            refusals.merge(outcome.err().lines().findFirst().orElse("").replaceAll("\\d+", "…"), 1, Integer::sum);
        }
        return recordResult(change, verdict, """
                %s, %s: %s, exit status %d
                  plain: %s %s
                  freno %s
                  tables: %s
                  %s
                %s""".formatted(
                        databases.kind(),
                        name,
                        verdict,
                        outcome.exitCode(),
                        String.join("; ", change.plain()),
                        refusal,
                        String.join(" ", change.arguments()),
                        change.describeSchemaVariant(),
                        (outcome.out() + outcome.err()).strip().replace("\n", "\n  "),
                        describeDifferences(expected, found)));
    }

    private Result recordResult(RandomChangeCase change, Verdict verdict, String report) {
        summary.computeIfAbsent(change.about(), _ -> new TreeMap<>()).merge(verdict, 1, Integer::sum);
        return new Result(verdict, report);
    }

    /** How many cases have had this verdict so far. */
    int countCasesWithVerdict(Verdict verdict) {
        return summary.values().stream()
                .mapToInt(verdicts -> verdicts.getOrDefault(verdict, 0))
                .sum();
    }

    /** Returns the number of each verdict per category of cases, and the error messages of the refused jobs. */
    String summary() {
        StringBuilder lines = new StringBuilder();
        summary.forEach((about, verdicts) -> lines.append(about + ": " + verdicts + "\n"));
        refusals.forEach((message, times) -> lines.append("refused " + times + " times: " + message + "\n"));
        return lines.toString();
    }

    /** Runs the statements in one transaction. Returns the SQLSTATE and message of an error; empty on success. */
    private String runPlainSql(List<String> statements) throws SQLException {
        Connection plain = databases.plainSqlConnection();
        plain.setAutoCommit(false);
        try {
            TwinDatabases.execute(plain, statements);
            plain.commit();
            return "";
        } catch (SQLException refused) {
            plain.rollback();
            return refused.getSQLState() + " " + refused.getMessage();
        } finally {
            plain.setAutoCommit(true);
        }
    }

    /** Runs a freno command in this JVM, and captures {@code System.out}, to which {@code freno change} prints. */
    static CommandNode.ExitCodeAndOutput runCapturingOutput(List<String> command) {
        PrintStream standard = System.out;
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        System.setOut(new PrintStream(printed, true, StandardCharsets.UTF_8));
        try {
            CommandNode.ExitCodeAndOutput outcome = CommandNode.runWithoutServer(command.toArray(String[]::new));
            return new CommandNode.ExitCodeAndOutput(
                    outcome.exitCode(), printed.toString(StandardCharsets.UTF_8) + outcome.out(), outcome.err());
        } finally {
            System.setOut(standard);
        }
    }

    /** Describes the missing and unexpected rows of each table, with examples; empty if the tables are equal. */
    static String describeDifferences(Map<String, List<String>> expected, Map<String, List<String>> found) {
        StringBuilder lines = new StringBuilder();
        expected.forEach((table, rows) -> {
            List<String> others = found.getOrDefault(table, List.of());
            lines.append(describeDifferences(table + ": missing", subtractRows(rows, others)));
            lines.append(describeDifferences(table + ": should not be there", subtractRows(others, rows)));
        });
        found.keySet().stream()
                .filter(table -> !expected.containsKey(table))
                .forEach(table -> lines.append("  left behind: " + table + "\n"));
        return lines.toString();
    }

    private static String describeDifferences(String what, List<String> rows) {
        return rows.isEmpty()
                ? ""
                : "  " + what + ", " + rows.size() + " rows: "
                        + String.join("; ", rows.subList(0, Math.min(rows.size(), DIFFERENCES))) + "\n";
    }

    private static List<String> subtractRows(List<String> rows, List<String> others) {
        Map<String, Integer> left = new HashMap<>();
        others.forEach(row -> left.merge(row, 1, Integer::sum));
        List<String> more = new ArrayList<>();
        for (String row : rows) {
            if (left.merge(row, -1, Integer::sum) < 0) {
                more.add(row);
            }
        }
        return more;
    }

    /**
     * Prints the verdict of each seed, so that two versions can be compared. The arguments are {@code MARIADB},
     * {@code MYSQL} or {@code POSTGRESQL}, the first seed, and the number of cases.
     */
    public static void main(String[] arguments) throws Exception {
        try (TwinDatabases databases = TwinDatabases.start(TwinDatabases.ServerProduct.valueOf(arguments[0]))) {
            ChangeOracle oracle = new ChangeOracle(databases);
            long first = Long.parseLong(arguments[1]);
            for (long seed = first; seed < first + Long.parseLong(arguments[2]); seed++) {
                Result result = oracle.compareWithPlainSql(seed);
                System.out.println("seed " + seed + ": " + result.verdict());
                if (result.isFailure() || result.verdict() == Verdict.REFUSED) {
                    System.out.println(result.report());
                }
            }
            System.out.println(oracle.summary());
        }
        System.exit(0);
    }
}
