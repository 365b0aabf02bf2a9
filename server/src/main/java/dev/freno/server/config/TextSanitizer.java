package dev.freno.server.config;

import java.util.regex.Pattern;

/**
 * Sanitizes untrusted text, such as names and database errors, for logs, terminals and chat messages. Control
 * characters, line breaks, bidirectional overrides and invisible characters are replaced by question marks.
 */
public final class TextSanitizer {
    /**
     * The characters to replace: control characters (including U+0080 to U+009F), directional marks and joiners,
     * unpaired surrogates, line and paragraph separators, and letters that render as blanks.
     */
    private static final String HIDDEN =
            "\\p{Cc}\\p{Cf}\\p{Cs}\\p{Zl}\\p{Zp}\\u034f\\u115f\\u1160\\u2800\\u3164\\uffa0";

    private static final Pattern IN_A_LINE = Pattern.compile("[" + HIDDEN + "]");
    private static final Pattern IN_LINES = Pattern.compile("[" + HIDDEN + "&&[^\\n\\t]]");

    private TextSanitizer() {}

    /** Replaces all control and invisible characters, including newlines, by question marks. */
    public static String sanitizeLine(String text) {
        return IN_A_LINE.matcher(text).replaceAll("?");
    }

    /** Replaces control and invisible characters by question marks, but keeps newlines and tabs. */
    public static String sanitizeLines(String text) {
        return IN_LINES.matcher(text).replaceAll("?");
    }
}
