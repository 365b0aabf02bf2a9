package dev.freno.server.config;

import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.Charset;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.apache.commons.io.ByteOrderMark;
import org.apache.commons.io.input.BOMInputStream;
import org.apache.commons.io.input.BoundedInputStream;

/**
 * Reads what a user has saved as text: configurations, scripts, option files and passwords. Text is UTF-8, or what its byte
 * order mark says. No other encoding is guessed, because a wrong guess would change a password or a value in SQL.
 */
public final class TextInput {
    private static final int MAX_LINE_BYTES = 64 << 10;

    /** Replaces invalid bytes. No text contains it, whereas UTF-16 without a byte order mark is full of it. */
    private static final String NUL = "\0";

    /** The input is not text. The message continues a sentence whose subject is the input. */
    public static final class NotTextException extends IOException {
        private static final long serialVersionUID = 1;

        NotTextException(long line) {
            super("is not in UTF-8, in line " + line
                    + ". Save it as UTF-8, for example with iconv -f WINDOWS-1252 -t UTF-8");
        }
    }

    private TextInput() {}

    /** Returns the text without its byte order mark, and with its line ends unchanged. */
    public static String decode(byte[] bytes) throws IOException {
        return requireText(openReader(new ByteArrayInputStream(bytes)).readAllAsString());
    }

    /**
     * Returns the lines of a text without their comments. A comment may have any encoding, because nothing is read from it.
     *
     * @param removeComment returns the part of a line before its comment
     */
    public static List<String> decodeLines(byte[] bytes, UnaryOperator<String> removeComment) throws IOException {
        List<String> lines = openReader(new ByteArrayInputStream(bytes))
                .readAllAsString()
                .lines()
                .map(removeComment)
                .toList();
        requireText(String.join("\n", lines));
        return lines;
    }

    /** Returns the first line without its end, or "" for an empty input. Does not wait for the input to end. */
    public static String readFirstLine(InputStream bytes) throws IOException {
        InputStream start = BoundedInputStream.builder()
                .setInputStream(bytes)
                .setMaxCount(MAX_LINE_BYTES)
                .get();
        return requireText(Objects.requireNonNullElse(openReader(start).readLine(), ""));
    }

    private static BufferedReader openReader(InputStream bytes) throws IOException {
        BOMInputStream content = BOMInputStream.builder()
                .setInputStream(bytes)
                .setByteOrderMarks(ByteOrderMark.UTF_8, ByteOrderMark.UTF_16LE, ByteOrderMark.UTF_16BE)
                .get();
        Charset charset = content.hasBOM() ? Charset.forName(content.getBOMCharsetName()) : StandardCharsets.UTF_8;
        return new BufferedReader(new InputStreamReader(
                content,
                charset.newDecoder().onMalformedInput(CodingErrorAction.REPLACE).replaceWith(NUL)));
    }

    private static String requireText(String text) throws NotTextException {
        int invalid = text.indexOf(NUL);
        if (invalid >= 0) {
            throw new NotTextException(text.substring(0, invalid + 1).lines().count());
        }
        return text;
    }
}
