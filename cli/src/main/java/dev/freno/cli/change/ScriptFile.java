package dev.freno.cli.change;

import dev.freno.change.script.ScriptLimits;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** Reads the SQL script of {@code freno change --file} from a file or from standard input. */
public final class ScriptFile {
    /** The file name that stands for standard input. */
    public static final String STANDARD_INPUT = "-";

    private static final int MOST_BYTES = ScriptLimits.MAX_MEBIBYTES << 20;

    private ScriptFile() {}

    /**
     * Reads an SQL script, and returns its text without a byte order mark.
     *
     * @throws IllegalArgumentException if the file cannot be read, or is neither UTF-8 nor UTF-16 with a byte order
     *     mark
     */
    public static String read(String name, InputStream standardInput) {
        String title = name.equals(STANDARD_INPUT) ? "standard input" : name;
        try (InputStream input = name.equals(STANDARD_INPUT) ? standardInput : Files.newInputStream(Path.of(name))) {
            byte[] bytes = input.readNBytes(MOST_BYTES + 1);
            if (bytes.length > MOST_BYTES) {
                throw new IllegalArgumentException(
                        title + " is larger than " + ScriptLimits.MAX_MEBIBYTES + " MiB. " + ScriptLimits.ADVICE);
            }
            return detectCharset(bytes)
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .toString()
                    .replaceFirst("^\uFEFF", "");
        } catch (NoSuchFileException missing) {
            throw new IllegalArgumentException("there is no file " + title, missing);
        } catch (AccessDeniedException denied) {
            throw new IllegalArgumentException("this account may not read " + title, denied);
        } catch (CharacterCodingException undecodable) {
            throw new IllegalArgumentException(
                    title + " is not in UTF-8. Convert it, for example with iconv -f latin1 -t utf8", undecodable);
        } catch (IOException failed) {
            throw new IllegalArgumentException("cannot read " + title + ": " + failed.getMessage(), failed);
        }
    }

    private static Charset detectCharset(byte[] bytes) {
        int first = bytes.length < 2
                ? 0
                : Short.toUnsignedInt(ByteBuffer.wrap(bytes).getShort());
        return first == 0xFEFF || first == 0xFFFE ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8;
    }
}
