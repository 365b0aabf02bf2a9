package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.Eventually;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.Memcached;
import dev.freno.lab.NeedsProgram;
import dev.freno.lab.Program;
import dev.freno.lab.SharedTestCluster;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** What readers of memcached see when the process that publishes is killed, frozen or stopped. */
@ExtendWith(LogsOnFailure.class)
@NeedsProgram(Program.MEMCACHED)
@Tag("slow")
class PublishedValuesIT {
    private static final String KEY = "freno/mysql/main";
    private static final long FRESHNESS_MILLIS = 1_200;
    private static final long SLACK_MILLIS = 500;
    private static final int MANY = 100;

    @TempDir
    private static Path directory;

    private static Memcached memcached;
    private static NodeFixture node;

    @BeforeAll
    static void start() {
        MariaDbCluster lab = SharedTestCluster.cluster();
        memcached = new Memcached();
        node = NodeFixture.start(
                directory, "\"MemcacheServers\": [\"%s\"],".formatted(memcached.address()), """
                {"User": "%s", "Password": "%s", "MetricQuery": "select 0.25", "ThrottleThreshold": 1,
                 "Clusters": {"main": {"StaticHostsSettings": {"Hosts": ["%s"]}}}}
                """.formatted(
                                lab.probeUser().name(),
                                lab.probeUser().password(),
                                lab.primary().address()));
    }

    @AfterAll
    static void stop() {
        if (memcached != null) {
            node.close();
            memcached.close();
        }
    }

    @BeforeEach
    void publish() {
        if (!node.process().isAlive()) {
            node.restartProcess();
        }
        awaitEntry();
    }

    private static void awaitEntry() {
        Eventually.eventually("entry", NodeFixture.SOON, () -> memcached.readValue(KEY), Optional::isPresent);
    }

    /**
     * Polls memcached until the entry is present or absent, as requested, and asserts that no value read meanwhile was
     * stale.
     */
    private static void readUntil(boolean there) {
        AtomicLong oldestMillis = new AtomicLong();
        Eventually.eventually("entry", NodeFixture.SOON, () -> {
            long asked = System.currentTimeMillis();
            Optional<String> entry = memcached.readValue(KEY);
            entry.ifPresent(
                    text -> oldestMillis.accumulateAndGet(asked - Long.parseLong(text.split(":", 2)[0]), Math::max));
            return entry.isPresent() == there;
        });
        assertThat(oldestMillis.get()).isLessThan(FRESHNESS_MILLIS + SLACK_MILLIS);
    }

    private static void awaitGone() {
        readUntil(false);
        Eventually.eventually("no more gaps", NodeFixture.SOON, () -> {
            boolean any = false;
            for (int i = 0; i < MANY; i++) {
                any |= memcached.readValue(KEY).isPresent();
            }
            return !any;
        });
    }

    @Test
    void memcachedEntryExpiresAfterItsNodeIsKilled() {
        node.process().kill();
        awaitGone();
    }

    @Test
    void memcachedEntryExpiresWhileItsNodeIsFrozenAndNeverReturnsStale() {
        node.process().sendSignal("STOP");
        awaitGone();
        node.process().sendSignal("CONT");
        readUntil(true);
    }

    @Test
    void cleanShutdownDeletesTheMemcachedEntry() {
        node.process().terminate();
        assertThat(node.process().awaitExit()).isZero();
        assertThat(memcached.readValue(KEY)).isEmpty();
    }
}
