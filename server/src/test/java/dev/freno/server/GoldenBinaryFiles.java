package dev.freno.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;

/**
 * Reads the golden files that hold, as hex dumps, the binary formats written by released versions of freno. Every later
 * release of the same major version must be able to read them. A changed format gets a new version number and a new
 * file, and the old file stays. {@code -Dgolden.write=true} creates missing files, but never overwrites one.
 */
public final class GoldenBinaryFiles {
    private static final int BYTES_PER_LINE = 32;

    private GoldenBinaryFiles() {}

    public static byte[] read(String name) {
        try (InputStream in = GoldenBinaryFiles.class.getResourceAsStream("/golden/" + name + ".hex")) {
            assertThat(in).as("golden file " + name).isNotNull();
            String text = new String(in.readAllBytes(), StandardCharsets.US_ASCII);
            return HexFormat.of().parseHex(text.replaceAll("\\s", ""));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public static void assertMatchesGoldenFile(String name, byte[] bytes) {
        Path file = goldenFilePath(name);
        if (Boolean.getBoolean("golden.write") && !Files.exists(file)) {
            write(file, bytes);
            return;
        }
        assertThat(toHexLines(bytes)).as(name).isEqualTo(toHexLines(read(name)));
    }

    /**
     * Reads a golden file of a format whose bytes differ on each run. With {@code -Dgolden.write=true}, a missing file
     * is first created from {@code ifMissing}.
     */
    public static byte[] read(String name, byte[] ifMissing) {
        Path file = goldenFilePath(name);
        if (Boolean.getBoolean("golden.write") && !Files.exists(file)) {
            write(file, ifMissing);
            return ifMissing;
        }
        return read(name);
    }

    private static Path goldenFilePath(String name) {
        return Path.of("src/test/resources/golden", name + ".hex");
    }

    private static void write(Path file, byte[] bytes) {
        try {
            Files.createDirectories(file.getParent());
            Files.writeString(file, toHexLines(bytes));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String toHexLines(byte[] bytes) {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < bytes.length; i += BYTES_PER_LINE) {
            text.append(HexFormat.of().formatHex(bytes, i, Math.min(bytes.length, i + BYTES_PER_LINE)))
                    .append('\n');
        }
        return text.toString();
    }
}
