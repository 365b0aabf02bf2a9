package dev.freno.change.syntax;

import static dev.freno.change.syntax.TokenCursor.words;

import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.syntax.Expression.Call;
import dev.freno.change.syntax.SqlTokenizer.Token;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds the end of an expression, and locates its subqueries, calls and names.
 *
 * <p>An expression is operands with known operators between them. Any other word after an operand ends the expression,
 * so the caller sees an unknown clause such as {@code QUALIFY}, instead of taking it for a part of the condition.
 */
final class ExpressionParser {
    private static final String OPERATOR_SIGNS = "+-*/<>=~!%^&|";
    private static final String OPERATOR_SIGNS_OF_POSTGRESQL = "@#?";

    private static final Set<String> OPERATORS =
            words("AND OR XOR DIV MOD IN LIKE ILIKE RLIKE REGEXP BETWEEN ESCAPE OVERLAPS");
    private static final Set<String> NEGATED_OPERATORS = words("IN LIKE ILIKE RLIKE REGEXP BETWEEN SIMILAR");
    private static final Set<String> AFTER_IS = words("NULL TRUE FALSE UNKNOWN DOCUMENT NORMALIZED");
    private static final Set<String> NORMAL_FORMS = words("NFC NFD NFKC NFKD");
    private static final Set<String> JSON_TYPES = words("VALUE SCALAR ARRAY OBJECT");
    private static final Set<String> SYMMETRY = words("SYMMETRIC ASYMMETRIC");
    private static final Set<String> RESERVED_FUNCTIONS = words("LEFT RIGHT ALL");
    private static final Set<String> INTERVAL_FIELDS = words("YEAR MONTH DAY HOUR MINUTE SECOND");

    private static final Set<String> INTERVAL_UNITS_OF_MYSQL = words("""
            MICROSECOND SECOND MINUTE HOUR DAY WEEK MONTH QUARTER YEAR SECOND_MICROSECOND MINUTE_MICROSECOND
            MINUTE_SECOND HOUR_MICROSECOND HOUR_SECOND HOUR_MINUTE DAY_MICROSECOND DAY_SECOND DAY_MINUTE DAY_HOUR
            YEAR_MONTH""");

    /** Keywords that are neither a function before a parenthesis, nor a column elsewhere. */
    private static final Set<String> SYNTAX = words("""
            ALL AND AS ASC BETWEEN CASE COLLATE DESC DISTINCT ELSE EXISTS FALSE FOR FROM GROUP IN IS LIKE NOT NULL ON
            OR ORDER THEN TRUE USING WHEN WHERE WITH""");

    private static final Set<String> SYNTAX_BEFORE_PARENTHESIS = words("ANY SOME ARRAY ROW BY");
    private static final Set<String> SYNTAX_OF_MYSQL = words("BINARY DIV INTERVAL REGEXP RLIKE XOR");
    private static final Set<String> SYNTAX_OF_POSTGRESQL = words("ARRAY END ILIKE");
    private static final Set<String> SUFFIXES_OF_CALLS = words("OVER FILTER AGAINST");

    /** The keywords after which an operand is still missing. */
    private static final Set<String> BEFORE_OPERAND =
            words("CASE WHEN THEN ELSE AND OR XOR NOT BETWEEN LIKE DIV MOD REGEXP RLIKE INTERVAL BINARY");

    private static final Set<String> END = Set.of("END");
    private static final Set<String> CASE = Set.of("CASE");

    private final TokenCursor in;
    private final QueryParser queries;

    ExpressionParser(TokenCursor in, QueryParser queries) {
        this.in = in;
        this.queries = queries;
    }

    Expression parseExpression() {
        int start = in.position();
        int openIntervals = 0;
        do {
            openIntervals += skipPrefixOperators();
            skipOperand();
            while (true) {
                if (openIntervals > 0 && in.acceptAny(INTERVAL_UNITS_OF_MYSQL)) {
                    openIntervals--;
                } else if (!skipSuffix()) {
                    break;
                }
            }
        } while (skipInfixOperator());
        return locateParts(start);
    }

    /** Reads parentheses with any content as an expression, such as the definition of a window. */
    Expression parseParentheses() {
        int start = in.position();
        in.skipParentheses();
        return locateParts(start);
    }

    /** Reads the subscript of an assignment to an element of an array. */
    Expression parseBrackets() {
        int start = in.position();
        skipEnclosed("[", "]");
        return locateParts(start);
    }

    /** Skips operators before an operand, and returns how many of them are MySQL's {@code INTERVAL}. */
    private int skipPrefixOperators() {
        int intervals = 0;
        while (true) {
            if (!in.isPostgres && in.accept("INTERVAL")) {
                intervals++;
            } else if (isAtOperatorSign() || in.isAt("NOT") || (!in.isPostgres && in.isAt("BINARY"))) {
                in.advance();
            } else {
                return intervals;
            }
        }
    }

    private boolean isAtOperatorSign() {
        if (in.kind(0) != Token.Kind.SIGN) {
            return false;
        }
        char sign = in.word(0).charAt(0);
        return OPERATOR_SIGNS.indexOf(sign) >= 0 || (in.isPostgres && OPERATOR_SIGNS_OF_POSTGRESQL.indexOf(sign) >= 0);
    }

    private void skipOperand() {
        if (in.isAt("(")) {
            in.skipParentheses();
        } else if (in.isAt("{")) {
            skipEnclosed("{", "}");
        } else if (in.isAt("CASE")) {
            skipCase();
        } else if (in.kind(0) == Token.Kind.CHUNK) {
            in.advance();
        } else if (in.kind(0) == Token.Kind.TEXT) {
            skipStrings();
        } else if (in.isAtNumber() || in.isAt(".")) {
            skipNumber();
        } else if (!in.isPostgres && in.isAt("@")) {
            skipVariable();
        } else if (in.accept("NEXT", "VALUE", "FOR") || in.accept("PREVIOUS", "VALUE", "FOR")) {
            in.readName();
        } else if (in.isAtReservedWord()
                && !(in.isAtAny(RESERVED_FUNCTIONS) && in.word(1).equals("("))) {
            throw in.unexpected();
        } else {
            skipNameOrCall();
        }
    }

    /** Skips a column, a call, or a string with its type before it, such as {@code interval '1' day}. */
    private void skipNameOrCall() {
        int start = in.position();
        if (in.isPostgres) {
            skipType();
            if (in.kind(0) == Token.Kind.TEXT) {
                skipStrings();
                if (in.sql.tokenEquals(start, "INTERVAL")) {
                    skipIntervalFields();
                }
                return;
            }
            in.moveTo(start);
        }
        in.readName();
        if (in.isAt("(")) {
            in.skipParentheses();
        }
        skipStrings();
    }

    private void skipStrings() {
        while (in.kind(0) == Token.Kind.TEXT || (in.isAt("UESCAPE") && in.kind(1) == Token.Kind.TEXT)) {
            in.advance();
        }
    }

    /** The tokenizer splits {@code 1.5} into three tokens. The sign of an exponent passes for an operator. */
    private void skipNumber() {
        if (!in.accept(".")) {
            in.advance();
            if (!in.touchesPreviousToken() || !in.accept(".")) {
                return;
            }
        }
        if (in.touchesPreviousToken() && in.kind(0) == Token.Kind.WORD) {
            in.advance();
        }
    }

    private void skipVariable() {
        in.expect("@");
        in.accept("@");
        if (in.kind(0) == Token.Kind.TEXT) {
            in.advance();
        } else {
            in.readName();
        }
    }

    private void skipCase() {
        int depth = 0;
        do {
            int at = in.position();
            if (in.isAtEnd() || in.isAt(")")) {
                throw in.unexpected();
            } else if (in.isAt("(")) {
                in.skipParentheses();
            } else {
                boolean closes = in.sql.isKeyword(at, END) && canEndOperand(in.sql, at - 1);
                depth += in.sql.isKeyword(at, CASE) ? 1 : closes ? -1 : 0;
                in.advance();
            }
        } while (depth > 0);
    }

    /** Returns whether a token can be the last of an operand. After any other token, {@code end} names a column. */
    static boolean canEndOperand(SqlTemplate sql, int token) {
        if (sql.isPostgres()) {
            return true;
        }
        return sql.tokens.get(token).kind() == Token.Kind.SIGN
                ? sql.tokenEquals(token, ")") || sql.tokenEquals(token, "}")
                : !sql.isKeyword(token, BEFORE_OPERAND);
    }

    private void skipEnclosed(String open, String close) {
        int depth = 0;
        do {
            if (in.isAtEnd() || in.isAt(")")) {
                throw in.unexpected();
            } else if (in.isAt("(")) {
                in.skipParentheses();
            } else {
                depth += in.isAt(open) ? 1 : in.isAt(close) ? -1 : 0;
                in.advance();
            }
        } while (depth > 0);
    }

    /** Skips the name of a PostgreSQL type, which can have several words. */
    private void skipType() {
        boolean isInterval = in.isAt("INTERVAL");
        if (!in.accept("DOUBLE", "PRECISION")) {
            in.accept("NATIONAL", "CHARACTER");
            in.readName();
            in.accept("VARYING");
        }
        if (in.isAt("(")) {
            in.skipParentheses();
        }
        if (!in.accept("WITH", "TIME", "ZONE") && !in.accept("WITHOUT", "TIME", "ZONE") && isInterval) {
            skipIntervalFields();
        }
    }

    private void skipIntervalFields() {
        if (in.acceptAny(INTERVAL_FIELDS)) {
            if (in.accept("TO")) {
                in.expectAny(INTERVAL_FIELDS);
            }
            if (in.isAt("(")) {
                in.skipParentheses();
            }
        }
    }

    /** Skips what can follow an operand and leaves an operand, such as a cast. Returns false if there is nothing. */
    private boolean skipSuffix() {
        if (in.isPostgres && in.isAt("[")) {
            skipEnclosed("[", "]");
        } else if (in.isPostgres && in.accept(":", ":")) {
            skipType();
            in.accept("ARRAY");
        } else if (in.accept(".")) {
            if (!in.accept("*")) {
                in.readName();
            }
        } else if (in.accept("COLLATE") || (followsParenthesis() && !in.word(1).equals("(") && in.accept("OVER"))) {
            if (in.kind(0) == Token.Kind.TEXT) {
                in.advance();
            } else {
                in.readName();
            }
        } else if ((in.word(1).equals("(") && in.acceptAny(SUFFIXES_OF_CALLS)) || in.accept("WITHIN", "GROUP")) {
            in.skipParentheses();
        } else if (in.isAt("IS") && !in.isAt("IS", "DISTINCT") && !in.isAt("IS", "NOT", "DISTINCT")) {
            skipTest();
        } else {
            return in.isPostgres
                    ? in.accept("ISNULL") || in.accept("NOTNULL") || in.accept("AT", "LOCAL")
                    : in.accept("RESPECT", "NULLS");
        }
        return true;
    }

    private boolean followsParenthesis() {
        return in.word(-1).equals(")") || in.word(-1).equals("NULLS");
    }

    private void skipTest() {
        in.expect("IS");
        in.accept("NOT");
        if (in.accept("JSON")) {
            in.acceptAny(JSON_TYPES);
            if (in.accept("WITH", "UNIQUE") || in.accept("WITHOUT", "UNIQUE")) {
                in.accept("KEYS");
            }
        } else {
            in.acceptAny(NORMAL_FORMS);
            in.expectAny(AFTER_IS);
        }
    }

    private boolean skipInfixOperator() {
        if (isAtOperatorSign()) {
            in.advance();
            return true;
        }
        if (in.isAt("NOT") && NEGATED_OPERATORS.contains(in.word(1))) {
            in.advance();
        }
        if (in.accept("BETWEEN")) {
            if (in.isPostgres) {
                in.acceptAny(SYMMETRY);
            }
            return true;
        }
        if (in.isPostgres && in.isAt("OPERATOR", "(")) {
            in.advance();
            in.skipParentheses();
            return true;
        }
        return in.acceptAny(OPERATORS)
                || in.accept("IS", "DISTINCT", "FROM")
                || in.accept("IS", "NOT", "DISTINCT", "FROM")
                || in.accept("SIMILAR", "TO")
                || in.accept("AT", "TIME", "ZONE")
                || in.accept("SOUNDS", "LIKE")
                || in.accept("MEMBER", "OF")
                || (!in.isPostgres && (in.accept(":", "=") || (in.isAt("MEMBER", "(") && in.accept("MEMBER"))));
    }

    /** Builds the expression from a token up to the cursor, and parses its subqueries. */
    Expression locateParts(int start) {
        Span span = in.spanFrom(start);
        List<Query> subqueries = new ArrayList<>();
        List<Call> calls = new ArrayList<>();
        List<Name> names = new ArrayList<>();
        in.moveTo(start);
        while (in.position() < span.end()) {
            refuseStateOfSession();
            if (queries.isAtSubquery()) {
                subqueries.add(queries.parseSubquery());
            } else if (!in.isPostgres && in.isAt("@")) {
                skipVariable();
            } else if (in.isAtNumber()) {
                skipNumber();
            } else if (in.isAt("NEXT", "VALUE", "FOR") || in.isAt("PREVIOUS", "VALUE", "FOR")) {
                calls.add(readSequenceCall());
            } else if (in.isAtIdentifier() && !isAtSyntaxKeyword()) {
                locateNameOrCall(calls, names);
            } else if (in.isAt(";") || in.isAt("\\") || (!in.isPostgres && in.isAt("["))) {
                throw in.unexpected();
            } else {
                in.advance();
            }
        }
        in.moveTo(span.end());
        return new Expression(span, List.copyOf(subqueries), List.copyOf(calls), List.copyOf(names));
    }

    /** Refuses the two constructs whose value depends on the rows that the statement has processed before. */
    private void refuseStateOfSession() {
        if (!in.isPostgres && in.isAt(":", "=")) {
            throw in.refusal(
                    Reason.NEEDS_ALL_ROWS, "a variable that := changes would have another value in each chunk");
        }
        if (!in.isPostgres && (in.isAt("ROWNUM", "(") || (in.isAt("ROWNUM") && in.sql.syntax.isOracleMode))) {
            throw in.refusal(
                    Reason.NEEDS_ALL_ROWS,
                    "ROWNUM would begin at 1 in each chunk. Remove it only if all matching rows are meant. Otherwise, first write"
                            + " the keys of the rows into a table of their own, and use that table");
        }
    }

    private boolean isAtSyntaxKeyword() {
        if (in.word(1).equals(".")) {
            return false;
        }
        boolean isBeforeParenthesis = in.word(1).equals("(");
        return in.isAtAny(SYNTAX)
                || in.isAtAny(in.isPostgres ? SYNTAX_OF_POSTGRESQL : SYNTAX_OF_MYSQL)
                || (isBeforeParenthesis && in.isAtAny(SYNTAX_BEFORE_PARENTHESIS))
                || (followsParenthesis() && in.isAtAny(SUFFIXES_OF_CALLS))
                || (in.word(-1).equals("MEMBER") && in.isAt("OF"))
                || (in.word(-1).equals("TIME") && in.isAt("ZONE"))
                || (in.word(-1).equals("SIMILAR") && in.isAt("TO"));
    }

    private Call readSequenceCall() {
        int start = in.position();
        String function = in.isAt("NEXT") ? "NEXTVAL" : "LASTVAL";
        in.moveTo(start + 3);
        Name name = new Name(in.spanFrom(start), List.of(function));
        Span sequence = in.readName().span();
        return new Call(in.spanFrom(start), name, sequence, null);
    }

    /** Reads a name. Of a call, the arguments are left for the caller's loop. */
    private void locateNameOrCall(List<Call> calls, List<Name> names) {
        if (in.isAt("SELECT") && !in.word(-1).equals(".")) {
            throw in.unexpected();
        }
        Name name = in.readName();
        if (!in.isAt("(")) {
            names.add(name);
            return;
        }
        int open = in.position();
        in.skipParentheses();
        Span call = in.spanFrom(name.span().start());
        calls.add(new Call(call, name, new Span(in.sql, open + 1, call.end() - 1), readWindow()));
        in.moveTo(open);
    }

    private @Nullable Span readWindow() {
        while ((in.isAt("FILTER", "(") && in.accept("FILTER")) || in.accept("WITHIN", "GROUP")) {
            in.skipParentheses();
        }
        in.accept("RESPECT", "NULLS");
        if (!in.accept("OVER")) {
            return null;
        }
        int start = in.position();
        if (in.isAt("(")) {
            in.skipParentheses();
        } else {
            in.readIdentifier();
        }
        return in.spanFrom(start);
    }
}
