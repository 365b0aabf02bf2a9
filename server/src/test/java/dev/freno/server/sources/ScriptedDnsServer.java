package dev.freno.server.sources;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;

/** A fake DNS server on a free loopback port (UDP and TCP) whose responses are computed by the test. */
public final class ScriptedDnsServer implements AutoCloseable {
    private static final int HEADER_BYTES = 12;
    private static final int ATTEMPTS = 20;

    private final List<String> asked = new CopyOnWriteArrayList<>();
    private final InetAddress loopback;
    private final int port;
    private final DatagramSocket udp;
    private final ServerSocket tcp;
    private volatile Script script = question -> List.of();

    /** Computes the DNS messages to send in response to a query. An empty list simulates a timeout. */
    @FunctionalInterface
    public interface Script {
        List<byte[]> answer(DnsQuestion question);
    }

    /**
     * A DNS query that the server has received.
     *
     * @param name the queried name, without a trailing dot
     */
    public record DnsQuestion(int id, String name, int type, boolean overTcp) {
        static DnsQuestion read(byte[] message, boolean overTcp) {
            ByteBuffer in = ByteBuffer.wrap(message);
            int id = in.getShort() & 0xffff;
            in.position(HEADER_BYTES);
            StringBuilder name = new StringBuilder();
            for (int length = in.get(); length > 0; length = in.get()) {
                byte[] label = new byte[length];
                in.get(label);
                name.append(name.isEmpty() ? "" : ".").append(new String(label, StandardCharsets.ISO_8859_1));
            }
            return new DnsQuestion(id, name.toString(), in.getShort(), overTcp);
        }

        /** Encodes this query as the question section of a DNS message. */
        byte[] toQuestionSection() {
            byte[] asked = DnsResponseBuilder.encodeName(name);
            return ByteBuffer.allocate(asked.length + 4)
                    .put(asked)
                    .putShort((short) type)
                    .putShort((short) DnsResponseBuilder.IN)
                    .array();
        }
    }

    public ScriptedDnsServer() {
        this(InetAddress.getLoopbackAddress());
    }

    ScriptedDnsServer(InetAddress loopback) {
        this.loopback = loopback;
        tcp = openTcp();
        port = tcp.getLocalPort();
        udp = openUdp(port);
        Thread.ofPlatform().daemon().name("scripted-dns-udp").start(this::serveUdp);
        Thread.ofPlatform().daemon().name("scripted-dns-tcp").start(this::serveTcp);
    }

    /** Opens a TCP server socket on a port that is also free for UDP. */
    private ServerSocket openTcp() {
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            ServerSocket socket = listen();
            if (isFreeForUdp(socket.getLocalPort())) {
                return socket;
            }
        }
        throw new IllegalStateException("no port is free for UDP and TCP");
    }

    private ServerSocket listen() {
        try {
            return new ServerSocket(0, 50, loopback);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private boolean isFreeForUdp(int port) {
        try {
            openUdp(port).close();
            return true;
        } catch (UncheckedIOException taken) {
            return false;
        }
    }

    private DatagramSocket openUdp(int port) {
        try {
            return new DatagramSocket(new InetSocketAddress(loopback, port));
        } catch (SocketException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Makes the server answer each later query with the one DNS message that the function returns. */
    public void respondWith(Function<DnsQuestion, DnsResponseBuilder> answer) {
        script = question -> List.of(answer.apply(question).toBytes());
    }

    public void setScript(Script script) {
        this.script = script;
    }

    public InetSocketAddress address() {
        return new InetSocketAddress(loopback, port);
    }

    /** Returns a resolver configuration that has this server as its only name server. */
    public ResolverConfig toResolverConfig(String... searchDomains) {
        return new ResolverConfig(List.of(address()), List.of(searchDomains), 5);
    }

    /** Returns the name and record type of each received query, in order. A query over TCP ends with {@code /tcp}. */
    public List<String> receivedQueries() {
        return List.copyOf(asked);
    }

    private List<byte[]> answer(byte[] message, boolean overTcp) {
        DnsQuestion question = DnsQuestion.read(message, overTcp);
        asked.add(question.name() + " " + question.type() + (overTcp ? "/tcp" : ""));
        return script.answer(question);
    }

    private void serveUdp() {
        while (!udp.isClosed()) {
            try {
                DatagramPacket packet = new DatagramPacket(new byte[4096], 4096);
                udp.receive(packet);
                for (byte[] answer : answer(Arrays.copyOf(packet.getData(), packet.getLength()), false)) {
                    udp.send(new DatagramPacket(answer, answer.length, packet.getSocketAddress()));
                }
            } catch (IOException closed) {
                // The loop condition stops this thread if the UDP socket was closed.
            }
        }
    }

    private void serveTcp() {
        while (!tcp.isClosed()) {
            try (Socket client = tcp.accept()) {
                DataInputStream in = new DataInputStream(client.getInputStream());
                DataOutputStream out = new DataOutputStream(client.getOutputStream());
                for (byte[] answer : answer(in.readNBytes(in.readUnsignedShort()), true)) {
                    out.writeShort(answer.length);
                    out.write(answer);
                }
                out.flush();
                // Wait until the client closes the connection.
                in.readAllBytes();
            } catch (IOException closed) {
                // Accept the next client, unless the server socket was closed.
            }
        }
    }

    /** Closes the TCP listener, so that later TCP connections are refused. UDP keeps working. */
    public void closeTcp() {
        try {
            tcp.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        udp.close();
        closeTcp();
    }
}
