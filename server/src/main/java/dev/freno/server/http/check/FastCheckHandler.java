package dev.freno.server.http.check;

import dev.freno.core.check.CheckRequest;
import dev.freno.core.check.Verdict;
import dev.freno.core.time.Moment;
import dev.freno.server.access.AccessControl.Identities;
import dev.freno.server.access.Caller;
import dev.freno.server.config.AccessLevel;
import dev.freno.server.counters.CheckCounters;
import dev.freno.server.http.wire.Clients;
import dev.freno.server.http.wire.Clients.Client;
import dev.freno.server.http.wire.NodeParts;
import dev.freno.server.http.wire.Rejected;
import dev.freno.server.stores.check.Checker;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.VoidChannelPromise;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Stands ahead of Vert.x in a connection: answers plain checks right from the bytes, with the bytes that Vert.x would have sent.
 *
 * <p>It is there from the first byte on, and removes itself once and for good, as soon as the client sends anything but
 * whole plain checks that can be answered on the spot. The invariant: <em>every byte that came in belongs either to a
 * request that was answered here, whole and in order, or to Vert.x, which gets all bytes from the first on that were not
 * answered, unchanged.</em> No request is seen by both, none by neither, and Vert.x writes nothing before all that was
 * answered here is written. So this class need not understand HTTP, but only recognise what it answers: reading less is
 * slower, never wrong.
 *
 * <p>Confined to the event loop of its connection.
 */
public final class FastCheckHandler extends ChannelInboundHandlerAdapter {
    private static final long MILLIS_PER_SECOND = 1000;

    /** An empty line ahead of a request means nothing, but it tells Vert.x that a first HTTP/2 preface is not to come. */
    private static final ByteBuf EMPTY_LINE = Unpooled.unreleasableBuffer(
            Unpooled.wrappedBuffer("\r\n".getBytes(StandardCharsets.US_ASCII)).asReadOnly());

    private final Loop loop;
    private final Client client;
    private final VoidChannelPromise noPromise;
    private boolean answered;
    private boolean unsent;
    private long begunNanos = CheckTimer.NOT_TIMED;

    /** The last check, with what need not be found again while the client asks the same. */
    private @Nullable PlainCheck last;

    private CheckCounters.@Nullable Tally tally;
    private @Nullable Identities permittedBy;
    private long notedSecond = Long.MIN_VALUE;

    /** What the handlers of one event loop share. */
    public static final class Loop {
        private final NodeParts node;
        private final CheckAnswers answers;
        private final Clients clients;
        private final byte[] scratch;
        private final CheckTimer timer;

        /** {@code longest} is the longest request that may be answered, in bytes. */
        public Loop(NodeParts node, CheckAnswers answers, Clients clients, int longest) {
            this.node = node;
            this.answers = answers;
            this.clients = clients;
            this.scratch = new byte[Math.min(PlainCheck.MAX_LENGTH, longest)];
            this.timer = new CheckTimer(node.counters().checkLatency(), node.checker()::now);
        }
    }

    /** To be put ahead of whatever reads HTTP in this connection. */
    public FastCheckHandler(Loop loop, Channel connection) {
        this.loop = loop;
        this.client = loop.clients.accepted(connection);
        this.noPromise = new VoidChannelPromise(connection, false);
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf bytes = (ByteBuf) message;
        begunNanos = loop.timer.begin();
        while (bytes.isReadable()) {
            PlainCheck plain = clientReads(ctx) ? read(bytes) : null;
            ByteBuf answer = plain == null ? null : answer(plain, ctx.alloc());
            if (plain == null || answer == null) {
                leave(ctx, bytes);
                return;
            }
            bytes.skipBytes(plain.bytes.length);
            ChannelFuture _ = ctx.write(answer, noPromise);
            unsent = true;
            answered = true;
        }
        bytes.release();
    }

    /** Whether the client reads its answers. One that does not gets no more of them here. */
    private boolean clientReads(ChannelHandlerContext ctx) {
        if (!ctx.channel().isWritable()) {
            send(ctx);
        }
        return ctx.channel().isWritable();
    }

    private @Nullable PlainCheck read(ByteBuf bytes) {
        byte[] scratch = loop.scratch;
        int length = Math.min(bytes.readableBytes(), scratch.length);
        bytes.getBytes(bytes.readerIndex(), scratch, 0, length);
        if (last == null || !last.begins(scratch, length)) {
            last = PlainCheck.read(scratch, length, last);
            permittedBy = null;
            notedSecond = Long.MIN_VALUE;
        }
        return last;
    }

    /** Null where nobody can answer on the spot. A bug is Vert.x' to report, as it is in any other request. */
    private @Nullable ByteBuf answer(PlainCheck plain, ByteBufAllocator buffers) {
        try {
            return decide(plain, buffers);
        } catch (RuntimeException bug) {
            return null;
        }
    }

    /** The steps of {@link CheckFlow} for a check that waits for nothing; null where that takes more than this node knows right now. */
    private @Nullable ByteBuf decide(PlainCheck plain, ByteBufAllocator buffers) {
        Checker checker = loop.node.checker();
        CheckRequest check = checker.resolved(plain.check);
        if (checker.needsNewReadings(check) || !isPermitted(plain)) {
            return null;
        }
        Moment now = checker.now();
        Verdict verdict = checker.check(check, now);
        if (verdict instanceof Verdict.NoLeader) {
            return null;
        }
        // What a client that asks on costs but once a second. The stores may be other ones by then.
        long second = now.epochMillis() / MILLIS_PER_SECOND;
        if (tally == null || second != notedSecond) {
            notedSecond = second;
            tally = loop.node.counters().checks().tally(check);
            if (!plain.isHead) {
                checker.loadAsked(check, now);
            }
            if (!check.app().isEmpty()) {
                loop.node.counters().recentApps().saw(check.app(), client.origin(plain.headers.forwardedFor()), now);
            }
        }
        tally.add(verdict);
        loop.node.counters().http().answered(VerdictText.status(verdict).code());
        client.asked();
        return loop.answers.of(
                verdict, checker.retryAfter(check, verdict, now), plain.isHead ? null : check, now, buffers);
    }

    /** Who may ask is found out once, until other settings say who may. */
    private boolean isPermitted(PlainCheck plain) {
        Identities now = loop.node.access().identities();
        if (permittedBy != now) {
            String login = loop.node.access().relevant(plain.headers.authorization());
            Caller caller = login == null
                    ? now.certified(client::certificateName)
                    : loop.node.access().known(login);
            boolean permitted = caller != null && caller.may(AccessLevel.ASK) && caller.speaksFor(plain.check.app());
            permittedBy = permitted ? now : null;
            return permitted;
        }
        return true;
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        send(ctx);
        ctx.fireChannelReadComplete();
    }

    /** One system call for all that was asked in one. */
    private void send(ChannelHandlerContext ctx) {
        if (unsent) {
            unsent = false;
            ctx.flush();
            loop.timer.end(begunNanos);
            begunNanos = CheckTimer.NOT_TIMED;
        }
    }

    private void leave(ChannelHandlerContext ctx, ByteBuf rest) {
        send(ctx);
        loop.timer.cancel(begunNanos);
        ctx.pipeline().remove(this);
        if (answered) {
            ctx.fireChannelRead(EMPTY_LINE.duplicate());
        }
        ctx.fireChannelRead(rest);
    }

    /**
     * A check as most clients ask it: a whole request of HTTP/1.1 with GET or HEAD and nothing in it that could mean more
     * than the question. The same bytes are the same check, so that a client which asks on is understood by comparing.
     *
     * <p>Reading is strict: whatever is unusual, were it correct, is not plain, and left to Vert.x.
     *
     * <p>Immutable.
     */
    static final class PlainCheck {
        /** The longest request that is plain, in bytes. */
        static final int MAX_LENGTH = 2048;

        private static final String HEAD = "HEAD ";
        private static final String GET = "GET ";
        private static final String LINE_END = "\r\n";
        private static final Pattern TARGET = Pattern.compile("[\\w.~:/?@!$&'()*+,;=%-]+");
        private static final Pattern HEADER = Pattern.compile("([\\w!#$%&'*+.^`|~-]+):([ -~]*)");

        final byte[] bytes;
        final boolean isHead;

        /** What is asked. */
        final CheckRequest check;

        final Headers headers;

        /** What follows the target, up to the empty line. A client that asks something else often sends the same again. */
        record Headers(
                String text,
                @Nullable String forwardedFor,
                @Nullable String authorization) {
            /** Null where it is not plain, or its end is missing. */
            static @Nullable Headers read(String request, int from) {
                int end = request.indexOf(LINE_END + LINE_END, from);
                String[] lines =
                        end < 0 ? new String[0] : request.substring(from, end).split(LINE_END, -1);
                if (end < 0 || !lines[0].equals(" HTTP/1.1")) {
                    return null;
                }
                int hosts = 0;
                String forwardedFor = null;
                String authorization = null;
                for (int i = 1; i < lines.length; i++) {
                    Matcher header = HEADER.matcher(lines[i]);
                    if (!header.matches()) {
                        return null;
                    }
                    String name = header.group(1).toLowerCase(Locale.ROOT);
                    String value = header.group(2).strip();
                    boolean plain =
                            switch (name) {
                                case "host" -> ++hosts == 1;
                                case "connection" -> value.equalsIgnoreCase("keep-alive");
                                case "authorization" -> authorization == null;
                                // A body, or another protocol.
                                case "content-length",
                                        "transfer-encoding",
                                        "trailer",
                                        "te",
                                        "expect",
                                        "upgrade",
                                        "http2-settings" -> false;
                                default -> !name.startsWith("x-freno-");
                            };
                    if (!plain) {
                        return null;
                    }
                    authorization = name.equals("authorization") ? value : authorization;
                    forwardedFor = name.equals("x-forwarded-for") && forwardedFor == null ? value : forwardedFor;
                }
                return hosts == 1
                        ? new Headers(request.substring(from, end + 2 * LINE_END.length()), forwardedFor, authorization)
                        : null;
            }
        }

        private PlainCheck(byte[] bytes, boolean isHead, CheckRequest check, Headers headers) {
            this.bytes = bytes;
            this.isHead = isHead;
            this.check = check;
            this.headers = headers;
        }

        /**
         * The plain check that these bytes begin with, null where they begin with anything else, or with a part of one.
         *
         * @param before the last one that the client has sent
         */
        static @Nullable PlainCheck read(byte[] from, int length, @Nullable PlainCheck before) {
            String request = new String(from, 0, length, StandardCharsets.ISO_8859_1);
            boolean head = request.startsWith(HEAD);
            int begin = (head ? HEAD : GET).length();
            int end = request.indexOf(' ', begin);
            if (end < 0 || !(head || request.startsWith(GET))) {
                return null;
            }
            String target = request.substring(begin, end);
            Headers headers = before != null && request.startsWith(before.headers.text(), end)
                    ? before.headers
                    : Headers.read(request, end);
            if (headers == null || !TARGET.matcher(target).matches()) {
                return null;
            }
            try {
                CheckRequest check = CheckTarget.parse(target);
                return check == null || CheckTarget.wantsMore(target)
                        ? null
                        : new PlainCheck(
                                Arrays.copyOf(from, end + headers.text().length()), head, check, headers);
            } catch (Rejected wrong) {
                return null;
            }
        }

        /** Whether these bytes begin with this very request. */
        boolean begins(byte[] from, int length) {
            return length >= bytes.length && Arrays.equals(from, 0, bytes.length, bytes, 0, bytes.length);
        }
    }
}
