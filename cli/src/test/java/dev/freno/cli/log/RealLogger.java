package dev.freno.cli.log;

import ch.qos.logback.classic.Logger;
import org.slf4j.LoggerFactory;

/** Loggers as Logback has them. */
final class RealLogger {
    private RealLogger() {}

    /** Another test's thread may be setting the logging up just now, which it does under this lock; until then there are others. */
    static Logger of(String name) {
        synchronized (LoggerFactory.class) {
            return (Logger) LoggerFactory.getLogger(name);
        }
    }
}
