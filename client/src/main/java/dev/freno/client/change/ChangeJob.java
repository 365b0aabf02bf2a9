package dev.freno.client.change;

import dev.freno.client.change.checkpoint.CheckpointStore;
import dev.freno.client.change.chunk.ChunkSize;
import dev.freno.client.change.chunk.Chunker;
import dev.freno.client.change.chunk.Chunker.Position;
import dev.freno.client.change.chunk.KeyListChunker;
import dev.freno.client.change.chunk.KeysetChunker;
import dev.freno.client.change.plan.ChangePlan;
import dev.freno.client.change.plan.Task;
import dev.freno.client.change.sql.Dialect;
import dev.freno.client.change.sql.Sessions;
import dev.freno.client.change.sql.Sql;
import dev.freno.client.change.sql.SqlFailure;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A big change to a table, done in small ones. {@link #next} does one chunk in a transaction of its own, which also
 * holds how far the job is, and returns what came of it. The caller decides when to go on. Confined to a thread, but
 * for {@link #count}.
 */
public final class ChangeJob implements AutoCloseable {
    private static final Logger LOG = System.getLogger(ChangeJob.class.getPackageName());
    private static final int ROUND_TRIPS = 3;
    private static final long NANOS_OF_MICRO = 1_000;
    private static final String ROLLED_BACK = "40";

    private final Task task;
    private final Options options;
    private final Sessions sessions;
    private final Consumer<String> notices;
    private final ChunkSize size;
    private final SafetyNet net;

    private @Nullable Connection connection;
    private volatile @Nullable Ground ground;

    /** Null before the first chunk. */
    private @Nullable Position known;

    /** Up to where a job that continues has to look again: rows before its place can match by now. */
    private @Nullable String again;

    /** Whether this run has found its place, so that nobody can have removed that since. */
    private boolean hasBegun;

    private boolean isCommitting;
    private String server = "";

    /**
     * How a job is to run.
     *
     * @param name under which the database remembers how far the job is; null if nothing is remembered
     * @param typedNanos when the command was typed, by {@link System#nanoTime}: what was finished before that is done
     *     again. Null if what is finished is never done again
     * @param chunk how long a chunk should take
     */
    public record Options(@Nullable String name, @Nullable Long typedNanos, Duration chunk) {}

    /**
     * How many rows a table had.
     *
     * @param all with those that do not match
     * @param matching for how many the condition was true
     * @param changed how many this run had changed by then
     */
    public record Count(long all, long matching, long changed) {}

    /**
     * What came of trying a job: nothing has changed.
     *
     * @param rows how many rows were in the chunks that were tried
     * @param changed how many of them the first statement would change
     * @param time how long that took, without the rollback
     * @param warnings what would take long on a large table
     * @param examples some of the rows that match, if that is known
     */
    public record Trial(long rows, long changed, Duration time, List<String> warnings, List<String> examples) {}

    /**
     * What is known of the job's database once there was a connection.
     *
     * @param needsOneView whether several statements have to see the same rows and the same time. Else what an app
     *     writes between an {@code INSERT … SELECT} and its {@code DELETE}, or what becomes old enough, would be
     *     deleted without a copy
     */
    private record Ground(
            Dialect dialect,
            ChangePlan work,
            Chunker route,
            @Nullable CheckpointStore saved,
            boolean needsOneView) {}

    /**
     * Connects to nobody yet.
     *
     * @param notices gets what people should know, as sentences
     */
    public ChangeJob(Task task, Options options, Sessions sessions, Consumer<String> notices) {
        this.task = task;
        this.options = options;
        this.sessions = sessions;
        this.notices = notices;
        this.size = new ChunkSize(options.chunk());
        this.net = new SafetyNet(sessions);
    }

    /**
     * The first call finds out what there is to do, and each later one does a chunk.
     *
     * @throws IllegalArgumentException if the job cannot be done in chunks, with what can
     * @throws IllegalStateException if it must not go on
     */
    public Step next() {
        isCommitting = false;
        try {
            if (connection == null) {
                Step.Ready ready = connect();
                if (!hasBegun) {
                    hasBegun = true;
                    return ready;
                }
            }
            return known == null ? begin() : chunk(known);
        } catch (SQLException failure) {
            size.failed();
            return new Step.Failed(failure(failure));
        } catch (RuntimeException wrong) {
            close();
            throw wrong;
        }
    }

    /** Finds the first place. */
    private Step begin() throws SQLException {
        Ground its = ground();
        long began = open(its);
        Position first = its.route().begin(connection());
        if (its.saved() != null) {
            its.saved().begin(connection(), first);
        }
        commit(its);
        known = first;
        return KeyListChunker.isEnd(first.end())
                ? new Step.Noted(first.about(), its.work().reason())
                : done(first, began);
    }

    private Step chunk(Position before) throws SQLException {
        if (before.finished()) {
            return done(before, System.nanoTime());
        }
        Ground its = ground();
        long began = open(its);
        Chunker.Chunk chunk = its.route().next(connection(), before, size.rows());
        net.check(connection(), its.work(), chunk.changed());
        Position after = chunk.after();
        if (its.saved() != null) {
            its.saved().write(connection(), before, after);
            if (after.finished() && again != null) {
                after = new Position(null, again, after.about(), after.chunks(), after.seen(), after.changed(), false);
                its.saved().begin(connection(), after);
            }
        }
        net.changed(chunk.changed()); // before a count can miss these rows
        try {
            commit(its);
        } catch (SQLException failed) {
            net.changed(-chunk.changed());
            throw failed;
        }
        again = chunk.after().finished() ? null : again;
        size.took(Duration.ofNanos(chunk.nanos()), chunk.changed());
        known = after;
        return done(after, began);
    }

    private Step.Done done(Position position, long began) {
        String at = position.at();
        return new Step.Done(
                position.chunks(),
                position.seen(),
                position.about(),
                position.changed(),
                at == null ? "" : ground().route().toText(at),
                Duration.ofNanos(System.nanoTime() - began),
                position.finished());
    }

    /** Begins a transaction, and returns when. */
    private long open(Ground its) throws SQLException {
        long began = System.nanoTime();
        if (its.needsOneView()) {
            Sql.execute(connection(), "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ");
        }
        sessions.begin(connection(), Sessions.Purpose.CHANGE);
        if (its.needsOneView()) {
            its.dialect().stopClock(connection());
        }
        return began;
    }

    private void commit(Ground its) throws SQLException {
        isCommitting = true;
        connection().commit();
        isCommitting = false;
        if (its.needsOneView()) {
            its.dialect().startClock(connection());
        }
    }

    private Connection connection() {
        return Objects.requireNonNull(connection, "there is a connection during a step");
    }

    private Ground ground() {
        return Objects.requireNonNull(ground, "there was a connection before this step");
    }

    /**
     * Does a chunk and rolls it back. For a job without a name, and a call instead of {@link #next}.
     *
     * @throws IllegalArgumentException if the job cannot be done in chunks, or not be rolled back
     */
    public Trial tryOut() throws SQLException {
        try {
            connect();
            Ground its = ground();
            open(its);
            return new DryRun(connection(), its.dialect(), its.work(), its.route()).run();
        } finally {
            close();
        }
    }

    private Step.Ready connect() throws SQLException {
        Connection opened = sessions.open();
        connection = opened;
        // Some pools hand out connections on which a question begins a transaction, and the job would wait in it.
        opened.setAutoCommit(true);
        Ground its = ground;
        Step.Ready ready = new Step.Ready("", "", 0, 0, false, false);
        if (its == null) {
            ready = survey(opened);
        } else if (its.saved() != null && hasBegun) {
            known = place(its.saved().read(opened), its.work());
        }
        noteServer(ground().dialect().server(opened));
        opened.setAutoCommit(false);
        return ready;
    }

    /** Finds out what the task means, how to reach its rows, and what earlier runs have done. */
    private Step.Ready survey(Connection opened) throws SQLException {
        Dialect dialect = Dialect.of(opened);
        ChangePlan work = ChangePlan.of(opened, dialect, task);
        ChangePlan.Matching matching = work.matching();
        warnOfEngines(opened, dialect, work);
        CheckpointStore saved = saved(opened, dialect, work);
        CheckpointStore.Saved found = saved == null ? null : saved.read(opened);
        Position earlier = place(found, work);
        boolean isListed = (earlier == null || earlier.finished())
                ? needsList(opened, dialect, work)
                : KeyListChunker.isEnd(earlier.end());
        if (isListed && earlier == null && work.isRepeatable() && work.reason().isEmpty()) {
            saved = null; // whoever continues looks for the rows that are left
        }
        Chunker route = isListed && matching != null
                ? new KeyListChunker(opened, work, matching, dialect, sessions, saved)
                : new KeysetChunker(work, roundTrip());
        boolean isSeveral =
                work.statements().size() > 1 || work.statements().get(0).parts().size() > 1;
        ground = new Ground(
                dialect, work, route, saved, isSeveral || !work.reason().isEmpty());
        known = earlier;
        if (found == null || earlier == null) {
            return new Step.Ready("", "", 0, 0, isListed, false);
        }
        String at = earlier.at();
        again = !earlier.finished() && !isListed && ground().work().isRepeatable() ? at : null;
        return new Step.Ready(
                at == null || earlier.finished() ? "" : route.toText(at),
                found.since(),
                earlier.seen(),
                earlier.changed(),
                isListed,
                earlier.finished());
    }

    /** Whether to note the keys of all rows that match. */
    private static boolean needsList(Connection opened, Dialect dialect, ChangePlan work) throws SQLException {
        ChangePlan.Matching matching = work.matching();
        return matching != null
                && (!matching.reason().isEmpty()
                        || !work.key().isOrdered()
                        || (work.isDelete()
                                && dialect.refersToItself(opened, work.key().table()))
                        || dialect.findsFew(
                                opened, work.key().table(), work.select(List.of(), "(" + matching.where() + ")")));
    }

    /** The table for positions, if there can be one. */
    private @Nullable CheckpointStore saved(Connection opened, Dialect dialect, ChangePlan work) throws SQLException {
        if (options.name() == null) {
            return null;
        }
        CheckpointStore saved = new CheckpointStore(
                dialect, dialect.identity(opened, work.key().table()), options.name(), String.join(";\n", task.text()));
        try {
            saved.prepare(opened);
            return saved;
        } catch (SQLException refused) {
            if (options.typedNanos() == null || SqlFailure.of(refused).kind() != SqlFailure.Kind.FINAL) {
                throw refused;
            }
            notices.accept(SqlFailure.of(refused).message().lines().findFirst().orElse("")
                    + ", so the position is not saved. If the job stops, it starts again from the first row");
            return null;
        }
    }

    /** Where to go on; null at the beginning. */
    private @Nullable Position place(CheckpointStore.@Nullable Saved found, ChangePlan work) {
        if (found == null) {
            if (hasBegun && known != null) {
                throw new IllegalStateException("the position of " + options.name()
                        + " is gone from freno_jobs: a failover has lost it, or somebody has deleted it."
                        + " Look at the table before you run it again");
            }
            return null;
        }
        Position position = found.position();
        if (position.finished()) {
            Long typed = options.typedNanos();
            Long reported = found.reported();
            boolean isReported =
                    reported != null && typed != null && reported * NANOS_OF_MICRO > System.nanoTime() - typed;
            // To look for rows that are to be gone does no harm.
            boolean isNewJob = isReported || (typed != null && !hasBegun && work.isRepeatable());
            return isNewJob ? null : position;
        }
        if (!hasBegun && !work.isRepeatable() && !found.isSameTable()) {
            throw new IllegalStateException(
                    work.key().table() + " was emptied or rewritten since this job was stopped, on "
                            + found.since() + ", so it cannot continue behind " + position.at()
                            + ". To begin at the first row, give it another name");
        }
        // An older version may have gone along the primary key. A job whose rows are gone afterwards can note the rest.
        return !work.reason().isEmpty() && work.isRepeatable() && !KeyListChunker.isEnd(position.end())
                ? null
                : position;
    }

    private void warnOfEngines(Connection opened, Dialect dialect, ChangePlan work) throws SQLException {
        for (String table : work.tables()) {
            String engine = dialect.engineWithoutRollback(opened, table);
            if (engine != null) {
                notices.accept(table.replace("`", "") + " has the engine " + engine
                        + ", which cannot roll back. If a chunk fails halfway, it changes some rows twice.");
            }
        }
    }

    /** With a saved position, the job continues at the last chunk that the server has. */
    private void noteServer(String latest) {
        if (ground().saved() == null && known != null && !server.equals(latest)) {
            notices.accept(
                    "another server has taken over. If it lacked the last chunks, run the job again when it is done");
        }
        server = latest;
    }

    private long roundTrip() throws SQLException {
        long least = Long.MAX_VALUE;
        for (int i = 0; i < ROUND_TRIPS; i++) {
            long began = System.nanoTime();
            Sql.text(connection(), "SELECT 1");
            least = Math.min(least, System.nanoTime() - began);
        }
        return least;
    }

    /** Ends the connection, and with it the chunk. */
    private SqlFailure failure(SQLException cause) {
        boolean isUnknown = isCommitting && !String.valueOf(cause.getSQLState()).startsWith(ROLLED_BACK);
        isCommitting = false;
        close();
        SqlFailure failure = SqlFailure.of(cause);
        Ground its = ground;
        if (!isUnknown
                || failure.kind() == SqlFailure.Kind.FINAL
                || its == null
                || its.saved() != null
                || its.work().isRepeatable()) {
            return failure;
        }
        Position last = known;
        String place = last == null || last.at() == null
                ? "the first one"
                : its.route().toText(last.at());
        return new SqlFailure(
                SqlFailure.Kind.FINAL,
                new SQLException(
                        "the connection was lost during a commit, so the last chunk may or may not be done: look at the rows after "
                                + place + " before you run this again: " + cause.getMessage(),
                        cause));
    }

    /** Whether another run after a stop changes no row a second time. */
    public boolean canResume() {
        Ground planned = ground;
        return planned == null || planned.saved() != null || planned.work().isRepeatable();
    }

    /** Whether the rows are gone afterwards, so that none of them can match. */
    public boolean isDelete() {
        return ground().work().isDelete();
    }

    /**
     * Counts the rows of a job whose condition is known, on a connection of its own; any thread.
     *
     * @return null if only the statements say which rows they change
     */
    public @Nullable Count count() throws SQLException {
        return net.count(ground().work());
    }

    /** From now on, the job must not change more rows than were counted and have been added since; any thread. */
    public void expect(Count count) {
        net.expect(ground().work(), count);
    }

    /** Whether rows begin to match because time passes, so that some may always be left. */
    public boolean ages() {
        return ground().work().ages();
    }

    /** Notes that people know of the end, so that the same command does the same work again next time. */
    public void report() throws SQLException {
        CheckpointStore saved = ground().saved();
        if (saved != null) {
            try (Connection reporting = sessions.open()) {
                saved.report(reporting);
            }
        }
    }

    @Override
    public void close() {
        Connection open = connection;
        connection = null;
        if (open != null) {
            try (open) {
                open.rollback();
                ground().dialect().startClock(open);
            } catch (SQLException | RuntimeException lost) {
                LOG.log(Level.DEBUG, "the connection is lost, and the chunk with it", lost);
            }
        }
    }
}
