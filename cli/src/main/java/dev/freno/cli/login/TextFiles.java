package dev.freno.cli.login;

import dev.freno.server.config.TextInput;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;

/** Reads files with login settings, such as {@code .my.cnf} and {@code .pgpass}. */
final class TextFiles {
    /**
     * The size limit for an option or password file, so that a wrong path, such as that of a dump, cannot fill the
     * memory.
     */
    static final int MAX_BYTES = 4 << 20;

    /** The content of pipes, as in {@code --defaults-file <(vault …)}, which can be read only once. */
    private static final Map<Path, byte[]> PIPE_CONTENTS = new ConcurrentHashMap<>();

    private TextFiles() {}

    /**
     * Returns the lines of a file, without their comments. Like {@code psql} and {@code mysql}, treats a missing or unreadable file as empty.
     *
     * @throws IllegalArgumentException if the file is too large or no {@linkplain TextInput text}, or reading it fails
     */
    static List<String> readLines(Path file, UnaryOperator<String> removeComment) {
        if (!isReadable(file)) {
            return List.of();
        }
        try {
            return TextInput.decodeLines(readBytes(file), removeComment);
        } catch (IOException notText) {
            throw new IllegalArgumentException(file + " " + notText.getMessage(), notText);
        }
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
}
