package dev.freno.cli.terminal;

import dev.freno.server.config.TextSanitizer;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/** A text table with headings and left-aligned columns. Not thread-safe. */
public final class Table {
    private final List<List<String>> rows = new ArrayList<>();

    public Table(String... headings) {
        addRow(headings);
    }

    /** Adds a row, which must have one cell for each heading. */
    public void addRow(String... cells) {
        rows.add(Arrays.stream(cells).map(TextSanitizer::sanitizeLine).toList());
    }

    public void print(PrintWriter out) {
        lines().forEach(out::println);
    }

    /** Prints the table, or the message {@code none} if the table has no rows. */
    public void print(PrintWriter out, String none) {
        if (rows.size() == 1) {
            out.println(none);
        } else {
            print(out);
        }
    }

    /** Returns the table as aligned lines, beginning with the headings. */
    public List<String> lines() {
        int[] widths = IntStream.range(0, rows.getFirst().size())
                .map(column -> rows.stream()
                        .mapToInt(row -> row.get(column).length())
                        .max()
                        .orElse(0))
                .toArray();
        return rows.stream().map(row -> formatRow(row, widths)).toList();
    }

    private static String formatRow(List<String> row, int[] widths) {
        StringBuilder line = new StringBuilder();
        for (int column = 0; column < widths.length; column++) {
            String cell = row.get(column);
            line.append(cell).append(" ".repeat(widths[column] - cell.length() + 2));
        }
        return line.toString().stripTrailing();
    }
}
