package dev.freno.client.change.sql;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A row's primary key, each part as a text that the database understands.
 *
 * <p>Immutable.
 */
public record Key(List<String> parts) {

    /** For example {@code 42} or {@code 42,a%2Cb}. */
    public String encoded() {
        return parts.stream()
                .map(part -> URLEncoder.encode(part, StandardCharsets.UTF_8))
                .collect(Collectors.joining(","));
    }

    public static Key decoded(String text) {
        return new Key(Stream.of(text.split(",", -1))
                .map(part -> URLDecoder.decode(part, StandardCharsets.UTF_8))
                .toList());
    }

    /** The format of a key list: each key is encoded, and followed by a line feed. */
    public static String encodedLines(List<Key> keys) {
        return keys.stream().map(key -> key.encoded() + "\n").collect(Collectors.joining());
    }

    public static List<Key> decodedLines(String text) {
        return text.lines().map(Key::decoded).toList();
    }

    /** For messages, such as {@code 42, a,b}. */
    @Override
    public String toString() {
        return String.join(", ", parts);
    }
}
