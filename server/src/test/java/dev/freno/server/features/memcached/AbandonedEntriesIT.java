package dev.freno.server.features.memcached;

import dev.freno.lab.Eventually;
import dev.freno.lab.Memcached;
import dev.freno.lab.NeedsProgram;
import dev.freno.lab.Program;
import dev.freno.server.stores.check.StoreRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests on a real memcached that the entries of a node that has died expire. */
@NeedsProgram(Program.MEMCACHED)
@Tag("slow")
class AbandonedEntriesIT {
    private static final Duration SOON = Duration.ofSeconds(60);
    private static final String KEY = "freno/mysql/s";

    private Memcached memcached;

    @BeforeEach
    void start() {
        memcached = new Memcached();
    }

    @AfterEach
    void stop() {
        if (memcached != null) {
            memcached.close();
        }
    }

    /** The writer stops after its write, like the thread of a killed or frozen process. */
    @Test
    void memcachedEntryOfADeadNodeExpiresByItself() {
        TestStore store = TestStore.of("s").addHost().recordValue(0.25, 0);
        AtomicLong millis = new AtomicLong();
        StoreRegistry served = TestStore.registryOf(store);
        MemcacheWriter writer = new MemcacheWriter(
                new MemcacheSettings(List.of(memcached.address()), "freno"),
                memcached.address(),
                served,
                TestStore.createChecker(served),
                MemcacheSocket::connect,
                () -> true,
                () -> TestStore.timeAtMillis(millis.get()));
        writer.runPublishCycle();
        long lastMillis = TestStore.FRESHNESS_MILLIS - MemcacheMetricValue.LIFETIME.toMillis();
        Eventually.eventually("entry", SOON, () -> {
            millis.set(Math.min(lastMillis, millis.get() + 20));
            writer.runPublishCycle();
            return memcached.readValue(KEY).isPresent();
        });
        Eventually.eventually("expiry", SOON, () -> memcached.readValue(KEY), Optional::isEmpty);
        writer.deleteEntriesAndDisconnect();
    }
}
