package dev.freno.cli.change;

import dev.freno.change.session.JobSessions;
import dev.freno.change.watch.Watcher;
import dev.freno.cli.login.Database;
import java.util.function.Consumer;

/** The sessions of a run, together with their running watcher. */
record WatchedSessions(JobSessions sessions, Watcher watcher) implements AutoCloseable {
    static WatchedSessions start(Database database, Consumer<String> warnings) {
        JobSessions sessions = withoutWatcher(database);
        Watcher watcher = new Watcher(sessions, ServerRolesIT.PACE.statementTimeout(), System::nanoTime, warnings);
        watcher.start();
        return new WatchedSessions(sessions, watcher);
    }

    static JobSessions withoutWatcher(Database database) {
        return JobDatabase.of(database).createSessions(ServerRolesIT.PACE, System::nanoTime);
    }

    @Override
    public void close() {
        watcher.close();
        sessions.close();
    }
}
