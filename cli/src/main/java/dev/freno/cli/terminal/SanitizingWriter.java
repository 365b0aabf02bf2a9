package dev.freno.cli.terminal;

import dev.freno.server.config.TextSanitizer;
import java.io.PrintWriter;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * A writer that sanitizes text with {@link TextSanitizer}, because names and errors from databases may contain terminal
 * control characters. {@link #println(String)} always prints and flushes a single line; {@link #print(String)} keeps
 * line breaks.
 */
public final class SanitizingWriter extends PrintWriter {
    private final Supplier<Optional<WindowSize>> window;

    public SanitizingWriter(PrintWriter out) {
        this(out, Optional::empty);
    }

    /** @param window supplies the size of the window in which long lines break between words; empty for a pipe */
    public SanitizingWriter(PrintWriter out, Supplier<Optional<WindowSize>> window) {
        super(out, true);
        this.window = window;
    }

    @Override
    public void print(String text) {
        String lines = TextSanitizer.sanitizeLines(text);
        super.print(window.get().map(size -> size.wrap(lines)).orElse(lines));
    }

    @Override
    public void println(String line) {
        super.println(TextSanitizer.sanitizeLine(line));
    }
}
