package dev.freno.cli.log;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.AsyncAppender;
import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Appender;
import dev.freno.cli.Freno;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** How much a node logs, by the flags it is started with. */
@Isolated("all tests share the levels")
class LogLevelsTest {
    private static final Logger OURS = LogbackLoggers.of("dev.freno");
    private static final Logger ROOT = LogbackLoggers.of(org.slf4j.Logger.ROOT_LOGGER_NAME);

    @TempDir
    private Path directory;

    private Level ours;
    private Level root;

    @BeforeEach
    void remember() {
        ours = OURS.getLevel();
        root = ROOT.getLevel();
        ROOT.setLevel(Level.WARN); // the commands that other tests run lower the log level
    }

    @AfterEach
    void restore() {
        OURS.setLevel(ours);
        ROOT.setLevel(root);
    }

    /**
     * Runs {@code serve} with a missing configuration file, so that the command ends after it has set the log levels.
     */
    private void serve(String... flags) {
        List<String> arguments = new ArrayList<>(List.of(flags));
        arguments.addAll(
                List.of("--http", "--config", directory.resolve("none.json").toString()));
        assertThat(Freno.commandLine()
                        .setErr(new PrintWriter(new StringWriter()))
                        .execute(arguments.toArray(new String[0])))
                .isEqualTo(1);
    }

    @Test
    void quietVerboseAndDebugFlagsSetTheLogLevel() {
        serve();
        assertThat(OURS.getLevel()).isEqualTo(Level.INFO);
        assertThat(ROOT.getLevel()).isEqualTo(Level.WARN);
        serve("-verbose");
        assertThat(OURS.getLevel()).isEqualTo(Level.INFO);
        serve("-debug");
        assertThat(OURS.getLevel()).isEqualTo(Level.DEBUG);
        assertThat(ROOT.getLevel()).isEqualTo(Level.INFO);
        serve("-debug", "-verbose", "-quiet");
        assertThat(OURS.getLevel()).isEqualTo(Level.ERROR);
        assertThat(ROOT.getLevel()).isEqualTo(Level.ERROR);
    }

    /** Regression: log lines were written synchronously, so checks hung if the reader of the log stopped reading. */
    @Test
    void logAppenderIsAsynchronousAndNeverBlocks() {
        List<Appender<ILoggingEvent>> appenders = new ArrayList<>();
        ROOT.iteratorForAppenders().forEachRemaining(appenders::add);
        assertThat(appenders)
                .singleElement()
                .isInstanceOfSatisfying(
                        AsyncAppender.class,
                        appender -> assertThat(appender.isNeverBlock()).isTrue());
    }
}
