package dev.freno.server.trials;

import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Runs a write five times a second in the background, as an application or pt-heartbeat does. */
final class RepeatedWrite implements AutoCloseable {
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private @Nullable Runnable write;
    private @Nullable RuntimeException failure;

    RepeatedWrite() {
        var _ = timer.scheduleWithFixedDelay(this::writeOnce, 0, 200, TimeUnit.MILLISECONDS);
    }

    synchronized void start(Runnable next) {
        write = next;
    }

    /** No write is under way when this method returns. */
    synchronized void pause() {
        write = null;
    }

    private synchronized void writeOnce() {
        try {
            if (write != null) {
                write.run();
            }
        } catch (RuntimeException e) {
            failure = e;
        }
    }

    /** Fails the test if a write has failed, because the server was then not as busy as the test assumes. */
    @Override
    public synchronized void close() {
        write = null;
        timer.shutdownNow();
        if (failure != null) {
            throw failure;
        }
    }
}
