package dev.freno.demo;

import dev.freno.cli.ExtraCommand;
import dev.freno.cli.command.HelpFlag;
import dev.freno.cli.log.LogLevels;
import dev.freno.cli.terminal.Terminal;
import java.io.IOException;
import java.sql.SQLException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "demo",
        description = {
            "Show what freno does, in about a minute.",
            "A bulk job writes into a real MariaDB primary with two replicas while one of them is slow: first without",
            "asking, then asking freno before each chunk."
        })
public final class DemoCommand implements ExtraCommand {
    @Option(
            names = "--port",
            description = "HTTP port of freno; a free port is used if it is taken (default:" + " ${DEFAULT-VALUE}).")
    private int port = 9777;

    @Option(
            names = "--postgresql",
            description = "Use PostgreSQL: a standby is slow, and a replication slot's consumer stops.")
    private boolean postgresql;

    @Option(names = "--keep", description = "At the end leave everything running, until Ctrl-C.")
    private boolean keep;

    @Option(names = "--plain", description = "Print plain lines, even on a terminal.")
    private boolean plain;

    @Mixin
    HelpFlag help = new HelpFlag();

    @Override
    public Integer call() throws IOException, SQLException, InterruptedException {
        LogLevels.logErrorsOnly();
        try (Terminal terminal = Terminal.forStandardOutput(plain, System.getenv())) {
            new Demo(terminal).run(postgresql, port, keep);
        }
        return 0;
    }
}
