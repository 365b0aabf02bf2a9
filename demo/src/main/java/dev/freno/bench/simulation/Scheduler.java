package dev.freno.bench.simulation;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.PriorityQueue;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Simulated time, and the threads that live in it. Exactly one of them runs at any instant, so that the order of everything depends on the seed alone.
 * A thread that waits lets the others go on, and time passes only while all of them wait.
 *
 * <p>Whichever thread has to wait runs what is due next itself, as far as that cannot wait in turn. So most steps need no other thread.
 */
final class Scheduler {
    /** So many steps at one instant are a loop that spins. */
    private static final int MANY_STEPS = 10_000;

    private final PriorityQueue<Planned> plans = new PriorityQueue<>(
            Comparator.<Planned>comparingLong(plan -> plan.atNanos).thenComparingLong(plan -> plan.order));
    /** What is due while the node stands still. */
    private final List<Planned> frozen = new ArrayList<>();

    private final List<Loop> loops = new ArrayList<>();
    private final Deque<Place> idle = new ArrayDeque<>();
    private final Place first = new Place();
    private Runnable beforeEach = () -> {};
    private Place present = first;
    private long nowNanos = 1_000_000_000;
    private long frozenUntilNanos;
    private long planned;
    private int waiting;
    private int stepsNow;
    private boolean isOver;
    private @Nullable RuntimeException failure;

    /** What a node does again and again, on a thread of its own. */
    interface Loop {
        /** When the next step is due; what others do may change that. */
        long dueNanos();

        /** Does it, and may wait; returns whether there will be another one. */
        boolean step();
    }

    /** Something that is to be done, or a thread that is to go on. */
    static final class Planned {
        private final long order;
        private final boolean isOfNode;
        private final boolean mayWait;
        private final @Nullable Runnable task;
        /** Whose thread waits for this. */
        private final @Nullable Place waits;

        private long atNanos;

        private Planned(
                long atNanos,
                long order,
                boolean isOfNode,
                boolean mayWait,
                @Nullable Runnable task,
                @Nullable Place waits) {
            this.atNanos = atNanos;
            this.order = order;
            this.isOfNode = isOfNode;
            this.mayWait = mayWait;
            this.task = task;
            this.waits = waits;
        }
    }

    /** A thread, which runs only while it has its turn. */
    private static final class Place {
        private final Thread thread;
        private volatile boolean hasTurn;
        private volatile boolean isOver;
        private @Nullable Runnable task;

        Place() {
            thread = Thread.currentThread();
        }

        Place(Scheduler turns) {
            thread = Thread.ofVirtual().unstarted(() -> {
                if (awaitTurn()) {
                    turns.goOn(this, null);
                }
            });
            thread.start();
        }

        void give() {
            hasTurn = true;
            LockSupport.unpark(thread);
        }

        void end() {
            isOver = true;
            LockSupport.unpark(thread);
        }

        /** Returns whether there is one. */
        boolean awaitTurn() {
            while (!hasTurn && !isOver) {
                LockSupport.park(this);
            }
            hasTurn = false;
            return !isOver;
        }
    }

    /** Has this done before anything happens, at the last instant at which all is as it was. */
    void beforeEach(Runnable task) {
        beforeEach = task;
    }

    long nowNanos() {
        return nowNanos;
    }

    /** Has this done after a while. It must not wait. */
    void in(long nanos, Runnable task) {
        plan(new Planned(nowNanos + nanos, planned++, false, false, task, null));
    }

    /** Has the node do this after a while, which then may have to wait until its machine goes on. */
    void inNode(long nanos, boolean mayWait, Runnable task) {
        plan(new Planned(nowNanos + nanos, planned++, true, mayWait, task, null));
    }

    /** Has the node do this again and again. */
    void repeat(Loop loop) {
        loops.add(loop);
    }

    private Planned plan(Planned plan) {
        plans.add(plan);
        return plan;
    }

    /** The machine of the node stands still from now on, and everything that it has to do waits. */
    void freezeNode(long nanos) {
        frozenUntilNanos = nowNanos + nanos;
        in(nanos, this::unfreeze);
    }

    private void unfreeze() {
        if (!isNodeFrozen()) {
            plans.addAll(frozen);
            frozen.clear();
        }
    }

    boolean isNodeFrozen() {
        return nowNanos < frozenUntilNanos;
    }

    /** What the present thread can {@link #await} for this long at most. */
    Planned timeout(long nanos) {
        return new Planned(nowNanos + nanos, planned++, true, false, null, present);
    }

    /** Lets the others go on until this time is over. */
    void await(Planned timeout) {
        plans.add(timeout);
        waiting++;
        goOn(present, timeout);
        waiting--;
    }

    /** Lets a thread go on after a while, if it would wait for longer. */
    void wake(Planned timeout, long nanos) {
        if (plans.remove(timeout)) {
            timeout.atNanos = Math.min(timeout.atNanos, nowNanos + nanos);
            plans.add(timeout);
        }
    }

    /** Nothing new begins from now on. */
    void end() {
        isOver = true;
    }

    /** Lets all have their turns until the {@link #end}. */
    void run() {
        goOn(first, null);
        isOver = true;
        idle.forEach(Place::end);
        if (failure != null) {
            throw failure;
        }
    }

    /**
     * Does one thing after another on this thread.
     *
     * @param own returns when its time has come; null for a thread that waits for nothing
     */
    private void goOn(Place self, @Nullable Planned own) {
        present = self;
        if (own == null) {
            runGiven(self);
        }
        while (true) {
            Planned next = next();
            if (next == own && own != null) {
                return;
            }
            if (next == null) {
                // The history has ended, and no thread waits.
                if (self != first) {
                    first.give();
                }
                return;
            }
            Place other = next.waits;
            if (other == null && (own == null || !next.mayWait)) {
                run(next.task);
                continue;
            }
            if (other == null) {
                other = idle.isEmpty() ? new Place(this) : idle.pop();
                other.task = next.task;
            }
            if (own == null) {
                idle.push(self);
            }
            other.give();
            if (!self.awaitTurn()) {
                return;
            }
            present = self;
            if (own != null) {
                return;
            }
            runGiven(self);
        }
    }

    private void runGiven(Place self) {
        Runnable given = self.task;
        self.task = null;
        run(given);
    }

    private void run(@Nullable Runnable task) {
        try {
            if (task != null) {
                task.run();
            }
        } catch (RuntimeException bug) {
            fail(bug);
        }
    }

    private void fail(RuntimeException bug) {
        failure = failure == null ? bug : failure;
        isOver = true;
    }

    private @Nullable Planned next() {
        while (true) {
            if (isOver) {
                frozenUntilNanos = 0;
                unfreeze();
                plans.removeIf(plan -> plan.waits == null);
                loops.clear();
            }
            if (isOver && waiting == 0) {
                return null;
            }
            Planned next = plans.peek();
            Loop loop = null;
            long atNanos = next == null ? Long.MAX_VALUE : next.atNanos;
            for (Loop other : loops) {
                long due = Math.max(other.dueNanos(), frozenUntilNanos);
                if (due < atNanos) {
                    loop = other;
                    atNanos = due;
                }
            }
            if (loop != null) {
                pass(atNanos);
                return step(loop);
            }
            if (next == null) {
                fail(new IllegalStateException("nothing is planned"));
                continue;
            }
            plans.remove();
            if (next.isOfNode && Math.max(next.atNanos, nowNanos) < frozenUntilNanos) {
                frozen.add(next);
                continue;
            }
            pass(atNanos);
            return next;
        }
    }

    private void pass(long untilNanos) {
        stepsNow = untilNanos > nowNanos ? 0 : stepsNow + 1;
        if (stepsNow > MANY_STEPS) {
            fail(new IllegalStateException("a loop spins"));
        }
        nowNanos = Math.max(nowNanos, untilNanos);
        if (!isOver) {
            beforeEach.run();
        }
    }

    private Planned step(Loop loop) {
        loops.remove(loop);
        return new Planned(
                nowNanos,
                planned++,
                true,
                true,
                () -> {
                    if (loop.step()) {
                        loops.add(loop);
                    }
                },
                null);
    }
}
