package dev.freno.demo;

import dev.freno.cli.login.DatabaseUrl;
import dev.freno.client.change.plan.Task;
import dev.freno.lab.DatabaseCluster;
import dev.freno.lab.DatabaseServer;
import dev.freno.lab.FaultProxy;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;

/**
 * What a demonstration is played with: a primary and two replicas, a bulk job, and what goes wrong while it works.
 * Replica 2 follows through a link that can be slow. All times are in seconds.
 */
abstract class Scene implements AutoCloseable {
    /** The replica behind the link. */
    static final int SLOW = 1;

    private static final double SLOW_FROM = 2;

    /** How much of what the job writes the link carries while it is slow: so it goes the same way on any machine. */
    private static final double SLOW_SHARE = 0.4;

    final DatabaseCluster<?> lab;
    final FaultProxy link;

    /** The key of its kind of stores in a configuration. */
    final String kind;

    /** What a server is called that follows the primary. */
    final String replica;

    /** How many rows the job changes, in how large transactions, and how long each takes at least. */
    final int rows;

    final int chunk;
    final double pace;
    private long writtenBefore;
    private long linkSpeed;

    /** Something that goes wrong in each run, so long after its start. */
    record Trouble(String text, double from, double until, Runnable begin, Runnable end) {}

    /** How something is at the moment. */
    record Fact(String name, boolean isFine, String text) {}

    Scene(DatabaseCluster<?> lab, String kind, String replica, int rows, int chunk, double pace) {
        this.lab = lab;
        this.link = FaultProxy.to(lab.primary().port());
        this.kind = kind;
        this.replica = replica;
        this.rows = rows;
        this.chunk = chunk;
        this.pace = pace;
    }

    final String store() {
        return kind.toLowerCase(Locale.ROOT) + "/demo";
    }

    final DatabaseUrl database(String schema) {
        return DatabaseUrl.parse(
                        kind.toLowerCase(Locale.ROOT) + "://" + lab.primary().address() + "/" + schema)
                .with("user", lab.rootUser().name())
                .with("password", lab.rootUser().password());
    }

    /** The servers that freno is told of. */
    List<? extends DatabaseServer> watched() {
        return lab.replicas();
    }

    /** Until when freno lets jobs write, in lines for people. */
    abstract List<String> rule();

    /** Begins a run. */
    void begin() throws SQLException {
        writtenBefore = written();
    }

    /** What goes wrong in each run; first comes the slow link. */
    List<Trouble> troubles() {
        return List.of(slowLink(10));
    }

    final Trouble slowLink(double until) {
        return new Trouble(replica + " 2 is slow", SLOW_FROM, until, this::slowDown, link::heal);
    }

    /** In both runs by what the job writes in the first, since the machine may have more to do in the second. */
    private void slowDown() {
        if (linkSpeed == 0) {
            double perSecond = (written() - writtenBefore) / SLOW_FROM;
            linkSpeed = (long) (perSecond * SLOW_SHARE) + 1;
            measured(perSecond);
        }
        link.back().limit(linkSpeed);
    }

    /** So many bytes a second the job writes. */
    void measured(double perSecond) {}

    /** Bytes in the primary's log. */
    abstract long written();

    /** A statement for the next rows of the job, of which so many are done. */
    abstract String work(int done);

    /** Where the job's tables are, for {@code freno change}. */
    abstract DatabaseUrl database();

    /** Half of the rows that are there after the runs. */
    abstract Task.Delete purge();

    /** A statement that adds a row. */
    abstract String row();

    /** How far each replica is behind. */
    abstract List<Double> lags() throws SQLException;

    /** What else is worth seeing, as it was when the lags were asked for. */
    List<Fact> facts() {
        return List.of();
    }

    /**
     * Ends a run. What came of all else: in a few words, then in lines for people; empty where there is nothing else.
     */
    List<String> end() {
        return List.of();
    }

    @Override
    public void close() {
        link.close();
        lab.close();
    }
}
