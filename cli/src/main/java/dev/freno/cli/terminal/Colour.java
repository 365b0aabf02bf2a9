package dev.freno.cli.terminal;

import java.util.regex.Pattern;

/** The basic ANSI text colours, and bold. The terminal's theme decides the exact shades. */
public enum Colour {
    RED(31),
    GREEN(32),
    YELLOW(33),
    GREY(90),
    BOLD(1);

    /** Matches the ANSI escape sequences that set one of these colours or reset the colour. */
    static final Pattern CODE = Pattern.compile("\u001b\\[(?:0|1|31|32|33|90)m");

    private final int code;

    Colour(int code) {
        this.code = code;
    }

    /** Wraps the text in the ANSI escape sequences that set and reset this colour. */
    String applyTo(String text) {
        return "\u001b[" + code + "m" + text + "\u001b[0m";
    }
}
