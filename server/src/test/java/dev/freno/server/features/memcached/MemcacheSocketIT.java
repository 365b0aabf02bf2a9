package dev.freno.server.features.memcached;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.core.store.InstanceKey;
import dev.freno.lab.Eventually;
import dev.freno.lab.Memcached;
import dev.freno.lab.NeedsProgram;
import dev.freno.lab.Program;
import dev.freno.server.features.memcached.MemcacheSocket.MemcacheCommand;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests connections to a real memcached, and to servers that are not memcached. */
@NeedsProgram(Program.MEMCACHED)
@Tag("slow")
class MemcacheSocketIT {
    private static final Duration SOON = Duration.ofSeconds(60);
    private static final String KEY = "freno/mysql/s";
    private static final List<MemcacheCommand> REMOVAL = List.of(new MemcacheCommand(KEY, null));

    private final MemcacheSocket.MemcacheConnector connector = MemcacheSocket::connect;
    private Memcached memcached;
    private InstanceKey server;

    @BeforeEach
    void start() {
        memcached = new Memcached();
        server = InstanceKey.parse(memcached.address(), 0);
    }

    @AfterEach
    void stop() {
        if (memcached != null) {
            memcached.close();
        }
    }

    @Test
    void largeBatchIsFullyAppliedWhenTheCallReturns() throws IOException {
        List<MemcacheCommand> puts = largest("1700000000000:1.000000");
        List<MemcacheCommand> removals = largest(null);
        try (MemcacheSocket connection = connectPatiently()) {
            connection.executeBatch(puts);
            connection.executeBatch(removals);
            for (MemcacheCommand removal : removals) {
                assertThat(memcached.readValue(removal.key())).isEmpty();
            }
            // On a busy machine, the values expire before all of them have been read.
            List<MemcacheCommand> unseen = new ArrayList<>(puts);
            Eventually.eventually("each value has been read", SOON, () -> {
                connection.executeBatch(puts);
                while (!unseen.isEmpty()
                        && memcached.readValue(unseen.getLast().key()).isPresent()) {
                    unseen.removeLast();
                }
                return unseen.isEmpty();
            });
        }
    }

    @Test
    void connectsToMemcachedByHostName() {
        executeUntilInTime(new InstanceKey("localhost", memcached.port()), 0, REMOVAL);
    }

    @Test
    void largestBatchSucceedsWithTheSocketOptionsOfANode() {
        executeUntilInTime(server, 0, largest("1700000000000:1.000000"));
    }

    @Test
    void closedConnectionsLeakNoFileDescriptors() throws IOException {
        connectAndClose(3);
        long files = openFiles();
        connectAndClose(40);
        Eventually.eventually("files beyond " + files, SOON, () -> openFiles() - files, more -> more < 10);
    }

    /** Socket writes have no timeout, so even the largest batch must not block while it is being written. */
    @Test
    void batchToAFrozenServerTimesOut() throws IOException {
        memcached.freezeProcess();
        for (List<MemcacheCommand> batch : List.of(REMOVAL, largest("1700000000000:1.000000"))) {
            try (MemcacheSocket connection = connector.connect(server, 0)) {
                assertThatThrownBy(() -> connection.executeBatch(batch))
                        .isInstanceOf(IOException.class)
                        .hasMessage("no answer within 500 ms");
            }
        }
        memcached.resumeProcess();
    }

    /** Opens a connection without the timeout of 500 ms, which a healthy memcached exceeds on a busy machine. */
    private MemcacheSocket connectPatiently() throws IOException {
        Socket socket = new Socket(server.host(), server.port());
        socket.setTcpNoDelay(true);
        socket.setSoTimeout((int) SOON.toMillis());
        return new MemcacheSocket(socket);
    }

    /**
     * Connects as a node does and executes a batch. Repeats both if memcached exceeds the timeout of 500 ms, but fails
     * the test after an error that comes too early to be that timeout.
     */
    private void executeUntilInTime(InstanceKey address, int attempt, List<MemcacheCommand> batch) {
        List<IOException> earlyErrors = new ArrayList<>();
        Eventually.eventually(SOON, () -> {
            long beganNanos = System.nanoTime();
            try (MemcacheSocket connection = connector.connect(address, attempt)) {
                connection.executeBatch(batch);
            } catch (IOException e) {
                if (System.nanoTime() - beganNanos >= MemcacheSocket.TIMEOUT.toNanos() / 2) {
                    throw e;
                }
                earlyErrors.add(e);
            }
        });
        assertThat(earlyErrors).isEmpty();
    }

    private static List<MemcacheCommand> largest(@Nullable String value) {
        return IntStream.range(0, MemcacheWriter.MAX_BATCH)
                .mapToObj(i -> new MemcacheCommand("k".repeat(240) + i, value))
                .toList();
    }

    private void connectAndClose(int times) {
        for (int i = 0; i < times; i++) {
            executeUntilInTime(server, i, REMOVAL);
        }
    }

    /**
     * A database server sends a greeting. Other servers close the connection, possibly before the connect call returns.
     */
    @Test
    void connectionToAServerThatIsNotMemcachedFails() throws IOException {
        for (String greeting : List.of("5.5.5-10.11\r\n", "VALUE k 0 1\r\nx\r\nEND\r\n", "\r\n\0\0\0", "")) {
            try (ServerSocket stranger = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
                Thread.startVirtualThread(() -> greet(stranger, greeting));
                InstanceKey address = new InstanceKey("127.0.0.1", stranger.getLocalPort());
                assertThatThrownBy(() -> connectAndRemove(address, 0))
                        .as(greeting)
                        .isInstanceOf(IOException.class);
            }
        }
    }

    private void connectAndRemove(InstanceKey address, int attempt) throws IOException {
        try (MemcacheSocket connection = connector.connect(address, attempt)) {
            connection.executeBatch(REMOVAL);
        }
    }

    private static void greet(ServerSocket stranger, String greeting) {
        try {
            while (true) {
                Socket client = stranger.accept();
                client.getOutputStream().write(greeting.getBytes(StandardCharsets.ISO_8859_1));
                if (greeting.isEmpty()) {
                    client.close();
                }
            }
        } catch (IOException endOfTheStranger) {
            return;
        }
    }

    private static long openFiles() throws IOException {
        try (Stream<Path> files = Files.list(Path.of("/proc/self/fd"))) {
            return files.count();
        }
    }
}
