package dev.freno.cli.terminal;

import dev.freno.server.config.TextSanitizer;
import java.io.PrintWriter;

/**
 * A writer that sanitizes text with {@link TextSanitizer}, because names and errors from databases may contain terminal
 * control characters. {@link #println(String)} always prints and flushes a single line; {@link #print(String)} keeps
 * line breaks.
 */
public final class SanitizingWriter extends PrintWriter {
    public SanitizingWriter(PrintWriter out) {
        super(out, true);
    }

    @Override
    public void print(String text) {
        super.print(TextSanitizer.sanitizeLines(text));
    }

    @Override
    public void println(String line) {
        super.println(TextSanitizer.sanitizeLine(line));
    }
}
