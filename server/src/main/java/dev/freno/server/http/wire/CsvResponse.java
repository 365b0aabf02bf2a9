package dev.freno.server.http.wire;

import de.siegmar.fastcsv.writer.CsvWriter;
import de.siegmar.fastcsv.writer.LineDelimiter;
import dev.freno.server.config.TextSanitizer;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerRequest;
import java.io.StringWriter;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes a CSV table (RFC 4180) for spreadsheets. Text that a spreadsheet would treat as a formula is prefixed with an
 * apostrophe. Not thread-safe.
 */
public final class CsvResponse {
    private static final CharSequence TYPE = HttpHeaders.createOptimized("text/csv; charset=utf-8");
    private static final String FORMAT = "csv";
    private static final double LARGEST_WHOLE = 1e15;

    private final StringWriter text = new StringWriter();
    private final CsvWriter lines =
            CsvWriter.builder().lineDelimiter(LineDelimiter.CRLF).bufferSize(0).build(text);

    /** Starts a table with the given header row. */
    public CsvResponse(List<String> header) {
        addRow(header);
    }

    /**
     * Returns whether the client requests CSV instead of JSON, by the query or the {@code Accept} header.
     *
     * @param format the query parameter {@code format}; null if absent
     */
    public static boolean isRequested(HttpServerRequest request, @Nullable String format)
            throws RequestRejectedException {
        if (format == null || format.isEmpty()) {
            String accepted = request.getHeader(HttpHeaders.ACCEPT);
            return accepted != null && accepted.startsWith("text/csv");
        }
        if (!format.equals(FORMAT) && !format.equals("json")) {
            throw RequestRejectedException.badRequest(
                    RequestRejectedException.quoteAndTruncate(format) + " is not a format: json or csv");
        }
        return format.equals(FORMAT);
    }

    /** Adds a row of texts and numbers. Null, NaN and infinity become empty cells. */
    public void addRow(List<? extends @Nullable Object> line) {
        lines.writeRecord(line.stream().map(CsvResponse::formatCell).toList());
    }

    private static String formatCell(@Nullable Object value) {
        return switch (value) {
            case null -> "";
            case Double number
            when number == Math.rint(number) && Math.abs(number) < LARGEST_WHOLE -> Long.toString(number.longValue());
            case Double number -> Double.isFinite(number) ? number.toString() : "";
            case Number number -> number.toString();
            default -> {
                String shown = TextSanitizer.sanitizeLines(value.toString());
                yield !shown.isEmpty() && "=+-@\t".indexOf(shown.charAt(0)) >= 0 ? "'" + shown : shown;
            }
        };
    }

    public HttpAnswer toHttpAnswer() {
        return HttpAnswer.text(HttpResponseStatus.OK.code(), TYPE, text.toString());
    }
}
