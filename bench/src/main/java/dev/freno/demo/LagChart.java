package dev.freno.demo;

import dev.freno.cli.terminal.Colour;
import java.util.List;
import java.util.Locale;
import java.util.function.BiFunction;
import java.util.stream.IntStream;

/**
 * Draws replication lag over time as a bar chart of characters. All runs drawn by one instance share the same scales,
 * so that the runs can be compared. Bars are red above the threshold and green below it. The threshold line is visible
 * where no bar covers it. Immutable.
 */
final class LagChart {
    /** Block characters for the top of a bar, indexed by their height in eighths of a line. */
    private static final String EIGHTHS = " ▁▂▃▄▅▆▇█";

    private static final int MARGIN = 8;
    private static final int LEAST_COLUMNS = 16;
    private static final int TICK_COLUMNS = 9;
    private static final List<Integer> TICK_SECONDS = List.of(1, 2, 5, 10, 20, 30, 60, 120, 300);

    private final int columns;
    private final int rows;
    private final double span;
    private final double top;
    private final double threshold;
    private final BiFunction<Colour, String, String> painter;

    /**
     * Creates a chart whose axes cover {@code span} seconds of time and {@code highest} seconds of lag.
     *
     * @param width the chart's width in characters, including labels; exceeded only if too few columns would remain
     * @param rows the height of each run's plot, in lines
     */
    LagChart(
            int width,
            int rows,
            double span,
            double highest,
            double threshold,
            BiFunction<Colour, String, String> painter) {
        this.columns = Math.max(LEAST_COLUMNS, width - MARGIN);
        this.rows = rows;
        this.span = span;
        this.top = Math.ceil(Math.max(highest, 2 * threshold));
        this.threshold = threshold;
        this.painter = painter;
    }

    /** Returns the text lines that plot the lag of one run, top line first, without the time axis. */
    List<String> plot(LagSeries lags) {
        double[] heights = lags.maxLagPerBucket(columns, span);
        return IntStream.iterate(rows - 1, row -> row >= 0, row -> row - 1)
                .mapToObj(row -> (axisLabel(row) + renderRow(row, heights)).stripTrailing())
                .toList();
    }

    private int thresholdRow() {
        return (int) (threshold / top * rows);
    }

    private String axisLabel(int row) {
        if (row == thresholdRow()) {
            return painter.apply(Colour.YELLOW, String.format(Locale.ROOT, "%5.1f s ", threshold));
        }
        return row == rows - 1 ? String.format(Locale.ROOT, "%5.0f s ", top) : " ".repeat(MARGIN);
    }

    private String renderRow(int row, double[] heights) {
        StringBuilder line = new StringBuilder();
        StringBuilder run = new StringBuilder();
        Colour colour = Colour.YELLOW;
        for (double height : heights) {
            int eighths = (int) Math.round((height / top * rows - row) * 8);
            Colour barColour = height > threshold ? Colour.RED : Colour.GREEN;
            Colour next = eighths > 0 ? barColour : Colour.YELLOW;
            if (next != colour) {
                line.append(colourize(colour, run));
                run.setLength(0);
                colour = next;
            }
            run.append(eighths > 0 ? EIGHTHS.charAt(Math.min(8, eighths)) : row == thresholdRow() ? '╌' : ' ');
        }
        return line.append(colourize(colour, run)).toString();
    }

    private String colourize(Colour colour, StringBuilder run) {
        String text = run.toString();
        return text.isBlank() ? text : painter.apply(colour, text);
    }

    /** Returns two text lines: the time axis and its labels. */
    List<String> timeAxis() {
        int every = TICK_SECONDS.stream()
                .filter(seconds -> seconds * columns / span >= TICK_COLUMNS)
                .findFirst()
                .orElse(TICK_SECONDS.getLast());
        StringBuilder axis = new StringBuilder("─".repeat(columns));
        StringBuilder labels = new StringBuilder();
        for (int second = 0; columnAtSecond(second) < columns; second += every) {
            axis.setCharAt(columnAtSecond(second), '┴');
            String label = second + " s";
            if (columnAtSecond(second) + label.length() <= columns) {
                labels.append(" ".repeat(columnAtSecond(second) - labels.length()))
                        .append(label);
            }
        }
        return List.of(" ".repeat(MARGIN) + axis, " ".repeat(MARGIN) + labels);
    }

    private int columnAtSecond(double second) {
        return (int) (second / span * columns);
    }
}
