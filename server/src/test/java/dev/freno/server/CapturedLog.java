package dev.freno.server;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Captures the log messages of one class at level INFO and above, and keeps them out of the normal log. */
public final class CapturedLog extends AppenderBase<ILoggingEvent> implements AutoCloseable {
    private final List<String> lines = new CopyOnWriteArrayList<>();
    private final Logger logger;
    private final @Nullable Level level;

    public CapturedLog(Class<?> source) {
        this(source.getName());
    }

    /** Captures a logger by its name, for a class that is not visible to the test. */
    public CapturedLog(String source) {
        // Another test's thread may be initializing SLF4J right now, which holds this lock.
        synchronized (LoggerFactory.class) {
            logger = (Logger) LoggerFactory.getLogger(source);
        }
        setContext(logger.getLoggerContext());
        start();
        level = logger.getLevel();
        logger.setLevel(Level.INFO);
        logger.setAdditive(false);
        logger.addAppender(this);
    }

    public List<String> lines() {
        return List.copyOf(lines);
    }

    @Override
    protected void append(ILoggingEvent event) {
        lines.add(event.getLevel() + " " + event.getFormattedMessage());
    }

    @Override
    public void close() {
        logger.detachAppender(this);
        logger.setAdditive(true);
        logger.setLevel(level);
        stop();
    }
}
