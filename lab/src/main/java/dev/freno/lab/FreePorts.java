package dev.freno.lab;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Allocates free TCP ports for test servers. The ports are below the ephemeral range, so that no outgoing connection
 * takes a port while its server is down. Each port is handed out once per JVM. Another process may still take a port
 * before it is bound, so callers should retry with a new port. Thread-safe.
 */
public final class FreePorts {
    private static final int LOWEST = 10_000;
    private static final int EPHEMERAL_DEFAULT = 32_768;
    private static final int ATTEMPTS = 1_000;
    private static final int HIGHEST = firstEphemeralPort(Path.of("/proc/sys/net/ipv4/ip_local_port_range"));

    /**
     * The range of test ports is split into this many parts, so that test JVMs that run in parallel never pick the same
     * port. The build gives each JVM a number, from 1, that selects its part.
     */
    private static final int PARTS = 9;

    private static final int JVM_NUMBER = Integer.getInteger("freno.lab.process", 0);
    private static final int WIDTH = JVM_NUMBER == 0 ? HIGHEST - LOWEST : (HIGHEST - LOWEST) / PARTS;
    private static final int FIRST = LOWEST + JVM_NUMBER % PARTS * WIDTH;

    private static final Set<Integer> ALLOCATED = ConcurrentHashMap.newKeySet();

    private FreePorts() {}

    /**
     * Returns a TCP port on which nothing is listening at the time of the call.
     *
     * @throws IllegalStateException if no free port is found in 1,000 attempts
     */
    public static int allocate() {
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            int port = ThreadLocalRandom.current().nextInt(FIRST, FIRST + WIDTH);
            if (isFree(port) && ALLOCATED.add(port)) {
                return port;
            }
        }
        throw new IllegalStateException("no free port between " + FIRST + " and " + (FIRST + WIDTH));
    }

    /** Reads the first port of the kernel's ephemeral range, or returns 32768 if the value is unreadable or too low. */
    static int firstEphemeralPort(Path file) {
        try {
            int first = Integer.parseInt(Files.readString(file).strip().split("\\s+", 2)[0]);
            return first > LOWEST + 2 * ATTEMPTS ? first : EPHEMERAL_DEFAULT;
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
