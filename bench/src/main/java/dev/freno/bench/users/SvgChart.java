package dev.freno.bench.users;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * Draws the SVG chart of one scenario, with the job's rows per second on the x axis and the users' latency on the y
 * axis. Each pacing is a labelled point with an error bar for the interquartile range. One line connects the fixed
 * sleeps, another the thresholds of busy sessions. Not thread-safe.
 */
final class SvgChart {
    static final int WIDTH = 760;
    static final int HEIGHT = 380;
    static final int FONT = 13;

    private static final int LEFT = 60;
    private static final int RIGHT = WIDTH - 40;
    private static final int TOP = 60;
    private static final int BOTTOM = HEIGHT - 50;
    private static final String GREY = "#555";

    private final List<ChartPoint> points;
    private final ChartAxis xAxis;
    private final ChartAxis yAxis;
    private final StringBuilder svg = new StringBuilder();

    /** The areas of the chart that points and labels already occupy, which further labels avoid. */
    private final List<BoundingBox> covered = new ArrayList<>();

    private record BoundingBox(int x, int y, int width, int height) {
        boolean overlaps(BoundingBox other) {
            return x < other.x + other.width
                    && other.x < x + width
                    && y < other.y + other.height
                    && other.y < y + height;
        }
    }

    SvgChart(List<ChartPoint> points) {
        this.points = points;
        this.xAxis = ChartAxis.coveringRange(
                points.stream().mapToDouble(ChartPoint::rows).max().orElseThrow(), 0, RIGHT - LEFT);
        this.yAxis = ChartAxis.coveringRange(
                points.stream().mapToDouble(ChartPoint::high).reduce(1.1, Math::max), 1, BOTTOM - TOP);
    }

    String draw(String title) {
        drawText(12, 24, "start", "#111", title);
        drawText(12, TOP - 14, "start", GREY, "users' p95, as a ratio to that without a job");
        drawText(RIGHT, BOTTOM + 40, "end", GREY, "rows a second");
        for (double value : yAxis.labelValues()) {
            int y = BOTTOM - yAxis.positionOf(value);
            svg.append("<path d='M%d %d H%d' stroke='#ddd'/>\n".formatted(LEFT, y, RIGHT));
            drawText(LEFT - 8, y + 4, "end", GREY, String.format(Locale.ROOT, "× %.3g", value));
        }
        for (double value : xAxis.labelValues()) {
            drawText(
                    LEFT + xAxis.positionOf(value),
                    BOTTOM + 20,
                    "middle",
                    GREY,
                    String.format(Locale.ROOT, "%,.0f", value));
        }
        drawConnectingLine(JobPacing.PacingKind.FIXED_SLEEP);
        drawConnectingLine(JobPacing.PacingKind.BUSY);
        points.forEach(this::drawMarker);
        points.forEach(this::drawLabel);
        return svg.toString();
    }

    private int pixelX(ChartPoint point) {
        return LEFT + xAxis.positionOf(point.rows());
    }

    private int pixelY(double latency) {
        return BOTTOM - yAxis.positionOf(latency);
    }

    /**
     * Draws a line through the chart points of one kind of pacing, such as all fixed sleeps, from the slowest job to
     * the fastest.
     */
    private void drawConnectingLine(JobPacing.PacingKind kind) {
        String line = points.stream()
                .filter(point -> point.pacing().kind() == kind)
                .sorted(Comparator.comparingDouble(ChartPoint::rows))
                .map(point -> pixelX(point) + "," + pixelY(point.latency()))
                .collect(Collectors.joining(" "));
        svg.append(
                "<polyline points='%s' fill='none' stroke='%s' stroke-opacity='0.4'/>\n".formatted(line, colour(kind)));
    }

    private void drawMarker(ChartPoint point) {
        int x = pixelX(point);
        int y = pixelY(point.latency());
        String colour = colour(point.pacing().kind());
        svg.append(
                "<path d='M%d %d V%d' stroke='%s'/>\n".formatted(x, pixelY(point.low()), pixelY(point.high()), colour));
        svg.append(
                point.pacing().kind() == JobPacing.PacingKind.BUSY
                        ? "<path d='M%d %d l6 6 l-6 6 l-6 -6 z' fill='%s'/>\n".formatted(x, y - 6, colour)
                        : "<circle cx='%d' cy='%d' r='5' fill='%s'/>\n".formatted(x, y, colour));
        covered.add(new BoundingBox(x - 6, y - 6, 12, 12));
    }

    /** Draws a point's label in the first free position: to the right, to the left, above or below. */
    private void drawLabel(ChartPoint point) {
        String name = point.pacing().name();
        int width = name.length() * FONT * 11 / 20;
        int x = pixelX(point);
        int y = pixelY(point.latency());
        List<BoundingBox> places = List.of(
                new BoundingBox(x + 9, y - 8, width, FONT),
                new BoundingBox(x - 9 - width, y - 8, width, FONT),
                new BoundingBox(x - width / 2, y - 24, width, FONT),
                new BoundingBox(x - width / 2, y + 9, width, FONT));
        BoundingBox place = places.stream()
                .filter(box -> box.x > LEFT && box.x + box.width < WIDTH)
                .filter(box -> covered.stream().noneMatch(box::overlaps))
                .findFirst()
                .orElse(places.getFirst());
        covered.add(place);
        drawText(place.x, place.y + FONT - 1, "start", colour(point.pacing().kind()), name);
    }

    private static String colour(JobPacing.PacingKind kind) {
        return switch (kind) {
            case NO_JOB, OTHER -> GREY;
            case FIXED_SLEEP -> "#2a4fc4";
            case BUSY -> "#bf2f1c";
        };
    }

    private void drawText(int x, int y, String anchor, String colour, String text) {
        String escaped = text.replace("&", "&amp;").replace("<", "&lt;");
        svg.append(
                "<text x='%d' y='%d' text-anchor='%s' fill='%s'>%s</text>\n".formatted(x, y, anchor, colour, escaped));
    }
}
