package dev.freno.core.turn;

import java.util.PriorityQueue;
import java.util.SplittableRandom;

/** The clock, the pending events and the random numbers of one simulated run. Jobs start at second 0. */
final class SimulatedTime {
    final SplittableRandom random;
    double now = -10;

    private final double clockOffset;
    private final PriorityQueue<Event> events = new PriorityQueue<>();

    private record Event(double at, Runnable action) implements Comparable<Event> {
        @Override
        public int compareTo(Event other) {
            return Double.compare(at, other.at);
        }
    }

    SimulatedTime(long seed) {
        random = new SplittableRandom(seed);
        clockOffset = random.nextDouble(100, 200);
    }

    /** Returns the time on the node's clock, whose periods have no relation to the start of the jobs. */
    double clock() {
        return now + clockOffset;
    }

    void after(double seconds, Runnable action) {
        events.add(new Event(now + seconds, action));
    }

    void repeat(double interval, Runnable action) {
        after(jitter(interval, 0.2), () -> {
            action.run();
            repeat(interval, action);
        });
    }

    void runUntil(double end) {
        while (now < end) {
            Event next = events.remove();
            now = next.at;
            next.action.run();
        }
    }

    double jitter(double value, double share) {
        return value * random.nextDouble(1 - share, 1 + share);
    }

    /** Returns a log-normal factor with a mean of 1. */
    double heavyTail(double sigma) {
        return sigma == 0 ? 1 : StrictMath.exp(random.nextGaussian(-sigma * sigma / 2, sigma));
    }
}
