package dev.freno.server.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.freno.server.CapturedLog;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.NotSslRecordException;
import java.net.SocketException;
import java.time.Duration;
import java.util.stream.Stream;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

@Isolated("others log broken connections, too")
class HttpFailureLogTest {
    private final ManualMoments moments = new ManualMoments();
    private final HttpFailureLog log = new HttpFailureLog(moments);

    @Test
    void sameKindOfFailureIsLoggedOnceAMinute() {
        assertThat(log.tryAcquireLogPermit("one")).isTrue();
        assertThat(log.tryAcquireLogPermit("one")).isFalse();
        assertThat(log.tryAcquireLogPermit("two")).isTrue();

        moments.advance(Duration.ofSeconds(61));

        assertThat(log.tryAcquireLogPermit("one")).isTrue();
    }

    @Test
    void failureKindsBeyondTheLimitAreNotLogged() {
        for (int i = 0; i < HttpFailureLog.MAX_KINDS; i++) {
            assertThat(log.tryAcquireLogPermit("kind " + i)).isTrue();
        }

        assertThat(log.tryAcquireLogPermit("one more")).isFalse();
    }

    /**
     * Regression: a token followed by a line break appeared in the node's log, and plaintext sent to a TLS port was
     * logged as a hex dump.
     */
    @ParameterizedTest
    @MethodSource("failures")
    void logOfABrokenConnectionDoesNotQuoteClientData(Throwable failure, String why) {
        try (CapturedLog lines = new CapturedLog(HttpFailureLog.class)) {
            log.recordBrokenConnection(failure);
            log.logBrokenConnections();
            assertThat(lines.lines())
                    .containsExactly("INFO 1 connections of clients broke off within 60 s; the last one: " + why);
        }
    }

    static Stream<Arguments> failures() {
        return Stream.of(
                arguments(
                        new IllegalArgumentException("a header value ...: secret"),
                        "the client did not send valid HTTP"),
                arguments(
                        new DecoderException(new IllegalArgumentException("secret")),
                        "the client did not send valid HTTP"),
                arguments(new DecoderException("secret"), "the client did not send valid HTTP"),
                arguments(
                        new DecoderException(new NotSslRecordException("not an SSL/TLS record: 736563726574")),
                        "the client does not use TLS"),
                arguments(new DecoderException(new SSLHandshakeException("bad_certificate")), "bad_certificate"),
                arguments(new SocketException("Connection reset"), "Connection reset"));
    }
}
