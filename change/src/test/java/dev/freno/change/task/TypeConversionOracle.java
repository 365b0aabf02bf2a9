package dev.freno.change.task;

import dev.freno.change.sql.Sql;
import dev.freno.change.table.DeclaredType;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.PostgreSqlDialect;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Asks a real server whether the conversions that {@link TypeConversions} accepts keep a value. For each accepted pair
 * of types, the oracle copies a value that is easy to lose, copies it back, and compares it with the original.
 */
public final class TypeConversionOracle {
    private static final String ON_ALL_SERVERS = """
            SMALLINT = -32768; INT = 2147483647; BIGINT = 9007199254740993; DECIMAL(5, 0) = 99999
            DECIMAL(6, 4) = 1.2345; DECIMAL(15, 2) = 9999999999999.99; DECIMAL(30, 15) = 0.123456789012345
            DOUBLE PRECISION = 0.12345678901234568; CHAR(2) = 'a'; CHAR(40) = 'abc'; VARCHAR(3) = 'a  '
            VARCHAR(40) = 'ab      '; TEXT = '01.50  '; DATE = '2026-03-29'; TIME = '10:00:01'; TIME(0) = '10:00:01'
            TIME(3) = '10:00:00.123'; TIME(6) = '10:00:00.123456'; JSON = '{"b": 1.50, "a": 1, "a": 2}'; BIT(3) = B'101'
            """;

    private static final String ON_POSTGRESQL = """
            REAL = 16777215; NUMERIC = 1.00000000000000000001; NAME = 'a '; "char" = 'a'; OID = 7
            TIMESTAMP = '2026-03-29 02:30:00.123456'; TIMESTAMP(0) = '2026-03-29 02:30:01'; TIMETZ = '10:00+05'
            TIMESTAMPTZ = '2026-10-25 00:30:00.123456Z'; TIMESTAMPTZ(0) = '2026-10-25 00:30Z'; BOOLEAN = true
            INTERVAL = '1 day 03:00:00.5'; INTERVAL(0) = '1 day 03:00'; INTERVAL DAY = '1 day'; JSONB = '[1.50]'
            INET = '10.0.0.1/8'; CIDR = '10.0.0.0/8'; BYTEA = '\\x00ff'; NUMERIC[] = '{1.2345}'; NUMERIC(9, 1)[] = '{1.2}'
            UUID = '00000000-0000-0000-0000-00000000000a'; MONEY = 1.25; VARBIT = B'1'; VARBIT(2) = B'10'
            """;

    private static final String SINCE_POSTGRESQL_15 = "NUMERIC(5, -2) = 1200";

    private static final String ON_MYSQL = """
            TINYINT = -128; MEDIUMINT = 8388607; BIGINT UNSIGNED = 18446744073709551615; FLOAT = 16777215
            FLOAT(9, 2) = 1234.56; DOUBLE(9, 2) = 1234567.89; TINYTEXT = 'a '; BINARY(2) = 'a'; BINARY(9) = 'a'
            VARBINARY(9) = X'610020'; BLOB = X'00ff'; ENUM('a') = 'a'; ENUM('a', '1') = '1'; ENUM('A', 'b') = 'A'
            SET('a', 'b') = 'a,b'; SET('a', 'b', 'c') = 'c'; YEAR = 1999; DATETIME = '2026-03-29 02:30:01'
            DATETIME(6) = '2026-03-29 02:30:00.123456'; TIMESTAMP(3) NULL = '2026-01-02 03:04:05.123'
            """;

    private final Connection connection;
    private final Dialect dialect;
    private final boolean isPostgres;

    public TypeConversionOracle(Connection connection) throws SQLException {
        this.connection = connection;
        this.dialect = Dialect.of(connection);
        this.isPostgres = dialect instanceof PostgreSqlDialect;
    }

    /** Returns whether the value has survived, for each accepted conversion that the server has made without a warning. */
    public Map<String, Boolean> convertBetweenAcceptedTypes() throws SQLException {
        List<String> types = createTables();
        Map<String, DeclaredType> declared = dialect.declaredColumnTypes(connection, "originals");
        Map<String, Boolean> results = new TreeMap<>();
        for (int from = 0; from < types.size(); from++) {
            for (int to = 0; to < types.size(); to++) {
                if (TypeConversions.keepsValues(typeOf(declared, from), typeOf(declared, to)) && tryCopy(from, to)) {
                    results.put(types.get(from) + " > " + types.get(to), survivesCopyBack(from, to, types.get(from)));
                }
            }
        }
        return results;
    }

    /** Creates three tables with a column of each type, and returns the types in the order of the columns. */
    private List<String> createTables() throws SQLException {
        List<String> types = new ArrayList<>();
        List<String> columns = new ArrayList<>();
        List<String> values = new ArrayList<>();
        String samples = ON_ALL_SERVERS + (isPostgres ? ON_POSTGRESQL : ON_MYSQL);
        if (isPostgres && connection.getMetaData().getDatabaseMajorVersion() >= 15) {
            samples += SINCE_POSTGRESQL_15;
        }
        for (String sample : samples.strip().split("; |\n", -1)) {
            String[] typeAndValue = sample.split(" = ", 2);
            columns.add("c" + types.size() + " " + typeAndValue[0]);
            types.add(typeAndValue[0]);
            values.add(typeAndValue[1]);
        }
        for (String table : List.of("originals", "copies", "restored")) {
            Sql.execute(connection, "CREATE TABLE " + table + " (" + String.join(", ", columns) + ")");
        }
        Sql.execute(connection, "INSERT INTO originals VALUES (" + String.join(", ", values) + ")");
        return types;
    }

    private DeclaredType typeOf(Map<String, DeclaredType> declared, int column) {
        return Objects.requireNonNull(declared.get(isPostgres ? "c" + column : "`c" + column + "`"));
    }

    /** Copies a value, and returns false if the server answers with an error or a warning, either of which stops a move. */
    private boolean tryCopy(int from, int to) throws SQLException {
        Sql.execute(connection, "DELETE FROM copies");
        try (Statement copy = connection.createStatement()) {
            copy.execute("INSERT INTO copies (c%d) SELECT c%d FROM originals".formatted(to, from));
            return copy.getWarnings() == null;
        } catch (SQLException rejected) {
            return false;
        }
    }

    private boolean survivesCopyBack(int from, int to, String sourceType) throws SQLException {
        String copy = isPostgres ? "CAST(c" + to + " AS " + sourceType + ")" : "c" + to;
        Sql.execute(connection, "DELETE FROM restored");
        Sql.execute(connection, "INSERT INTO restored (c%d) SELECT %s FROM copies".formatted(from, copy));
        // PostgreSQL has no "=" for json. On MySQL, "=" ignores case, and the text of a FLOAT is rounded.
        String isEqual = isPostgres
                ? "o.c%1$d::text = r.c%1$d::text"
                : "o.c%1$d = r.c%1$d AND CAST(o.c%1$d AS BINARY) = CAST(r.c%1$d AS BINARY)";
        return !Sql.queryString(connection, "SELECT 1 FROM originals o, restored r WHERE " + isEqual.formatted(from))
                .isEmpty();
    }
}
