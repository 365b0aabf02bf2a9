package dev.freno.bench.workers;

import java.util.Locale;

/** A way of throttling a benchmark's workers: how they call freno, and the store's {@code Foresight} and {@code Capacity}. */
public enum Gate {
    PLAIN(Caller.WAITING_CHECKS, false),
    FORESIGHT(Caller.WAITING_CHECKS, true),
    GEM(Caller.GEM, false),
    GEM_FORESIGHT(Caller.GEM, true),
    GHOST(Caller.GHOST, false),
    GHOST_FORESIGHT(Caller.GHOST, true),
    TURNS(Caller.WAIT, false),
    BLOCK(Caller.BLOCK, false),
    /** Like {@link #TURNS}, with {@link #SESSION_LIMIT} as the store's {@code Capacity}. */
    CAPACITY(Caller.WAIT, false),
    MAX_LOAD(Caller.MAX_LOAD, false),
    NONE(Caller.NONE, false),
    NO_JOB(Caller.NO_JOB, false);

    /** The limit for the primary's active sessions: the number of cores, which the manual advises as a first capacity. */
    static final int SESSION_LIMIT = Runtime.getRuntime().availableProcessors();

    /** The way in which a worker asks freno. */
    enum Caller {
        /** Sends a plain check, and after a refusal checks with {@code wait}. */
        WAITING_CHECKS,
        /** Sends a plain check, and pauses for half a second after a refusal, like the original's Ruby gem. */
        GEM,
        /** Sends plain checks in the background, like gh-ost. */
        GHOST,
        /** Takes a turn that lasts until the next request, like a client's {@code wait}. */
        WAIT,
        /** Takes a turn and ends it after the write, like a client's block. */
        BLOCK,
        /** Does not ask freno. */
        NONE,
        /** Does not ask freno, but waits while the primary is at the session limit, like gh-ost's {@code --max-load}. */
        MAX_LOAD,
        /** Never writes, so that the run measures the application alone. */
        NO_JOB
    }

    final Caller caller;
    final boolean hasForesight;

    Gate(Caller caller, boolean hasForesight) {
        this.caller = caller;
        this.hasForesight = hasForesight;
    }

    boolean asksFreno() {
        return this != NONE && this != MAX_LOAD && this != NO_JOB;
    }

    boolean takesTurns() {
        return caller == Caller.WAIT || caller == Caller.BLOCK;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
