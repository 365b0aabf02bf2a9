package dev.freno.cli.log;

import ch.qos.logback.classic.AsyncAppender;
import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ConfiguratorRank;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.ContextAwareBase;
import ch.qos.logback.core.spi.FilterReply;
import dev.freno.server.group.raft.RatisLogFilter;
import java.io.File;
import java.util.Map;
import org.slf4j.LoggerFactory;

/**
 * Configures Logback in code, because reading logback.xml would load an XML parser and 480 more classes. A file named
 * by {@code -Dlogback.configurationFile} replaces this configuration. Public so that Logback can load it.
 */
@ConfiguratorRank(ConfiguratorRank.CUSTOM_TOP_PRIORITY)
public final class LogConfiguration extends ContextAwareBase implements Configurator {
    private static final String PATTERN = "%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level %logger{0}: %msg%n%ex{short}";
    private static final int QUEUED_LINES = 1024;

    private static final Map<String, Level> LEVELS = Map.of(
            // Ratis, gRPC and Netty log too much at INFO.
            Logger.ROOT_LOGGER_NAME,
            Level.WARN,
            "dev.freno",
            Level.INFO,
            // dnsjava warns about every unusual DNS response. freno logs the result of a lookup itself, once.
            "org.xbill.DNS",
            Level.ERROR,
            // Silence a Netty logger that reports tasks rejected by a stopped event loop, which is normal during
            // shutdown.
            "io.netty.util.concurrent.DefaultPromise.rejectedExecution",
            Level.OFF);

    /** Drops the raft library's expected warnings and errors, unless {@code --debug} is set. */
    private static final class RaftNoiseFilter extends Filter<ILoggingEvent> {
        @Override
        public FilterReply decide(ILoggingEvent event) {
            boolean isError = event.getLevel().isGreaterOrEqual(Level.ERROR);
            return RatisLogFilter.shouldSuppress(event.getLoggerName(), isError, event.getMessage()) && !isDebugging()
                    ? FilterReply.DENY
                    : FilterReply.NEUTRAL;
        }

        private static boolean isDebugging() {
            return LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME) instanceof Logger root && root.isInfoEnabled();
        }
    }

    @Override
    public ExecutionStatus configure(LoggerContext logging) {
        LogSanitizer.install();
        String file = System.getProperty("logback.configurationFile", "");
        if (file.contains("://") || new File(file).isFile()) {
            return ExecutionStatus.INVOKE_NEXT_IF_ANY;
        }
        PatternLayoutEncoder lines = new PatternLayoutEncoder();
        lines.setContext(logging);
        lines.setPattern(PATTERN);
        lines.start();
        ConsoleAppender<ILoggingEvent> console = new ConsoleAppender<>();
        console.setContext(logging);
        console.setTarget("System.err");
        console.setEncoder(lines);
        console.start();

        // Log asynchronously: if standard error blocks, lines are dropped instead of stalling the threads that answer
        // checks.
        AsyncAppender queue = new AsyncAppender();
        queue.setContext(logging);
        queue.setName("log");
        queue.setQueueSize(QUEUED_LINES);
        queue.setDiscardingThreshold(0);
        queue.setNeverBlock(true);
        queue.addFilter(new RaftNoiseFilter());
        queue.addAppender(console);
        queue.start();

        LEVELS.forEach((logger, level) -> logging.getLogger(logger).setLevel(level));
        logging.getLogger(Logger.ROOT_LOGGER_NAME).addAppender(queue);
        return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
    }
}
