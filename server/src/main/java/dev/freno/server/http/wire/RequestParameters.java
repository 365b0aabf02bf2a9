package dev.freno.server.http.wire;

import dev.freno.core.rules.AppName;
import dev.freno.core.rules.Exemption;
import dev.freno.core.rules.Pause;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.rules.SkippedHost;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.config.DurationText;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Parses request parameters strictly. An invalid value is rejected with a message that quotes it. */
public final class RequestParameters {
    /** The longest TTL of a rule: ten years. */
    static final long MAX_TTL_MINUTES = 10L * 365 * 24 * 60;

    private static final long MILLIS_PER_MINUTE = 60_000;
    private static final Duration LONGEST_TIME_AGO = Duration.ofDays(999_999_999);
    private static final Duration DEFAULT_RANGE = Duration.ofHours(1);

    /** Matches a decimal number, but not {@code inf}, {@code nan}, hexadecimal notation or blanks. */
    private static final Pattern NUMBER = Pattern.compile("[+-]?([0-9]+\\.?[0-9]*|\\.[0-9]+)([eE][+-]?[0-9]+)?");

    private static final Pattern WHOLE_NUMBER = Pattern.compile("\\+?[0-9]{1,18}");

    private static final Pattern MILLIS = Pattern.compile("[0-9]{1,15}");

    /** A non-empty time range, in milliseconds since 1970. */
    public record TimeRange(long fromMillis, long toMillis) {}

    private RequestParameters() {}

    /** Parses the threshold in the path of {@code /check-read}: a finite number, 0 or more. */
    public static double parseThreshold(String text) throws RequestRejectedException {
        return parseNumber(text, Double.MAX_VALUE, "a threshold: a finite number of 0 or more");
    }

    /** Parses the fraction of checks that a throttle refuses, from 0 to 1. */
    public static double parseRatio(String text) throws RequestRejectedException {
        return parseNumber(text, 1, "a ratio: a number from 0 to 1");
    }

    private static double parseNumber(String text, double max, String description) throws RequestRejectedException {
        double number = NUMBER.matcher(text).matches() ? Double.parseDouble(text) : Double.NaN;
        if (!(number >= 0 && number <= max)) {
            throw RequestRejectedException.badRequest(
                    RequestRejectedException.quoteAndTruncate(text) + " is not " + description);
        }
        return number + 0.0; // adding 0.0 turns -0.0 into 0.0
    }

    /** Parses the TTL of a rule, such as a throttle, in minutes. 0 means that the rule never expires. */
    public static Duration parseTtlMinutes(String text) throws RequestRejectedException {
        return parseMinutesWithin(
                text,
                Duration.ZERO,
                MAX_TTL_MINUTES,
                "a TTL: minutes from 0 (permanent) to " + MAX_TTL_MINUTES + " (10 years)");
    }

    /** Parses for how many minutes an app is exempt from throttling. An exemption cannot be permanent. */
    public static Duration parseExemptionMinutes(String text) throws RequestRejectedException {
        return parseMinutesWithin(
                text,
                Duration.ofMinutes(1),
                Exemption.MAX_MINUTES,
                "a time for an exemption: minutes from 1 to " + Exemption.MAX_MINUTES
                        + " (a day); renew the exemption if you need longer");
    }

    /** Parses the number of minutes that a report looks back, 0 or more, and rounds it up. */
    public static long parseMinutes(String text) throws RequestRejectedException {
        return Math.ceilDiv(
                parseMinutesWithin(text, Duration.ZERO, Long.MAX_VALUE, "a number of minutes: 0 or more")
                        .toMillis(),
                MILLIS_PER_MINUTE);
    }

    private static Duration parseMinutesWithin(String text, Duration min, long maxMinutes, String description)
            throws RequestRejectedException {
        return DurationText.parse(text.replaceFirst("^\\+", "") + "m")
                .filter(time ->
                        time.compareTo(min) >= 0 && Math.ceilDiv(time.toMillis(), MILLIS_PER_MINUTE) <= maxMinutes)
                .orElseThrow(() -> RequestRejectedException.badRequest(
                        RequestRejectedException.quoteAndTruncate(text) + " is not " + description));
    }

    /**
     * Parses a requested number of items, from 1 to {@code max}.
     *
     * @param text the parameter; null or empty selects {@code defaultValue}
     * @param description a description of the number for the error message
     */
    public static int parseCount(@Nullable String text, int defaultValue, int max, String description)
            throws RequestRejectedException {
        return text == null || text.isEmpty()
                ? defaultValue
                : (int) parseWholeNumber(text, 1, max, description + ": a whole number from 1 to " + max);
    }

    private static long parseWholeNumber(String text, long min, long max, String description)
            throws RequestRejectedException {
        long number = WHOLE_NUMBER.matcher(text).matches() ? Long.parseLong(text) : -1;
        if (number < min || number > max) {
            throw RequestRejectedException.badRequest(
                    RequestRejectedException.quoteAndTruncate(text) + " is not " + description);
        }
        return number;
    }

    /**
     * Parses the time zone in which a response shows times.
     *
     * @param text the parameter; null or empty means UTC
     */
    public static ZoneId parseTimeZone(@Nullable String text) throws RequestRejectedException {
        try {
            return ZoneId.of(text == null || text.isEmpty() ? "UTC" : text);
        } catch (DateTimeException none) {
            throw RequestRejectedException.badRequest(RequestRejectedException.quoteAndTruncate(String.valueOf(text))
                    + " is not a time zone, such as Europe/Berlin");
        }
    }

    /** Parses a check's {@code wait} parameter: a number of seconds, or a number with a unit, such as {@code 500ms}. */
    public static Duration parseWaitTime(String text, Duration longest) throws RequestRejectedException {
        Duration wait = DurationText.parse(text)
                .or(() -> DurationText.parse(text + "s"))
                .orElseThrow(() -> RequestRejectedException.badRequest(RequestRejectedException.quoteAndTruncate(text)
                        + " is not a time to wait: seconds, or such as 500ms, 1.5s or 1m"));
        if (wait.compareTo(longest) > 0) {
            throw RequestRejectedException.badRequest(RequestRejectedException.quoteAndTruncate(text)
                    + " is too long a wait: " + longest.toSeconds() + "s at most");
        }
        return wait;
    }

    /**
     * Parses the parameters {@code from} and {@code to}. Each is an RFC 3339 time with or without seconds, milliseconds
     * since 1970, or a relative time such as {@code -90s}, {@code -30m}, {@code -2h} or {@code -1d}.
     *
     * @param from the start; null or empty means an hour before the end
     * @param to the end; null or empty means now
     */
    public static TimeRange parseTimeRange(@Nullable String from, @Nullable String to, long nowMillis)
            throws RequestRejectedException {
        long end = to == null || to.isEmpty() ? nowMillis : parseInstant(to, nowMillis);
        long begin = from == null || from.isEmpty() ? end - DEFAULT_RANGE.toMillis() : parseInstant(from, nowMillis);
        if (begin >= end) {
            throw RequestRejectedException.badRequest(
                    "from " + (from == null ? "(not given)" : RequestRejectedException.quoteAndTruncate(from))
                            + " is not before to "
                            + (to == null ? "(not given)" : RequestRejectedException.quoteAndTruncate(to)));
        }
        return new TimeRange(begin, end);
    }

    private static long parseInstant(String text, long nowMillis) throws RequestRejectedException {
        if (MILLIS.matcher(text).matches()) {
            return Long.parseLong(text);
        }
        Duration ago =
                text.startsWith("-") ? DurationText.parse(text.substring(1)).orElse(null) : null;
        if (ago != null && ago.compareTo(LONGEST_TIME_AGO) <= 0) {
            return nowMillis - ago.toMillis();
        }
        try {
            return OffsetDateTime.parse(text).toInstant().toEpochMilli();
        } catch (DateTimeException | ArithmeticException e) {
            throw RequestRejectedException.badRequest(RequestRejectedException.quoteAndTruncate(text)
                    + " is not a time: 2026-01-02T03:04:05Z, 2026-01-02T03:04Z,"
                    + " milliseconds since 1970, or how long ago, like -30m or -2h");
        }
    }

    /** Validates an app name and strips surrounding blanks, which would be invisible in a listing. */
    public static String parseAppName(String name) throws RequestRejectedException {
        if (name.isBlank()) {
            throw RequestRejectedException.badRequest(
                    RequestRejectedException.quoteAndTruncate(name) + " is not an app: a name is needed");
        }
        return name.strip();
    }

    /**
     * Validates an app name, and rejects the names that are reserved for freno's own checks.
     *
     * @param description the refused action for the error message, such as "throttled"
     */
    public static String parseNonInternalAppName(String name, String description) throws RequestRejectedException {
        if (AppName.isInternal(name)) {
            throw RequestRejectedException.badRequest(RequestRejectedException.quoteAndTruncate(name)
                    + " is an internal app of freno: it cannot be " + description);
        }
        return parseAppName(name);
    }

    /** Parses the apps that a pause does not hold, with commas between them. An absent or empty text names none. */
    public static List<String> parseExceptedApps(@Nullable String text) throws RequestRejectedException {
        if (text == null || text.isEmpty()) {
            return List.of();
        }
        Map<String, String> byNormalizedName = new LinkedHashMap<>();
        for (String name : text.split(Pause.APP_SEPARATOR, -1)) {
            String app = parseAppName(name);
            if (app.contains("/") || app.codePointCount(0, app.length()) > RequestTarget.MAX_NAME_LENGTH) {
                throw RequestRejectedException.badRequest(RequestRejectedException.quoteAndTruncate(app)
                        + " is not an app: a name has no slash, and up to " + RequestTarget.MAX_NAME_LENGTH
                        + " characters");
            }
            byNormalizedName.putIfAbsent(AppName.normalize(app), app);
        }
        if (byNormalizedName.containsKey(AppName.ALL)) {
            throw RequestRejectedException.badRequest("a pause that excepts 'all' would hold no app");
        }
        if (byNormalizedName.size() > Pause.MAX_EXCEPT_APPS) {
            throw RequestRejectedException.badRequest("a pause excepts at most " + Pause.MAX_EXCEPT_APPS
                    + " apps; a name such as billing also covers billing:invoices");
        }
        return List.copyOf(byNormalizedName.values());
    }

    /**
     * Validates the store that a rule is limited to. Returns null, meaning all stores, if the name is absent or empty.
     */
    public static @Nullable String parseStoreName(@Nullable String name) throws RequestRejectedException {
        if (name != null && name.indexOf('/') >= 0) {
            throw RequestRejectedException.badRequest(RequestRejectedException.quoteAndTruncate(name)
                    + " is not a store name: it has no type and no slash");
        }
        return name == null || name.isEmpty() ? null : name;
    }

    /** Validates the reason given for a command. Returns null if the text is absent or blank. */
    public static @Nullable String parseReason(@Nullable String text) throws RequestRejectedException {
        if (text != null && text.codePointCount(0, text.length()) > RuleOrigin.MAX_REASON) {
            throw RequestRejectedException.badRequest(RequestRejectedException.quoteAndTruncate(text)
                    + " is too long: a reason has up to " + RuleOrigin.MAX_REASON + " characters");
        }
        return text == null || text.isBlank() ? null : text.strip();
    }

    /**
     * Parses {@code host} or {@code host:port}, optionally with {@code @store}. An IPv6 address without a port is
     * returned without brackets.
     */
    public static String parseHost(String text) throws RequestRejectedException {
        int store = text.indexOf(SkippedHost.STORE_SIGN);
        if (store > 0 && store < text.length() - 1) {
            return parseHost(text.substring(0, store))
                    + SkippedHost.STORE_SIGN
                    + parseStoreName(text.substring(store + 1));
        }
        String name = text.startsWith("[") && text.endsWith("]") ? text.substring(1, text.length() - 1) : text;
        try {
            InstanceKey key = InstanceKey.parse(name, 1);
            // Detect a host name without a port by comparing the parsed host with the input. Strip the input first, or
            // surrounding blanks would be mistaken for a port.
            return key.host().equals(name.strip()) ? key.host() : key.toString();
        } catch (IllegalArgumentException e) {
            throw RequestRejectedException.badRequest(
                    RequestRejectedException.quoteAndTruncate(text) + " is not a host name, an address, or host:port");
        }
    }
}
