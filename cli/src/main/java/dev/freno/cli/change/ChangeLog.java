package dev.freno.cli.change;

import dev.freno.cli.terminal.Terminal;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.function.LongSupplier;

/**
 * Prints the lines of a run. Outside of a terminal, each line begins with the date and time. With {@code --quiet}, the
 * lines are held back, and printed only if the run fails: cron then sends a mail that says how far the job came.
 *
 * <p>Thread-safe.
 */
final class ChangeLog {
    private static final DateTimeFormatter TIMESTAMP = DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss", Locale.ROOT);
    private static final int MOST_HELD_BACK = 100;

    private final Terminal terminal;
    private final boolean isQuiet;
    private final LongSupplier clock;
    private final Deque<String> heldBack = new ArrayDeque<>();

    /** Creates the log of one run, with a clock that returns epoch milliseconds. */
    ChangeLog(Terminal terminal, boolean isQuiet, LongSupplier clock) {
        this.terminal = terminal;
        this.isQuiet = isQuiet;
        this.clock = clock;
    }

    /** Whether there is a status line that is redrawn. */
    boolean isLive() {
        return terminal.isLive() && !isQuiet;
    }

    /** Prints a permanent line, unlike the status line, which is redrawn. */
    synchronized void say(String text) {
        String line = isLive() ? text : timestamp() + "  " + text;
        if (!isQuiet) {
            terminal.say(line);
            return;
        }
        heldBack.add(line);
        if (heldBack.size() > MOST_HELD_BACK) {
            heldBack.removeFirst();
        }
    }

    private String timestamp() {
        return TIMESTAMP.format(Instant.ofEpochMilli(clock.getAsLong()).atZone(ZoneId.systemDefault()));
    }

    /** Replaces the status line. A long one takes several rows of the window. */
    synchronized void redraw(String status) {
        terminal.redraw(wrap(status, terminal.size().columns() - 1));
    }

    /** Breaks a text at spaces, and within a word only if the word is wider than a row. */
    private static List<String> wrap(String text, int columns) {
        int width = Math.max(1, columns);
        List<String> rows = new ArrayList<>();
        for (String line : text.lines().toList()) {
            String rest = line;
            while (rest.length() > width) {
                int space = rest.lastIndexOf(' ', width);
                int end = space > 0 ? space : width;
                rows.add(rest.substring(0, end));
                rest = rest.substring(end).stripLeading();
            }
            rows.add(rest);
        }
        return rows;
    }

    /** Prints the lines that {@code --quiet} has held back. */
    synchronized void printHeldBack() {
        heldBack.forEach(terminal::say);
        heldBack.clear();
    }
}
