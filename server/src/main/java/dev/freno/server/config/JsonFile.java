package dev.freno.server.config;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonFactoryBuilder;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import dev.freno.server.config.Problem.Place;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads a file that contains one JSON object. Comments ({@code //} and {@code /*}) and trailing commas are allowed. */
public final class JsonFile {
    static final int MAX_BYTES = 16 << 20;

    /** The maximum length of a JSON string, in characters. */
    public static final int MAX_TEXT = 64 << 10;

    /** The maximum nesting depth of JSON objects and lists. */
    public static final int MAX_DEPTH = 64;

    private static final JsonFactory FACTORY = bounded()
            .enable(JsonReadFeature.ALLOW_JAVA_COMMENTS)
            .enable(JsonReadFeature.ALLOW_TRAILING_COMMA)
            .build();

    /**
     * Returns a builder of JSON parsers that reject strings longer than {@link #MAX_TEXT} and nesting deeper than
     * {@link #MAX_DEPTH}.
     */
    public static JsonFactoryBuilder bounded() {
        return new JsonFactoryBuilder()
                .streamReadConstraints(StreamReadConstraints.builder()
                        .maxNestingDepth(MAX_DEPTH)
                        .maxStringLength(MAX_TEXT)
                        .maxNameLength(1024)
                        .maxNumberLength(400)
                        .build());
    }

    private final JsonParser parser;
    private final Context context;
    private int lastLine;

    private JsonFile(JsonParser parser, Context context) {
        this.parser = parser;
        this.context = context;
    }

    /**
     * Parses a configuration file as one JSON object. Returns null after reporting an error, and also, without an
     * error, if an optional file is missing.
     */
    static @Nullable Json read(Path file, boolean mustExist, Context context) {
        Place place = new Place(file.toString(), 0, "");
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(MAX_BYTES + 1);
            if (bytes.length <= MAX_BYTES) {
                return parse(bytes, place, context);
            }
            context.problem(place, "larger than " + MAX_BYTES + " bytes");
        } catch (NoSuchFileException missing) {
            if (mustExist) {
                context.problem(place, "no such file");
            }
        } catch (IOException failed) {
            context.problem(place, "cannot be read: " + Context.why(failed));
        }
        return null;
    }

    /** Parses the content of a configuration file as one JSON object. Returns null after reporting an error. */
    static @Nullable Json parse(byte[] bytes, Place place, Context context) throws IOException {
        try (JsonParser parser = FACTORY.createParser(bytes)) {
            JsonFile reading = new JsonFile(parser, context);
            Json content = reading.next() == null ? null : reading.parseValue("", place);
            if (content != null && content.isObject() && reading.next() == null) {
                return content;
            }
            context.problem(placeAtLine(place, parser.currentTokenLocation()), "not one JSON object");
        } catch (JacksonException broken) {
            SyntaxError error = SyntaxError.of(bytes, broken, FACTORY);
            String position = error.line() == 0 ? "" : " in line " + error.line() + ", column " + error.column();
            context.problem(
                    new Place(place.source(), error.line(), ""), "not valid JSON" + position + ": " + error.reason());
        }
        return null;
    }

    private static Place placeAtLine(Place place, @Nullable JsonLocation where) {
        return where == null ? place : new Place(place.source(), Math.max(0, where.getLineNr()), "");
    }

    /** Parses the JSON value that begins at the parser's current token. */
    private Json parseValue(String name, Place place) throws IOException {
        JsonToken type = parser.currentToken();
        String literal = type.isScalarValue() ? parser.getText() : "";
        List<Json> parts = new ArrayList<>();
        while (type.isStructStart() && !next().isStructEnd()) {
            Place at = new Place(place.source(), lastLine, "");
            String key = type == JsonToken.START_OBJECT ? parser.currentName() : "";
            if (type == JsonToken.START_OBJECT) {
                next();
            }
            parts.add(parseValue(key, at));
        }
        return new Json(context, name, place, type, literal, parts);
    }

    private JsonToken next() throws IOException {
        JsonToken next = parser.nextToken();
        lastLine = parser.currentTokenLocation().getLineNr();
        return next;
    }
}
