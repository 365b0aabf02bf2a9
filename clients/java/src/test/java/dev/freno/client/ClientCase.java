package dev.freno.client;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/** A table row of {@code clients/cases.md}: a job's settings and server response, and the expected behaviour. */
record ClientCase(int line, Map<String, String> cells) {
    private static final Path TABLES = Path.of("../../clients/cases.md");

    /** The columns that describe the job's expected behaviour. All other columns are the inputs of the case. */
    private static final List<String> OUTCOME = List.of("job", "asks", "host", "login", "workers", "says");

    /** Reads the cases from all tables of the file, except for the legends, which have a column {@code meaning}. */
    static List<ClientCase> readAllCases() {
        List<ClientCase> cases = new ArrayList<>();
        List<String> columns = List.of();
        List<String> lines = readLines();
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            if (!line.startsWith("|")) {
                columns = List.of();
            } else if (columns.isEmpty()) {
                columns = cells(line);
            } else if (!line.startsWith("|---") && !columns.contains("meaning")) {
                cases.add(new ClientCase(i + 1, cellsByColumn(columns, cells(line))));
            }
        }
        return cases;
    }

    private static List<String> readLines() {
        try {
            return Files.readAllLines(TABLES);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<String> cells(String line) {
        return Arrays.stream(line.substring(1).split("\\|"))
                .map(String::strip)
                .map(cell -> cell.replaceFirst("^`(.*)`$", "$1"))
                .toList();
    }

    private static Map<String, String> cellsByColumn(List<String> columns, List<String> cells) {
        if (columns.size() != cells.size()) {
            throw new IllegalStateException("a line of " + TABLES + " has too many or too few cells: " + cells);
        }
        Map<String, String> row = new HashMap<>();
        for (int i = 0; i < columns.size(); i++) {
            if (!cells.get(i).isEmpty()) {
                row.put(columns.get(i), cells.get(i));
            }
        }
        return row;
    }

    String app() {
        return cells.getOrDefault("app", "archiver");
    }

    String store() {
        return cells.getOrDefault("store", "main1");
    }

    /** Returns the environment variables that the case sets, such as {@code FRENO_URL} and {@code FRENO_TOKEN}. */
    Map<String, String> environment() {
        Map<String, String> environment = new HashMap<>(cells);
        environment.keySet().removeIf(name -> !name.startsWith("FRENO_"));
        environment.replaceAll((name, value) -> value.replace("\\r", "\r").replace("\\n", "\n"));
        return environment;
    }

    /** Returns the response that the mock server sends to the job's first requests. */
    String initialResponse() {
        return cells.getOrDefault("answer", MockFreno.PERMISSION);
    }

    /** Returns whether the mock is meant to give no complete answer in time. */
    boolean scriptsAnOutage() {
        return Set.of("nothing", "not HTTP", "half a permission", "a late permission", "a permission, byte by byte")
                        .contains(initialResponse())
                || cells.getOrDefault("says", "").contains("no freno node answers");
    }

    /** Lists how a job's outcome, requests and output differ from this case; empty if the job behaved as expected. */
    List<String> findDifferences(String job, MockFreno mock, String text) {
        List<String> differences = new ArrayList<>();
        compareColumn(differences, "job", job);
        compareColumn(differences, "asks", mock.requestedPaths());
        compareColumn(differences, "host", mock.requestedHosts());
        compareColumn(differences, "workers", mock.countWorkers());
        if (cells.containsKey("FRENO_URL") && !job.equals("ends") && !cells.containsKey("answer")) {
            compareColumn(differences, "login", mock.receivedLogins());
        }
        // Each client file contains the version for its User-Agent header; packaging/set-version updates them all.
        String agent = UserAgent.TEXT.replaceFirst(" .*", "");
        if (!Set.of(agent, "").contains(mock.receivedUserAgents())) {
            differences.add("it is " + mock.receivedUserAgents() + " instead of " + agent);
        }
        String says = cells.getOrDefault("says", "");
        String pattern = String.join(
                ".*",
                Arrays.stream(says.split("…"))
                        .map(String::strip)
                        .map(Pattern::quote)
                        .toList());
        if (says.equals("nothing")
                ? !text.isBlank()
                : !Pattern.compile(pattern, Pattern.DOTALL).matcher(text).find()) {
            differences.add("it does not say: " + says);
        }
        if (text.contains("secret")) {
            differences.add("it shows a token or a password");
        }
        return differences;
    }

    private void compareColumn(List<String> differences, String column, String found) {
        String expected = cells.getOrDefault(column, column.equals("login") ? "" : found);
        if (!expected.equals(found)) {
            differences.add(column + ": '" + found + "' instead of '" + expected + "'");
        }
    }

    /** Returns the line number and the inputs of the case. */
    @Override
    public String toString() {
        Map<String, String> meets = new HashMap<>(cells);
        meets.keySet().removeAll(OUTCOME);
        return "line " + line + " " + meets;
    }
}
