package dev.freno.demo;

import dev.freno.bench.workers.RunResult;
import dev.freno.cli.ExtraCommand;
import dev.freno.cli.command.HelpFlag;
import dev.freno.cli.log.LogLevels;
import dev.freno.cli.terminal.Terminal;
import dev.freno.lab.FreePorts;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

@Command(
        name = "demo",
        description = {
            "Show what freno does, in about a minute.",
            "Eight workers write to a real MariaDB primary with a slow replica: without freno, with plain checks, and with turns."
        })
public final class DemoCommand implements ExtraCommand {
    @Option(
            names = "--port",
            description = "HTTP port of freno; a free port is used if it is taken (default:" + " ${DEFAULT-VALUE}).")
    private int port = 9777;

    @Option(names = "--postgresql", description = "Use PostgreSQL instead of MariaDB.")
    private boolean postgresql;

    @Option(names = "--keep", description = "At the end leave everything running, until Ctrl-C.")
    private boolean keep;

    @Option(names = "--plain", description = "Print plain lines, even on a terminal.")
    private boolean plain;

    @Option(names = "--svg", paramLabel = "FILE", description = "Also draw the chart into this file.")
    Optional<Path> svg = Optional.empty();

    @Spec
    CommandSpec spec;

    @Mixin
    HelpFlag help = new HelpFlag();

    @Override
    public Integer call() throws IOException, SQLException, InterruptedException, ExecutionException {
        validateOptions();
        LogLevels.logErrorsOnly();
        try (Terminal terminal = Terminal.forStandardOutput(plain, System.getenv());
                Demo demo = new Demo(terminal, postgresql, choosePort())) {
            Map<DemoStep, RunResult> results = demo.runSteps();
            if (svg.isPresent()) {
                Files.writeString(svg.get(), SvgChart.render(results));
            }
            if (keep) {
                demo.keepRunning();
            } else {
                demo.printNextSteps();
            }
        }
        return 0;
    }

    private void validateOptions() {
        if (port < 0 || port > 65_535) {
            throw new ParameterException(spec.commandLine(), "--port must be between 0 and 65535");
        }
        if (svg.isPresent()
                && (Files.isDirectory(svg.get()) || !Files.isWritable(svg.get().resolveSibling(".")))) {
            throw new ParameterException(
                    spec.commandLine(), "--svg needs a file in a writable directory: " + svg.get());
        }
    }

    private int choosePort() {
        try (ServerSocket socket = new ServerSocket(port)) {
            return socket.getLocalPort();
        } catch (IOException taken) {
            return FreePorts.allocate();
        }
    }
}
