package dev.freno.server.stores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.server.net.ReconnectPolicy;
import dev.freno.server.stores.mysql.GtidSet;
import dev.freno.server.stores.mysql.MariaDbPosition;
import dev.freno.server.topology.ServerStatus.SourceChannel;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a multi-source replica that also replicates from the primary of another database. */
class MultiSourceReplicaTest extends ThreeServerFixture {
    private final ScriptedServer other = new ScriptedServer(4);
    private String others = "id4:1-7";
    private long written = 100;

    @BeforeEach
    void begin() {
        one.replicatingFrom(primary, other);
        two.replicatingFrom(primary);
        store.world = () -> {
            String latest = "id1:1-" + ++written;
            primary.position = two.position = GtidSet.parse(latest, false);
            one.position = GtidSet.parse(latest + "," + others, false);
            other.position = GtidSet.parse(others, false);
        };
        store.addUnlistedServer(primary).addUnlistedServer(other);
    }

    private void stops(boolean isSeenByTheReplica) {
        other.refuses = other.breaks = ScriptedServer.failure(ProbeFailureKind.CONNECT, ReconnectPolicy.SOON);
        one.sources = List.of(
                new SourceChannel(primary.address, primary.id, true),
                new SourceChannel(other.address, other.id, true, !isSeenByTheReplica));
    }

    /** Regression: when another team's database was shut down for the night, all jobs of this store stopped. */
    @Test
    void stoppedSecondSourceOfOneReplicaDoesNotRefuseWrites() {
        store.listHosts(one, two).advanceTime(Duration.ofSeconds(3));
        assertThat(store.allowsWrites()).isTrue();
        stops(true);
        store.advanceTime(Duration.ofSeconds(5));
        assertThat(store.allowsWrites()).isTrue();
    }

    @Test
    void secondSourceUnreachableOnlyForFrenoRefusesWrites() {
        store.listHosts(one, two).advanceTime(Duration.ofSeconds(3));
        stops(false);
        store.advanceTime(Duration.ofSeconds(5));
        assertThat(store.allowsWrites()).isFalse();
    }

    @Test
    void onlyReplicaIsMeasuredAgainstBothOfItsSources() {
        store.listHosts(one).advanceTime(Duration.ofSeconds(3));
        stops(true);
        store.advanceTime(Duration.ofSeconds(5));
        assertThat(store.allowsWrites()).as("jobs may write to either").isFalse();
    }

    /** The second source may be accepting writes that no replica receives. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void stoppedSecondSourceRefusesWritesIfItHadBeenPromoted(boolean isMariaDb) {
        others = "id1:1-50,id4:1-7";
        if (isMariaDb) {
            store.world = () -> {
                primary.position = two.position = one.position = MariaDbPosition.parse("0-id1-" + ++written, false);
                other.position = MariaDbPosition.parse("0-id4-51;0-id1-50", false);
            };
        }
        store.listHosts(one, two).advanceTime(Duration.ofSeconds(3));
        stops(true);
        store.advanceTime(Duration.ofSeconds(5));
        assertThat(store.allowsWrites()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void onlyReplicaOfADiscoveredPrimaryIsNotMeasuredAgainstItsSecondSource(boolean isOffAtTheStart) {
        Runnable world = store.world;
        setup.findsAllReplicas = true;
        restart();
        store.world = world;
        if (isOffAtTheStart) {
            stops(true);
        }
        store.addUnlistedServer(other).listHosts(primary, one).advanceTime(Duration.ofSeconds(2));
        stops(true);
        store.advanceTime(Duration.ofSeconds(3));
        assertThat(store.allowsWrites()).isTrue();
        assertThat(store.store.replicationRoles().primaries()).containsOnlyKeys(primary.address);

        store.world = () -> primary.position = GtidSet.parse("id1:1-" + ++written, false);
        store.advanceTime(Duration.ofSeconds(2));
        assertThat(store.allowsWrites()).isFalse();
    }
}
