package dev.freno.bench.users;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/** Draws a scatter plot for a terminal: the job's rows per second against the users' latency, one letter per pacing. */
final class TextChart {
    private static final int COLUMNS = 66;
    private static final int LINES = 14;

    private TextChart() {}

    /**
     * Returns the letter that marks the pacing strategy with this index in the terminal chart and in the result table.
     */
    static char markerLetter(int index) {
        return (char) ('a' + index);
    }

    static List<String> renderLines(List<ChartPoint> points) {
        ChartAxis xAxis = ChartAxis.coveringRange(
                points.stream().mapToDouble(ChartPoint::rows).max().orElseThrow(), 0, COLUMNS - 1);
        ChartAxis yAxis = ChartAxis.coveringRange(
                points.stream().mapToDouble(ChartPoint::latency).reduce(1.1, Math::max), 1, LINES - 1);
        char[][] cells = new char[LINES][COLUMNS];
        for (char[] line : cells) {
            Arrays.fill(line, ' ');
        }
        for (int i = 0; i < points.size(); i++) {
            char[] line = cells[yAxis.positionOf(points.get(i).latency())];
            int column = xAxis.positionOf(points.get(i).rows());
            // If another point already occupies this cell, use the next free column.
            while (line[column] != ' ') {
                column = (column + 1) % COLUMNS;
            }
            line[column] = markerLetter(i);
        }
        String[] labels = new String[LINES];
        Arrays.fill(labels, "");
        yAxis.labelValues()
                .forEach(value -> labels[yAxis.positionOf(value)] = String.format(Locale.ROOT, "× %.3g", value));
        List<String> lines = new ArrayList<>();
        for (int line = LINES - 1; line >= 0; line--) {
            lines.add("%8s │%s".formatted(labels[line], new String(cells[line])).stripTrailing());
        }
        StringBuilder below = new StringBuilder(" ".repeat(10));
        for (double value : xAxis.labelValues()) {
            String label = String.format(Locale.ROOT, "%,.0f", value);
            int column = 10 + xAxis.positionOf(value) - label.length() / 2;
            below.append(" ".repeat(Math.max(1, column - below.length()))).append(label);
        }
        lines.add(" ".repeat(9) + "└" + "─".repeat(COLUMNS));
        lines.add(below.toString());
        return lines;
    }
}
