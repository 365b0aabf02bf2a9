package dev.freno.lab;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Allocates free TCP ports for test servers. The ports are below the ephemeral range, so that no outgoing connection
 * takes a port while its server is down. Each JVM reserves blocks of ports, and hands out each port once, so parallel
 * JVMs never get the same port. Another program may still take a port before it is bound. Thread-safe.
 */
public final class FreePorts {
    private static final int LOWEST = 10_000;
    private static final int EPHEMERAL_DEFAULT = 32_768;
    private static final int LEAST_PORTS = 2_000;
    private static final int BLOCK_SIZE = 250;
    private static final int HIGHEST = firstEphemeralPort(Path.of("/proc/sys/net/ipv4/ip_local_port_range"));

    /** The sockets that reserve this JVM's blocks, and are never closed. */
    private static final List<DatagramSocket> RESERVATIONS = new ArrayList<>();

    private static final List<Integer> UNUSED = new ArrayList<>();

    private FreePorts() {}

    /**
     * Returns a TCP port on which nothing is listening at the time of the call.
     *
     * @throws IllegalStateException if all blocks are reserved
     */
    public static synchronized int allocate() {
        while (true) {
            if (UNUSED.isEmpty()) {
                int first = reserveAnyBlock();
                UNUSED.addAll(shuffle(IntStream.range(first + 1, first + BLOCK_SIZE)));
            }
            int port = UNUSED.removeLast();
            if (isFree(port)) {
                return port;
            }
        }
    }

    /** Returns the first port of a newly reserved block. */
    private static int reserveAnyBlock() {
        for (int block : shuffle(IntStream.range(LOWEST / BLOCK_SIZE, HIGHEST / BLOCK_SIZE))) {
            if (tryReserveBlockOf(block * BLOCK_SIZE)) {
                return block * BLOCK_SIZE;
            }
        }
        throw new IllegalStateException("no free port between " + LOWEST + " and " + HIGHEST);
    }

    /** Reserves a block by binding the block's first port for UDP. The kernel releases that port when the JVM ends. */
    static synchronized boolean tryReserveBlockOf(int port) {
        try {
            RESERVATIONS.add(new DatagramSocket(port - port % BLOCK_SIZE, InetAddress.getLoopbackAddress()));
            return true;
        } catch (IOException reserved) {
            return false;
        }
    }

    private static List<Integer> shuffle(IntStream numbers) {
        List<Integer> shuffled = new ArrayList<>(numbers.boxed().toList());
        Collections.shuffle(shuffled);
        return shuffled;
    }

    /** Reads the first port of the kernel's ephemeral range, or returns 32768 if the value is unreadable or too low. */
    static int firstEphemeralPort(Path file) {
        try {
            int first = Integer.parseInt(Files.readString(file).strip().split("\\s+", 2)[0]);
            return first > LOWEST + LEAST_PORTS ? first : EPHEMERAL_DEFAULT;
        } catch (IOException | NumberFormatException e) {
            return EPHEMERAL_DEFAULT;
        }
    }

    private static boolean isFree(int port) {
        return canBind(new InetSocketAddress(port))
                && canBind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
    }

    /**
     * Binds without listening. A listener would briefly block the port for the thread that has been given it, also after
     * being closed, if a process that is just starting has inherited the listener.
     */
    private static boolean canBind(InetSocketAddress address) {
        try (Socket socket = new Socket()) {
            socket.setReuseAddress(true);
            socket.bind(address);
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}
