package dev.freno.demo;

import dev.freno.change.task.ChangeTask;
import dev.freno.cli.login.DatabaseUrl;
import dev.freno.lab.DatabaseCluster;
import dev.freno.lab.DatabaseServer;
import dev.freno.lab.FaultProxy;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;

/**
 * The setup of a demo: a primary with two replicas, a bulk job, and the faults that are injected while the job runs.
 * Replica 2 replicates through a proxy whose bandwidth can be limited. All times are in seconds.
 */
abstract class DemoScenario implements AutoCloseable {
    /** The index of the replica that replicates through the bandwidth-limiting proxy. */
    static final int SLOW = 1;

    private static final double SLOW_FROM = 2;

    /**
     * The bandwidth of the slow replication link, as a fraction of the job's write rate. A relative limit makes the
     * demo behave alike on fast and slow machines.
     */
    private static final double SLOW_SHARE = 0.4;

    final DatabaseCluster<?> lab;
    final FaultProxy link;

    /** The key under {@code Stores} in freno's configuration: "MySQL" or "PostgreSQL". */
    final String kind;

    /** The word for a replica in the demo's output: "replica" on MariaDB, "standby" on PostgreSQL. */
    final String replica;

    /** The total number of rows that the bulk job changes in one run. */
    final int rows;

    final int chunk;
    final double pace;
    private long writtenBefore;
    private long linkSpeed;

    /** A fault that is injected into each run, between {@code from} and {@code until} seconds after the run's start. */
    record ScheduledFault(String text, double from, double until, Runnable begin, Runnable end) {}

    /** One status line below the chart, such as the current lag of a replica. */
    record StatusLine(String name, boolean isFine, String text) {}

    DemoScenario(DatabaseCluster<?> lab, String kind, String replica, int rows, int chunk, double pace) {
        this.lab = lab;
        this.link = FaultProxy.startForPort(lab.primary().port());
        this.kind = kind;
        this.replica = replica;
        this.rows = rows;
        this.chunk = chunk;
        this.pace = pace;
    }

    final String storeName() {
        return kind.toLowerCase(Locale.ROOT) + "/demo";
    }

    final DatabaseUrl databaseUrl(String schema) {
        return DatabaseUrl.parse(
                        kind.toLowerCase(Locale.ROOT) + "://" + lab.primary().address() + "/" + schema)
                .withSetting("user", lab.rootUser().name())
                .withSetting("password", lab.rootUser().password());
    }

    /** Returns the database servers to list as hosts in freno's configuration. */
    List<? extends DatabaseServer> monitoredServers() {
        return lab.replicas();
    }

    /** Returns text lines that explain to the user under which conditions freno allows writes. */
    abstract List<String> describeThresholds();

    /** Prepares the databases for the next run of the bulk job. */
    void beginRun() throws SQLException {
        writtenBefore = logBytesWritten();
    }

    /** Returns the faults to inject into each run. The first fault must be the slow replication link. */
    List<ScheduledFault> scheduledFaults() {
        return List.of(slowLinkFault(10));
    }

    final ScheduledFault slowLinkFault(double until) {
        return new ScheduledFault(
                replica + " 2 is slow", SLOW_FROM, until, this::limitLinkBandwidth, link::clearFaults);
    }

    /**
     * Limits the bandwidth of the replication link. Both runs use the limit derived from the first run's write rate,
     * because the machine may be busier during the second run.
     */
    private void limitLinkBandwidth() {
        if (linkSpeed == 0) {
            double perSecond = (logBytesWritten() - writtenBefore) / SLOW_FROM;
            linkSpeed = (long) (perSecond * SLOW_SHARE) + 1;
            onWriteRateMeasured(perSecond);
        }
        link.serverToClient().limitBandwidth(linkSpeed);
    }

    /** Called once, during the first run, with the job's measured write rate in bytes per second. */
    void onWriteRateMeasured(double perSecond) {}

    /** Returns how many bytes the primary has written to its binary log or WAL. */
    abstract long logBytesWritten();

    /** Returns the SQL statement for the job's next chunk, given the number of rows that are already done. */
    abstract String chunkSql(int done);

    /** Returns the URL of the database that holds the job's tables, for {@code freno change}. */
    abstract DatabaseUrl databaseUrl();

    /** Returns the task for {@code freno change} that deletes half of the rows that remain after the two runs. */
    abstract ChangeTask.Delete purgeTask();

    /** Returns an INSERT statement that adds one row. */
    abstract String insertRowStatement();

    /** Measures the current replication lag of each replica, in seconds. */
    abstract List<Double> measureLags() throws SQLException;

    /** Ends the load that {@link #measureLags} puts on the primary, which {@code freno change} would take for an application. */
    void stopMeasuringLags() {}

    /** Returns additional status lines, such as the WAL retained by a slot, as of the last lag measurement. */
    List<StatusLine> statusLines() {
        return List.of();
    }

    /**
     * Ends a run, and returns its results other than lag: first a short text for the summary table, then lines of
     * explanation. The list is empty if the scenario has no such results.
     */
    List<String> endRun() {
        return List.of();
    }

    @Override
    public void close() {
        link.close();
        lab.close();
    }
}
