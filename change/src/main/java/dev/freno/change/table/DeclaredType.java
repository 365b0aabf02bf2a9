package dev.freno.change.table;

/**
 * The type of a column, as the server's catalog spells it.
 *
 * @param name the type without its arguments, such as {@code numeric[]} or {@code timestamp with time zone}
 * @param arguments the text between the parentheses, such as {@code 9,4}; empty if the type has none
 */
public record DeclaredType(String name, String arguments) {
    /** Splits a declaration such as {@code time(3) without time zone}. */
    static DeclaredType parse(String declaration) {
        int open = declaration.indexOf('(');
        int close = declaration.lastIndexOf(')');
        if (open < 0 || close < open) {
            return new DeclaredType(declaration, "");
        }
        return new DeclaredType(
                declaration.substring(0, open) + declaration.substring(close + 1),
                declaration.substring(open + 1, close));
    }

    /** Returns a numeric argument, such as the 4 at position 1 of {@code numeric(9,4)}. */
    public int numberAt(int position, int ifMissing) {
        String[] numbers = arguments.split(",", -1);
        return arguments.isEmpty() || position >= numbers.length ? ifMissing : Integer.parseInt(numbers[position]);
    }
}
