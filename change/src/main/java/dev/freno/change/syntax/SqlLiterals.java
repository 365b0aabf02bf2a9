package dev.freno.change.syntax;

import dev.freno.change.sql.Sql.Parameter;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Types;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Writes each value that freno prints as a literal of one server, so that a user can paste it into SQL. A literal has one
 * line, and no invisible character, so a stored value can neither forge a line of a log nor control a terminal.
 *
 * <pre>
 * value            MySQL and MariaDB                                     PostgreSQL
 * bytes            X'c232'                                               E'\\xc232'
 * a line break     'a\nb'                                                E'a\nb'
 * an escape code   CONCAT(_utf8mb4'a', _utf8mb4 X'1b', _utf8mb4'b')      E'a\x1bb'
 * </pre>
 *
 * <p>Immutable.
 */
public final class SqlLiterals {
    private static final HexFormat HEX = HexFormat.of();
    private static final Pattern NUMBER = Pattern.compile("-?\\d+(\\.\\d+)?([eE][-+]?\\d+)?");

    /** Includes all characters that the command line's {@code TextSanitizer} would replace by question marks. */
    private static final String INVISIBLE = "\\p{Cc}\\p{Cf}\\p{Z}\\x{34f}\\x{115f}\\x{1160}\\x{2800}\\x{3164}\\x{ffa0}";

    private static final Pattern NEEDS_ESCAPE = Pattern.compile("[\\\\" + INVISIBLE + "&&[^ ]]");
    private static final Map<String, String> ESCAPES = Map.of("\\", "\\\\", "\n", "\\n", "\r", "\\r", "\t", "\\t");

    private final boolean isPostgres;

    /** Whether a backslash begins an escape sequence in a plain string. */
    private final boolean hasEscapes;

    SqlLiterals(boolean isPostgres, boolean hasEscapes) {
        this.isPostgres = isPostgres;
        this.hasEscapes = hasEscapes;
    }

    /** Formats a value that freno holds as text, such as one column of a key. */
    public String format(Parameter value) {
        String text = value.text();
        return switch (value.sqlType()) {
            case Types.DECIMAL -> NUMBER.matcher(text).matches() ? text : quote(text);
            case Types.VARBINARY -> isPostgres ? quote("\\x" + text) : "X'" + text + "'";
            case Types.TIMESTAMP -> value.isZeroDate() ? value.dateAsNumber() : quote(text);
            default -> quote(text);
        };
    }

    /**
     * Formats a column of a result's current row.
     *
     * @param maxLength a longer text, or longer hexadecimal digits, are cut, and an ellipsis follows the literal
     */
    public String format(ResultSet row, int column, int maxLength) throws SQLException {
        Parameter value = readValue(row, column);
        if (value == null) {
            return "NULL";
        }
        if (isPostgres && row.getMetaData().getColumnTypeName(column).equals("bool")) {
            return String.valueOf(row.getBoolean(column));
        }
        return value.sqlType() == Types.DECIMAL || value.text().length() <= maxLength
                ? format(value)
                : formatBeginning(value, maxLength);
    }

    /** Removes two characters at a time, which keeps the hexadecimal digits of a byte together. */
    private String formatBeginning(Parameter value, int maxLength) {
        int[] characters = value.text().codePoints().limit(maxLength).toArray();
        for (int length = characters.length - characters.length % 2; ; length -= 2) {
            String literal = format(new Parameter(value.sqlType(), new String(characters, 0, length)));
            if (literal.length() <= maxLength || length == 0) {
                return literal + "…";
            }
        }
    }

    private @Nullable Parameter readValue(ResultSet row, int column) throws SQLException {
        ResultSetMetaData types = row.getMetaData();
        if (!isPostgres && types.getColumnTypeName(column).equals("BIT")) {
            byte[] bits = row.getBytes(column);
            return bits == null ? null : new Parameter(Types.DECIMAL, new BigInteger(1, bits).toString());
        }
        int sqlType = toTypeOfLiteral(types.getColumnType(column));
        if (sqlType == Types.VARBINARY) {
            byte[] bytes = row.getBytes(column);
            return bytes == null ? null : new Parameter(sqlType, HEX.formatHex(bytes));
        }
        String text = row.getString(column);
        return text == null ? null : new Parameter(sqlType, text);
    }

    private int toTypeOfLiteral(int columnType) {
        return switch (columnType) {
            case Types.BINARY, Types.VARBINARY, Types.LONGVARBINARY, Types.BLOB -> Types.VARBINARY;
            case Types.BOOLEAN, Types.TINYINT, Types.SMALLINT, Types.INTEGER, Types.BIGINT -> Types.DECIMAL;
            case Types.DECIMAL, Types.NUMERIC, Types.DOUBLE -> Types.DECIMAL;
            // PostgreSQL compares a real with the string '0.1' as a real, but with the number 0.1 as a double.
            case Types.REAL -> isPostgres ? Types.VARCHAR : Types.DECIMAL;
            case Types.DATE, Types.TIMESTAMP -> isPostgres ? Types.VARCHAR : Types.TIMESTAMP;
            default -> Types.VARCHAR;
        };
    }

    private String quote(String text) {
        String doubled = text.replace("'", "''");
        if (!NEEDS_ESCAPE.matcher(doubled).find()) {
            return "'" + doubled + "'";
        }
        return isPostgres ? quoteForPostgres(doubled) : quoteForMySql(doubled);
    }

    /** An escape string has the same value with either setting of {@code standard_conforming_strings}. */
    private static String quoteForPostgres(String text) {
        String escaped = NEEDS_ESCAPE.matcher(text).replaceAll(found -> {
            int codePoint = found.group().codePointAt(0);
            String format = codePoint < 0x80 ? "\\x%02x" : codePoint <= 0xffff ? "\\u%04x" : "\\U%08x";
            return Matcher.quoteReplacement(
                    ESCAPES.getOrDefault(found.group(), String.format(Locale.ROOT, format, codePoint)));
        });
        return "E'" + escaped + "'";
    }

    /**
     * MySQL has no escape sequence for most control characters, so those become hexadecimal literals. All pieces name the
     * same character set, because a binary piece would make the comparison ignore the column's collation.
     */
    private String quoteForMySql(String text) {
        List<String> pieces = new ArrayList<>();
        StringBuilder plain = new StringBuilder();
        for (String character : text.codePoints().mapToObj(Character::toString).toList()) {
            if (hasEscapes && ESCAPES.containsKey(character)) {
                plain.append(ESCAPES.get(character));
            } else if (character.equals("\\")
                    || !NEEDS_ESCAPE.matcher(character).matches()) {
                plain.append(character);
            } else {
                pieces.add("'" + plain + "'");
                pieces.add(" X'" + HEX.formatHex(character.getBytes(StandardCharsets.UTF_8)) + "'");
                plain.setLength(0);
            }
        }
        pieces.add("'" + plain + "'");
        return pieces.size() == 1
                ? pieces.get(0)
                : pieces.stream()
                        .filter(piece -> !piece.equals("''"))
                        .map(piece -> "_utf8mb4" + piece)
                        .collect(Collectors.joining(", ", "CONCAT(", ")"));
    }
}
