package dev.freno.server;

import java.util.ArrayDeque;
import java.util.Deque;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Closes a node's components in the reverse order of their start, and continues if one of them fails. Thread-safe. */
final class ShutdownSequence implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ShutdownSequence.class);

    private final Deque<Step> steps = new ArrayDeque<>();

    private record Step(String name, AutoCloseable part) {}

    /** Registers a component that has just started, so that {@link #close} stops it. */
    synchronized <T extends AutoCloseable> T add(String name, T part) {
        steps.push(new Step(name, part));
        return part;
    }

    /** Stops all registered components, the newest first. Idempotent. */
    @Override
    public synchronized void close() {
        while (!steps.isEmpty()) {
            Step step = steps.pop();
            try {
                step.part().close();
            } catch (Exception e) {
                LOG.warn("the {} did not stop in order", step.name(), e);
            }
        }
    }
}
