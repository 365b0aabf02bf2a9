package dev.freno.server.sources;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;
import org.apache.ratis.thirdparty.com.google.protobuf.UnknownFieldSet;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCalls;
import org.jspecify.annotations.Nullable;

/**
 * A fake Vitess vtctld that serves the gRPC call {@code GetTablets} with responses that the test supplies. It uses the
 * same gRPC library as freno's client.
 */
public final class FakeVtctld implements AutoCloseable {
    private final List<String> asked = new CopyOnWriteArrayList<>();
    private volatile Function<byte[], byte @Nullable []> handler = request -> encodeTabletsResponse();
    private final Server server;
    private final int port;

    /** Writes the fields of a protobuf message. */
    @FunctionalInterface
    interface ProtobufFieldWriter {
        void write(CodedOutputStream out) throws IOException;
    }

    static byte[] encodeMessage(ProtobufFieldWriter fields) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        try {
            fields.write(out);
            out.flush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    /** Encodes a {@code topodata.Tablet} protobuf message, including some fields that freno does not read. */
    public static byte[] encodeTablet(String cell, String shard, int type, String host, int port) {
        return encodeMessage(out -> {
            out.writeByteArray(1, encodeMessage(alias -> {
                alias.writeString(1, cell);
                alias.writeUInt32(2, 101);
            }));
            out.writeString(2, "tablet.example");
            out.writeString(5, "commerce");
            out.writeString(6, shard);
            out.writeByteArray(7, encodeMessage(range -> range.writeByteArray(2, new byte[] {-128})));
            out.writeEnum(8, type);
            out.writeString(12, host);
            out.writeInt32(13, port);
            out.writeUInt32(16, 255);
        });
    }

    /** Encodes a {@code vtctldata.GetTabletsResponse} protobuf message that lists the given tablets. */
    public static byte[] encodeTabletsResponse(byte[]... tablets) {
        return encodeMessage(out -> {
            for (byte[] tablet : tablets) {
                out.writeByteArray(1, tablet);
            }
        });
    }

    /** Starts the gRPC server on a free loopback port. It returns an empty tablet list until a handler is set. */
    public FakeVtctld() {
        ServerServiceDefinition service = ServerServiceDefinition.builder("vtctlservice.Vtctld")
                .addMethod(VtctldGrpcClient.GET_TABLETS, ServerCalls.asyncUnaryCall((request, response) -> {
                    asked.add(HexFormat.of().formatHex(request.toByteArray()));
                    try {
                        byte[] answer = handler.apply(request.toByteArray());
                        if (answer != null) {
                            response.onNext(UnknownFieldSet.parseFrom(answer));
                            response.onCompleted();
                        }
                    } catch (RuntimeException | InvalidProtocolBufferException refused) {
                        response.onError(refused);
                    }
                }))
                .build();
        try {
            server = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                    .addService(service)
                    .build()
                    .start();
            port = server.getPort();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Sets the function that computes the response to each gRPC request. If the function returns null, the call hangs.
     * If the function throws an exception, the call fails.
     */
    public void setHandler(Function<byte[], byte @Nullable []> latest) {
        handler = latest;
    }

    public String address() {
        return "127.0.0.1:" + port;
    }

    /** Returns the gRPC requests received so far, each as a hexadecimal string. */
    List<String> receivedRequests() {
        return List.copyOf(asked);
    }

    @Override
    public void close() {
        server.shutdownNow();
    }
}
