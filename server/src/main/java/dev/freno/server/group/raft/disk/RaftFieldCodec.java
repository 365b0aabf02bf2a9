package dev.freno.server.group.raft.disk;

import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.Pause;
import dev.freno.core.rules.RuleOrigin;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.util.function.CheckedConsumer;
import org.apache.ratis.util.function.CheckedFunction;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the fields that raft log entries and snapshots have in common. The format is binary and big-endian,
 * with strings in Java's modified UTF-8 after a two-byte length:
 *
 * <pre>
 *   optional  present byte (1), [string]
 *   origin    present byte (1 who, 2 from, 4 reason), [who string], [from string], at long, [reason string]
 *   pause     optional store, number of excepted apps byte, a string for each, expiry long, origin
 * </pre>
 */
final class RaftFieldCodec {
    private static final int HAS_WHO = 1;
    private static final int HAS_FROM = 2;
    private static final int HAS_REASON = 4;

    private RaftFieldCodec() {}

    static byte[] encode(CheckedConsumer<DataOutputStream, IOException> writer) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(64);
        try {
            writer.accept(new DataOutputStream(bytes));
        } catch (IOException e) {
            throw new UncheckedIOException("memory cannot fail to be written", e);
        }
        return bytes.toByteArray();
    }

    /**
     * Decodes a range of a byte array with the given reader.
     *
     * @param what a description of the data, for error messages
     * @throws RaftDecodingException if the reader fails, or does not consume exactly that range
     */
    static <T> T decode(
            String what, byte[] bytes, int from, int to, CheckedFunction<DataInputStream, T, IOException> reader)
            throws RaftDecodingException {
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes, from, Math.max(0, to - from)));
        try {
            T value = reader.apply(in);
            if (in.available() > 0) {
                throw new RaftDecodingException(what + " with " + in.available() + " bytes too many");
            }
            return value;
        } catch (EOFException e) {
            throw new RaftDecodingException(what + " that ends early, after " + to + " bytes");
        } catch (RaftDecodingException e) {
            throw e;
        } catch (IOException | IllegalArgumentException e) {
            throw new RaftDecodingException(what + " that cannot be: " + e.getMessage());
        }
    }

    /**
     * Reads the byte whose bits mark which optional fields follow in a log entry or snapshot. An unknown bit is an
     * error, because the length of its field is unknown and the field cannot be skipped.
     */
    static int readOptionalFieldBitmap(DataInputStream in, int supportedBits) throws IOException {
        int present = in.readUnsignedByte();
        if ((present & ~supportedBits) != 0) {
            throw new RaftDecodingException("it has the unknown parts " + present);
        }
        return present;
    }

    static void writeOptionalString(@Nullable String text, DataOutputStream out) throws IOException {
        out.writeByte(text == null ? 0 : 1);
        writeIfPresent(text, out);
    }

    static @Nullable String readOptionalString(DataInputStream in) throws IOException {
        return readOptionalFieldBitmap(in, 1) == 0 ? null : in.readUTF();
    }

    static void writeRuleOrigin(RuleOrigin origin, DataOutputStream out) throws IOException {
        out.writeByte((origin.who() == null ? 0 : HAS_WHO)
                | (origin.from() == null ? 0 : HAS_FROM)
                | (origin.reason() == null ? 0 : HAS_REASON));
        writeIfPresent(origin.who(), out);
        writeIfPresent(origin.from(), out);
        out.writeLong(origin.atMillis());
        writeIfPresent(origin.reason(), out);
    }

    private static void writeIfPresent(@Nullable String text, DataOutputStream out) throws IOException {
        if (text != null) {
            out.writeUTF(text);
        }
    }

    static RuleOrigin readRuleOrigin(DataInputStream in) throws IOException {
        int present = readOptionalFieldBitmap(in, HAS_WHO | HAS_FROM | HAS_REASON);
        return new RuleOrigin(
                (present & HAS_WHO) == 0 ? null : in.readUTF(),
                (present & HAS_FROM) == 0 ? null : in.readUTF(),
                in.readLong(),
                (present & HAS_REASON) == 0 ? null : in.readUTF());
    }

    static void writePause(Pause pause, DataOutputStream out) throws IOException {
        writePauseScope(pause, out);
        out.writeLong(pause.expiry().epochMillis());
        writeRuleOrigin(pause.origin(), out);
    }

    /** Writes the fields of a pause that come before the expiry and the origin, which all rules have. */
    static void writePauseScope(Pause pause, DataOutputStream out) throws IOException {
        writeOptionalString(pause.store(), out);
        out.writeByte(pause.exceptApps().size());
        for (String app : pause.exceptApps()) {
            out.writeUTF(app);
        }
    }

    static Pause readPause(DataInputStream in) throws IOException {
        String store = readOptionalString(in);
        List<String> exceptApps = new ArrayList<>();
        for (int left = in.readUnsignedByte(); left > 0; left--) {
            exceptApps.add(in.readUTF());
        }
        return new Pause(store, exceptApps, new Expiry(in.readLong()), readRuleOrigin(in));
    }
}
