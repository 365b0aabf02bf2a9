package dev.freno.change.syntax;

import dev.freno.change.syntax.SqlTokenizer.Token;
import java.util.List;

/** A range of the tokens of a statement. The end is exclusive. */
public record Span(SqlTemplate source, int start, int end) {
    /** Returns the tokens as they are written, with the comments between them. */
    public String text() {
        return source.textOfTokenRange(start, end);
    }

    public List<Token> tokens() {
        return source.tokens.subList(start, end);
    }

    public boolean contains(int token) {
        return start <= token && token < end;
    }

    public boolean contains(Span other) {
        return start <= other.start && other.end <= end;
    }

    public boolean containsChunkPlaceholder() {
        return tokens().stream().anyMatch(token -> token.kind() == Token.Kind.CHUNK);
    }

    /** Returns the text of the whole statement, with this range replaced. */
    public String replaceWith(String replacement) {
        return source.replaceTokens(start, end, replacement);
    }

    @Override
    public String toString() {
        return text();
    }
}
