package dev.freno.cli.login;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Reads files such as {@code .my.cnf} and {@code .pgpass}, which can have any encoding because the clients read bytes.
 */
final class TextFiles {
    /**
     * The size limit for an option or password file, so that a wrong path, such as that of a dump, cannot fill the
     * memory.
     */
    static final int MAX_BYTES = 4 << 20;

    private static final String UTF_8_MARK = "\u00ef\u00bb\u00bf";

    /** The content of pipes, as in {@code --defaults-file <(vault …)}, which can be read only once. */
    private static final Map<Path, byte[]> PIPE_CONTENTS = new ConcurrentHashMap<>();

    private TextFiles() {}

    /**
     * Returns the lines of a file. Like {@code psql} and {@code mysql}, treats a missing or unreadable file as empty.
     * Each line is decoded as UTF-8 if possible, and otherwise as Latin-1. A file with a UTF-16 byte order mark is
     * decoded as UTF-16.
     *
     * @throws IllegalArgumentException if the file is too large, or reading it fails
     */
    static List<String> readLines(Path file) {
        if (!isReadable(file)) {
            return List.of();
        }
        byte[] content = readBytes(file);
        String bytes = new String(content, StandardCharsets.ISO_8859_1);
        if (bytes.startsWith("\u00ff\u00fe") || bytes.startsWith("\u00fe\u00ff")) {
            return new String(content, StandardCharsets.UTF_16).lines().toList();
        }
        return bytes.substring(bytes.startsWith(UTF_8_MARK) ? UTF_8_MARK.length() : 0)
                .lines()
                .map(TextFiles::decodeAsUtf8IfValid)
                .toList();
    }

    /** @throws IllegalArgumentException if the file is too large, or reading it fails */
    static byte[] readBytes(Path file) {
        return Files.isRegularFile(file) ? readOnce(file) : PIPE_CONTENTS.computeIfAbsent(file, TextFiles::readOnce);
    }

    private static byte[] readOnce(Path file) {
        byte[] content;
        try (InputStream stream = Files.newInputStream(file)) {
            content = stream.readNBytes(MAX_BYTES + 1);
        } catch (IOException failure) {
            throw new IllegalArgumentException("cannot read " + file + ": " + failure.getMessage(), failure);
        }
        if (content.length > MAX_BYTES) {
            throw new IllegalArgumentException(file + " is too large for a file with login settings");
        }
        return content;
    }

    static boolean isReadable(Path file) {
        return Files.isReadable(file) && !Files.isDirectory(file);
    }

    private static String decodeAsUtf8IfValid(String latin1) {
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(latin1.getBytes(StandardCharsets.ISO_8859_1)))
                    .toString();
        } catch (CharacterCodingException notUtf8) {
            return latin1;
        }
    }
}
