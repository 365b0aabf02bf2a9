package dev.freno.server.features.memcached;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.features.memcached.MemcacheSocket.MemcacheCommand;
import java.io.IOException;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** An in-memory fake of memcached whose entries never expire. A test can inject network failures. */
final class FakeMemcached implements MemcacheSocket.MemcacheConnector {
    private final Map<String, String> entries = new TreeMap<>();
    private final List<List<MemcacheCommand>> batches = new ArrayList<>();
    private Runnable onConnect = () -> {};
    private Runnable onBatch = () -> {};
    private boolean refuses;
    private int failAfter = Integer.MAX_VALUE;
    private int attempts;
    private int open;

    @Override
    public MemcacheSocket connect(InstanceKey server, int attempt) throws IOException {
        attempts++;
        onConnect.run();
        if (refuses) {
            throw new IOException("refused");
        }
        open++;
        return new MemcacheSocket(new Socket()) {
            @Override
            void executeBatch(List<MemcacheCommand> batch) throws IOException {
                FakeMemcached.this.execute(batch);
            }

            @Override
            public void close() {
                open--;
            }
        };
    }

    private void execute(List<MemcacheCommand> batch) throws IOException {
        batches.add(List.copyOf(batch));
        onBatch.run();
        for (MemcacheCommand write : batch) {
            if (failAfter-- == 0) {
                throw new IOException("gone");
            }
            entries.compute(write.key(), (key, before) -> write.value());
        }
    }

    /** Sets an action that runs during each connection attempt. */
    void onConnect(Runnable what) {
        onConnect = what;
    }

    /** Sets an action that runs before each batch of memcached commands is executed. */
    void onBatch(Runnable what) {
        onBatch = what;
    }

    /** Sets whether new connections to this fake memcached are refused. */
    void refuseConnections(boolean now) {
        refuses = now;
    }

    /** Lets the given number of writes succeed, and then fails one write with an I/O error. */
    void failAfterWrites(int writes) {
        failAfter = writes;
    }

    Map<String, String> entries() {
        return entries;
    }

    /** Returns the batches of memcached commands that were received since the previous call. */
    List<List<MemcacheCommand>> drainReceivedBatches() {
        List<List<MemcacheCommand>> taken = List.copyOf(batches);
        batches.clear();
        return taken;
    }

    List<MemcacheCommand> drainReceivedWrites() {
        return drainReceivedBatches().stream().flatMap(List::stream).toList();
    }

    int connectAttempts() {
        return attempts;
    }

    int openConnections() {
        return open;
    }
}
