package dev.freno.server.stores.mysql;

import dev.freno.core.store.MetricUnitKind;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The query for one metric of a MySQL store: a configured SQL statement, or a built-in query whose SQL depends on the
 * server.
 */
public sealed interface MetricQuery {
    /** Returns the configuration text from which {@link #parse} creates this query. */
    String text();

    /**
     * Returns whether the query yields an age, other seconds, or a plain number. For a custom SQL statement, that is a
     * guess.
     */
    MetricUnitKind valueKind();

    /**
     * Returns whether this is a built-in query for server load, such as {@code Threads_running}, rather than for
     * replication lag.
     */
    default boolean measuresServerLoad() {
        return this instanceof BuiltInQuery && valueKind() == MetricUnitKind.NUMBER;
    }

    /** A built-in metric query, which is configured by its name alone. */
    enum BuiltInQuery implements MetricQuery {
        /** The lag in seconds, computed by comparing the replica's position with the primary's. */
        LAG("lag"),
        /**
         * The default query: {@link #LAG}. A list or pool uses {@link #REPLICATION_LAG} if the primary cannot be probed.
         */
        USUAL_LAG(""),
        /** {@link #USUAL_LAG}, as the metric that freno adds to a store whose configuration names only load metrics. */
        ADDED_LAG(""),
        /** The lag that the replica reports in {@code Seconds_Behind_Source}. */
        REPLICATION_LAG("replication-lag"),
        /**
         * {@code Seconds_Behind_Source}, which becomes the default query if the threshold is too low (below 0.02 s) for
         * a lag that is computed from positions.
         */
        COARSE_LAG("replication-lag"),
        /** The lag with microsecond precision, from the replication tables of MySQL's performance schema. */
        PERFORMANCE_SCHEMA_LAG("performance-schema-lag"),
        /** The status variable {@code Threads_running}, which includes the probe's own thread. */
        THREADS_RUNNING("threads-running"),
        /** {@code Threads_running}, as a metric that the store has only while none of its replicas counts. */
        THREADS_RUNNING_WITHOUT_REPLICAS("threads-running-without-replicas"),
        /**
         * The average number of executing sessions on the primary: see
         * {@link dev.freno.server.stores.probe.ActiveSessionAverage}.
         */
        BUSY("busy"),
        /** InnoDB's history list length: the number of transactions whose undo logs have not been purged yet. */
        HISTORY_LIST_LENGTH("history-list-length");

        private final String text;

        BuiltInQuery(String text) {
            this.text = text;
        }

        @Override
        public String text() {
            return text;
        }

        @Override
        public MetricUnitKind valueKind() {
            return switch (this) {
                case LAG, USUAL_LAG, ADDED_LAG -> MetricUnitKind.AGE;
                case REPLICATION_LAG, COARSE_LAG, PERFORMANCE_SCHEMA_LAG -> MetricUnitKind.SECONDS;
                case THREADS_RUNNING, THREADS_RUNNING_WITHOUT_REPLICAS, BUSY, HISTORY_LIST_LENGTH ->
                    MetricUnitKind.NUMBER;
            };
        }

        static Optional<MetricQuery> tryParse(String word) {
            return Stream.<MetricQuery>of(values())
                    .filter(query -> query.text().equalsIgnoreCase(word))
                    .findFirst();
        }
    }

    /**
     * The age of the newest row in a heartbeat table, such as that of pt-heartbeat.
     *
     * @param utc whether the timestamps are in UTC instead of the server's time zone
     * @param writer the {@code server_id} whose rows count; null for all rows
     */
    record HeartbeatQuery(
            TableName table, boolean utc, @Nullable Long writer) implements MetricQuery {
        private static final String LOCAL_PREFIX = "heartbeat:";
        private static final String UTC_PREFIX = "heartbeat-utc:";
        private static final Pattern WRITER = Pattern.compile("(.*)@(\\d{1,10})");

        @Override
        public String text() {
            return (utc ? UTC_PREFIX : LOCAL_PREFIX) + table + (writer == null ? "" : "@" + writer);
        }

        @Override
        public MetricUnitKind valueKind() {
            return MetricUnitKind.AGE;
        }

        private static Optional<MetricQuery> tryParse(String text) {
            String lower = text.toLowerCase(Locale.ROOT);
            return Stream.of(LOCAL_PREFIX, UTC_PREFIX)
                    .filter(lower::startsWith)
                    .findFirst()
                    .map(prefix -> {
                        String rest = text.substring(prefix.length());
                        Matcher chosen = WRITER.matcher(rest);
                        boolean isChosen = chosen.matches();
                        return new HeartbeatQuery(
                                TableName.parse(isChosen ? chosen.group(1) : rest),
                                prefix.equals(UTC_PREFIX),
                                isChosen ? Long.valueOf(chosen.group(2)) : null);
                    });
        }
    }

    /**
     * A custom {@code SELECT} that returns one row with one number.
     *
     * @param isAge whether {@code MetricIsAge} declares the number to be the age of the host's newest applied change
     */
    record SelectQuery(String text, boolean isAge) implements MetricQuery {
        private static final Pattern COMPARES_TIMES =
                Pattern.compile("timestamp|timediff|time_to_sec|seconds", Pattern.CASE_INSENSITIVE);

        /**
         * Creates a custom {@code SELECT} metric without {@code MetricIsAge}, so its value may jump between two probes.
         */
        public SelectQuery(String text) {
            this(text, false);
        }

        /** A statement that mentions timestamps or seconds is assumed to return a lag in seconds. */
        @Override
        public MetricUnitKind valueKind() {
            return isAge
                    ? MetricUnitKind.AGE
                    : COMPARES_TIMES.matcher(text).find() ? MetricUnitKind.SECONDS : MetricUnitKind.NUMBER;
        }
    }

    /**
     * A custom {@code SHOW} statement that returns one row with a name and a number, like
     * {@code SHOW GLOBAL STATUS LIKE}.
     */
    record ShowQuery(String text) implements MetricQuery {
        @Override
        public MetricUnitKind valueKind() {
            return MetricUnitKind.NUMBER;
        }
    }

    /**
     * Parses a configured {@code MetricQuery}: a built-in name, or a {@code SELECT}, {@code WITH} or {@code SHOW}
     * statement, ignoring case. An empty text means {@link BuiltInQuery#USUAL_LAG}.
     *
     * @throws IllegalArgumentException if the text is none of these
     */
    static MetricQuery parse(String text) {
        String query = text.strip();
        if (query.isEmpty()) {
            return BuiltInQuery.USUAL_LAG;
        }
        return switch (query.split("[\\s(*]", 2)[0].toLowerCase(Locale.ROOT)) {
            case "select", "with" -> new SelectQuery(query);
            case "show" -> new ShowQuery(query);
            default ->
                BuiltInQuery.tryParse(query)
                        .or(() -> HeartbeatQuery.tryParse(query))
                        .orElseThrow(
                                () -> new IllegalArgumentException("'" + text + "' is not a metric query: it must be"
                                        + " empty, begin with select, with or show, or be one of lag, replication-lag,"
                                        + " performance-schema-lag, heartbeat:schema.table, heartbeat-utc:schema.table,"
                                        + " busy, threads-running, history-list-length"));
        };
    }

    /**
     * A schema and table name that are safe to quote: letters, digits, {@code _}, {@code $} and {@code -}, at most 64
     * characters each.
     */
    record TableName(String schema, String table) {
        private static final String NAME = "([\\p{L}\\p{N}_$-]{1,64})";
        private static final Pattern QUALIFIED = Pattern.compile(NAME + "\\." + NAME);

        public TableName {
            var _ = matchQualifiedName(schema + "." + table);
        }

        /**
         * Parses {@code schema.table}.
         *
         * @throws IllegalArgumentException if the text has another form
         */
        static TableName parse(String text) {
            Matcher parts = matchQualifiedName(text);
            return new TableName(parts.group(1), parts.group(2));
        }

        private static Matcher matchQualifiedName(String text) {
            Matcher parts = QUALIFIED.matcher(text);
            if (!parts.matches()) {
                throw new IllegalArgumentException(
                        "'" + text + "' is not a table, written schema.table with letters, digits,"
                                + " _, $ and -, at most 64 of them on each side of the one dot");
            }
            return parts;
        }

        /** Returns the qualified name in backticks, for use in SQL. */
        public String toQuotedSql() {
            return "`" + schema + "`.`" + table + "`";
        }

        @Override
        public String toString() {
            return schema + "." + table;
        }
    }
}
