package dev.freno.cli.log;

import ch.qos.logback.classic.Logger;
import org.slf4j.LoggerFactory;

/** Gives tests access to Logback's own logger objects, instead of the SLF4J interface. */
final class LogbackLoggers {
    private LogbackLoggers() {}

    /**
     * Returns the Logback logger with this name. SLF4J returns substitute loggers while another thread initializes the
     * logging, so this method takes the lock that the initialization holds.
     */
    static Logger of(String name) {
        synchronized (LoggerFactory.class) {
            return (Logger) LoggerFactory.getLogger(name);
        }
    }
}
