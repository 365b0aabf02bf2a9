package dev.freno.change.script;

import dev.freno.change.session.JobConnectionFactory;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.SqlFailure;
import dev.freno.change.syntax.ClockReading;
import dev.freno.change.syntax.ClockReading.Kind;
import dev.freno.change.syntax.Conditions;
import dev.freno.change.syntax.QueryBody.SelectItem;
import dev.freno.change.syntax.Span;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.task.ParsedJob;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;

/**
 * The one time that all conditions of a run use, and that freno writes into the statements in place of the clock:
 *
 * <pre>{@code
 * created < now()   becomes   created < timestamptz('2027-01-05 02:00:00.123456+00')
 * created < NOW()   becomes   created < FROM_UNIXTIME(1799114400)
 * }</pre>
 *
 * <p>The replacement names an instant, which the server converts to the session's time zone as it does with the clock. It
 * has the type and the precision of the original, and is a constant for indexes and partition pruning. It also has the
 * original's name in a comment, for the reader, and for the checks that ask whether a condition depends on the time.
 *
 * <p>{@code SET timestamp} is no alternative. It would date the binary log, so that replicas would report hours of lag, and
 * {@code SET updated = NOW()} would store a time that a program which polls that column has already passed.
 *
 * @param micros the microseconds since 1970 in UTC
 */
record FixedTime(long micros) {
    private static final DateTimeFormatter SECONDS =
            DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss", Locale.ROOT).withZone(ZoneOffset.UTC);

    private static final int DATE_LENGTH = "2027-01-05".length();

    /** PostgreSQL's SQLSTATE {@code invalid_datetime_format}. */
    private static final String INVALID_DATE = "22007";

    /** Reads the server's clock in UTC, because a local time is ambiguous when daylight saving time ends. */
    static FixedTime read(Connection connection, boolean isPostgres) throws SQLException {
        return new FixedTime(Long.parseLong(Sql.queryString(
                connection,
                isPostgres
                        ? "SELECT CAST(extract(epoch FROM now()) * 1000000 AS bigint)"
                        : "SELECT TIMESTAMPDIFF(MICROSECOND, '1970-01-01 00:00:00', UTC_TIMESTAMP(6))")));
    }

    static FixedTime parse(String saved) {
        if (!saved.matches("\\d{1,17}")) {
            throw new IllegalStateException(
                    "freno_jobs has a damaged value for the time of this script. Run the command without --resume");
        }
        return new FixedTime(Long.parseLong(saved));
    }

    /** Returns the readings of the clock that select rows, or that do not. */
    static List<ClockReading> findReadings(SqlTemplate change, boolean inConditions) {
        List<ClockReading> readings = ClockReading.findIn(change);
        if (readings.isEmpty()) {
            return readings;
        }
        Conditions conditions = Conditions.of(change);
        return readings.stream()
                .filter(reading -> conditions.contains(reading.span()) == inConditions)
                .toList();
    }

    /** PostgreSQL converts {@code 'today'} when it creates a policy or a trigger, so such a string in a definition is text. */
    static boolean isReadByDefinition(SqlTemplate definition) {
        return ClockReading.findIn(definition).stream().anyMatch(reading -> reading.kind() != Kind.STRING);
    }

    static boolean isNeededBy(ParsedJob job) {
        return job.changes().stream()
                .anyMatch(change -> !findReadings(change, true).isEmpty());
    }

    /** Returns a script's settings with this time in the expressions for MySQL's user variables. */
    List<SqlTemplate> writeIntoSettings(List<SqlTemplate> settings) {
        return settings.stream()
                .map(setting -> SessionSettings.assignedUserVariables(setting).isEmpty() || setting.isPostgres()
                        ? setting
                        : replace(setting, ClockReading.findIn(setting), this::formatForMySql))
                .toList();
    }

    /**
     * Returns a job with this time in its conditions. The user's text, which identifies the job, stays as it is.
     *
     * @param sessions opens connections with the settings of the job
     */
    ParsedJob writeIntoConditions(ParsedJob job, JobConnectionFactory sessions) throws SQLException {
        List<SqlTemplate> statements = new ArrayList<>();
        for (SqlTemplate statement : job.statements()) {
            if (ParsedJob.isSetting(statement)) {
                statements.add(statement);
            } else if (statement.isPostgres()) {
                statements.add(writeIntoPostgresConditions(statement, sessions));
            } else {
                statements.add(replace(statement, findReadings(statement, true), this::formatForMySql));
            }
        }
        return new ParsedJob(job.userText(), job.table(), statements, job.archive());
    }

    private SqlTemplate writeIntoPostgresConditions(SqlTemplate statement, JobConnectionFactory sessions)
            throws SQLException {
        List<ClockReading> readings = findReadings(statement, true);
        if (readings.stream().noneMatch(reading -> reading.kind() == Kind.STRING || reading.kind() == Kind.AGE)) {
            return replace(statement, readings, this::formatForPostgres);
        }
        try (Connection connection = sessions.open()) {
            connection.setAutoCommit(true);
            sessions.prepareTransaction(connection, JobConnectionFactory.TransactionPurpose.SEARCH);
            List<ClockReading> confirmed = keepConfirmed(connection, readings);
            String localTime = Sql.queryString(
                    connection, "SELECT to_char(" + formatInstant("now", 6) + ", 'YYYY-MM-DD\"T\"HH24:MI:SS.USOF')");
            return replace(
                    statement,
                    confirmed,
                    reading -> reading.kind() == Kind.STRING
                            ? formatString(reading.span().text(), localTime)
                            : formatForPostgres(reading));
        }
    }

    /** Leaves out a string such as {@code 'today'} that is compared with text, and an {@code age()} of the application. */
    static List<ClockReading> keepConfirmed(Connection connection, List<ClockReading> readings) throws SQLException {
        boolean hasOwnAge = readings.stream().anyMatch(reading -> reading.kind() == Kind.AGE)
                && !Sql.queryColumn(
                                connection,
                                "SELECT oid FROM pg_proc WHERE proname = 'age' AND pronargs = 1 AND oid >= 16384"
                                        + " AND pg_function_is_visible(oid)")
                        .isEmpty();
        List<ClockReading> confirmed = new ArrayList<>();
        for (ClockReading reading : readings) {
            if (reading.kind() == Kind.STRING
                    ? isConvertedToTime(connection, reading.span())
                    : !(reading.kind() == Kind.AGE && hasOwnAge)) {
                confirmed.add(reading);
            }
        }
        return confirmed;
    }

    /** Only the server knows the type of a string. It shows the type by its error for a word that is no date. */
    private static boolean isConvertedToTime(Connection connection, Span string) throws SQLException {
        String noDate = ClockReading.RELATIVE_TIME.matcher(string.text()).replaceAll("freno_tests_the_type");
        try {
            ServerCheck.requireValid(connection, string.source().of(string.replaceWith(noDate)));
            return false;
        } catch (SQLException rejected) {
            if (SqlFailure.of(rejected).kind() != SqlFailure.Kind.FINAL) {
                throw rejected;
            }
            return INVALID_DATE.equals(rejected.getSQLState());
        }
    }

    private static SqlTemplate replace(
            SqlTemplate statement, List<ClockReading> readings, Function<ClockReading, String> replacement) {
        if (readings.isEmpty()) {
            return statement;
        }
        List<SelectItem> items = statement.isPostgres() ? statement.tree().descendants(SelectItem.class) : List.of();
        String sql = statement.toString();
        StringBuilder result = new StringBuilder();
        int at = 0;
        for (ClockReading reading : readings) {
            Span span = reading.span();
            result.append(sql, at, statement.tokens.get(span.start()).start()).append(replacement.apply(reading));
            // PostgreSQL names the column of SELECT now() after the function.
            if (reading.kind() != Kind.STRING
                    && items.stream().anyMatch(item -> item.span().equals(span))) {
                result.append(" AS \"").append(reading.name()).append('"');
            }
            at = statement.tokens.get(span.end() - 1).end();
        }
        return statement.of(result.append(sql, at, sql.length()).toString());
    }

    /** The conversions are written as calls, because the type in a {@code CAST} would count as a possible column. */
    private String formatForPostgres(ClockReading reading) {
        String instant = formatInstant(reading.name(), reading.precision());
        return switch (reading.kind()) {
            case TIME_WITH_ZONE -> "timetz(" + instant + ")";
            case LOCAL_TIMESTAMP -> "\"timestamp\"(" + instant + ")";
            case LOCAL_DATE -> "date(" + instant + ")";
            case LOCAL_TIME -> "\"time\"(" + instant + ")";
            case TIME_OF_DAY -> "to_char(" + instant + ", 'Dy Mon DD HH24:MI:SS.US YYYY TZ')";
            case AGE -> "age(date(" + formatInstant("current_date", reading.precision()) + "), ";
            default -> instant;
        };
    }

    private String formatInstant(String name, int precision) {
        return "timestamptz(/* " + name + " */ '" + formatUtc(toSeconds(precision, RoundingMode.HALF_UP)) + "+00')";
    }

    /** The result has no type either. It has the local time, because a type without a time zone ignores the offset. */
    private static String formatString(String string, String localTime) {
        LocalDate today = LocalDate.parse(localTime.substring(0, DATE_LENGTH));
        return ClockReading.RELATIVE_TIME.matcher(string).replaceAll(word -> switch (word.group()
                .toLowerCase(Locale.ROOT)) {
            case "today" -> today.toString();
            case "tomorrow" -> today.plusDays(1).toString();
            case "yesterday" -> today.minusDays(1).toString();
            default -> localTime.replace('T', ' ');
        });
    }

    /** MySQL cuts off the digits beyond the precision, whereas PostgreSQL rounds. */
    private String formatForMySql(ClockReading reading) {
        BigDecimal seconds = toSeconds(reading.precision(), RoundingMode.DOWN);
        String comment = "/* " + reading.name() + " */ ";
        String local = "FROM_UNIXTIME(" + comment + seconds.toPlainString() + ")";
        String utc = "(" + comment + "'" + formatUtc(seconds) + "')";
        return switch (reading.kind()) {
            case LOCAL_DATE -> "DATE(" + local + ")";
            case LOCAL_TIME -> "TIME(" + local + ")";
            case UTC_TIMESTAMP -> "TIMESTAMP" + utc;
            case UTC_DATE -> "DATE" + utc;
            case UTC_TIME -> "TIME" + utc;
            case UNIX_TIME -> "(" + comment + seconds.toPlainString() + ")";
            default -> local;
        };
    }

    private BigDecimal toSeconds(int precision, RoundingMode rounding) {
        return BigDecimal.valueOf(micros, ClockReading.MAX_PRECISION).setScale(precision, rounding);
    }

    private static String formatUtc(BigDecimal seconds) {
        String fraction = seconds.toPlainString().replaceFirst("\\d+", "");
        return SECONDS.format(Instant.ofEpochSecond(seconds.longValue())) + fraction;
    }

    /** Returns the time for messages. */
    String describe() {
        return formatUtc(toSeconds(0, RoundingMode.DOWN)) + " UTC";
    }
}
