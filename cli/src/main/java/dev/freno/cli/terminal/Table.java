package dev.freno.cli.terminal;

import dev.freno.server.config.TextSanitizer;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/** A text table with headings and left-aligned columns. Not thread-safe. */
public final class Table {
    private static final int MIN_WRAPPED_WIDTH = 20;
    private static final int INDENT = 4;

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

    /**
     * Prints the table within a width, without cutting any text. The last column is wrapped, below its row if little room
     * is left. If the table is too wide, a very long first cell gets a line of its own.
     */
    public void printWithin(int columns, PrintWriter out) {
        int[] widths = measureColumns();
        int last = widths.length - 1;
        if (startOfLastColumn(widths) + widths[last] > columns) {
            widths[0] = rows.stream()
                    .mapToInt(row -> row.getFirst().length())
                    .filter(width -> width <= columns / 3)
                    .max()
                    .orElse(0);
        }
        int start = startOfLastColumn(widths);
        for (List<String> row : rows) {
            List<String> cells = new ArrayList<>(row);
            if (row.getFirst().length() > widths[0]) {
                out.println(cells.set(0, ""));
            }
            int longestWord = Arrays.stream(row.getLast().split(" "))
                    .mapToInt(String::length)
                    .max()
                    .orElse(0);
            boolean isBeside =
                    columns - start >= Math.min(row.getLast().length(), Math.max(longestWord, MIN_WRAPPED_WIDTH));
            int indent = isBeside ? start : INDENT;
            List<String> lines = new ArrayList<>(
                    WordWrap.wrap(row.getLast(), columns - indent).lines().toList());
            cells.set(last, isBeside && !lines.isEmpty() ? lines.removeFirst() : "");
            out.println(formatRow(cells, widths));
            lines.forEach(line -> out.println(" ".repeat(indent) + line));
        }
    }

    private static int startOfLastColumn(int[] widths) {
        return Arrays.stream(widths, 0, widths.length - 1)
                .map(width -> width + 2)
                .sum();
    }

    /** Returns the table as aligned lines, beginning with the headings. */
    public List<String> lines() {
        int[] widths = measureColumns();
        return rows.stream().map(row -> formatRow(row, widths)).toList();
    }

    private int[] measureColumns() {
        return IntStream.range(0, rows.getFirst().size())
                .map(column -> rows.stream()
                        .mapToInt(row -> row.get(column).length())
                        .max()
                        .orElse(0))
                .toArray();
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
