package dev.freno.server.group.raft;

import dev.freno.core.rules.Rules;
import dev.freno.server.group.GroupListener;
import java.util.concurrent.CountDownLatch;

/** A group listener whose callbacks block until the test releases the latch. */
record StuckListener(CountDownLatch release) implements GroupListener {
    @Override
    public void leadershipChanged(boolean leading) {
        await();
    }

    @Override
    public void rulesChanged(Rules rules) {
        await();
    }

    private void await() {
        try {
            release.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
