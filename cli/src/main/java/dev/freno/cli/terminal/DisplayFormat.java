package dev.freno.cli.terminal;

import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Formats numbers, durations and times for display, in the same way as the node's web page. */
public final class DisplayFormat {
    private static final Pattern INSTANT = Pattern.compile("\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d(:\\d\\d(\\.\\d+)?)?Z");

    private DisplayFormat() {}

    /**
     * Formats a metric value with its unit, such as "0.4 s", "12 min", "34 MB" or "51 %".
     *
     * @param unit {@code s} for seconds, {@code B} for bytes, {@code %} for a fraction of 1; otherwise a plain number
     */
    public static String valueWithUnit(@Nullable Double value, String unit) {
        if (value == null) {
            return "no value";
        }
        if (unit.equals("B")) {
            return value < 1e9 ? Math.round(value / 1e6) + " MB" : formatWithOneDecimal(value / 1e9) + " GB";
        }
        if (unit.equals("%")) {
            return formatPercent(value);
        }
        if (!unit.equals("s")) {
            return formatNumber(value);
        }
        return value >= 600
                ? Math.round(value / 60) + " min"
                : (value < 10 ? formatWithOneDecimal(value) : "" + Math.round(value)) + " s";
    }

    /** Formats a threshold with its unit. Unlike measured values, seconds keep up to three decimals. */
    public static String thresholdWithUnit(double value, String unit) {
        return unit.equals("B") || unit.equals("%")
                ? valueWithUnit(value, unit)
                : (formatNumber(value) + " " + unit).stripTrailing();
    }

    /** Returns the text, or "" for null, so that a field which a node has omitted is printed as nothing. */
    public static String nullToEmpty(@Nullable String text) {
        return text == null ? "" : text;
    }

    public static String formatWithOneDecimal(double value) {
        return Double.toString(Math.round(value * 10) / 10.0);
    }

    /** Formats a number with at most three decimals, and with none from 100 upwards. */
    public static String formatNumber(double value) {
        double rounded = Math.abs(value) >= 100 ? Math.rint(value) : Math.rint(value * 1_000) / 1_000;
        return rounded == Math.rint(rounded) ? Long.toString((long) rounded) : Double.toString(rounded);
    }

    /** Formats an instant as local time of day, preceded by the date unless the date is today. */
    public static String localTime(long epochMillis) {
        LocalDateTime time = LocalDateTime.ofInstant(Instant.ofEpochMilli(epochMillis), ZoneId.systemDefault());
        String clock = padToTwoDigits(time.getHour()) + ":" + padToTwoDigits(time.getMinute()) + ":"
                + padToTwoDigits(time.getSecond());
        return time.toLocalDate()
                        .equals(LocalDateTime.now(ZoneId.systemDefault()).toLocalDate())
                ? clock
                : time.toLocalDate() + " " + clock;
    }

    /** Replaces the UTC timestamps in a node's message with local times. */
    public static String localizeTimestamps(String sentence) {
        return INSTANT.matcher(sentence).replaceAll(found -> localTime(parseEpochMillis(found.group())));
    }

    public static long parseEpochMillis(String instant) {
        return Instant.parse(instant.length() == "2026-01-02T03:04Z".length() ? instant.replace("Z", ":00Z") : instant)
                .toEpochMilli();
    }

    public static String pluralize(int count, String one, String more) {
        return count + " " + (count == 1 ? one : more);
    }

    public static String formatPercent(double share) {
        return Math.round(share * 100) + " %";
    }

    /** Formats the ratio of a throttle with its decimals, because 99.9 % lets checks pass and 100 % does not. */
    public static String formatRatio(double ratio) {
        return formatNumber(ratio * 100) + " %";
    }

    /** Formats the author and reason of a rule or event as " (alice: maintenance)". Empty parts are omitted. */
    public static String formatAuthorAndReason(String by, String reason) {
        return by.isEmpty() && reason.isEmpty()
                ? ""
                : " (" + by + (by.isEmpty() || reason.isEmpty() ? "" : ": ") + reason + ")";
    }

    private static String padToTwoDigits(long number) {
        return number < 10 ? "0" + number : "" + number;
    }
}
