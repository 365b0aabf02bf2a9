package dev.freno.change.table;

import dev.freno.change.sql.SqlFailure;
import dev.freno.change.syntax.SqlLiterals;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.stream.Stream;

/**
 * Describes where a database error occurred: the keys of the chunk, or a place in the SQL. It is attached to the driver's exception as a suppressed
 * one, so that an application can still catch that exception by its class, and finds the location in the stack trace.
 */
public final class ErrorLocation extends Exception {
    private static final long serialVersionUID = 1;
    private static final int LONGEST_QUOTATION = 40;

    private ErrorLocation(String place) {
        super("The error occurred " + place, null, false, false);
    }

    /** Attaches the keys of a chunk to an error, and returns that error. A table without a unique key has no such keys. */
    public static SQLException attachChunkKeys(SQLException error, TableKey key, ChunkRows rows, SqlLiterals literals) {
        String names = String.join(", ", key.columnNames()).replace("`", "");
        String columns = key.columnNames().size() == 1 ? names : "(" + names + ")";
        String chunk = "in the chunk with ";
        if (rows instanceof ChunkRows.Range range) {
            RowKey after = range.after();
            error.addSuppressed(new ErrorLocation(
                    chunk + columns + (after == null ? "" : " above " + key.format(after, literals) + " and")
                            + " up to " + key.format(range.upTo(), literals)));
        } else if (rows instanceof ChunkRows.ByKeys listed) {
            List<RowKey> keys = listed.keys();
            String first = key.format(keys.get(0), literals);
            error.addSuppressed(new ErrorLocation(
                    keys.size() == 1
                            ? chunk + columns + " = " + first
                            : chunk + keys.size() + " values of " + columns + ", of which the first is " + first
                                    + " and the last is " + key.format(keys.get(keys.size() - 1), literals)));
        }
        return error;
    }

    /** Attaches the part of a statement at which PostgreSQL has found an error, and returns that error. */
    public static SQLException attachQuotation(SQLException error, String sentSql) {
        Matcher position = SqlFailure.POSITION.matcher(String.valueOf(error.getMessage()));
        if (position.find()) {
            int[] rest = sentSql.codePoints()
                    .skip(Math.max(0, Integer.parseInt(position.group(1)) - 1))
                    .limit(LONGEST_QUOTATION + 1)
                    .toArray();
            String quotation = new String(rest, 0, Math.min(rest.length, LONGEST_QUOTATION)).replaceAll("\\s+", " ");
            error.addSuppressed(new ErrorLocation(
                    rest.length == 0
                            ? "at the end of the statement"
                            : "at: " + quotation + (rest.length > LONGEST_QUOTATION ? " …" : "")));
        }
        return error;
    }

    /** Returns the sentence that names the location, if one is attached to the error or to its cause. */
    public static Optional<String> describe(SQLException error) {
        return Stream.of(error, error.getCause())
                .filter(SQLException.class::isInstance)
                .flatMap(failure -> Stream.of(failure.getSuppressed()))
                .filter(ErrorLocation.class::isInstance)
                .findFirst()
                .map(Throwable::getMessage);
    }
}
