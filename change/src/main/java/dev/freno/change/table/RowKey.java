package dev.freno.change.table;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The key of one row. Each column value is held as text that the database can parse.
 *
 * <p>Immutable.
 */
public record RowKey(List<String> parts) {

    /** Encodes the key as comma-separated, URL-encoded values, such as {@code 42} or {@code 42,a%2Cb}. */
    public String encode() {
        return parts.stream()
                .map(part -> URLEncoder.encode(part, StandardCharsets.UTF_8))
                .collect(Collectors.joining(","));
    }

    public static RowKey decode(String text) {
        return new RowKey(Stream.of(text.split(",", -1))
                .map(part -> URLDecoder.decode(part, StandardCharsets.UTF_8))
                .toList());
    }

    /** Encodes keys in the format of a saved key list: one encoded key per line. */
    public static String encodeOneKeyPerLine(List<RowKey> keys) {
        return keys.stream().map(key -> key.encode() + "\n").collect(Collectors.joining());
    }

    public static List<RowKey> decodeOneKeyPerLine(String text) {
        return text.lines().map(RowKey::decode).toList();
    }
}
