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

/** A client of HTTP/2 (RFC 9113) that writes frames by hand and keeps no rule that it is not told to keep. */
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

    /** Begins, and lets the server send so many bytes of each answer's body. Settings of the server are never acknowledged. */
    RawHttp2Client sendPreface(int window) throws IOException {
        out.write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        byte[] settings = ByteBuffer.allocate(6)
                .putShort((short) INITIAL_WINDOW_SIZE)
                .putInt(window)
                .array();
        return writeFrame(SETTINGS, 0, 0, settings);
    }

    /** A GET, whose request is over with {@link #END_STREAM} only. */
    RawHttp2Client get(int stream, int flags, String path) throws IOException {
        ByteArrayOutputStream block = new ByteArrayOutputStream();
        block.write(0x82); // :method GET
        block.write(0x86); // :scheme http
        writeLiteralHeader(block, 0x04, path); // :path
        writeLiteralHeader(block, 0x01, "freno"); // :authority
        return writeFrame(HEADERS, flags, stream, block.toByteArray());
    }

    /** RFC 7541, 6.2.2: a field that the server does not remember. */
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

    /** Waits until the server has closed the connection; what it sent before is thrown away. */
    boolean isClosedByServer() {
        try {
            while (socket.getInputStream().read(new byte[8192]) >= 0) {
                // Whatever it still says.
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
