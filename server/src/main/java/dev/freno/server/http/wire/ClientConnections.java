package dev.freno.server.http.wire;

import dev.freno.server.counters.HttpMeters;
import io.netty.buffer.ByteBuf;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.NetUtil;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.net.impl.ConnectionBase;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.ToDoubleFunction;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the client connections of one event loop, closes those that are idle for too long, and closes the idlest if
 * there are too many. Confined to that event loop.
 *
 * <p>A periodic sweep counts the idle time since a connection last sent complete request headers, so a client cannot
 * keep a connection open by trickling bytes. A request only resets a counter, and needs no timer.
 */
public final class ClientConnections {
    /**
     * The fraction of connections (1 / this value) that are closed together when the connection limit is exceeded.
     * Closing a batch avoids sorting all connections again for each new one.
     */
    private static final int CLOSE_ONE_IN = 64;
    /**
     * Limits each socket read to 8 KiB, because Netty processes all bytes of a read even if the first of them cause the
     * connection to be closed.
     */
    private static final RecvByteBufAllocator READ_BUFFER_ALLOCATOR = new AdaptiveRecvByteBufAllocator(64, 2048, 8192);

    private final Map<Channel, ClientConnection> clients = new LinkedHashMap<>();
    private final ConnectionLimits limits;
    private final HttpMeters meters;
    private final Consumer<Throwable> onError;
    private int streams;
    private long bufferedBytes;

    /**
     * The connection limits of one event loop.
     *
     * @param sweepsForFirst the number of sweeps without a first request after which a connection is closed
     * @param sweepsForNext the number of sweeps without a further request after which a connection is closed
     * @param connections the maximum number of connections; beyond it, the idlest are closed
     * @param bytes the total size of incomplete requests; beyond it, the connections with the largest are closed
     * @param streams the maximum number of open HTTP/2 requests; beyond it, the connection with the most is closed
     */
    public record ConnectionLimits(int sweepsForFirst, int sweepsForNext, int connections, int bytes, int streams) {}

    /** The state of one client connection. */
    public final class ClientConnection {
        private final Channel channel;
        private int maxIdleSweeps = limits.sweepsForFirst();
        private int idleSweeps;
        private int waitingRequests;
        private int streams;
        /** An estimate of the bytes that are buffered for this connection's incomplete request. */
        private int bufferedBytes;

        private boolean hasNewRequest;
        private @Nullable String address;
        private @Nullable String certificate;

        private ClientConnection(Channel channel) {
            this.channel = channel;
        }

        /** Resets the idle timeout, because the headers of a request have arrived completely. */
        public void recordRequest() {
            idleSweeps = 0;
            maxIdleSweeps = limits.sweepsForNext();
            hasNewRequest = true;
        }

        /** Resets the idle timeout, because the client has read part of a streaming response. */
        public void recordResponseRead() {
            idleSweeps = 0;
        }

        /** Suspends the idle timeout while a request waits for its response, until {@link #resumeIdleTimeout} is called. */
        public void suspendIdleTimeout() {
            waitingRequests++;
        }

        public void resumeIdleTimeout() {
            waitingRequests--;
            idleSweeps = 0;
        }

        /** Returns the connection's idle time as a fraction of its idle timeout. */
        private double elapsedFractionOfIdleTimeout() {
            return (double) idleSweeps / maxIdleSweeps;
        }

        /** Closes the socket without flushing, so that a client that does not read cannot keep it open. */
        public void forceClose() {
            ChannelFuture _ = channel.pipeline().firstContext().close();
        }

        /**
         * Returns the common name in the client's verified TLS certificate, or an empty string if it presented none.
         */
        public String certificateName() {
            if (certificate == null) {
                SslHandler tls = channel.pipeline().get(SslHandler.class);
                certificate = tls == null ? "" : commonName(tls);
            }
            return certificate;
        }

        private static String commonName(SslHandler tls) {
            try {
                return new LdapName(tls.engine().getSession().getPeerPrincipal().getName())
                        .getRdns().reversed().stream() // the most specific name first
                                .filter(part -> part.getType().equalsIgnoreCase("CN"))
                                .map(part -> part.getValue().toString())
                                .findFirst()
                                .orElse("");
            } catch (SSLPeerUnverifiedException | InvalidNameException none) {
                return "";
            }
        }

        /**
         * Returns the remote IP address, with IPv6 in its short form, or {@code unknown} if the connection has none.
         */
        public String remoteAddress() {
            if (address == null) {
                address = channel.remoteAddress() instanceof InetSocketAddress peer && !peer.isUnresolved()
                        ? NetUtil.toAddressString(peer.getAddress())
                        : "unknown";
            }
            return address;
        }

        /** Returns the given {@code X-Forwarded-For} value, or the remote address if that value is missing. */
        public String forwardedForHeaderOrRemoteAddress(@Nullable String forwardedFor) {
            return forwardedFor == null || forwardedFor.isEmpty() ? remoteAddress() : forwardedFor;
        }
    }

    /** Creates the connection tracker of one event loop. {@code onError} is called for each connection that fails. */
    public ClientConnections(ConnectionLimits limits, HttpMeters meters, Consumer<Throwable> onError) {
        this.limits = limits;
        this.meters = meters;
        this.onError = onError;
    }

    /** Returns the tracked state of a client connection, and starts tracking the connection if it is new. */
    public ClientConnection trackConnection(Channel channel) {
        ClientConnection existing = clients.get(channel);
        if (existing != null) {
            return existing;
        }
        ClientConnection client = new ClientConnection(channel);
        clients.put(channel, client);
        channel.config().setRecvByteBufAllocator(READ_BUFFER_ALLOCATOR);
        channel.pipeline().addFirst(new ConnectionMonitor(client));
        meters.connectionOpened();
        ChannelFuture _ = channel.closeFuture().addListener(closed -> {
            clients.remove(channel);
            bufferedBytes -= client.bufferedBytes;
            meters.connectionClosed();
        });
        if (clients.size() > limits.connections()) {
            // Among equally idle connections the oldest are closed first, so that a new one can send its request.
            closeWorstConnectionsByScore(ClientConnection::elapsedFractionOfIdleTimeout);
        }
        return client;
    }

    /** Starts tracking errors and HTTP/2 streams, once the protocol of a connection is known. */
    public void trackErrorsAndHttp2Streams(HttpConnection connection) {
        Channel channel = channelOf(connection);
        ClientConnection client = trackConnection(channel);
        connection.exceptionHandler(failure -> closeAfterError(client, failure));
        Http2ConnectionHandler http2 = channel.pipeline().get(Http2ConnectionHandler.class);
        if (http2 != null) {
            // A connection that was upgraded to HTTP/2 already has its first stream.
            client.streams = http2.connection().numActiveStreams();
            streams += client.streams;
            http2.connection().addListener(new Http2ConnectionAdapter() {
                @Override
                public void onStreamActive(Http2Stream stream) {
                    client.streams++;
                    if (++streams > limits.streams()) {
                        channel.eventLoop().execute(ClientConnections.this::closeConnectionWithMostStreams);
                    }
                }

                @Override
                public void onStreamClosed(Http2Stream stream) {
                    client.streams--;
                    streams--;
                }
            });
        }
    }

    private static Channel channelOf(HttpConnection connection) {
        return ((ConnectionBase) connection).channel();
    }

    /** Reports and closes a connection that had an I/O error or violated the HTTP/2 protocol. */
    private void closeAfterError(ClientConnection client, Throwable failure) {
        if (client.channel.isOpen()) {
            onError.accept(failure);
            client.forceClose();
        }
    }

    /** Resets a connection's idle timeout because a request has arrived, and returns the connection's tracked state. */
    public ClientConnection recordRequest(HttpConnection connection) {
        ClientConnection client = trackConnection(channelOf(connection));
        client.recordRequest();
        return client;
    }

    /** Closes the connections that have exceeded their idle timeout. */
    public void closeIdleConnections() {
        for (ClientConnection client : new ArrayList<>(clients.values())) {
            client.idleSweeps = client.waitingRequests > 0 ? 0 : client.idleSweeps + 1;
            if (client.idleSweeps > client.maxIdleSweeps) {
                forceClose(client);
            }
        }
    }

    private void forceClose(ClientConnection client) {
        meters.countForcedClose();
        client.forceClose();
    }

    private void closeWorstConnectionsByScore(ToDoubleFunction<ClientConnection> score) {
        List<ClientConnection> worst = clients.values().stream()
                .sorted(Comparator.comparingDouble(score).reversed())
                .limit(1 + clients.size() / CLOSE_ONE_IN)
                .toList();
        worst.forEach(this::forceClose);
    }

    private void closeConnectionWithMostStreams() {
        if (streams > limits.streams()) {
            clients.values().stream()
                    .max(Comparator.comparingInt((ClientConnection client) -> client.streams))
                    .ifPresent(this::forceClose);
        }
    }

    /**
     * Counts the buffered bytes of a connection's incomplete request, and handles the connection's errors. Checks that
     * {@code FastCheckHandler} answers do not reach this handler.
     */
    private final class ConnectionMonitor extends ChannelInboundHandlerAdapter {
        private final ClientConnection client;

        ConnectionMonitor(ClientConnection client) {
            this.client = client;
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            int bytes = ((ByteBuf) message).readableBytes();
            ctx.fireChannelRead(message);
            if (client.channel.isOpen()) {
                int before = client.bufferedBytes;
                client.bufferedBytes = client.hasNewRequest ? bytes : before + bytes;
                client.hasNewRequest = false;
                bufferedBytes += client.bufferedBytes - before;
                if (bufferedBytes > limits.bytes()) {
                    closeWorstConnectionsByScore(other -> other.bufferedBytes);
                }
            }
        }

        /**
         * Closes a connection after an error without passing the error on, because Vert.x would log a line for each
         * one.
         */
        @Override
        public void exceptionCaught(ChannelHandlerContext ctx, Throwable failure) {
            closeAfterError(client, failure);
        }
    }
}
