package dev.freno.cli.terminal;

import java.util.BitSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Breaks the lines of a message between words, because a terminal would break them at any character.
 *
 * <p>Messages contain SQL and commands that people paste, so no break may change what those do. Text in quotes and SQL
 * comments stay on one line. A command of freno is continued with backslashes, so that the shell passes the same
 * arguments, and the job has the same checkpoint, whatever the terminal's width was.
 */
public final class WordWrap {
    /** The start of an indented command of freno, or of the command that a refusal suggests. */
    private static final Pattern COMMAND =
            Pattern.compile(" +(?:sudo )?\\S*freno [a-z]| *\\S+ change (?!--help)[-\"']");

    private static final Pattern HERE_DOCUMENT = Pattern.compile("<<'([^']+)'\n\\z");

    /** An apostrophe, as in "job's" or "jobs' ", which begins no string. */
    private static final String APOSTROPHE = "(?<=[A-Za-z]{2})'[st]\\b|(?<=[a-z]s)'(?=[ .,])";

    /** A string, a quoted name or a comment. */
    private static final Pattern UNBREAKABLE = Pattern.compile(
            APOSTROPHE + "|'[^']*+'|\"[^\"]*+\"|`[^`]*+`|\\$(\\w*)\\$(?s:.*?)\\$\\1\\$|(?<comment>--|#)");

    private final String text;
    private final int columns;
    private final StringBuilder wrapped = new StringBuilder();

    /** The number of characters of the text that have been copied, and the width of the unfinished output line. */
    private int position;

    private int column;

    private WordWrap(String text, int columns) {
        this.text = text;
        this.columns = columns;
    }

    /** Returns the text with further line breaks. A word that is wider than the terminal is left whole. */
    public static String wrap(String text, int columns) {
        if (text.length() <= columns) {
            return text;
        }
        WordWrap output = new WordWrap(text, columns);
        while (output.position < text.length()) {
            if (output.isAtCommand()) {
                int start = output.position;
                output.copyCommand();
                output.copyHereDocument(text.substring(start, output.position));
            } else {
                output.copyLinesBeforeNextCommand();
            }
        }
        return output.wrapped.toString();
    }

    private boolean isAtCommand() {
        return COMMAND.matcher(text).region(position, text.length()).lookingAt();
    }

    private void copyLinesBeforeNextCommand() {
        int start = position;
        do {
            position = Math.min(endOfLine(position) + 1, text.length());
        } while (position < text.length() && !isAtCommand());
        BitSet unbreakable = findUnbreakableText(start, position);
        for (int from = start; from < position; from = endOfLine(from) + 1) {
            copyLine(from, endOfLine(from), unbreakable);
            wrapped.append(endOfLine(from) < text.length() ? "\n" : "");
        }
    }

    private int endOfLine(int from) {
        int end = text.indexOf('\n', from);
        return end < 0 ? text.length() : end;
    }

    private BitSet findUnbreakableText(int start, int end) {
        BitSet unbreakable = new BitSet();
        String lines = text.substring(start, end);
        if (lines.contains("\\'") || lines.contains("\\\"")) {
            // Whether such a quote ends its string depends on the server and its settings.
            unbreakable.set(start + Math.max(0, lines.indexOf('\n')), end);
        }
        Matcher span = UNBREAKABLE.matcher(text).useTransparentBounds(true);
        for (int from = start; span.region(from, end).find(); ) {
            from = span.group("comment") != null && isComment(span) ? endOfLine(span.end()) : span.end();
            unbreakable.set(span.start(), from);
        }
        return unbreakable;
    }

    /** In a sentence, {@code --until} is a flag. In an indented line, it may be a comment of PostgreSQL. */
    private boolean isComment(Matcher sign) {
        return text.startsWith(" ", sign.end()) || text.startsWith(" ", text.lastIndexOf('\n', sign.start()) + 1);
    }

    /** The continuation of an indented line, or of a table's row, is indented further. */
    private void copyLine(int start, int end, BitSet unbreakable) {
        String line = text.substring(start, end);
        String indent = " ".repeat(line.length() - line.stripLeading().length() + (line.contains("  ") ? 2 : 0));
        column = 0;
        for (int from = start; from < end; ) {
            int wordStart = from;
            while (wordStart < end && text.charAt(wordStart) == ' ') {
                wordStart++;
            }
            int wordEnd = wordStart;
            while (wordEnd < end && (text.charAt(wordEnd) != ' ' || unbreakable.get(wordEnd))) {
                wordEnd++;
            }
            String word = text.substring(wordStart, wordEnd);
            boolean mayBreak = from > start && !word.isEmpty();
            if (mayBreak && column + wordStart - from + Terminal.visibleLength(word) > columns) {
                breakLine("", indent);
            } else {
                append(text.substring(from, wordStart));
            }
            append(word);
            from = wordEnd;
        }
    }

    /** Copies a command up to the first line break outside of its quotes. */
    private void copyCommand() {
        column = 0;
        char quote = ' ';
        while (position < text.length()) {
            char next = text.charAt(position++);
            if (next == '\n') {
                breakLine("", "");
                if (quote == ' ') {
                    return;
                }
                continue;
            }
            append(String.valueOf(next));
            if (next == '\\' && quote != '\'' && position < text.length()) {
                append(String.valueOf(text.charAt(position++)));
            } else if ((next == '"' || next == '\'') && (quote == ' ' || quote == next)) {
                quote = quote == next ? ' ' : next;
            } else if (next == ' ' && !fitsNextWordOfCommand()) {
                // The shell removes a backslash and the line break after it, except within single quotes.
                breakLine(quote == '\'' ? "'\\" : "\\", quote == ' ' ? "    " : quote == '\'' ? "'" : "");
            }
        }
    }

    /** A script on standard input is copied unchanged, because the name of its checkpoint is derived from its text. */
    private void copyHereDocument(String command) {
        Matcher marker = HERE_DOCUMENT.matcher(command);
        if (marker.find()) {
            int lastLine = (text + "\n").indexOf("\n" + marker.group(1) + "\n", position);
            int end = lastLine < 0 ? text.length() : lastLine + 1;
            wrapped.append(text, position, end);
            position = end;
        }
    }

    private boolean fitsNextWordOfCommand() {
        int end = position;
        while (end < text.length() && text.charAt(end) != ' ' && text.charAt(end) != '\n') {
            end++;
        }
        return end == position || column + end - position + " '\\".length() <= columns;
    }

    private void append(String part) {
        wrapped.append(part);
        column += Terminal.visibleLength(part);
    }

    private void breakLine(String endOfThisLine, String startOfNextLine) {
        wrapped.append(endOfThisLine).append('\n').append(startOfNextLine);
        column = startOfNextLine.length();
    }
}
