package dev.freno.client;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;

/** The client's HTTP User-Agent header, which contains the versions of the client and of Java. */
final class UserAgent {
    static final String TEXT =
            "freno-client/" + version() + " Java/" + Runtime.version().feature();

    private UserAgent() {}

    private static String version() {
        try (InputStream version = UserAgent.class.getResourceAsStream("version.txt")) {
            return version == null ? "unknown" : new String(version.readAllBytes(), StandardCharsets.UTF_8).strip();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
