package dev.freno.server.stores.postgresql;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.Measure;
import dev.freno.core.store.MetricSpec.Ask;
import dev.freno.server.config.StoreKind.KindMetric;
import dev.freno.server.config.StoreKind.KindMetric.Counts;
import dev.freno.server.stores.probe.BusySessions;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What the servers of a PostgreSQL store are asked for one metric. */
sealed interface PostgresQuery {
    /** Where the threshold of the lag is the given one. */
    KindMetric metric(double lag);

    /** The query that a connection to this server runs. */
    default PostgresQuery on(InstanceKey server) {
        return this;
    }

    /**
     * The metric {@code standbys} that a store gets if it lists only one server. If that server is the primary, it
     * reports its standbys. If it is a standby, the operator has chosen to watch only this standby, so the primary that
     * freno finds through it reports none.
     */
    record StandbysOfOnlyHost(InstanceKey host) implements PostgresQuery {
        @Override
        public KindMetric metric(double lag) {
            return Named.STANDBYS.metric(lag);
        }

        @Override
        public PostgresQuery on(InstanceKey server) {
            return server.equals(host) ? Named.STANDBYS : this;
        }
    }

    /** What a configuration can name. The thresholds are those that proved themselves. */
    enum Named implements PostgresQuery {
        /** Seconds behind by the position of the primary, and 0 for the primary itself. */
        LAG(Measure.AGE, Ask.ALL, 1, Duration.ZERO, Counts.ALWAYS),
        /** Seconds that a standby will need for what it has not replayed: the earlier sign when much is written. The threshold is a part of that of the lag. */
        UNREPLAYED(Measure.SECONDS, Ask.ALL, 0.5, Duration.ofMillis(500), Counts.ALWAYS),
        /** For each replication slot, what it keeps of the log as a share of what it may keep. */
        SLOTS(Measure.SHARE, Ask.FOLLOWERS, 0.5, Duration.ofMillis(500), Counts.ALWAYS),
        /** Bytes of the log that wait for being archived. */
        ARCHIVER(Measure.BYTES, Ask.FOLLOWERS, 1e9, Duration.ofSeconds(5), Counts.ALWAYS),
        /**
         * For how long the oldest snapshot has kept vacuum from cleaning, seconds. To find it takes some milliseconds. It is only watched: whoever
         * holds one is seldom the job, and may need it for hours.
         */
        SNAPSHOT(Measure.SECONDS, Ask.FOLLOWERS, 600, Duration.ofSeconds(10), Counts.NEVER),
        /** Seconds behind of each standby, as the primary sees it: for standbys that freno cannot log in to. The threshold is that of the lag. */
        STANDBYS(Measure.AGE, Ask.FOLLOWERS, 1, Duration.ZERO, Counts.ALWAYS),
        /** Like {@link #STANDBYS}, but a standby that has disconnected holds jobs until it is back or skipped. */
        STANDBYS_UNTIL_SKIPPED(Measure.AGE, Ask.FOLLOWERS, 1, Duration.ZERO, Counts.ALWAYS),
        /** How many sessions of the primary work at a time: see {@link BusySessions}. */
        BUSY(BusySessions.METRIC);

        /** What a store is asked for where nothing is configured, in this order. */
        static final List<Named> USUAL = List.of(LAG, UNREPLAYED, SLOTS, ARCHIVER, SNAPSHOT);

        final double threshold;
        private final Measure measure;
        private final Ask ask;
        private final Duration pause;
        private final Counts counts;

        Named(Measure measure, Ask ask, double threshold, Duration pause, Counts counts) {
            this.measure = measure;
            this.ask = ask;
            this.threshold = threshold;
            this.pause = pause;
            this.counts = counts;
        }

        Named(KindMetric metric) {
            this(metric.measure(), metric.ask(), metric.threshold(), metric.pause(), metric.counts());
        }

        @Override
        public KindMetric metric(double lag) {
            double own = this == UNREPLAYED || isStandbyLag() ? lag * threshold : threshold;
            return new KindMetric(measure, ask, own, pause, counts, null);
        }

        boolean isStandbyLag() {
            return this == STANDBYS || this == STANDBYS_UNTIL_SKIPPED;
        }

        /** What it is called in the configuration, and as a metric. */
        String word() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    /**
     * A statement that answers with one row of one number.
     *
     * @param isAge whether the operator says that this is the age of the newest thing that a host has applied
     */
    record Select(String text, boolean isAge) implements PostgresQuery {
        @Override
        public KindMetric metric(double lag) {
            return KindMetric.of(isAge ? Measure.AGE : Measure.NUMBER, Ask.ALL);
        }
    }

    /**
     * Reads a configured {@code MetricQuery}.
     *
     * @throws IllegalArgumentException naming the text, if it is none
     */
    static PostgresQuery parse(String text, boolean isAge) {
        String query = text.strip();
        if (query.matches("(?is)(select|with)\\b.*")) {
            return new Select(query, isAge);
        }
        return Stream.of(Named.values())
                .filter(named -> named.word().equalsIgnoreCase(query))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException(
                        "'" + text + "' is not a metric query: it must begin with select or with, or be one of "
                                + Stream.of(Named.values()).map(Named::word).collect(Collectors.joining(", "))));
    }
}
