package dev.freno.server.stores.mysql;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** Lists the sockets of this machine, as Linux reports them. */
public final class Sockets {
    private Sockets() {}

    private static final String TIME_WAIT = "06";

    /**
     * The states, as in Linux' {@code tcp_states.h}, of the sockets connected or connecting to this port; without those
     * that were closed in good order by both sides.
     */
    public static List<String> tcpStatesToPort(int port) {
        String wanted = String.format(Locale.ROOT, ":%04X", port);
        return Stream.of("tcp", "tcp6")
                .flatMap(table -> readSocketTable(Path.of("/proc/self/net", table)))
                .map(line -> line.strip().split("\\s+", 5))
                .filter(fields -> fields[2].endsWith(wanted) && !fields[3].equals(TIME_WAIT))
                .map(fields -> fields[3])
                .toList();
    }

    /** Returns the number of UDP sockets that are connected to this port. */
    public static long countUdpSocketsToPort(int port) {
        String wanted = String.format(Locale.ROOT, ":%04X", port);
        return Stream.of("udp", "udp6")
                .flatMap(table -> readSocketTable(Path.of("/proc/self/net", table)))
                .filter(line -> line.strip().split("\\s+", 4)[2].endsWith(wanted))
                .count();
    }

    private static Stream<String> readSocketTable(Path table) {
        try {
            return Files.readAllLines(table).stream().skip(1);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
