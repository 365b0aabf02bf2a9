package dev.freno.server.stores.probe;

import dev.freno.core.time.Moments;
import java.net.InetAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Has servers asked without threads of its own: whoever lets the time of a simulation pass is given what asks each server, and calls it when it is
 * due.
 */
public abstract class SteppedThreads extends ServerThreads {
    protected SteppedThreads(Moments moments) {
        super(moments);
    }

    /** What asks one server. */
    public static final class Loop {
        private final ServerLoop loop;
        private long plannedNanos;

        private Loop(ServerLoop loop) {
            this.loop = loop;
        }

        /** When the next step is due. What others find out can make that sooner. */
        public long dueNanos() {
            return loop.dueNanos(plannedNanos);
        }

        /** Does what is due, and waits for the server. Returns whether there is more to do: false once the store has no such server. */
        public boolean step() {
            if (!loop.isOpen()) {
                loop.run();
                return false;
            }
            plannedNanos = loop.step();
            return true;
        }
    }

    /** A server is to be asked from now on. */
    protected abstract void begin(Loop loop);

    /** The addresses that a name has now; empty if unknown. */
    protected abstract List<InetAddress> find(String name);

    @Override
    public final void start(String name, Runnable task) {
        begin(new Loop((ServerLoop) task));
    }

    @Override
    protected final CompletableFuture<List<InetAddress>> addresses(String name) {
        return CompletableFuture.completedFuture(find(name));
    }
}
