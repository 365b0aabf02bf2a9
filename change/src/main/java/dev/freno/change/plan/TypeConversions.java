package dev.freno.change.plan;

import dev.freno.change.sql.Sql.ColumnType;
import java.sql.Types;

/**
 * Lists the conversions between column types that keep a value. Servers reject a value that is too long or too large for
 * a column, but silently round numbers and times.
 */
final class TypeConversions {
    /** How many significant decimal digits always survive in a floating-point number of four and of eight bytes. */
    private static final int REAL_DIGITS = 6;

    private static final int DOUBLE_DIGITS = 15;

    private enum Family {
        TEXT,
        EXACT_NUMBER,
        FLOATING_POINT,
        DATE,
        TIME,
        TIMESTAMP,
        OTHER
    }

    private TypeConversions() {}

    /** Returns whether a column of the target type either stores each value of the source type, or rejects it. */
    static boolean keepsValues(ColumnType source, ColumnType target) {
        Family from = familyOf(source);
        boolean keepsFraction = decimalPlaces(target) >= decimalPlaces(source);
        return switch (familyOf(target)) {
            case TEXT -> true;
            case EXACT_NUMBER -> from == Family.EXACT_NUMBER && keepsFraction;
            case FLOATING_POINT ->
                (from == Family.FLOATING_POINT || from == Family.EXACT_NUMBER)
                        && significantDigits(target) >= significantDigits(source)
                        && keepsFraction;
            case DATE -> from == Family.DATE;
            case TIME -> from == Family.TIME && keepsFraction;
            case TIMESTAMP -> (from == Family.TIMESTAMP || from == Family.DATE) && keepsFraction;
            case OTHER -> (from == Family.OTHER || from == Family.TEXT) && keepsFraction;
        };
    }

    private static Family familyOf(ColumnType type) {
        return switch (type.sqlType()) {
            case Types.CHAR, Types.VARCHAR -> Family.TEXT;
            case Types.SMALLINT, Types.INTEGER, Types.BIGINT, Types.DECIMAL, Types.NUMERIC -> Family.EXACT_NUMBER;
            case Types.REAL, Types.DOUBLE -> Family.FLOATING_POINT;
            case Types.DATE -> Family.DATE;
            case Types.TIME -> Family.TIME;
            case Types.TIMESTAMP -> Family.TIMESTAMP;
            default -> Family.OTHER;
        };
    }

    /** PostgreSQL's driver also reports the decimal places of an interval, and of the elements of an array. */
    private static int decimalPlaces(ColumnType type) {
        return isUnlimitedNumeric(type) ? Integer.MAX_VALUE : type.scale();
    }

    private static int significantDigits(ColumnType number) {
        return switch (number.sqlType()) {
            case Types.REAL -> REAL_DIGITS;
            case Types.DOUBLE -> DOUBLE_DIGITS;
            default -> isUnlimitedNumeric(number) ? Integer.MAX_VALUE : number.precision();
        };
    }

    /** Returns whether the type is PostgreSQL's {@code numeric} without a precision, or an array of that type. */
    private static boolean isUnlimitedNumeric(ColumnType type) {
        return (type.sqlType() == Types.NUMERIC || type.sqlType() == Types.ARRAY) && type.precision() == 0;
    }
}
