package dev.freno.server.stores.probe;

import dev.freno.core.reading.MetricReading;
import dev.freno.core.reading.MetricReading.Failure;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.server.net.QueryResult;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Converts a query result into a reading: one usable number, or a failure that explains why there is none. */
public final class QueryResultReader {
    private static final Pattern NUMBER = Pattern.compile("[+-]?(\\d+\\.?\\d*|\\.\\d+)([eE][+-]?\\d{1,4})?");
    private static final Pattern VARIABLES = Pattern.compile("\\bvariables\\b", Pattern.CASE_INSENSITIVE);
    private static final int MAX_NUMBER_LENGTH = 64;
    private static final int MAX_QUOTED_LENGTH = 40;

    private QueryResultReader() {}

    /** Reads the number from a result that must have one row and one column. */
    public static MetricReading readSingleNumber(QueryResult answer, long atNanos) {
        if (answer.rowCount() == 1 && answer.columns().size() != 1) {
            return parseFailure(answer.columns().size() + " columns instead of one", atNanos);
        }
        return readCellOfOnlyRow(answer, 0, atNanos);
    }

    /**
     * Reads the result of a configured {@code SHOW} statement. If {@code SHOW VARIABLES} returns no row, the failure
     * suggests an alternative, such as {@code SHOW GLOBAL STATUS}.
     */
    public static MetricReading readShowResult(String sql, QueryResult answer, long atNanos) {
        if (answer.rowCount() > 0 || !VARIABLES.matcher(sql).find()) {
            return readShowResult(answer, atNanos);
        }
        String instead = sql.toLowerCase(Locale.ROOT).contains("threads_running")
                ? "use threads-running"
                : "for status variables, use show global status";
        return parseFailure("no row: there is no such variable; " + instead, atNanos);
    }

    /** Reads the number in the second column of a one-row result, as returned by {@code SHOW GLOBAL STATUS LIKE}. */
    public static MetricReading readShowResult(QueryResult answer, long atNanos) {
        if (answer.rowCount() == 1 && answer.columns().size() < 2) {
            return parseFailure("no second column", atNanos);
        }
        return readCellOfOnlyRow(answer, 1, atNanos);
    }

    private static MetricReading readCellOfOnlyRow(QueryResult answer, int column, long atNanos) {
        return answer.rowCount() == 1
                ? readNumber(answer.rows().getFirst()[column], atNanos)
                : parseFailure(answer.rowCount() == 0 ? "no row" : answer.rowCount() + " rows instead of one", atNanos);
    }

    /**
     * Reads an InnoDB counter from a row of {@code information_schema.innodb_metrics} with its status and count.
     * Returns a failure if the counter is not enabled.
     */
    public static MetricReading readInnoDbCounter(QueryResult answer, long atNanos) {
        boolean isEnabled = answer.rowCount() == 1
                && "enabled".equalsIgnoreCase(String.valueOf(answer.rows().getFirst()[0]));
        return isEnabled
                ? readShowResult(answer, atNanos)
                : parseFailure("the counter trx_rseg_history_len is not enabled: innodb_monitor_enable", atNanos);
    }

    public static MetricReading readNumber(@Nullable Object cell, long atNanos) {
        return switch (cell) {
            case null -> parseFailure("NULL", atNanos);
            case Number number -> MetricReading.ofMeasurement(number.doubleValue(), atNanos);
            case CharSequence text -> parseNumber(text.toString(), atNanos);
            default -> parseFailure("not a number but a " + cell.getClass().getSimpleName(), atNanos);
        };
    }

    private static MetricReading parseNumber(String text, long atNanos) {
        String stripped = text.strip();
        if (stripped.length() > MAX_NUMBER_LENGTH || !NUMBER.matcher(stripped).matches()) {
            return parseFailure("not a number: '" + truncateText(stripped) + "'", atNanos);
        }
        return MetricReading.ofMeasurement(Double.parseDouble(stripped), atNanos);
    }

    private static String truncateText(String text) {
        return text.length() <= MAX_QUOTED_LENGTH ? text : text.substring(0, MAX_QUOTED_LENGTH) + "…";
    }

    public static Failure parseFailure(String why, long atNanos) {
        return new Failure(ProbeFailureKind.PARSE, why, atNanos);
    }
}
