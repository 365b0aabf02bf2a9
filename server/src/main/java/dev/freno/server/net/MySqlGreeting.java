package dev.freno.server.net;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.net.ConnectException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * The first packet from a MySQL server, read ahead of the driver. {@code mysql} encrypts a session if this packet
 * offers TLS ({@code ssl-mode=PREFERRED}). The driver has no such mode, so freno chooses a mode for each connection.
 * Trying TLS and reconnecting would abort a handshake for each session, which counts towards
 * {@code max_connect_errors}.
 */
public final class MySqlGreeting {
    private static final int HEADER_BYTES = 4;
    private static final int MAX_BYTES = 1024;
    private static final int PROTOCOL_VERSION = 10;

    /**
     * The number of bytes in a MySQL greeting between the server version and the capability flags: the version's
     * terminator, the connection id, eight bytes of the nonce, and a filler.
     */
    private static final int FROM_VERSION_TO_CAPABILITIES = 1 + 4 + 8 + 1;

    /**
     * The {@code CLIENT_SSL} capability flag (0x0800) as a bit of the second byte of MySQL's little-endian capability
     * flags.
     */
    private static final int CLIENT_SSL_IN_SECOND_BYTE = 0x08;

    private final byte[] packet;
    private final ByteArrayInputStream unread;

    private MySqlGreeting(byte[] packet) {
        this.packet = packet;
        this.unread = new ByteArrayInputStream(replaceUnsupportedDefaultPlugin(packet));
    }

    /**
     * A greeting ends with the server's {@code default_authentication_plugin}. The driver aborts the login if it lacks
     * that plugin, although it begins with {@code mysql_native_password}, and then switches to the account's plugin.
     */
    private static byte[] replaceUnsupportedDefaultPlugin(byte[] packet) {
        byte[] replaced = new String(packet, StandardCharsets.ISO_8859_1)
                .replace("\0sha256_password\0", "\0mysql_native_password\0")
                .getBytes(StandardCharsets.ISO_8859_1);
        if (replaced.length != packet.length) {
            int length = replaced.length - HEADER_BYTES;
            replaced[0] = (byte) length;
            replaced[1] = (byte) (length >> 8);
        }
        return replaced;
    }

    /**
     * Reads the first packet from a MySQL server. An error packet is kept too, so that the JDBC driver reports the
     * error.
     *
     * @throws ConnectException if the packet is too long for a greeting
     */
    public static MySqlGreeting read(InputStream server) throws IOException {
        byte[] header = server.readNBytes(HEADER_BYTES);
        int length = header.length < HEADER_BYTES
                ? 0
                : (header[0] & 0xff) | (header[1] & 0xff) << 8 | (header[2] & 0xff) << 16;
        if (length > MAX_BYTES) {
            throw new ConnectException(GuardedSocket.NO_SERVER);
        }
        byte[] payload = server.readNBytes(length);
        byte[] packet = Arrays.copyOf(header, header.length + payload.length);
        System.arraycopy(payload, 0, packet, header.length, payload.length);
        return new MySqlGreeting(packet);
    }

    /** Whether the packet is the greeting of a MySQL server, and neither an error nor the output of another program. */
    public boolean isFromMySql() {
        return packet.length > HEADER_BYTES && packet[HEADER_BYTES] == PROTOCOL_VERSION;
    }

    public boolean offersTls() {
        if (!isFromMySql()) {
            return false;
        }
        int versionEnd = HEADER_BYTES + 1;
        while (versionEnd < packet.length && packet[versionEnd] != 0) {
            versionEnd++;
        }
        int secondByte = versionEnd + FROM_VERSION_TO_CAPABILITIES + 1;
        return secondByte < packet.length && (packet[secondByte] & CLIENT_SSL_IN_SECOND_BYTE) != 0;
    }

    /** Whether the greeting has this text in the server's version or in the name of its authentication plugin. */
    boolean contains(String text) {
        return new String(packet, StandardCharsets.ISO_8859_1).contains(text);
    }

    /**
     * Returns the input stream for the driver: the unread part of the server's greeting, followed by the socket's data.
     */
    public InputStream prependToStream(InputStream rest) {
        return unread.available() == 0 ? rest : new SequenceInputStream(unread, rest);
    }
}
