package dev.freno.server.group.raft;

import dev.freno.core.rules.Rules;
import dev.freno.server.group.GroupListener;
import java.util.concurrent.CountDownLatch;

/** A group listener whose callbacks block until the test releases the latch. */
record BlockingGroupListener(CountDownLatch release) implements GroupListener {
    @Override
    public void leadershipChanged(boolean leading) {
        awaitRelease();
    }

    @Override
    public void rulesChanged(Rules rules) {
        awaitRelease();
    }

    private void awaitRelease() {
        try {
            release.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
