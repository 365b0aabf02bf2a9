package dev.freno.server.stores.mysql;

import dev.freno.core.store.InstanceKey;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A fake server that implements as much of the MySQL protocol as a probe needs. It announces any version, accepts every
 * login, and answers queries from a script.
 */
public final class ScriptedMySqlServer implements AutoCloseable {
    /** The server's reaction to a query. */
    public sealed interface Answer {
        record Rows(List<String> columns, List<List<@Nullable String>> rows) implements Answer {}

        record Refusal(int code, String state, String message) implements Answer {}

        record HangUp() implements Answer {}

        /** Requests a file from the client's machine, as for LOAD DATA LOCAL INFILE. */
        record AskForFile(String name) implements Answer {}
    }

    static final Answer SYNTAX_ERROR = new Answer.Refusal(1064, "42000", "You have an error in your SQL syntax");

    private static final Answer NO_ROWS = new Answer.Rows(List.of("id"), List.of());
    private static final Answer TOO_MANY_CONNECTIONS = new Answer.Refusal(1040, "08004", "Too many connections");

    // LONG_PASSWORD, CONNECT_WITH_DB, PROTOCOL_41, SECURE_CONNECTION, PLUGIN_AUTH
    private static final int CAPABILITIES = 0x1 | 0x8 | 0x200 | 0x8000 | 0x80000;
    private static final byte[] OK = {0, 0, 0, 2, 0, 0, 0};
    private static final byte[] END_OF_ROWS = {(byte) 0xfe, 0, 0, 2, 0};
    private static final String CLEAR = "mysql_clear_password";
    private static final int COM_QUERY = 3;
    private static final byte TLS_HANDSHAKE = 22;
    private static final int ED25519_SIGNATURE = 64;
    private static final int PARSEC_NONCE = 32;
    private static final int UTF8MB4 = 45;
    private static final int VAR_STRING = 0xfd;

    private final ServerSocket socket;
    private final String version;
    private final InetAddress address;
    private final Function<String, Answer> script;
    private final List<String> queries = new CopyOnWriteArrayList<>();
    private final List<String> leakedSecrets = new CopyOnWriteArrayList<>();
    private final List<Socket> clients = new CopyOnWriteArrayList<>();
    private volatile boolean passwordInClear;
    private volatile @Nullable String method;
    private volatile String defaultPlugin = "mysql_native_password";
    private final AtomicInteger brokenLogins = new AtomicInteger();

    ScriptedMySqlServer(InetAddress address, String version, Function<String, Answer> script) {
        this.address = address;
        this.version = version;
        this.script = script;
        try {
            socket = new ServerSocket(0, 50, address);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        var _ = Thread.startVirtualThread(this::accept);
    }

    public static ScriptedMySqlServer of(String version, Function<String, Answer> script) {
        return new ScriptedMySqlServer(InetAddress.ofLiteral("127.0.0.1"), version, script);
    }

    public static Answer number(String value) {
        return new Answer.Rows(List.of("n"), List.of(List.of(value)));
    }

    public InstanceKey key() {
        return new InstanceKey(address.getHostAddress(), socket.getLocalPort());
    }

    /** Returns a server that rejects every connection with "Too many connections". */
    static ScriptedMySqlServer withTooManyConnections() {
        return of("", sql -> new Answer.HangUp());
    }

    /** Makes the server request the cleartext password in all later logins. */
    public ScriptedMySqlServer requestingCleartextPassword() {
        passwordInClear = true;
        return this;
    }

    /** Makes all later logins use this authentication plugin. Only a login by ed25519 or PARSEC succeeds. */
    public ScriptedMySqlServer withAuthPlugin(String plugin) {
        method = plugin;
        return this;
    }

    /** Makes all later greetings name this plugin, as {@code default_authentication_plugin} does. */
    public ScriptedMySqlServer withDefaultPlugin(String plugin) {
        defaultPlugin = plugin;
        return this;
    }

    /** Returns the number of aborted logins. A real server blocks the client's host after too many. */
    int abortedLoginCount() {
        return brokenLogins.get();
    }

    /** Returns the files and cleartext passwords that clients have sent. */
    public List<String> leakedSecrets() {
        return List.copyOf(leakedSecrets);
    }

    /** Returns the number of connections accepted so far. */
    public int connectionCount() {
        return clients.size();
    }

    /** The queries so far. */
    public List<String> queries() {
        return List.copyOf(queries);
    }

    private void accept() {
        try {
            while (true) {
                Socket client = socket.accept();
                clients.add(client);
                var _ = Thread.startVirtualThread(() -> serve(client));
            }
        } catch (IOException e) {
            // closed
        }
    }

    private void serve(Socket client) {
        try (client) {
            DataInputStream in = new DataInputStream(client.getInputStream());
            OutputStream out = client.getOutputStream();
            if (version.isEmpty()) {
                var _ = answer(out, 0, TOO_MANY_CONNECTIONS);
                return;
            }
            if (passwordInClear) {
                askForPassword(in, out);
                return;
            }
            send(out, 0, greeting());
            readPacket(in);
            if (method != null && !switchAuthPlugin(method, in, out)) {
                return;
            }
            send(out, method == null ? 2 : 4, OK);
            byte[] command = readPacket(in);
            while (command.length > 0 && command[0] == COM_QUERY) {
                String sql = new String(command, 1, command.length - 1, StandardCharsets.UTF_8);
                if (sql.startsWith("SELECT CONNECTION_ID(), ")) {
                    // freno identifies each session as a part of its login.
                    answer(out, 1, NO_ROWS);
                    command = readPacket(in);
                    continue;
                }
                Answer answer = script.apply(sql);
                if (sql.startsWith("set ") && !(answer instanceof Answer.AskForFile)) {
                    // The driver sends SET statements to set up the session.
                    send(out, 1, OK);
                    command = readPacket(in);
                    continue;
                }
                queries.add(sql);
                if (!answer(out, 1, answer)) {
                    return;
                }
                if (answer instanceof Answer.AskForFile) {
                    byte[] file = readPacket(in);
                    if (file.length > 0) {
                        leakedSecrets.add(new String(file, StandardCharsets.UTF_8));
                    }
                    send(out, 3, OK);
                }
                command = readPacket(in);
            }
        } catch (IOException e) {
            // the client has closed the connection
        }
    }

    /** Requests a switch to the plugin, and returns whether the client has signed the challenge. */
    private boolean switchAuthPlugin(String plugin, DataInputStream in, OutputStream out) throws IOException {
        send(
                out,
                2,
                new Packet()
                        .bytes(0xfe)
                        .text(plugin)
                        .bytes(0)
                        .text("1".repeat(32))
                        .toByteArray());
        try {
            if (plugin.equals("parsec")) {
                readPacket(in); // the client requests the salt
                send(out, 4, new Packet().bytes('P', 0).text("s".repeat(18)).toByteArray());
                return readPacket(in).length == PARSEC_NONCE + ED25519_SIGNATURE;
            }
            return readPacket(in).length == ED25519_SIGNATURE;
        } catch (EOFException brokenOff) {
            brokenLogins.incrementAndGet();
            return false;
        }
    }

    /** Requests the password together with the greeting, before TLS can protect the connection. */
    private void askForPassword(DataInputStream in, OutputStream out) throws IOException {
        ByteArrayOutputStream both = new ByteArrayOutputStream();
        send(both, 0, greeting());
        Packet wish = new Packet().bytes(0xfe).text(CLEAR).bytes(0).text("12345678901234567890");
        send(both, 1, wish.bytes(0).toByteArray());
        both.writeTo(out);
        out.flush();
        readPacket(in);
        byte[] received = new byte[64]; // the driver sends the password without a packet header
        int length = in.read(received);
        if (length > 0 && received[0] != TLS_HANDSHAKE) {
            leakedSecrets.add(new String(received, 0, length, StandardCharsets.UTF_8));
        }
    }

    private static boolean answer(OutputStream out, int first, Answer answer) throws IOException {
        return switch (answer) {
            case Answer.HangUp nothing -> false;
            case Answer.AskForFile file -> {
                send(out, 1, new Packet().bytes(0xfb).text(file.name()).toByteArray());
                yield true;
            }
            case Answer.Refusal refusal -> {
                Packet packet = new Packet().bytes(0xff).number(refusal.code(), 2);
                send(
                        out,
                        1,
                        packet.text("#" + refusal.state() + refusal.message()).toByteArray());
                yield true;
            }
            case Answer.Rows table -> {
                int sequence = first;
                for (byte[] packet : packets(table)) {
                    send(out, sequence++, packet);
                }
                yield true;
            }
        };
    }

    private static List<byte[]> packets(Answer.Rows table) {
        List<byte[]> packets = new ArrayList<>();
        packets.add(new byte[] {(byte) table.columns().size()});
        for (String column : table.columns()) {
            Packet packet = new Packet();
            packet.lengthPrefixed("def")
                    .lengthPrefixed("")
                    .lengthPrefixed("")
                    .lengthPrefixed("")
                    .lengthPrefixed(column)
                    .lengthPrefixed(column);
            packet.bytes(0x0c)
                    .number(UTF8MB4, 2)
                    .number(255, 4)
                    .bytes(VAR_STRING)
                    .number(0, 2)
                    .bytes(0, 0, 0);
            packets.add(packet.toByteArray());
        }
        packets.add(END_OF_ROWS);
        for (List<@Nullable String> row : table.rows()) {
            Packet packet = new Packet();
            row.forEach(packet::lengthPrefixedOrNull);
            packets.add(packet.toByteArray());
        }
        packets.add(END_OF_ROWS);
        return packets;
    }

    private byte[] greeting() {
        Packet packet = new Packet()
                .bytes(10)
                .text(version)
                .bytes(0)
                .number(1, 4)
                .text("12345678")
                .bytes(0);
        packet.number(CAPABILITIES & 0xffff, 2).bytes(UTF8MB4).number(2, 2).number(CAPABILITIES >>> 16, 2);
        packet.bytes(21)
                .bytes(0, 0, 0, 0, 0, 0, 0, 0, 0, 0)
                .text("123456789012")
                .bytes(0);
        return packet.text(defaultPlugin).bytes(0).toByteArray();
    }

    private static byte[] readPacket(DataInputStream in) throws IOException {
        int length = in.readUnsignedByte() | in.readUnsignedByte() << 8 | in.readUnsignedByte() << 16;
        var _ = in.readUnsignedByte();
        return in.readNBytes(length);
    }

    private static void send(OutputStream out, int sequence, byte[] payload) throws IOException {
        Packet packet = new Packet().number(payload.length, 3).bytes(sequence);
        packet.writeBytes(payload);
        packet.writeTo(out);
        out.flush();
    }

    @Override
    public void close() {
        try {
            socket.close();
            for (Socket client : clients) {
                client.close();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static final class Packet extends ByteArrayOutputStream {
        Packet bytes(int... bytes) {
            for (int one : bytes) {
                write(one);
            }
            return this;
        }

        Packet number(int number, int length) {
            for (int i = 0; i < length; i++) {
                write(number >>> (8 * i));
            }
            return this;
        }

        Packet text(String text) {
            writeBytes(text.getBytes(StandardCharsets.UTF_8));
            return this;
        }

        Packet lengthPrefixed(String text) {
            return bytes(text.getBytes(StandardCharsets.UTF_8).length).text(text);
        }

        void lengthPrefixedOrNull(@Nullable String text) {
            if (text == null) {
                write(0xfb);
            } else {
                var _ = lengthPrefixed(text);
            }
        }
    }
}
