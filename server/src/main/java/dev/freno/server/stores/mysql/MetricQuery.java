package dev.freno.server.stores.mysql;

import dev.freno.core.store.Measure;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a MySQL store's hosts are asked for one metric: a statement of the operator's, or a query known by name whose
 * statement depends on the server that is asked.
 */
public sealed interface MetricQuery {
    /** What {@link #parse} makes this query of. */
    String text();

    /** What it gives, as far as that can be told. */
    Measure measure();

    /** Whether it is known to say nothing of how far replicas are behind. */
    default boolean isLoad() {
        return this instanceof Named && measure() == Measure.NUMBER;
    }

    /** A query that needs nothing but its name. */
    enum Named implements MetricQuery {
        /** Seconds behind by the position of the primary. */
        LAG("lag"),
        /** What is asked where nothing is configured: the same where the primary can be asked, else {@link #REPLICATION_LAG}. */
        USUAL_LAG(""),
        /** Seconds behind, as the server's replication status tells them. */
        REPLICATION_LAG("replication-lag"),
        /** The same where nothing is configured, and positions cannot keep the threshold. It has no name of its own. */
        COARSE_LAG("replication-lag"),
        /** Seconds behind with microseconds, from the tables of MySQL's performance schema. */
        PERFORMANCE_SCHEMA_LAG("performance-schema-lag"),
        /** How many threads execute a statement, that of the probe included. */
        THREADS_RUNNING("threads-running"),
        /** How many sessions of the primary work at a time: see {@link dev.freno.server.stores.probe.BusySessions}. */
        BUSY("busy"),
        /** How many transactions' undo logs InnoDB has not purged yet. */
        HISTORY_LIST_LENGTH("history-list-length");

        private final String text;

        Named(String text) {
            this.text = text;
        }

        @Override
        public String text() {
            return text;
        }

        @Override
        public Measure measure() {
            return switch (this) {
                case LAG, USUAL_LAG -> Measure.AGE;
                case REPLICATION_LAG, COARSE_LAG, PERFORMANCE_SCHEMA_LAG -> Measure.SECONDS;
                case THREADS_RUNNING, BUSY, HISTORY_LIST_LENGTH -> Measure.NUMBER;
            };
        }

        static Optional<MetricQuery> find(String word) {
            return Stream.<MetricQuery>of(values())
                    .filter(query -> query.text().equalsIgnoreCase(word))
                    .findFirst();
        }
    }

    /**
     * The age of the newest row of a table into which the primary writes the time, as pt-heartbeat does.
     *
     * @param table where it is
     * @param utc whether the times are UTC, else they are in the server's time zone
     * @param writer the {@code server_id} of the one whose rows count; null where all do
     */
    record Heartbeat(TableName table, boolean utc, @Nullable Long writer) implements MetricQuery {
        private static final String LOCAL_PREFIX = "heartbeat:";
        private static final String UTC_PREFIX = "heartbeat-utc:";
        private static final Pattern WRITER = Pattern.compile("(.*)@(\\d{1,10})");

        @Override
        public String text() {
            return (utc ? UTC_PREFIX : LOCAL_PREFIX) + table + (writer == null ? "" : "@" + writer);
        }

        @Override
        public Measure measure() {
            return Measure.AGE;
        }

        private static Optional<MetricQuery> find(String text) {
            String lower = text.toLowerCase(Locale.ROOT);
            return Stream.of(LOCAL_PREFIX, UTC_PREFIX)
                    .filter(lower::startsWith)
                    .findFirst()
                    .map(prefix -> {
                        String rest = text.substring(prefix.length());
                        Matcher chosen = WRITER.matcher(rest);
                        boolean isChosen = chosen.matches();
                        return new Heartbeat(
                                TableName.parse(isChosen ? chosen.group(1) : rest),
                                prefix.equals(UTC_PREFIX),
                                isChosen ? Long.valueOf(chosen.group(2)) : null);
                    });
        }
    }

    /**
     * A statement that answers with one row of one number.
     *
     * @param isAge whether the operator says that this is the age of the newest thing that a host has applied
     */
    record Select(String text, boolean isAge) implements MetricQuery {
        private static final Pattern COMPARES_TIMES =
                Pattern.compile("timestamp|timediff|time_to_sec|seconds", Pattern.CASE_INSENSITIVE);

        /** One of which nobody says that it is an age. */
        public Select(String text) {
            this(text, false);
        }

        /** Whoever compares times asks for a lag, and those are in seconds. */
        @Override
        public Measure measure() {
            return isAge ? Measure.AGE : COMPARES_TIMES.matcher(text).find() ? Measure.SECONDS : Measure.NUMBER;
        }
    }

    /** A statement that answers with one row of a name and a number, as {@code show global status like …} does. */
    record Show(String text) implements MetricQuery {
        @Override
        public Measure measure() {
            return Measure.NUMBER;
        }
    }

    /**
     * Reads a configured {@code MetricQuery}: a name, or {@code select …}, {@code with …} or {@code show …}, in any case,
     * after any blanks. Empty is {@link Named#USUAL_LAG}.
     *
     * @throws IllegalArgumentException naming the text, if it is none of these
     */
    static MetricQuery parse(String text) {
        String query = text.strip();
        if (query.isEmpty()) {
            return Named.USUAL_LAG;
        }
        return switch (query.split("[\\s(*]", 2)[0].toLowerCase(Locale.ROOT)) {
            case "select", "with" -> new Select(query);
            case "show" -> new Show(query);
            default ->
                Named.find(query)
                        .or(() -> Heartbeat.find(query))
                        .orElseThrow(
                                () -> new IllegalArgumentException("'" + text + "' is not a metric query: it must be"
                                        + " empty, begin with select, with or show, or be one of lag, replication-lag,"
                                        + " performance-schema-lag, heartbeat:schema.table, heartbeat-utc:schema.table,"
                                        + " busy, threads-running, history-list-length"));
        };
    }

    /**
     * A table and its schema, as they are written, and safe to be quoted: letters, digits, {@code _}, {@code $} and
     * {@code -}, at most 64 characters each.
     */
    record TableName(String schema, String table) {
        private static final String NAME = "([\\p{L}\\p{N}_$-]{1,64})";
        private static final Pattern QUALIFIED = Pattern.compile(NAME + "\\." + NAME);

        public TableName {
            var _ = parts(schema + "." + table);
        }

        /**
         * Reads {@code schema.table}.
         *
         * @throws IllegalArgumentException naming the text, if it is not that
         */
        static TableName parse(String text) {
            Matcher parts = parts(text);
            return new TableName(parts.group(1), parts.group(2));
        }

        private static Matcher parts(String text) {
            Matcher parts = QUALIFIED.matcher(text);
            if (!parts.matches()) {
                throw new IllegalArgumentException(
                        "'" + text + "' is not a table, written schema.table with letters, digits,"
                                + " _, $ and -, at most 64 of them on each side of the one dot");
            }
            return parts;
        }

        /** The name as it stands in a statement. */
        public String quoted() {
            return "`" + schema + "`.`" + table + "`";
        }

        @Override
        public String toString() {
            return schema + "." + table;
        }
    }
}
