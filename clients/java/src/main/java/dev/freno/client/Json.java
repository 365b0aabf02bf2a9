package dev.freno.client;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A strict, minimal JSON parser for freno's responses. The text must be exactly one complete value. Objects become
 * maps, arrays become lists, numbers become doubles, and null values are dropped.
 */
final class Json {
    private static final int MAX_DEPTH = 16;
    private static final String ESCAPES = "\"\\/bfnrt";
    private static final String ESCAPED = "\"\\/\b\f\n\r\t";
    private static final int HEX_DIGITS = 4;

    private final String text;
    private int position;
    private int depth;

    private Json(String text) {
        this.text = text;
    }

    /**
     * Parses text that consists of one JSON object.
     *
     * @throws IllegalArgumentException if the text is anything else
     */
    static Map<String, Object> parseObject(String text) {
        Json json = new Json(text);
        Object value = json.readValue();
        json.skipBlanks();
        if (json.position < text.length() || !(value instanceof Map<?, ?>)) {
            throw json.syntaxError();
        }
        @SuppressWarnings("unchecked") // The cast is safe, because this parser creates only maps with string keys.
        Map<String, Object> object = (Map<String, Object>) value;
        return object;
    }

    private @Nullable Object readValue() {
        skipBlanks();
        if (++depth > MAX_DEPTH || position == text.length()) {
            throw syntaxError();
        }
        Object value =
                switch (text.charAt(position)) {
                    case '{' -> readObject();
                    case '[' -> readArray();
                    case '"' -> readString();
                    case 't' -> readLiteral("true", true);
                    case 'f' -> readLiteral("false", false);
                    case 'n' -> readLiteral("null", null);
                    default -> readNumber();
                };
        depth--;
        return value;
    }

    private Map<String, Object> readObject() {
        Map<String, Object> members = new LinkedHashMap<>();
        position++;
        if (!skipCharIfNext('}')) {
            do {
                skipBlanks();
                String key = readString();
                expectChar(':');
                Object value = readValue();
                if (value != null) {
                    members.put(key, value);
                }
            } while (skipCharIfNext(','));
            expectChar('}');
        }
        return members;
    }

    private List<Object> readArray() {
        List<Object> elements = new ArrayList<>();
        position++;
        if (!skipCharIfNext(']')) {
            do {
                Object value = readValue();
                if (value != null) {
                    elements.add(value);
                }
            } while (skipCharIfNext(','));
            expectChar(']');
        }
        return elements;
    }

    private String readString() {
        if (nextChar() != '"') {
            throw syntaxError();
        }
        StringBuilder string = new StringBuilder();
        for (char c = nextChar(); c != '"'; c = nextChar()) {
            string.append(c == '\\' ? readEscape() : c);
        }
        return string.toString();
    }

    private char readEscape() {
        char c = nextChar();
        if (c == 'u' && position + HEX_DIGITS <= text.length()) {
            position += HEX_DIGITS;
            return (char) Integer.parseInt(text, position - HEX_DIGITS, position, 16);
        }
        int escape = ESCAPES.indexOf(c);
        if (escape < 0) {
            throw syntaxError();
        }
        return ESCAPED.charAt(escape);
    }

    private @Nullable Object readLiteral(String word, @Nullable Object meaning) {
        if (!text.startsWith(word, position)) {
            throw syntaxError();
        }
        position += word.length();
        return meaning;
    }

    private Double readNumber() {
        int from = position;
        while (position < text.length() && "+-.eE0123456789".indexOf(text.charAt(position)) >= 0) {
            position++;
        }
        return Double.valueOf(text.substring(from, position));
    }

    private char nextChar() {
        if (position == text.length()) {
            throw syntaxError();
        }
        return text.charAt(position++);
    }

    private void expectChar(char expected) {
        if (!skipCharIfNext(expected)) {
            throw syntaxError();
        }
    }

    private boolean skipCharIfNext(char wanted) {
        skipBlanks();
        boolean found = position < text.length() && text.charAt(position) == wanted;
        position += found ? 1 : 0;
        return found;
    }

    private void skipBlanks() {
        while (position < text.length() && " \t\r\n".indexOf(text.charAt(position)) >= 0) {
            position++;
        }
    }

    private IllegalArgumentException syntaxError() {
        return new IllegalArgumentException("no JSON at character " + position);
    }
}
