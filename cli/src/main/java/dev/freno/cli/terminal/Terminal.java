package dev.freno.cli.terminal;

import dev.freno.server.config.TextSanitizer;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Matcher;

/**
 * An output stream that supports progress displays. On an interactive terminal, {@link #redraw} replaces the previous
 * frame and truncates lines to the window's width. In a pipe or file, only plain lines are written.
 *
 * <p>Not thread-safe.
 */
public final class Terminal implements AutoCloseable {
    private static final String HIDE_CURSOR = "\u001b[?25l";
    private static final String SHOW_CURSOR = "\u001b[?25h";
    private static final String CLEAR_LINE = "\u001b[2K";
    private static final String CLEAR_BELOW = "\u001b[J";

    private final PrintStream out;
    private final boolean live;
    private final boolean coloured;
    private final Supplier<Optional<WindowSize>> window;
    private List<String> drawn = List.of();

    /**
     * Wraps an output stream, with or without redrawing and colours.
     *
     * @param window supplies the window's size, or empty if the size is unknown
     */
    public Terminal(PrintStream out, boolean live, boolean coloured, Supplier<Optional<WindowSize>> window) {
        this.out = out;
        this.live = live;
        this.coloured = live && coloured;
        this.window = window;
    }

    /**
     * Returns a terminal for standard output.
     *
     * @param plain whether to disable colours and redrawing even on an interactive terminal
     * @param environment the environment variables, for {@code NO_COLOR} and {@code TERM}
     */
    public static Terminal forStandardOutput(boolean plain, Map<String, String> environment) {
        boolean live = !plain
                && !environment.getOrDefault("TERM", "dumb").equals("dumb")
                && WindowSize.current().isPresent();
        Terminal terminal = new Terminal(
                System.out, live, environment.getOrDefault("NO_COLOR", "").isEmpty(), WindowSize::current);
        if (live) {
            // Restore the cursor in a shutdown hook, which also runs after Ctrl-C.
            Runtime.getRuntime().addShutdownHook(new Thread(terminal::restoreCursor));
        }
        return terminal;
    }

    /** Whether the output is an interactive terminal, on which {@link #redraw} works. */
    public boolean isInteractive() {
        return live;
    }

    /** Whether writing has failed, for example because the output was piped to {@code head}, which has exited. */
    public boolean hasWriteError() {
        return out.checkError();
    }

    /** Returns the window's current size, which changes when the user resizes it; 80 by 24 without a terminal. */
    public WindowSize windowSize() {
        return live ? window.get().orElse(WindowSize.USUAL) : WindowSize.USUAL;
    }

    /** Returns the text in the given colour, or unchanged if colours are disabled. */
    public String colourize(Colour colour, String text) {
        return coloured ? colour.applyTo(text) : text;
    }

    /** Erases the progress display, and prints a line that stays on the screen. In a window, it breaks between words. */
    public void printLine(String line) {
        erase();
        String text = sanitizeKeepingColours(line);
        out.println(window.get().map(size -> size.wrap(text)).orElse(text));
        out.flush();
    }

    /** Replaces the progress display with these lines. If the window is too short, the first lines are omitted. */
    public void redraw(List<String> lines) {
        if (!live) {
            return;
        }
        WindowSize size = windowSize();
        int height = Math.max(1, size.rows() - 1);
        List<String> shown = lines.subList(Math.max(0, lines.size() - height), lines.size()).stream()
                .map(line -> truncateWithEllipsis(sanitizeKeepingColours(line), size.columns() - 1))
                .toList();
        StringBuilder frame = new StringBuilder(HIDE_CURSOR).append(cursorUpSequence(size));
        shown.forEach(line -> frame.append(CLEAR_LINE).append(line).append('\n'));
        out.print(frame.append(CLEAR_BELOW));
        out.flush();
        drawn = shown;
    }

    private void erase() {
        if (!drawn.isEmpty()) {
            out.print(cursorUpSequence(windowSize()) + CLEAR_BELOW + SHOW_CURSOR);
            drawn = List.of();
        }
    }

    /**
     * Returns the escape sequence that moves the cursor to the first line of the progress display, allowing for lines
     * that the terminal has rewrapped after a resize.
     */
    private String cursorUpSequence(WindowSize size) {
        int rows = drawn.stream()
                .mapToInt(line -> 1 + Math.max(0, visibleLength(line) - 1) / size.columns())
                .sum();
        return rows == 0 ? "" : "\r\u001b[" + Math.min(rows, size.rows() - 1) + "A";
    }

    /** Removes terminal control characters from a line, but keeps the colour codes that {@link #colourize} added. */
    private static String sanitizeKeepingColours(String line) {
        StringBuilder plain = new StringBuilder();
        Matcher colour = Colour.CODE.matcher(line);
        int from = 0;
        while (colour.find()) {
            plain.append(TextSanitizer.sanitizeLines(line.substring(from, colour.start())))
                    .append(colour.group());
            from = colour.end();
        }
        return plain.append(TextSanitizer.sanitizeLines(line.substring(from))).toString();
    }

    static int visibleLength(String line) {
        return Colour.CODE.matcher(line).replaceAll("").length();
    }

    /** Truncates a line to the given width, and ends it with an ellipsis if text was removed. */
    public static String truncateWithEllipsis(String line, int columns) {
        return visibleLength(line) <= columns ? line : truncate(line, columns - 1) + "…";
    }

    /** Truncates a line to the given width. Colour codes take no width, and are all kept. */
    static String truncate(String line, int columns) {
        StringBuilder cut = new StringBuilder();
        Matcher control = Colour.CODE.matcher(line);
        int left = Math.max(0, columns);
        int from = 0;
        while (control.find()) {
            int until = Math.min(control.start(), from + left);
            cut.append(line, from, until).append(control.group());
            left -= until - from;
            from = control.end();
        }
        return cut.append(line, from, Math.min(line.length(), from + left)).toString();
    }

    /**
     * Shows the cursor again at exit. The progress display stays visible, and the shell prompt starts on a new line.
     */
    private void restoreCursor() {
        out.print(drawn.isEmpty() ? SHOW_CURSOR : SHOW_CURSOR + '\n');
        out.flush();
    }

    /** Erases the progress display from the terminal. The output stream stays open. */
    @Override
    public void close() {
        erase();
        out.flush();
    }
}
