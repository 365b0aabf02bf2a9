package dev.freno.change.task;

import dev.freno.change.table.DeclaredType;

/**
 * Lists the conversions between column types that keep a value. Servers reject a value that is too long or too large for
 * a column, but silently round numbers and times, pad or trim text, and normalize other values.
 */
final class TypeConversions {
    private static final int UNLIMITED = Integer.MAX_VALUE;

    /** How many decimal places of a second PostgreSQL stores by default. */
    private static final int MICROSECONDS = 6;

    private enum Family {
        TEXT,
        PADDED_TEXT,
        BYTES,
        LIST_OF_VALUES,
        INTEGER,
        DECIMAL,
        FLOATING_POINT,
        DATE,
        TIME,
        TIMESTAMP,
        TIMESTAMP_WITH_ZONE,
        OTHER
    }

    private TypeConversions() {}

    /** Returns whether a column of the target type either stores each value of the source type, or rejects it. */
    static boolean keepsValues(DeclaredType source, DeclaredType target) {
        if (source.equals(target)) {
            return true;
        }
        Family from = familyOf(source);
        boolean isExact = from == Family.INTEGER || from == Family.DECIMAL;
        boolean hasSameName = source.name().equals(target.name());
        boolean keepsFraction = decimalPlaces(target) >= decimalPlaces(source);
        return switch (familyOf(target)) {
            // As text, MySQL rounds a floating-point number, and turns bits into a decimal number.
            case TEXT ->
                from != Family.FLOATING_POINT && !source.name().equals("bit") && !dropsTrailingSpaces(source, target);
            case PADDED_TEXT -> hasSameName;
            case BYTES -> from == Family.BYTES || source.name().equals("binary");
            case LIST_OF_VALUES -> hasSameName && target.arguments().startsWith(source.arguments() + ",");
            case INTEGER, DECIMAL -> isExact && keepsFraction;
            case FLOATING_POINT ->
                (isExact || from == Family.FLOATING_POINT)
                        && significantDigits(target) >= significantDigits(source)
                        && keepsFraction;
            case DATE -> from == Family.DATE;
            case TIME -> from == Family.TIME && keepsFraction;
            case TIMESTAMP -> (from == Family.TIMESTAMP || from == Family.DATE) && keepsFraction;
            case TIMESTAMP_WITH_ZONE -> hasSameName && keepsFraction;
            case OTHER -> hasSameName && target.arguments().isEmpty();
        };
    }

    private static Family familyOf(DeclaredType type) {
        return switch (type.name()) {
            case "character varying", "citext", "varchar", "tinytext", "text", "mediumtext", "longtext" -> Family.TEXT;
            case "character", "char" -> Family.PADDED_TEXT;
            case "varbinary", "tinyblob", "blob", "mediumblob", "longblob" -> Family.BYTES;
            case "enum", "set" -> Family.LIST_OF_VALUES;
            case "tinyint", "smallint", "mediumint", "int", "integer", "bigint" -> Family.INTEGER;
            case "decimal", "numeric" -> Family.DECIMAL;
            case "float", "real", "double", "double precision" -> Family.FLOATING_POINT;
            case "date" -> Family.DATE;
            case "time", "time without time zone" -> Family.TIME;
            case "datetime", "timestamp", "timestamp without time zone" -> Family.TIMESTAMP;
            case "timestamp with time zone" -> Family.TIMESTAMP_WITH_ZONE;
            default -> Family.OTHER;
        };
    }

    /** PostgreSQL silently cuts off the spaces that do not fit into a column. MySQL warns, which stops the move. */
    private static boolean dropsTrailingSpaces(DeclaredType source, DeclaredType target) {
        return target.name().equals("character varying")
                && familyOf(source) == Family.TEXT
                && target.numberAt(0, UNLIMITED) < source.numberAt(0, UNLIMITED);
    }

    private static int decimalPlaces(DeclaredType type) {
        return switch (familyOf(type)) {
            case DECIMAL, FLOATING_POINT -> type.numberAt(1, UNLIMITED);
            // PostgreSQL, whose type names end in "time zone", defaults to microseconds, and MySQL to whole seconds.
            case TIME, TIMESTAMP, TIMESTAMP_WITH_ZONE ->
                type.numberAt(0, type.name().endsWith("time zone") ? MICROSECONDS : 0);
            default -> 0;
        };
    }

    /** Returns how many decimal digits a number can have, or how many always survive in a floating-point number. */
    private static int significantDigits(DeclaredType number) {
        return switch (number.name()) {
            case "tinyint" -> 3;
            case "smallint" -> 5;
            case "float", "real" -> 6;
            case "mediumint" -> 8;
            case "int", "integer" -> 10;
            case "double", "double precision" -> 15;
            case "bigint" -> 20;
            default -> number.numberAt(0, UNLIMITED);
        };
    }
}
