package dev.freno.bench;

import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A minimal HTTP client that keeps one connection to one server, and reconnects after an error. Unlike the JDK's
 * client, this client never resends a request, and applies its timeout to the whole response. Not thread-safe.
 */
public final class SimpleHttpClient implements AutoCloseable {
    private static final Duration SHORT_TIMEOUT = Duration.ofMillis(500);
    private static final int MAX_ANSWER = 16 * 1024 * 1024;
    private static final Pattern STATUS = Pattern.compile("HTTP/1\\.1 ([1-5][0-9]{2})[ \r]");
    private static final Pattern LENGTH =
            Pattern.compile("\r\ncontent-length: ([0-9]{1,8})\r", Pattern.CASE_INSENSITIVE);

    private final InetSocketAddress address;
    private final long limitNanos;
    private @Nullable Socket socket;
    private long sentNanos;
    private boolean hasBody;
    private byte[] buffer = new byte[4096];
    private int filled;
    private int bodyStart;

    /**
     * Creates an HTTP client for one server. The connection is opened by the first request.
     *
     * @param limit the timeout of each request, including the whole response
     */
    public SimpleHttpClient(InetSocketAddress address, Duration limit) {
        this.address = address;
        this.limitNanos = limit.toNanos();
    }

    /** Sends one GET request on a new connection, with a timeout of half a second. */
    public static TimedResponse getOnNewConnection(FrenoNodeProcess node, String path) {
        try (SimpleHttpClient client = new SimpleHttpClient(node.httpAddress(), SHORT_TIMEOUT)) {
            return client.get(path);
        }
    }

    /** Sends a GET request and waits for the whole response. An I/O error is returned as status 0, not thrown. */
    public TimedResponse get(String path) {
        return exchange("GET", path);
    }

    /** Sends a HEAD request and waits for the response. An I/O error is returned as status 0, not thrown. */
    public TimedResponse head(String path) {
        return exchange("HEAD", path);
    }

    private TimedResponse exchange(String method, String path) {
        long begin = System.nanoTime();
        try {
            sendRequest(method, path);
            int status = receiveResponse();
            String body = new String(buffer, bodyStart, filled - bodyStart, StandardCharsets.UTF_8);
            return new TimedResponse(status, body, true, begin, System.nanoTime());
        } catch (IOException e) {
            boolean wasSent = socket != null;
            close();
            return new TimedResponse(0, e.toString(), wasSent, begin, System.nanoTime());
        }
    }

    /** Sends an HTTP request without a body. After an exception, the caller must close this client. */
    void sendRequest(String method, String path) throws IOException {
        sentNanos = System.nanoTime();
        hasBody = !method.equals("HEAD");
        String request = method + " " + path + " HTTP/1.1\r\nHost: localhost\r\n\r\n";
        ensureConnected().getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
    }

    /** Waits for the response to the request that was sent last, and returns the HTTP status. */
    int receiveResponse() throws IOException {
        filled = 0;
        String text;
        int end;
        do {
            readFromSocket();
            text = new String(buffer, 0, filled, StandardCharsets.ISO_8859_1);
            end = text.indexOf("\r\n\r\n");
        } while (end < 0);
        bodyStart = end + 4;
        Matcher status = STATUS.matcher(text);
        if (!status.lookingAt()) {
            throw new IOException(
                    "not an answer of HTTP: " + text.lines().findFirst().orElse(""));
        }
        Matcher length = LENGTH.matcher(text).region(0, end + 2);
        int whole = bodyStart + (hasBody && length.find() ? Integer.parseInt(length.group(1)) : 0);
        while (filled < whole) {
            readFromSocket();
        }
        return Integer.parseInt(status.group(1));
    }

    private void readFromSocket() throws IOException {
        if (filled == MAX_ANSWER) {
            throw new IOException("the answer is too long");
        }
        if (filled == buffer.length) {
            buffer = Arrays.copyOf(buffer, 2 * filled);
        }
        Socket open = ensureConnected();
        open.setSoTimeout(millisLeft());
        int n = open.getInputStream().read(buffer, filled, buffer.length - filled);
        if (n < 0) {
            throw new EOFException("closed by the node");
        }
        filled += n;
    }

    private Socket ensureConnected() throws IOException {
        Socket open = socket;
        if (open == null) {
            open = new Socket();
            try {
                open.setTcpNoDelay(true);
                open.connect(address, millisLeft());
            } catch (IOException e) {
                open.close();
                throw e;
            }
            socket = open;
        }
        return open;
    }

    private int millisLeft() throws SocketTimeoutException {
        long nanos = sentNanos + limitNanos - System.nanoTime();
        if (nanos <= 0) {
            throw new SocketTimeoutException("no answer in time");
        }
        return (int) Math.max(1, nanos / 1_000_000);
    }

    /** Closes the connection. The client stays usable: the next request reconnects. */
    @Override
    public void close() {
        try (Socket _ = socket) {
            socket = null;
        } catch (IOException e) {
            // Ignore a failure to close the HTTP connection, because the next request opens a new one.
        }
    }
}
