package dev.freno.server.net;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Field;
import java.net.Socket;
import org.mariadb.jdbc.client.impl.StandardClient;
import org.mariadb.jdbc.client.socket.Reader;
import org.mariadb.jdbc.client.socket.Writer;

/**
 * Replaces the stream buffers of MariaDB's driver with smaller ones, because a node keeps thousands of connections. The
 * driver reserves 16 kB for input, and with TLS another 16 kB for output. It has no option for these sizes, so this class
 * sets its private fields. {@code MySqlConnectorTest} fails if another version of the driver lacks them.
 *
 * <p>The two packet buffers of 8 kB must stay: the driver has that size as a constant, and would replace a smaller output
 * buffer with one of 16 MB.
 */
final class MySqlDriverBuffers {
    static final class SmallInputBuffer extends BufferedInputStream {
        /** Holds a replica's status with its column definitions, so that one system call reads the whole response. */
        private static final int BYTES = 4096;

        SmallInputBuffer(InputStream server) {
            super(server, BYTES);
        }
    }

    private MySqlDriverBuffers() {}

    /** Shrinks the buffers of a client that has logged in, and that no other thread uses yet. */
    static void shrink(StandardClient client) throws IOException {
        if (client.getContext().getConf().useCompression()) {
            return; // the streams then also hold the state of the compression
        }
        try {
            Socket socket = (Socket) findField(StandardClient.class, "socket").get(client);
            Object reader = findField(StandardClient.class, "reader").get(client);
            Object writer = findField(StandardClient.class, "writer").get(client);
            // The writer sends whole packets, and needs no further buffer.
            findField(Writer.class, "out").set(writer, socket.getOutputStream());
            Field input = findField(Reader.class, "inputStream");
            // A server that ends the session right after the login may have sent its error already.
            if (((InputStream) input.get(reader)).available() == 0) {
                input.set(reader, new SmallInputBuffer(socket.getInputStream()));
            }
        } catch (ReflectiveOperationException otherDriver) {
            // The connection works with the driver's buffers, too.
        }
    }

    private static Field findField(Class<?> type, String name) throws NoSuchFieldException {
        Field field = type.getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }
}
