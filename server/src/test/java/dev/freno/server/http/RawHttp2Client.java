package dev.freno.server.http;

import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** An HTTP/2 client (RFC 9113) that writes raw frames, so that tests can violate the protocol. */
final class RawHttp2Client implements AutoCloseable {
    static final int END_STREAM = 1;
    static final int END_HEADERS = 4;

    private static final int HEADERS = 1;
    private static final int RST_STREAM = 3;
    private static final int SETTINGS = 4;
    private static final int INITIAL_WINDOW_SIZE = 4;
    private static final int CANCEL = 8;
    private static final int PATIENCE_MILLIS = 60_000;

    private final Socket socket;
    private final OutputStream out;

    RawHttp2Client(int port) throws IOException {
        socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setSoTimeout(PATIENCE_MILLIS);
        out = new BufferedOutputStream(socket.getOutputStream(), 1 << 16);
    }

    /**
     * Sends the HTTP/2 connection preface, with a flow control window that limits how many bytes of each response body
     * the server may send. The server's SETTINGS frames are never acknowledged.
     */
    RawHttp2Client sendPreface(int window) throws IOException {
        out.write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        byte[] settings = ByteBuffer.allocate(6)
                .putShort((short) INITIAL_WINDOW_SIZE)
                .putInt(window)
                .array();
        return writeFrame(SETTINGS, 0, 0, settings);
    }

    /** Sends the headers of a GET request. The request is complete only if the flags include {@link #END_STREAM}. */
    RawHttp2Client get(int stream, int flags, String path) throws IOException {
        ByteArrayOutputStream block = new ByteArrayOutputStream();
        block.write(0x82); // HPACK static table entry for ":method: GET"
        block.write(0x86); // HPACK static table entry for ":scheme: http"
        writeLiteralHeader(block, 0x04, path); // 4 is the HPACK index of the header name ":path"
        writeLiteralHeader(block, 0x01, "freno"); // 1 is the HPACK index of the header name ":authority"
        return writeFrame(HEADERS, flags, stream, block.toByteArray());
    }

    /** Writes an HPACK literal header field without indexing (RFC 7541, section 6.2.2). */
    private static void writeLiteralHeader(ByteArrayOutputStream block, int name, String value) {
        byte[] text = value.getBytes(StandardCharsets.US_ASCII);
        block.write(name);
        block.write(text.length);
        block.writeBytes(text);
    }

    RawHttp2Client cancelStream(int stream) throws IOException {
        return writeFrame(
                RST_STREAM, 0, stream, ByteBuffer.allocate(4).putInt(CANCEL).array());
    }

    RawHttp2Client writeFrame(int type, int flags, int stream, byte[] payload) throws IOException {
        out.write(ByteBuffer.allocate(9)
                .putInt(payload.length << 8 | type)
                .put((byte) flags)
                .putInt(stream)
                .array());
        out.write(payload);
        return this;
    }

    void flush() throws IOException {
        out.flush();
    }

    /** Waits until the server closes the connection, discarding any data received. Returns false on a timeout. */
    boolean isClosedByServer() {
        try {
            while (socket.getInputStream().read(new byte[8192]) >= 0) {
                // Discard whatever the server sends before it closes the connection.
            }
            return true;
        } catch (SocketTimeoutException stillOpen) {
            return false;
        } catch (IOException reset) {
            return true;
        }
    }

    Socket socket() {
        return socket;
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
