package dev.freno.server.net;

import dev.freno.core.time.Moments;
import java.io.FilterInputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.SocketAddress;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A socket towards a database that bounds each answer: in time as a whole, which a driver's own timeout between two reads does
 * not, and in size.
 */
public class BoundedSocket extends DatabaseSocket {
    /**
     * Asked whenever a login has had no answer for the limit: whether to wait as long again. Without it, the login is over then.
     *
     * <p>A server that is frozen still takes connections. Each that is given up counts as a connection error when the server wakes up, and after
     * a hundred of these MySQL bars the machine.
     */
    public static final ScopedValue<BooleanSupplier> PATIENCE = ScopedValue.newInstance();

    private static final long NANOS_PER_MILLI = 1_000_000;

    /** More than any login needs: else a server could ask for yet another method for ever. */
    private static final int MAX_LOGIN_LIMITS = 5;

    private final Moments moments;
    private final Duration limit;
    private final int maxBytes;
    private long loginEndNanos;
    private long endNanos;
    private long answerBytes;
    private boolean isLoggedIn;
    /** Where this one has a place, while it logs in. */
    private final AtomicReference<@Nullable LoginQueue> queue = new AtomicReference<>();

    /**
     * Not connected yet.
     *
     * @param limit for each answer
     * @param maxBytes the largest one
     */
    public BoundedSocket(Moments moments, Duration limit, int maxBytes) {
        this.moments = moments;
        this.limit = limit;
        this.maxBytes = maxBytes;
        beginLogin();
    }

    /**
     * How long a server may work on a statement whose answer has this limit. It ends the statement itself then, and the connection is not lost with
     * the answer.
     */
    public static long statementMillis(Duration limit) {
        return Math.max(1, limit.toMillis() * 9 / 10);
    }

    private void beginLogin() {
        loginEndNanos = moments.now().nanos() + MAX_LOGIN_LIMITS * limit.toNanos();
        beginAnswer();
    }

    private void beginAnswer() {
        endNanos = Math.min(moments.now().nanos() + limit.toNanos(), loginEndNanos);
        answerBytes = 0;
    }

    /** Where there is a {@link LoginQueue}, it waits there, too. */
    @Override
    public void connect(SocketAddress server, int millis) throws IOException {
        super.connect(server, millis);
        if (LoginQueue.CURRENT.isBound()) {
            LoginQueue.CURRENT.get().enter();
            queue.set(LoginQueue.CURRENT.get());
        }
        beginLogin();
    }

    /** The login has come to its end: from now on each answer is bounded for itself. */
    public void loggedIn() {
        loginEndNanos = Long.MAX_VALUE;
        isLoggedIn = true;
        leaveQueue(false);
    }

    long nowNanos() {
        return moments.now().nanos();
    }

    private void leaveQueue(boolean isLate) {
        LoginQueue left = queue.getAndSet(null);
        if (left != null) {
            left.leave(isLate);
        }
    }

    @Override
    public void close() throws IOException {
        leaveQueue(false);
        super.close();
    }

    /** The driver's own, which starts anew with each byte, has no effect. */
    @Override
    public void setSoTimeout(int millis) {}

    @Override
    public OutputStream getOutputStream() throws IOException {
        return new FilterOutputStream(super.getOutputStream()) {
            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                beginAnswer();
                out.write(bytes, offset, length);
            }
        };
    }

    @Override
    public InputStream getInputStream() throws IOException {
        return new FilterInputStream(super.getInputStream()) {
            private final byte[] one = new byte[1];

            @Override
            public int read() throws IOException {
                return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
            }

            private int readInTime(byte[] bytes, int offset, int length) throws IOException {
                while (true) {
                    // After a pause of this process the answer may be there: it is looked for before time is up.
                    long leftMillis = (endNanos - moments.now().nanos()) / NANOS_PER_MILLI;
                    BoundedSocket.super.setSoTimeout(Math.clamp(leftMillis, 1, Integer.MAX_VALUE));
                    try {
                        return in.read(bytes, offset, length);
                    } catch (SocketTimeoutException late) {
                        leaveQueue(true);
                        if (isLoggedIn || !PATIENCE.isBound() || !PATIENCE.get().getAsBoolean()) {
                            throw new SocketTimeoutException("no answer within " + limit.toMillis() + " ms");
                        }
                        beginLogin();
                    }
                }
            }

            @Override
            public int read(byte[] bytes, int offset, int length) throws IOException {
                int count = readInTime(bytes, offset, length);
                answerBytes += Math.max(0, count);
                if (answerBytes > maxBytes || isTooLarge(bytes, offset, count)) {
                    throw new IOException("the answer is larger than " + maxBytes + " bytes");
                }
                return count;
            }
        };
    }

    /**
     * Looks at what has just come: a driver would make room for what an answer says that it will have.
     *
     * @param count negative for the end
     */
    protected boolean isTooLarge(byte[] bytes, int offset, int count) throws IOException {
        return false;
    }
}
