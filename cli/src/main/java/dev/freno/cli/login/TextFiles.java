package dev.freno.cli.login;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Reads option, service and password files. {@code psql} and {@code mysql} read bytes, so any encoding occurs. */
final class TextFiles {
    /** Keeps a wrong path, such as that of a dump or a device, from filling the memory. */
    static final int MAX_BYTES = 4 << 20;

    private static final String UTF_8_MARK = "\u00ef\u00bb\u00bf";

    private TextFiles() {}

    /**
     * The lines of a file, or none if the file is missing or this user may not read it, as with the two programs.
     * Each line is UTF-8 if possible, and Latin-1 otherwise. A byte order mark can announce UTF-16.
     *
     * @throws IllegalArgumentException if the file is too large, or reading it fails
     */
    static List<String> lines(Path file) {
        if (!isReadable(file)) {
            return List.of();
        }
        byte[] content;
        try (InputStream stream = Files.newInputStream(file)) {
            content = stream.readNBytes(MAX_BYTES + 1);
        } catch (IOException failure) {
            throw new IllegalArgumentException("cannot read " + file + ": " + failure.getMessage(), failure);
        }
        if (content.length > MAX_BYTES) {
            throw new IllegalArgumentException(file + " is too large for a file with login settings");
        }
        String bytes = new String(content, StandardCharsets.ISO_8859_1);
        if (bytes.startsWith("\u00ff\u00fe") || bytes.startsWith("\u00fe\u00ff")) {
            return new String(content, StandardCharsets.UTF_16).lines().toList();
        }
        return bytes.substring(bytes.startsWith(UTF_8_MARK) ? UTF_8_MARK.length() : 0)
                .lines()
                .map(TextFiles::utf8IfValid)
                .toList();
    }

    static boolean isReadable(Path file) {
        return Files.isReadable(file) && !Files.isDirectory(file);
    }

    private static String utf8IfValid(String latin1) {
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
