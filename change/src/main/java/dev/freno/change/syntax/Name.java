package dev.freno.change.syntax;

import java.util.List;

/**
 * A name such as {@code orders} or {@code shop.orders.id}.
 *
 * @param parts the identifiers between the dots, without quotes. On PostgreSQL, unquoted identifiers are in lower case,
 *     as the server reads them
 */
public record Name(Span span, List<String> parts) {
    /** Returns the name as it is written, with its quotes. */
    public String text() {
        return span.text();
    }

    /** Returns the last identifier: the column of {@code o.id}, or the table of {@code shop.orders}. */
    public String last() {
        return parts.get(parts.size() - 1);
    }

    /** Returns the identifier before the last: the {@code o} of {@code o.id}. Empty if there is none. */
    public String qualifier() {
        return parts.size() < 2 ? "" : parts.get(parts.size() - 2);
    }
}
