package dev.freno.cli.log;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.PatternLayout;
import ch.qos.logback.classic.spi.LoggingEvent;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LogSanitizerTest {
    private static final String HOSTILE = "a\r\n2026-01-02 ERROR forged \u001b[2K\u009b1m\u202e";
    private static final String PLAIN = "a??2026-01-02 ERROR forged ?[2K?1m?";

    private final LoggerContext logging = new LoggerContext();

    private String written(String pattern, String message, IOException failure) {
        LogSanitizer.install();
        PatternLayout layout = new PatternLayout();
        layout.setContext(logging);
        layout.setPattern(pattern);
        layout.start();
        Logger logger = logging.getLogger("test");
        return layout.doLayout(new LoggingEvent("", logger, Level.WARN, message, failure, new Object[] {HOSTILE}));
    }

    /** Any client could write forged lines and escape characters into the log. */
    @ParameterizedTest
    @ValueSource(strings = {"%m", "%msg", "%message"})
    void untrustedTextIsLoggedAsOneLineWithoutControlCharacters(String word) {
        assertThat(written(word + "%nopex%n", "it sent {}", new IOException()))
                .isEqualTo("it sent " + PLAIN + System.lineSeparator());
    }

    /** Regression: the messages of exceptions were logged unsanitized. */
    @ParameterizedTest
    @ValueSource(strings = {"%ex", "%xEx", "%rEx", "%throwable"})
    void untrustedExceptionMessagesCannotAddLogLines(String word) {
        IOException failure = new IOException(HOSTILE, new IllegalStateException(HOSTILE));
        failure.addSuppressed(new IllegalStateException(HOSTILE));
        assertThat(written(word, "", failure).lines())
                .allMatch(line -> line.startsWith("\t") || line.endsWith(": " + PLAIN), "are of the stack")
                .filteredOn(line -> line.endsWith(": " + PLAIN))
                .hasSize(3);
    }

    @Test
    void shortExceptionFormatStartsWithTheSanitizedMessage() {
        assertThat(written("%msg%n%ex{short}", "failed", new IOException(HOSTILE))
                        .lines())
                .startsWith("failed", "java.io.IOException: " + PLAIN);
    }
}
