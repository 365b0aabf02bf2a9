package dev.freno.cli.pairs;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/** Chooses few rows that contain each value, or each pair of values. The same seed gives the same rows. */
final class RowGenerator {
    /** One greedy choice often has a few rows more than the best of several. */
    private static final int ATTEMPTS = 10;

    private RowGenerator() {}

    /**
     * Returns the rows that a selection names.
     *
     * @param selection {@code each-value}, {@code all}, or names with commas between them. A whole name stands for that
     *     row, even if the table lacks the row. A part of a name, such as {@code mysql9.poller}, stands for the rows of
     *     the table that have those values
     */
    static List<Row> select(String selection, long seed) {
        return switch (selection) {
            case "each-value" -> cover(Row::values, seed);
            case "all" -> cover(RowGenerator::listPairs, seed);
            default ->
                Stream.of(selection.split(","))
                        .flatMap(name -> findRows(name, seed).stream())
                        .distinct()
                        .toList();
        };
    }

    private static List<Row> findRows(String name, long seed) {
        List<String> wanted = List.of(name.split("\\."));
        List<Row> candidates = listPossibleRows();
        if (wanted.size() < candidates.getFirst().values().size()) {
            candidates = select("all", seed);
        }
        List<Row> rows = candidates.stream()
                .filter(row -> row.values().stream().map(Row::nameOf).toList().containsAll(wanted))
                .toList();
        if (rows.isEmpty()) {
            throw new IllegalArgumentException("no row has the values " + name);
        }
        return rows;
    }

    private static List<Row> listPossibleRows() {
        List<Row> rows = new ArrayList<>();
        for (Row.Server server : Row.Server.values()) {
            for (Row.Store store : Row.Store.values()) {
                for (Row.Account account : Row.Account.values()) {
                    for (Row.Job job : Row.Job.values()) {
                        for (Row.Neighbour neighbour : Row.Neighbour.values()) {
                            rows.add(new Row(server, store, account, job, neighbour));
                        }
                    }
                }
            }
        }
        rows.removeIf(row -> !row.isPossible());
        return rows;
    }

    private static List<List<Enum<?>>> listPairs(Row row) {
        List<Enum<?>> values = row.values();
        List<List<Enum<?>>> pairs = new ArrayList<>();
        for (int first = 0; first < values.size(); first++) {
            for (int second = first + 1; second < values.size(); second++) {
                pairs.add(List.of(values.get(first), values.get(second)));
            }
        }
        return pairs;
    }

    /** Returns rows that together have each part, a value or a pair, that any possible row has. */
    private static List<Row> cover(Function<Row, List<?>> partsOfRow, long seed) {
        List<Row> candidates = listPossibleRows();
        Map<Row, List<?>> parts = new HashMap<>();
        candidates.forEach(row -> parts.put(row, partsOfRow.apply(row)));
        Random random = new Random(seed);
        List<List<Row>> tables = new ArrayList<>();
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            Collections.shuffle(candidates, random);
            tables.add(chooseGreedily(candidates, parts));
        }
        return Collections.min(tables, Comparator.comparing(List::size));
    }

    private static List<Row> chooseGreedily(List<Row> candidates, Map<Row, List<?>> parts) {
        Set<Object> missing = new HashSet<>();
        parts.values().forEach(missing::addAll);
        List<Row> table = new ArrayList<>();
        while (!missing.isEmpty()) {
            Row best = candidates.getFirst();
            long mostAdded = 0;
            for (Row candidate : candidates) {
                long added =
                        parts.get(candidate).stream().filter(missing::contains).count();
                if (added > mostAdded) {
                    best = candidate;
                    mostAdded = added;
                }
            }
            table.add(best);
            parts.get(best).forEach(missing::remove);
        }
        return table;
    }
}
