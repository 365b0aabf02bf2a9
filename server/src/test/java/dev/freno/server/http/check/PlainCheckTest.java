package dev.freno.server.http.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.check.CheckRequest;
import dev.freno.server.http.check.FastCheckHandler.FastPathCheckRequest;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class PlainCheckTest {
    private static final String CHECK = "HEAD /check/app/mysql/main HTTP/1.1\r\nHost: freno\r\n\r\n";

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    private static @Nullable FastPathCheckRequest read(String text) {
        return FastPathCheckRequest.parseRequest(bytes(text), text.length(), null);
    }

    private static FastPathCheckRequest plain(String text) {
        FastPathCheckRequest plain = read(text);
        assertThat(plain).describedAs(text).isNotNull();
        return Objects.requireNonNull(plain);
    }

    @Test
    void fastPathParsesASimpleCheck() {
        FastPathCheckRequest plain = plain(CHECK + "more");

        assertThat(plain.isHead).isTrue();
        assertThat(plain.check).isEqualTo(CheckRequest.forWriteCheck("app", "mysql", "main"));
        assertThat(plain.headers.forwardedFor()).isNull();
        assertThat(plain.bytes.length).isEqualTo(CHECK.length());
    }

    @Test
    void fastPathAcceptsCommonHeadersAndUsesTheFirstForwardedFor() {
        String headers = String.join(
                "\r\n",
                "host:",
                "Connection: Keep-Alive",
                "X-Forwarded-For:  10.0.0.1 ",
                "x-forwarded-for: 10.0.0.2",
                "Accept: */*");
        FastPathCheckRequest plain = plain("GET /check/a/mysql/b HTTP/1.1\r\n" + headers + "\r\n\r\n");

        assertThat(plain.isHead).isFalse();
        assertThat(plain.headers.forwardedFor()).isEqualTo("10.0.0.1");
    }

    @Test
    void cachedRequestMatchesOnlyIdenticalBytes() {
        FastPathCheckRequest plain = plain(CHECK);

        assertThat(plain.isPrefixOfReceivedBytes(bytes(CHECK + CHECK), 2 * CHECK.length()))
                .isTrue();
        assertThat(plain.isPrefixOfReceivedBytes(bytes(CHECK), CHECK.length() - 1))
                .isFalse();
        assertThat(plain.isPrefixOfReceivedBytes(bytes(CHECK.replace("app", "apq")), CHECK.length()))
                .isFalse();
    }

    @Test
    void reusingTheHeadersOfThePreviousRequestGivesTheSameResult() {
        String other = CHECK.replace("HEAD /check/app", "GET /check/another");
        FastPathCheckRequest before = plain(CHECK);
        FastPathCheckRequest after = FastPathCheckRequest.parseRequest(bytes(other), other.length(), before);

        assertThat(after).isNotNull().usingRecursiveComparison().isEqualTo(plain(other));
        assertThat(FastPathCheckRequest.parseRequest(bytes(other), other.length() - 1, before))
                .isNull();
        assertThat(FastPathCheckRequest.parseRequest(bytes(other.replace("1.1", "1.0")), other.length(), before))
                .isNull();
    }

    @Test
    void fastPathDeclinesAnIncompleteRequest() {
        for (int length = 0; length < CHECK.length(); length++) {
            assertThat(FastPathCheckRequest.parseRequest(bytes(CHECK), length, null))
                    .isNull();
        }
    }

    @Test
    void fastPathDeclinesUnusualHeaders() {
        for (String header : List.of(
                "Host: two",
                "Content-Length: 0",
                "TRANSFER-ENCODING: chunked",
                "Expect: 100-continue",
                "Upgrade: h2c",
                "HTTP2-Settings: AAMAAABkAAQAAP__",
                "Connection: close",
                "Connection: keep-alive, Upgrade",
                "X-Freno-Forwarded-By: n",
                "Name : 1",
                " folded",
                "nocolon",
                ": 1",
                "A: \t",
                "A: \u00e9",
                "A: \u007f",
                "A: \n",
                "A\u0000: 1")) {
            assertThat(read(CHECK.replace("\r\n\r\n", "\r\n" + header + "\r\n\r\n")))
                    .describedAs(header)
                    .isNull();
        }
    }

    @Test
    void fastPathDeclinesUnusualRequestLines() {
        for (String line : List.of(
                "HEAD /check/app/mysql/main HTTP/1.0",
                "HEAD /check/app/mysql/main HTTP/2.0",
                "HEAD  /check/app/mysql/main HTTP/1.1",
                "HEAD /check/app/mysql/main  HTTP/1.1",
                "POST /check/app/mysql/main HTTP/1.1",
                "head /check/app/mysql/main HTTP/1.1",
                "HEAD http://freno/check/app/mysql/main HTTP/1.1",
                "HEAD /check/app/mysql/main#x HTTP/1.1",
                "HEAD /check/a\"b/mysql/main HTTP/1.1",
                "HEAD /check/app/mysql HTTP/1.1",
                "HEAD /check/%zz/mysql/main HTTP/1.1",
                "HEAD /check-read/app/mysql/main/nan HTTP/1.1",
                "HEAD /status HTTP/1.1",
                "\r\nHEAD /check/app/mysql/main HTTP/1.1")) {
            assertThat(read(line + "\r\nHost: freno\r\n\r\n")).describedAs(line).isNull();
            assertThat(read(CHECK.replace("Host: freno\r\n", ""))).isNull();
            assertThat(read(CHECK.replace("\r\n", "\n"))).isNull();
        }
    }
}
