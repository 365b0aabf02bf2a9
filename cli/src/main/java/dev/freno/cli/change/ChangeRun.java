package dev.freno.cli.change;

import dev.freno.cli.login.Database;
import dev.freno.cli.login.DatabaseUrl;
import dev.freno.cli.terminal.Terminal;
import dev.freno.cli.watch.ServerRoles;
import dev.freno.client.Answer;
import dev.freno.client.Freno;
import dev.freno.client.NotPermittedException;
import dev.freno.client.ThrottleListener;
import dev.freno.client.change.ChangeJob;
import dev.freno.client.change.MatchCount;
import dev.freno.client.change.RetryPolicy;
import dev.freno.client.change.sql.Sql;
import dev.freno.client.change.sql.SqlFailure;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** One run of {@code freno change}, from the login to the last line. For one thread, but for {@link #stop}. */
public final class ChangeRun {
    private static final long TICK_MILLIS = 200;
    private static final long LOOK_MILLIS = 1_000;
    private static final long REPLICAS_SECONDS = 60;
    private static final long SILENT_SECONDS = 5;
    private static final String STARTS_OVER =
            "There is no checkpoint: the same command would start at the first row, and change rows a second time.";

    private final Change change;
    private final long typedNanos;
    private final ChangeView view;
    private final Thread thread = Thread.currentThread();
    private Database database;

    /** Why a commit did not end when that was last looked at. */
    private String commit = "";

    /** Why the job stops if another replica has joined. */
    private volatile @Nullable String newcomer;

    /**
     * Connects to nobody yet.
     *
     * @param url with the account
     * @param age for how long the command has been running
     */
    public ChangeRun(Change change, DatabaseUrl url, Duration age, Terminal terminal) {
        this.change = change;
        this.typedNanos = System.nanoTime() - age.toNanos();
        this.database = new Database(url);
        this.view = new ChangeView(terminal, change.verb(), System::currentTimeMillis);
    }

    /** Ends the job after the chunk that it is at; any thread. */
    public void stop() {
        thread.interrupt();
    }

    /**
     * Finds out whether the account is right, and asks for its password if it needs one and there is none. For the time
     * before {@link #run} and {@link #tryOut}.
     *
     * @throws IOException with a message for the one who started it
     */
    public void logIn() throws IOException {
        try {
            database = database.loggedIn();
        } catch (SQLException refused) {
            throw database.explain(refused, change.task().text());
        }
    }

    /**
     * Does the work. Returns whether all is done.
     *
     * @throws IOException with a message for the one who started it
     */
    public boolean run() throws IOException {
        return work(this::runJob);
    }

    /** Tries a chunk, and changes nothing. */
    public void tryOut() throws IOException {
        work(this::tryJob);
    }

    private interface Job {
        boolean run(Freno freno, String store, Supplier<@Nullable String> newcomers)
                throws SQLException, InterruptedException, IOException;
    }

    private boolean work(Job job) throws IOException {
        Change.Guard guard = change.guard();
        try {
            ServerRoles.require(database, guard);
            if (guard.service() == null) {
                try (WatchedDatabase node = WatchedDatabase.start(database, guard, view::say)) {
                    return job.run(node.freno(), node.store(), node::newcomer);
                }
            }
            try (Connection connection = database.connect()) {
                view.say(database.title(connection) + ": asking "
                        + guard.service().replaceFirst("//.*@", "//") + " about " + guard.store());
            }
            return job.run(service(guard.service()), guard.store(), () -> null);
        } catch (SQLException refused) {
            throw database.explain(refused, change.task().text());
        } catch (NotPermittedException | IllegalArgumentException | IllegalStateException wrong) {
            throw new IOException(wrong.getMessage(), wrong);
        } catch (InterruptedException stopped) {
            return false;
        }
    }

    /** With the token that all jobs have in their environment; a login can also be in the address. */
    private static Freno service(String url) {
        String token = System.getenv().getOrDefault("FRENO_TOKEN", "").strip();
        return token.isEmpty() ? Freno.at(url) : Freno.at(url).withToken(token);
    }

    private ChangeJob walk(JobSessions sessions, @Nullable String name) {
        return new ChangeJob(
                change.task(),
                new ChangeJob.Options(name, typedNanos, change.pace().chunk()),
                sessions,
                view::say);
    }

    private String name() throws SQLException {
        try (Connection connection = database.connect()) {
            boolean hasSchemas = database.url().kind() == DatabaseUrl.Kind.POSTGRESQL;
            return change.name(hasSchemas ? Sql.text(connection, "SELECT current_schema()") : "");
        }
    }

    private boolean runJob(Freno freno, String store, Supplier<@Nullable String> newcomers)
            throws SQLException, InterruptedException {
        ScheduledExecutorService clock = Executors.newSingleThreadScheduledExecutor(
                Thread.ofPlatform().daemon().name("freno-view").factory());
        Freno asked = freno.withListener(view);
        try (JobSessions sessions = new JobSessions(database, change.pace());
                ChangeJob walk = walk(sessions, name())) {
            ChangeLoop loop = new ChangeLoop(change, walk, sessions, view, asked, store);
            follow(clock, asked, store, newcomers);
            try {
                loop.run();
                view.end("");
                walk.report();
                return true;
            } catch (InterruptedException stopped) {
                view.end(loop.canResume() ? "The same command continues from here." : STARTS_OVER);
                if (newcomer != null) {
                    throw new IllegalStateException(newcomer, stopped);
                }
                return false;
            } catch (SQLException failed) {
                String next =
                        loop.canResume() ? "When that is fixed, the same command continues from here." : STARTS_OVER;
                view.end(loop.hasChanged() ? next : "");
                throw failed;
            } catch (IllegalStateException failed) {
                view.end(""); // its message says what to do first
                throw failed;
            }
        } finally {
            clock.shutdownNow();
        }
    }

    /** What happens beside the chunks. */
    private void follow(
            ScheduledExecutorService clock, Freno asked, String store, Supplier<@Nullable String> newcomers) {
        var _ = clock.scheduleAtFixedRate(view::tick, TICK_MILLIS, TICK_MILLIS, TimeUnit.MILLISECONDS);
        // The question of a job that is held is answered seconds later. Its author wants to see the lag of now.
        var _ = clock.scheduleAtFixedRate(
                () -> {
                    if (view.isHeld()) {
                        var _ = asked.checkAsync(change.guard().app(), store);
                    }
                },
                LOOK_MILLIS,
                LOOK_MILLIS,
                TimeUnit.MILLISECONDS);
        var _ = clock.scheduleWithFixedDelay(this::lookAtCommit, SILENT_SECONDS, SILENT_SECONDS, TimeUnit.SECONDS);
        Duration limit = change.pace().limit();
        if (limit != null) {
            var _ = clock.schedule(this::stop, limit.toMillis(), TimeUnit.MILLISECONDS);
        }
        var _ = clock.scheduleAtFixedRate(
                () -> {
                    newcomer = newcomers.get();
                    if (newcomer != null) {
                        stop();
                    }
                },
                REPLICAS_SECONDS,
                REPLICAS_SECONDS,
                TimeUnit.SECONDS);
    }

    /** A commit that waits for a standby looks like a job that does nothing. */
    private void lookAtCommit() {
        if (database.url().kind() == DatabaseUrl.Kind.POSTGRESQL && !view.isHeld() && view.isSilent()) {
            try (Connection other = database.connect()) {
                String why = HeldBecause.commit(other);
                if (!why.isEmpty() && !why.equals(commit)) {
                    view.say(why);
                }
                commit = why;
            } catch (SQLException lost) {
                // The job notices, too.
            }
        }
    }

    /** Like the job itself, it gives slow statements more time, and waits for rows that others have locked. */
    private ChangeJob.Trial trial(ChangeJob walk, JobSessions sessions) throws SQLException, InterruptedException {
        RetryPolicy patience = new RetryPolicy();
        long beganNanos = System.nanoTime();
        while (true) {
            try {
                return walk.tryOut();
            } catch (SQLException failed) {
                SqlFailure failure = SqlFailure.of(failed);
                Duration limit = change.pace().limit();
                if (limit != null && System.nanoTime() - beganNanos > limit.toNanos()) {
                    throw failed;
                }
                sessions.failed(failure);
                patience.failed(
                        failure,
                        () -> view.say(
                                failure.kind() == SqlFailure.Kind.BUSY
                                        ? "waiting: another session has locked rows of this chunk"
                                        : "trying again: " + failure.message()));
            }
        }
    }

    /** Says why nothing happens yet. */
    private final class FirstRefusal implements ThrottleListener {
        private boolean isKnown;

        @Override
        public synchronized void refused(Answer answer) {
            if (!isKnown) {
                isKnown = true;
                view.say("waiting: " + HeldBecause.of(answer));
            }
        }

        @Override
        public void failed(Answer answer) {
            refused(answer);
        }
    }

    private boolean tryJob(Freno freno, String store, Supplier<@Nullable String> newcomers)
            throws SQLException, InterruptedException {
        freno.withListener(new FirstRefusal())
                .throttler(change.guard().app(), store)
                .awaitPermission(Duration.ZERO);
        try (JobSessions sessions = new JobSessions(database, change.pace());
                ChangeJob walk = walk(sessions, null)) {
            ChangeJob.Trial trial = trial(walk, sessions);
            view.say("Tried " + ChangeView.number(trial.rows()) + " rows in "
                    + trial.time().toMillis() + " ms and rolled back: " + ChangeView.number(trial.changed())
                    + " would be " + change.verb() + ".");
            trial.examples().forEach(row -> view.say("  " + row));
            trial.warnings().forEach(warning -> view.say("Warning: " + warning));
            try {
                MatchCount count = walk.startCount();
                if (count != null) {
                    long rows = count.rows();
                    view.say(ChangeView.number(rows) + " rows match" + estimate(trial, rows));
                }
            } catch (SQLException failed) {
                view.say("The rows that match cannot be counted, so the time is unknown: "
                        + SqlFailure.of(failed).message());
            }
        }
        return true;
    }

    /** By the trial, in which nothing was committed. */
    private static String estimate(ChangeJob.Trial trial, long rows) {
        if (trial.changed() == 0) {
            return ".";
        }
        Duration all = trial.time().multipliedBy(rows).dividedBy(trial.changed());
        return ": about " + ChangeView.time(all) + ", if nothing holds the job.";
    }
}
