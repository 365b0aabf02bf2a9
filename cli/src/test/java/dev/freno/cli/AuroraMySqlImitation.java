package dev.freno.cli;

import dev.freno.lab.DatabaseServer;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Makes a MariaDB server look like an Aurora MySQL instance. Nobody can add a table to {@code information_schema}, so
 * this proxy replaces Aurora's names in each statement with ordinary tables, which the test fills.
 */
final class AuroraMySqlImitation implements AutoCloseable {
    private static final int COM_QUERY = 3;

    private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final DatabaseServer server;

    /** Starts as the instance {@code writer}, with the reader {@code db2}, a deleted reader, and a row from a clone. */
    AuroraMySqlImitation(DatabaseServer server) throws IOException {
        this.server = server;
        server.execute(
                "create database aurora",
                "create table aurora.instance as select 'writer' as id, 0 as is_reader",
                "create table aurora.instances (server_id varchar(100), session_id varchar(100), millis double, age int)",
                "insert into aurora.instances values ('writer', 'MASTER_SESSION_ID', 0, 0), ('db2', 'b3-45', 20, 0),"
                        + " ('deleted', 'c4-56', 900000, 0), ('original', 'MASTER_SESSION_ID', 0, 30000)",
                "create view aurora.replica_host_status as select server_id, session_id,"
                        + " millis as replica_lag_in_milliseconds,"
                        + " utc_timestamp(6) - interval age second as last_update_timestamp from aurora.instances");
        runInBackground(() -> {
            while (true) {
                forward(listener.accept());
            }
        });
    }

    String address() {
        return "127.0.0.1:" + listener.getLocalPort();
    }

    private void forward(Socket client) throws IOException {
        Socket upstream = new Socket(server.host(), server.port());
        client.setTcpNoDelay(true);
        upstream.setTcpNoDelay(true);
        runInBackground(() -> {
            try (client) {
                upstream.getInputStream().transferTo(client.getOutputStream());
            }
        });
        runInBackground(() -> {
            try (upstream) {
                DataInputStream requests = new DataInputStream(client.getInputStream());
                while (true) {
                    forwardPacket(requests, upstream.getOutputStream());
                }
            }
        });
    }

    /** A packet begins with its length in three bytes, least significant first, and its sequence number. */
    private static void forwardPacket(DataInputStream from, OutputStream to) throws IOException {
        int header = Integer.reverseBytes(from.readInt());
        int sequence = header >>> 24;
        byte[] payload = from.readNBytes(header & 0xffffff);
        if (sequence == 0 && payload[0] == COM_QUERY) {
            String sql = new String(payload, 1, payload.length - 1, StandardCharsets.ISO_8859_1);
            payload = ((char) COM_QUERY + replaceAuroraNames(sql)).getBytes(StandardCharsets.ISO_8859_1);
        }
        to.write(ByteBuffer.allocate(4 + payload.length)
                .putInt(Integer.reverseBytes(payload.length | sequence << 24))
                .put(payload)
                .array());
    }

    private static String replaceAuroraNames(String sql) {
        if (sql.startsWith("show global variables") && sql.contains("'aurora_server_id'")) {
            return "select 'aurora_server_id', id from aurora.instance";
        }
        return sql.replace("information_schema.replica_host_status", "aurora.replica_host_status")
                .replace("@@aurora_server_id", "(select id from aurora.instance)")
                .replace("@@innodb_read_only", "(select is_reader from aurora.instance)");
    }

    private interface SocketTask {
        void run() throws IOException;
    }

    private static void runInBackground(SocketTask task) {
        Thread.ofPlatform().daemon().start(() -> {
            try {
                task.run();
            } catch (IOException closed) {
                // A task ends when its socket is closed.
            }
        });
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
