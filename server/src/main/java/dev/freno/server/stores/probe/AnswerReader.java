package dev.freno.server.stores.probe;

import dev.freno.core.reading.FailureKind;
import dev.freno.core.reading.Reading;
import dev.freno.core.reading.Reading.Failure;
import dev.freno.server.net.Table;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Converts a query result into a reading: one usable number, or a failure that explains why there is none. */
public final class AnswerReader {
    private static final Pattern NUMBER = Pattern.compile("[+-]?(\\d+\\.?\\d*|\\.\\d+)([eE][+-]?\\d{1,4})?");
    private static final Pattern VARIABLES = Pattern.compile("\\bvariables\\b", Pattern.CASE_INSENSITIVE);
    private static final int MAX_NUMBER = 64;
    private static final int MAX_SHOWN = 40;

    private AnswerReader() {}

    /** Reads the number from a result that must have one row and one column. */
    public static Reading onlyNumber(Table answer, long atNanos) {
        if (answer.rowCount() == 1 && answer.columns().size() != 1) {
            return unusable(answer.columns().size() + " columns instead of one", atNanos);
        }
        return cellOfOnlyRow(answer, 0, atNanos);
    }

    /**
     * Reads the result of a configured {@code SHOW} statement. If {@code SHOW VARIABLES} returns no row, the failure
     * suggests an alternative, such as {@code SHOW GLOBAL STATUS}.
     */
    public static Reading shownNumber(String sql, Table answer, long atNanos) {
        if (answer.rowCount() > 0 || !VARIABLES.matcher(sql).find()) {
            return shownNumber(answer, atNanos);
        }
        String instead = sql.toLowerCase(Locale.ROOT).contains("threads_running")
                ? "use threads-running"
                : "what the server counts is shown by show global status";
        return unusable("no row: there is no such variable; " + instead, atNanos);
    }

    /** Reads the number in the second column of a one-row result, as returned by {@code SHOW GLOBAL STATUS LIKE}. */
    public static Reading shownNumber(Table answer, long atNanos) {
        if (answer.rowCount() == 1 && answer.columns().size() < 2) {
            return unusable("no second column", atNanos);
        }
        return cellOfOnlyRow(answer, 1, atNanos);
    }

    private static Reading cellOfOnlyRow(Table answer, int column, long atNanos) {
        return answer.rowCount() == 1
                ? number(answer.rows().getFirst()[column], atNanos)
                : unusable(answer.rowCount() == 0 ? "no row" : answer.rowCount() + " rows instead of one", atNanos);
    }

    /**
     * Reads an InnoDB counter from a row of {@code information_schema.innodb_metrics} with its status and count.
     * Returns a failure if the counter is not enabled.
     */
    public static Reading enabledCounter(Table answer, long atNanos) {
        boolean isEnabled = answer.rowCount() == 1
                && "enabled".equalsIgnoreCase(String.valueOf(answer.rows().getFirst()[0]));
        return isEnabled
                ? shownNumber(answer, atNanos)
                : unusable("the counter trx_rseg_history_len is not enabled: innodb_monitor_enable", atNanos);
    }

    public static Reading number(@Nullable Object cell, long atNanos) {
        return switch (cell) {
            case null -> unusable("NULL", atNanos);
            case Number number -> Reading.measured(number.doubleValue(), atNanos);
            case CharSequence text -> numberIn(text.toString(), atNanos);
            default -> unusable("not a number but a " + cell.getClass().getSimpleName(), atNanos);
        };
    }

    private static Reading numberIn(String text, long atNanos) {
        String stripped = text.strip();
        if (stripped.length() > MAX_NUMBER || !NUMBER.matcher(stripped).matches()) {
            return unusable("not a number: '" + shortened(stripped) + "'", atNanos);
        }
        return Reading.measured(Double.parseDouble(stripped), atNanos);
    }

    private static String shortened(String text) {
        return text.length() <= MAX_SHOWN ? text : text.substring(0, MAX_SHOWN) + "…";
    }

    public static Failure unusable(String why, long atNanos) {
        return new Failure(FailureKind.PARSE, why, atNanos);
    }
}
