package dev.freno.server.config;

import com.fasterxml.jackson.core.JsonToken;
import dev.freno.server.config.ConfigProblem.ConfigLocation;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A JSON value of the configuration, with its file, line and key path. A failed conversion throws an
 * {@link IllegalArgumentException}, which {@link #convertOrReport} reports as a problem. Immutable.
 *
 * @param name the key, if this value is a member of an object; otherwise empty
 * @param type the first token of the value
 * @param literal the value as written, without the quotes of a string; may be a password
 * @param children the members of an object, or the items of a list
 */
record ConfigValue(
        ConfigReadContext context,
        String name,
        ConfigLocation place,
        JsonToken type,
        String literal,
        List<ConfigValue> children) {
    private static final Pattern INTEGER = Pattern.compile("-?\\d+");
    private static final Pattern NUMBER =
            Pattern.compile("-?(\\d{1,30}(\\.\\d{1,30})?|\\.\\d{1,30})([eE][-+]?\\d{1,3})?");
    private static final Pattern DURATION = Pattern.compile("(?i)(\\d{1,12}|\\d{0,12}\\.\\d{1,9}) ?(ms|s|sec|m|min|h)");

    /** Rounds down, so that {@code "10m"} is converted to hours and back to exactly ten minutes. */
    private static final MathContext UNIT_CONVERSION = new MathContext(15, RoundingMode.DOWN);

    /** Matches {@code $NAME} without braces, which users expect to be expanded as in a shell, but which is not. */
    private static final Pattern SHELL_VARIABLE = Pattern.compile("\\$[A-Z][A-Z0-9]*(_[A-Z0-9]+)+");

    /** Wraps a string, integer, boolean or list of strings that comes from a flag instead of a file. */
    static ConfigValue of(ConfigReadContext context, ConfigLocation place, Object value) {
        List<ConfigValue> children = value instanceof List<?> list
                ? list.stream().map(item -> of(context, place, item)).toList()
                : List.of();
        JsonToken type =
                switch (value) {
                    case List<?> _ -> JsonToken.START_ARRAY;
                    case Integer _ -> JsonToken.VALUE_NUMBER_INT;
                    case Boolean flag -> flag ? JsonToken.VALUE_TRUE : JsonToken.VALUE_FALSE;
                    default -> JsonToken.VALUE_STRING;
                };
        return new ConfigValue(context, "", place, type, value.toString(), children);
    }

    /** Returns a copy of this value with another key path, keeping its file and line. */
    ConfigValue withKeyPath(ConfigLocation other) {
        return new ConfigValue(
                context, name, new ConfigLocation(place.source(), place.line(), other.path()), type, literal, children);
    }

    /** Returns a JSON object that has this value as its only member. */
    ConfigValue wrapInObject(String key) {
        ConfigValue member = new ConfigValue(context, key, place, type, literal, children);
        return new ConfigValue(context, name, place, JsonToken.START_OBJECT, "", List.of(member));
    }

    /** Returns a copy of this JSON object with its members replaced by the given ones. */
    ConfigValue withMembers(List<ConfigValue> members) {
        return new ConfigValue(context, name, place, type, literal, members);
    }

    boolean isObject() {
        return type == JsonToken.START_OBJECT;
    }

    boolean isList() {
        return type == JsonToken.START_ARRAY;
    }

    boolean isText() {
        return type == JsonToken.VALUE_STRING;
    }

    boolean isNull() {
        return type == JsonToken.VALUE_NULL;
    }

    /** Names the JSON type, for error messages that must not show the value itself. */
    private String typeName() {
        return switch (type) {
            case START_OBJECT -> "an object";
            case START_ARRAY -> "a list";
            case VALUE_STRING -> "a string";
            case VALUE_TRUE, VALUE_FALSE -> "a boolean";
            case VALUE_NULL -> "null";
            default -> "a number";
        };
    }

    /** Returns true for an empty string or list, 0, false, null, and an object that contains only such values. */
    boolean isEmpty() {
        return switch (type) {
            case START_OBJECT -> children.stream().allMatch(ConfigValue::isEmpty);
            case START_ARRAY -> children.isEmpty();
            case VALUE_STRING -> literal.isEmpty();
            case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> Double.parseDouble(literal) == 0;
            default -> type != JsonToken.VALUE_TRUE;
        };
    }

    IllegalArgumentException typeMismatch(String expected) {
        String shown = !isText()
                ? type.isScalarValue() ? literal : typeName()
                // Do not quote a URL in the error message, because it may contain a password.
                : literal.contains("://") ? "a URL" : "\"" + literal + "\"";
        // The error message omits the environment variable's value, because a mistyped name could select a password.
        String remark = hasVariable() && !expected.contains("list") && !expected.contains("object")
                ? ", whose variable contains something else"
                : "";
        return new IllegalArgumentException("expected " + expected + ", found " + shown + remark);
    }

    /**
     * Converts this configuration value with the given function. If the function throws
     * {@link IllegalArgumentException}, reports a configuration error and returns null.
     */
    <T> @Nullable T convertOrReport(Function<ConfigValue, @Nullable T> reader) {
        try {
            return reader.apply(this);
        } catch (IllegalArgumentException refused) {
            context.reportError(place, String.valueOf(refused.getMessage()));
            return null;
        }
    }

    /** Returns the string with environment variables expanded and surrounding whitespace removed. */
    String asString() {
        return asString("a string");
    }

    /** Returns the string. For a value of another type, the error names what is {@code expected}. */
    String asString(String expected) {
        if (!isText()) {
            throw typeMismatch(expected);
        }
        return context.expandVariables(literal, place).strip();
    }

    Secret asSecret() {
        if (!isText()) {
            throw new IllegalArgumentException("expected a string, found " + typeName());
        }
        String revealed = context.expandVariables(literal, place);
        if (SHELL_VARIABLE.matcher(literal).matches()) {
            context.reportWarning(place, "is used as it is written. To read it from a variable, write braces: ${NAME}");
        }
        if (!literal.isEmpty() && literal.equals(revealed)) {
            context.warnIfSecretIsWorldReadable(place.source());
        }
        return new Secret(revealed);
    }

    /** Reads an integer from the configuration. The integer can also be in quotes, or come from an environment variable. */
    int asInt(int min, int max) {
        String digits = isText() ? extractNumber(null, "an integer") : literal;
        if (isText() ? !INTEGER.matcher(digits).matches() : type != JsonToken.VALUE_NUMBER_INT) {
            throw typeMismatch("an integer");
        }
        return (int) parseWithin(digits, min, max);
    }

    /** Reads a number of the given unit, or a duration such as {@code "1.5s"}. The bounds are in that unit. */
    Duration asDuration(int min, int max, ChronoUnit unit) {
        String expected = "a number, or a duration such as \"1.5s\"";
        if (!type.isNumeric() && !isText()) {
            throw typeMismatch(expected);
        }
        String digits = isText() ? extractNumber(unit, expected) : literal;
        return DurationText.toDuration(BigDecimal.valueOf(parseWithin(digits, min, max)), unit);
    }

    private static double parseWithin(String digits, int min, int max) {
        double number = Double.parseDouble(digits);
        if (number < min || number > max) {
            throw new IllegalArgumentException(digits + " is not within " + min + " to " + max);
        }
        return number;
    }

    /**
     * Reads a number from the configuration, which can also come from an environment variable. A duration such as
     * {@code "500ms"} is converted to seconds.
     */
    double asNumber(double min) {
        if (!type.isNumeric() && !isText()) {
            throw typeMismatch("a number");
        }
        String digits = isText() ? extractNumber(ChronoUnit.SECONDS, "a number") : literal;
        double value = Double.parseDouble(digits);
        if (!Double.isFinite(value)) {
            throw new IllegalArgumentException(digits + " is not a finite number");
        }
        if (value < min) {
            throw new IllegalArgumentException(digits + " is less than " + (long) min);
        }
        return value + 0.0; // Adding 0.0 turns -0.0 into 0.0.
    }

    /** Returns whether this configuration value is a string with a unit of time, such as {@code "1s"}. */
    boolean isDuration() {
        String text = isText() ? context.expandVariablesIfSet(literal) : null;
        return text != null && DURATION.matcher(text.strip()).matches();
    }

    /**
     * Extracts a number from a configuration string: a duration such as {@code "2s"}, converted to the given unit, or
     * a plain number, which may come from an environment variable. Throws {@link IllegalArgumentException} for any other string.
     */
    private String extractNumber(@Nullable ChronoUnit unit, String expected) {
        String text = asString();
        Matcher duration = DURATION.matcher(text);
        if (unit != null && duration.matches()) {
            ChronoUnit writtenUnit =
                    switch (duration.group(2).toLowerCase(Locale.ROOT)) {
                        case "ms" -> ChronoUnit.MILLIS;
                        case "s", "sec" -> ChronoUnit.SECONDS;
                        case "m", "min" -> ChronoUnit.MINUTES;
                        default -> ChronoUnit.HOURS;
                    };
            return new BigDecimal(duration.group(1))
                    .multiply(BigDecimal.valueOf(writtenUnit.getDuration().toMillis()))
                    .divide(BigDecimal.valueOf(unit.getDuration().toMillis()), UNIT_CONVERSION)
                    .stripTrailingZeros()
                    .toPlainString();
        }
        if (!NUMBER.matcher(text).matches()) {
            throw typeMismatch(expected);
        }
        return text;
    }

    private boolean hasVariable() {
        return isText() && literal.contains("${");
    }

    /** Reads a boolean from the configuration. The boolean can also come from an environment variable. */
    boolean asBoolean() {
        String word = hasVariable() ? asString().toLowerCase(Locale.ROOT) : type.isBoolean() ? literal : "";
        if (!word.equals("true") && !word.equals("false")) {
            throw typeMismatch("true or false");
        }
        return word.equals("true");
    }

    /** Returns the items of a JSON list, each with its index in its key path. */
    List<ConfigValue> items() {
        if (!isList()) {
            throw typeMismatch("a list of strings");
        }
        return IntStream.range(0, children.size())
                .mapToObj(i -> children.get(i).withKeyPath(new ConfigLocation("", 0, place.path() + "[" + i + "]")))
                .toList();
    }

    /** Parses each string of a JSON list. An item that the parser rejects is reported and omitted. */
    <T> List<T> items(Function<String, T> parser) {
        return items().stream()
                .map(item -> item.<T>convertOrReport(text -> parser.apply(text.asString())))
                .filter(Objects::nonNull)
                .toList();
    }

    /** Returns the members of a JSON object, each with its own key path. */
    List<ConfigValue> members() {
        if (!isObject()) {
            throw typeMismatch("an object");
        }
        return children.stream()
                .map(part -> part.withKeyPath(place.withChildKey(part.name)))
                .toList();
    }

    /** Describes this configuration entry without its value, which may be a password. */
    @Override
    public String toString() {
        return place + ": " + typeName();
    }
}
