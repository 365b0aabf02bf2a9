package dev.freno.server.stores.mysql;

import dev.freno.core.reading.MetricReading;
import dev.freno.core.reading.MetricReading.Failure;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.server.net.MySqlConnection;
import dev.freno.server.net.MySqlFailure;
import dev.freno.server.net.QueryResult;
import dev.freno.server.stores.probe.QueryResultReader;
import java.sql.SQLException;
import java.util.stream.DoubleStream;
import org.jspecify.annotations.Nullable;

/**
 * Computes lag from the replication tables of MySQL's performance schema. A channel's lag is the time since the
 * original commit of its oldest transaction that is received but not applied, or 0 if there is none. The worst channel
 * counts, and a stopped channel is a failure.
 *
 * <p>The receiver, the coordinator and the workers each show the commit time of their current transaction. No table
 * shows the transactions in the relay log, where they spend most of their time with {@code SOURCE_DELAY}, so idle
 * threads do not prove that everything is applied. Instead the GTID sets are compared, or without GTIDs the commit
 * times of the last queued and the last applied transaction. If only the last queued transaction is missing, its age is
 * the lag; otherwise the age of the last applied one is an upper bound.
 *
 * <p>The tables are not read atomically. That can overstate the lag, but never understate it.
 */
final class PerformanceSchemaLag {
    /**
     * Reads the state of each replication channel, and the ages of its transactions in microseconds. An age is NULL if
     * there is no such transaction, or if the source is older than MySQL 8.0.1 and sends no commit time.
     */
    private static final String SQL = """
            select /*+ set_var(time_zone = '+00:00') */ r.channel_name channel,
              r.service_state receiver, a.service_state applier,
              concat_ws('; ', nullif(r.last_error_message, ''), nullif(w.error, ''), nullif(k.last_error_message, '')) error,
              r.queueing_transaction <> '' queueing,
              timestampdiff(microsecond, r.queueing_transaction_original_commit_timestamp, now(6)) queueing_age,
              coalesce(k.processing_transaction <> '', 0) + coalesce(w.applying, 0) applying,
              timestampdiff(microsecond, k.processing_transaction_original_commit_timestamp, now(6)) scheduling_age,
              w.applying_age,
              a.remaining_delay, d.desired_delay, microsecond(now(6)) fraction,
              case when r.received_transaction_set = '' then
                  if(w.applied_age is not null and w.applied < r.last_queued_transaction_immediate_commit_timestamp, 2, 0)
                else case gtid_subtract(r.received_transaction_set, @@global.gtid_executed)
                  when '' then 0 when r.last_queued_transaction then 1 else 2 end end missing,
              timestampdiff(microsecond, r.last_queued_transaction_original_commit_timestamp, now(6)) queued_age,
              w.applied_age
            from performance_schema.replication_connection_status r
            left join performance_schema.replication_applier_status a using (channel_name)
            left join performance_schema.replication_applier_configuration d using (channel_name)
            left join performance_schema.replication_applier_status_by_coordinator k using (channel_name)
            left join (
              select channel_name, sum(applying_transaction <> '') applying,
                max(timestampdiff(microsecond, applying_transaction_original_commit_timestamp, now(6))) applying_age,
                max(last_applied_transaction_immediate_commit_timestamp) applied,
                min(timestampdiff(microsecond, last_applied_transaction_original_commit_timestamp, now(6))) applied_age,
                max(last_error_message) error
              from performance_schema.replication_applier_status_by_worker
              group by channel_name) w using (channel_name)
            where r.channel_name <> 'group_replication_recovery'
            """;

    private static final double MICROS = 1e6;
    private static final double NOT_KNOWN = Double.NaN;
    private static final int ONLY_THE_LAST = 1;

    private final QueryResult channels;
    private final @Nullable Object[] channel;

    private PerformanceSchemaLag(QueryResult channels, @Nullable Object[] channel) {
        this.channels = channels;
        this.channel = channel;
    }

    /**
     * Reads a replica's lag from the performance schema. Returns a failure if the server lacks the replication tables,
     * whatever version it reports.
     */
    static MetricReading queryLag(MySqlConnection connection, long atNanos) throws SQLException {
        try {
            return computeLag(connection.query(SQL), atNanos);
        } catch (SQLException refused) {
            if (!MySqlFailure.isUnsupportedStatement(refused)) {
                throw refused;
            }
            return new Failure(
                    ProbeFailureKind.QUERY,
                    "performance-schema-lag needs MySQL 8.0.1 or later, and this is " + connection.version()
                            + ": use lag or heartbeat:schema.table",
                    atNanos);
        }
    }

    /** Returns the lag in seconds of the worst replication channel, or a failure. */
    static MetricReading computeLag(QueryResult channels, long atNanos) {
        return ReplicationStatus.worstChannelLag(
                channels,
                "the performance schema shows no replication channel",
                channel -> new PerformanceSchemaLag(channels, channel).computeLag(atNanos),
                atNanos);
    }

    private MetricReading computeLag(long atNanos) {
        String receiver = textColumn("receiver");
        String applier = textColumn("applier");
        if (!receiver.equals("ON") || !applier.equals("ON")) {
            return new Failure(
                    ProbeFailureKind.REPLICATION_BROKEN,
                    ReplicationStatus.describeBrokenChannel(
                            textColumn("channel"), receiver, applier, textColumn("error")),
                    atNanos);
        }
        double seconds = DoubleStream.concat(queueingTransactionAge(), unappliedTransactionAge())
                .max()
                .orElse(0);
        return Double.isNaN(seconds)
                ? QueryResultReader.parseFailure(
                        "a transaction is not applied yet, and its commit time is not known", atNanos)
                : MetricReading.ofMeasurement(seconds, atNanos);
    }

    private DoubleStream queueingTransactionAge() {
        return numberColumn("queueing") > 0 ? DoubleStream.of(ageInSeconds("queueing_age")) : DoubleStream.empty();
    }

    private DoubleStream unappliedTransactionAge() {
        if (numberColumn("applying") > 0) {
            return DoubleStream.of(maxIgnoringNaN(ageInSeconds("scheduling_age"), ageInSeconds("applying_age")));
        }
        double remaining = numberColumn("remaining_delay");
        if (!Double.isNaN(remaining)) {
            return DoubleStream.of(delayedTransactionAge(remaining));
        }
        double missing = numberColumn("missing");
        return missing == 0
                ? DoubleStream.empty()
                : DoubleStream.of(ageInSeconds(missing == ONLY_THE_LAST ? "queued_age" : "applied_age"));
    }

    /**
     * Returns an upper bound for the age of a transaction that waits for {@code SOURCE_DELAY}. The remaining delay is
     * in whole seconds, so the bound allows for rounding, and is capped at the age of the last applied transaction.
     */
    private double delayedTransactionAge(double remaining) {
        double atMost = numberColumn("desired_delay") - remaining + 1 + ageInSeconds("fraction");
        double applied = ageInSeconds("applied_age");
        return Double.isNaN(applied) ? atMost : Math.min(atMost, applied);
    }

    private static double maxIgnoringNaN(double age, double other) {
        return DoubleStream.of(age, other)
                .filter(known -> !Double.isNaN(known))
                .max()
                .orElse(NOT_KNOWN);
    }

    private double ageInSeconds(String column) {
        return numberColumn(column) / MICROS;
    }

    private double numberColumn(String column) {
        Object cell = channel[channels.columnIndex(column)];
        return cell == null ? NOT_KNOWN : Double.parseDouble(String.valueOf(cell));
    }

    private String textColumn(String column) {
        Object cell = channel[channels.columnIndex(column)];
        return cell == null ? "" : String.valueOf(cell);
    }
}
