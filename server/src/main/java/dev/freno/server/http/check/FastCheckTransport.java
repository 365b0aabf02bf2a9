package dev.freno.server.http.check;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoop;
import io.vertx.core.Vertx;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.net.NetServerOptions;
import io.vertx.core.spi.transport.Transport;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A Vert.x transport that intercepts each HTTP connection before Vert.x sets it up, so that the connection is counted
 * from the start and can get a {@link FastCheckHandler}. Everything else is delegated to the native or NIO transport.
 *
 * <p>Thread-safe. There is one instance for each Vert.x instance.
 */
public final class FastCheckTransport implements io.vertx.core.transport.Transport, InvocationHandler {
    private final io.vertx.core.transport.Transport delegate;
    private final Map<PortAndEventLoop, Consumer<Channel>> servers = new ConcurrentHashMap<>();

    /**
     * A port and an event loop that accepts connections on it. Vert.x distributes a port's connections among the loops.
     */
    private record PortAndEventLoop(int port, EventLoop loop) {}

    private FastCheckTransport(io.vertx.core.transport.Transport delegate) {
        this.delegate = delegate;
    }

    /** Wraps the native transport of this machine if it is available, and otherwise NIO. */
    public static FastCheckTransport wrapNativeOrNioTransport() {
        io.vertx.core.transport.Transport transport = io.vertx.core.transport.Transport.nativeTransport();
        return new FastCheckTransport(transport != null && transport.available() ? transport : NIO);
    }

    /** Returns the transport that a Vert.x instance was created with, or null if it uses another kind of transport. */
    public static @Nullable FastCheckTransport of(Vertx vertx) {
        Transport used = ((VertxInternal) vertx).transport();
        return Proxy.isProxyClass(used.getClass())
                        && Proxy.getInvocationHandler(used) instanceof FastCheckTransport transport
                ? transport
                : null;
    }

    /**
     * Registers a callback for each connection that this event loop accepts on this port. The callback runs on the
     * loop.
     *
     * @param port the port as it was given to Vert.x, which may be negative
     */
    public void registerAcceptListener(int port, EventLoop loop, Consumer<Channel> server) {
        servers.put(new PortAndEventLoop(port, loop), server);
    }

    @Override
    public String name() {
        return delegate.name();
    }

    @Override
    public boolean available() {
        return delegate.available();
    }

    @Override
    public @Nullable Throwable unavailabilityCause() {
        return delegate.unavailabilityCause();
    }

    @Override
    public Transport implementation() {
        return (Transport) Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {Transport.class}, this);
    }

    /**
     * Delegates a method call to the wrapped Vert.x transport. If the call configures a server socket, an
     * {@link AcceptHandler} is added to that server.
     */
    @Override
    public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] arguments) throws Throwable {
        try {
            Object result = method.invoke(delegate.implementation(), arguments);
            if (arguments != null
                    && arguments[0] instanceof NetServerOptions options
                    && arguments[arguments.length - 1] instanceof ServerBootstrap server) {
                server.handler(new AcceptHandler(options.getPort()));
            }
            return result;
        } catch (InvocationTargetException e) {
            throw e.getTargetException();
        }
    }

    /** Intercepts each connection that a server accepts, before Vert.x sees the connection. */
    private final class AcceptHandler extends ChannelInboundHandlerAdapter {
        private final int port;

        AcceptHandler(int port) {
            this.port = port;
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object accepted) {
            if (accepted instanceof Channel connection) {
                connection.pipeline().addFirst(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel registered) {
                        Consumer<Channel> server = servers.get(new PortAndEventLoop(port, registered.eventLoop()));
                        if (server != null) {
                            server.accept(registered);
                        }
                    }
                });
            }
            ctx.fireChannelRead(accepted);
        }
    }
}
