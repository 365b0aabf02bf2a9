package dev.freno.server.net;

import dev.freno.core.time.TimeSource;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A socket to a MySQL server that checks packet lengths before the driver allocates memory for them. Under TLS the
 * lengths are unreadable, and only the protocol's limit of 16 MiB applies.
 */
final class GuardedSocket extends TimeLimitedDatabaseSocket implements MySqlSessions.GreetingReplay {
    private static final int HEADER_BYTES = 4;
    /** The size limit for a MySQL server's greeting packet. A larger first packet means that the peer is not MySQL. */
    private static final int MAX_GREETING_BYTES = 1024;

    /**
     * The first byte of a MySQL server's greeting: protocol version 10. An error packet begins with {@link #ERROR}
     * instead.
     */
    private static final char PROTOCOL = 10;

    private static final char ERROR = 0xff;
    static final String NO_SERVER = "no MySQL server answers there, but another program";

    private final int maxBytes;
    private boolean hasReadFirstByte;
    private boolean isEncrypted;
    private @Nullable MySqlGreeting greetingForDriver;
    private int header;
    private int headerBytes;
    private int packetBytes;
    private boolean isGreeted;

    /** Creates an unconnected socket for one login to a MySQL server. */
    GuardedSocket(TimeSource moments, Duration limit, int maxBytes) {
        super(moments, limit, maxBytes);
        this.maxBytes = maxBytes;
    }

    @Override
    public void replayGreeting(MySqlGreeting greeting, boolean isEncrypted) {
        this.greetingForDriver = greeting;
        this.isEncrypted = isEncrypted;
    }

    @Override
    public InputStream getInputStream() throws IOException {
        InputStream server = super.getInputStream();
        return greetingForDriver == null ? server : greetingForDriver.prependToStream(server);
    }

    @Override
    protected boolean isPacketTooLarge(byte[] bytes, int offset, int count) throws IOException {
        boolean isTooLarge = false;
        int position = offset;
        while (position < offset + count && !(isEncrypted && isGreeted)) {
            if (isGreeted && packetBytes > 0) {
                isTooLarge |= packetBytes > maxBytes;
                int payloadBytes = Math.min(packetBytes, offset + count - position);
                packetBytes -= payloadBytes;
                position += payloadBytes;
            } else {
                isTooLarge |= exceedsPacketSizeLimit(bytes[position++]);
            }
        }
        return isTooLarge;
    }

    /**
     * Follows a packet header or the greeting one byte at a time, and returns whether the current packet exceeds the size
     * limit. A packet header has three bytes for the payload's length, and one for a sequence number.
     */
    private boolean exceedsPacketSizeLimit(byte next) throws IOException {
        if (packetBytes == 0) {
            header |= headerBytes < HEADER_BYTES - 1 ? (next & 0xff) << (8 * headerBytes) : 0;
            headerBytes++;
            if (headerBytes == HEADER_BYTES) {
                packetBytes = header;
                header = 0;
                headerBytes = 0;
                if (!isGreeted && packetBytes > MAX_GREETING_BYTES) {
                    throw new ConnectException(NO_SERVER);
                }
            }
        } else {
            packetBytes--;
            inspectGreetingByte(next);
        }
        return packetBytes > maxBytes;
    }

    private void inspectGreetingByte(byte next) throws IOException {
        if (!hasReadFirstByte && (next & 0xff) != PROTOCOL && (next & 0xff) != ERROR) {
            throw new ConnectException(NO_SERVER);
        }
        hasReadFirstByte = true;
        isGreeted = packetBytes == 0;
    }
}
