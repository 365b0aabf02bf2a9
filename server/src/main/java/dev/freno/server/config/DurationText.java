package dev.freno.server.config;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Converts the durations of flags, HTTP parameters and configuration keys, all of which can have a fraction. */
public final class DurationText {
    private static final Pattern WITH_UNIT = Pattern.compile("([0-9]{1,18}|[0-9]{0,18}\\.[0-9]{1,30})(ms|[smhd])");

    private DurationText() {}

    /** Parses a text such as {@code 500ms}, {@code 1.5s}, {@code 30m}, {@code 2h} or {@code 1d}; empty for any other text. */
    public static Optional<Duration> parse(String text) {
        Matcher parts = WITH_UNIT.matcher(text);
        if (!parts.matches()) {
            return Optional.empty();
        }
        ChronoUnit unit =
                switch (parts.group(2)) {
                    case "ms" -> ChronoUnit.MILLIS;
                    case "s" -> ChronoUnit.SECONDS;
                    case "m" -> ChronoUnit.MINUTES;
                    case "h" -> ChronoUnit.HOURS;
                    default -> ChronoUnit.DAYS;
                };
        return Optional.of(toDuration(new BigDecimal(parts.group(1)), unit));
    }

    /**
     * Converts an amount of 0 or more, up to {@link Long#MAX_VALUE} milliseconds. Rounds up to whole milliseconds, because a
     * timeout or TTL of 0 would mean "for ever".
     */
    public static Duration toDuration(BigDecimal amount, ChronoUnit unit) {
        return Duration.ofMillis(
                amount.multiply(BigDecimal.valueOf(unit.getDuration().toMillis()))
                        .setScale(0, RoundingMode.CEILING)
                        .min(BigDecimal.valueOf(Long.MAX_VALUE))
                        .longValueExact());
    }

    /** Returns the seconds without a unit, such as {@code 60} or {@code 1.5}. */
    public static String formatSeconds(Duration time) {
        return BigDecimal.valueOf(time.toMillis(), 3).stripTrailingZeros().toPlainString();
    }
}
