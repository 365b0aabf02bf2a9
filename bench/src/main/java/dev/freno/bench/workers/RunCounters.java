package dev.freno.bench.workers;

import dev.freno.bench.TimedResponse;
import java.util.concurrent.atomic.DoubleAdder;
import java.util.concurrent.atomic.LongAdder;

/** Counts what the workers of one run send to freno and to the primary. Thread-safe. */
final class RunCounters {
    private final LongAdder requests = new LongAdder();
    private final LongAdder refusals = new LongAdder();
    private final LongAdder statements = new LongAdder();
    private final LongAdder bursts = new LongAdder();
    private final DoubleAdder burstSeconds = new DoubleAdder();

    /** Counts a request to freno, and returns its response. */
    TimedResponse countRequest(TimedResponse response) {
        requests.increment();
        refusals.add(response.status() > 200 ? 1 : 0);
        return response;
    }

    void countStatements(int count) {
        statements.add(count);
    }

    long statements() {
        return statements.sum();
    }

    void countBurst(double seconds) {
        bursts.increment();
        burstSeconds.add(seconds);
    }

    RunResult.Cost toCost(long queriesOfFreno) {
        return new RunResult.Cost(requests.sum(), refusals.sum(), queriesOfFreno, burstSeconds.sum() / bursts.sum());
    }
}
