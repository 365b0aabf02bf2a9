package dev.freno.change.cost;

import dev.freno.change.syntax.Span;
import dev.freno.change.syntax.SqlTemplate;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Collects changes to parts of a statement that do not overlap, and applies them at once. Not thread-safe. */
final class TextEdits {
    private record Edit(int start, int end, String text) {}

    private final SqlTemplate statement;
    private final List<Edit> edits = new ArrayList<>();

    TextEdits(SqlTemplate statement) {
        this.statement = statement;
    }

    void replace(Span span, String text) {
        edits.add(new Edit(startOffset(span), endOffset(span), text));
    }

    void insertBefore(Span span, String text) {
        edits.add(new Edit(startOffset(span), startOffset(span), text));
    }

    void insertAfter(Span span, String text) {
        edits.add(new Edit(endOffset(span), endOffset(span), text));
    }

    /** Returns the text of a part of the statement, with the changes that lie within that part. */
    String apply(Span part) {
        String sql = statement.toString();
        StringBuilder result = new StringBuilder();
        int at = startOffset(part);
        edits.sort(Comparator.comparingInt(Edit::start));
        for (Edit edit : edits) {
            if (edit.start() >= at && edit.end() <= endOffset(part)) {
                result.append(sql, at, edit.start()).append(edit.text());
                at = edit.end();
            }
        }
        return result.append(sql, at, endOffset(part)).toString();
    }

    private int startOffset(Span span) {
        return statement.tokens.get(span.start()).start();
    }

    private int endOffset(Span span) {
        return statement.tokens.get(span.end() - 1).end();
    }
}
