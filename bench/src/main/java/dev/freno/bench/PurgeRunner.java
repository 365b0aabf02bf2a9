package dev.freno.bench;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Collections;
import java.util.List;
import picocli.CommandLine.Option;

/** Starts the servers of a purge benchmark one after the other, and measures each size of the table on each server. */
final class PurgeRunner {
    @Option(
            names = "--server",
            paramLabel = "NAME",
            split = ",",
            defaultValue = "mariadb,postgresql",
            description = "On which servers: mariadb, postgresql, mysql, or postgresql-standby, which has a healthy"
                    + " streaming standby (default: ${DEFAULT-VALUE}).")
    List<String> servers = List.of();

    @Option(
            names = "--mysql",
            paramLabel = "DIRECTORY",
            description = "Where MySQL is, such as an unpacked archive (default: ${DEFAULT-VALUE}).")
    Path mySql = Path.of("/");

    interface Workload {
        void measure(PurgeBenchServer server, int rows) throws IOException, SQLException, InterruptedException;
    }

    void run(List<Integer> sizes, Workload workload) throws IOException, SQLException, InterruptedException {
        for (String name : servers) {
            try (PurgeBenchServer server = PurgeBenchServer.start(name, mySql, Collections.max(sizes))) {
                for (int rows : sizes) {
                    workload.measure(server, rows);
                }
            }
        }
    }
}
