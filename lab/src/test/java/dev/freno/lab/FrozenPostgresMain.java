package dev.freno.lab;

import java.io.IOException;
import java.util.stream.Collectors;

/**
 * The main class of a child JVM that starts a PostgreSQL server, freezes the server, prints the server's process ids,
 * and waits to be killed.
 */
final class FrozenPostgresMain {
    private FrozenPostgresMain() {}

    public static void main(String[] arguments) throws IOException {
        PostgresServer server =
                PostgresCluster.start(TestClusterConfig.ofReplicas(0)).primary();
        server.freezeProcess();
        System.out.println(ProcessHandle.of(server.pid()).stream()
                .flatMap(ProcessHandle::descendants)
                .map(process -> "" + process.pid())
                .collect(Collectors.joining(" ", server.pid() + " ", "")));
        int end = System.in.read();
        System.exit(end);
    }
}
