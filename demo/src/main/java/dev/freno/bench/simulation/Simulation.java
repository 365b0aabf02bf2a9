package dev.freno.bench.simulation;

import dev.freno.server.net.HttpFetcher;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.Collections;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Runs one {@link History} after another on each processor. The counters can be read from any thread. */
public final class Simulation implements AutoCloseable {
    private final Vertx vertx = Vertx.vertx();
    private final HttpFetcher fetcher = new HttpFetcher(vertx);
    private final AtomicLong next;
    private final AtomicLong done = new AtomicLong();
    private final AtomicLong refusals = new AtomicLong();
    private final AtomicReference<@Nullable Failure> failure = new AtomicReference<>();
    private final NeedlessRefusals needless = new NeedlessRefusals();
    private final double strictness;

    /**
     * A wrong answer.
     *
     * @param seed repeats the history
     * @param events the events of the history, one on each line
     */
    public record Failure(long seed, String what, String events) {}

    /** @param seed the seed of the first history; the others have the following numbers */
    public Simulation(long seed) {
        this(seed, 1);
    }

    /** @param strictness the share of the threshold that the oracle allows; 1 is what the node promises */
    Simulation(long seed, double strictness) {
        this.next = new AtomicLong(seed);
        this.strictness = strictness;
    }

    /** Returns how many simulation runs have finished. */
    public long histories() {
        return done.get();
    }

    /** How often a job was refused because a replica was behind by more than the threshold. */
    public long refusals() {
        return refusals.get();
    }

    /** How long jobs were refused although all servers were healthy, with a line for each kind of incident. */
    public String needlessRefusals() {
        synchronized (needless) {
            return needless.toString();
        }
    }

    /**
     * Runs this many histories, but starts none after the time limit or a wrong answer.
     *
     * @return the first wrong answer; null if there was none
     */
    public @Nullable Failure run(long histories, Duration limit) throws InterruptedException {
        long end = next.get() + histories;
        long endNanos = System.nanoTime() + limit.toNanos();
        Callable<Void> series = () -> {
            long seed = next.getAndIncrement();
            while (failure.get() == null && seed < end && System.nanoTime() < endNanos) {
                run(seed);
                seed = next.getAndIncrement();
            }
            return null;
        };
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            int processors = Runtime.getRuntime().availableProcessors();
            for (Future<Void> over : threads.invokeAll(Collections.nCopies(processors, series))) {
                over.get();
            }
        } catch (ExecutionException bug) {
            throw new IllegalStateException("a history could not be played", bug);
        }
        return failure.get();
    }

    private void run(long seed) {
        History.Result result = History.run(seed, seed, strictness, fetcher);
        done.incrementAndGet();
        refusals.addAndGet(result.refusals());
        synchronized (needless) {
            needless.add(result.needless());
        }
        if (result.wrong() != null) {
            failure.compareAndSet(
                    null, new Failure(seed, result.wrong(), result.events().toString()));
        }
    }

    @Override
    public void close() {
        fetcher.close();
        vertx.close().toCompletionStage().toCompletableFuture().join();
    }
}
