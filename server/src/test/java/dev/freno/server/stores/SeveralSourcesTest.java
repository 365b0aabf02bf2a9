package dev.freno.server.stores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.reading.FailureKind;
import dev.freno.server.net.Retry;
import dev.freno.server.stores.mysql.GtidSet;
import dev.freno.server.stores.mysql.MariaDbPosition;
import dev.freno.server.stores.topology.ServerState.Source;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A replica that also collects from the primary of another database. */
class SeveralSourcesTest extends ThreeServers {
    private final ScriptedServer other = new ScriptedServer(4);
    private String others = "id4:1-7";
    private long written = 100;

    @BeforeEach
    void begin() {
        one.follows(primary, other);
        two.follows(primary);
        store.world = () -> {
            String latest = "id1:1-" + ++written;
            primary.position = two.position = GtidSet.ofMySql(latest, false);
            one.position = GtidSet.ofMySql(latest + "," + others, false);
            other.position = GtidSet.ofMySql(others, false);
        };
        store.has(primary).has(other);
    }

    private void stops(boolean isSeenByTheReplica) {
        other.refuses = other.breaks = ScriptedServer.failure(FailureKind.CONNECT, Retry.SOON);
        one.sources = List.of(
                new Source(primary.address, primary.id, true),
                new Source(other.address, other.id, true, !isSeenByTheReplica));
    }

    /** Another team's database was shut down for the night, and so were all jobs of this one. */
    @Test
    void lag_whenTheOtherDatabaseIsOff_isThatBehindThePrimaryOfAll() {
        store.lists(one, two).pass(Duration.ofSeconds(3));
        assertThat(store.allows()).isTrue();
        stops(true);
        store.pass(Duration.ofSeconds(5));
        assertThat(store.allows()).isTrue();
    }

    @Test
    void lag_whenOnlyFrenoCannotReachTheOtherDatabase_isNotKnown() {
        store.lists(one, two).pass(Duration.ofSeconds(3));
        stops(false);
        store.pass(Duration.ofSeconds(5));
        assertThat(store.allows()).isFalse();
    }

    @Test
    void lag_ofTheOnlyReplica_isThatBehindBoth() {
        store.lists(one).pass(Duration.ofSeconds(3));
        stops(true);
        store.pass(Duration.ofSeconds(5));
        assertThat(store.allows()).as("jobs may write to either").isFalse();
    }

    /** It may take writes that nobody gets. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void lag_whenTheOtherOneHadTakenOver_isNotKnown(boolean isMariaDb) {
        others = "id1:1-50,id4:1-7";
        if (isMariaDb) {
            store.world = () -> {
                primary.position = two.position = one.position = MariaDbPosition.of("0-id1-" + ++written, false);
                other.position = MariaDbPosition.of("0-id4-51;0-id1-50", false);
            };
        }
        store.lists(one, two).pass(Duration.ofSeconds(3));
        stops(true);
        store.pass(Duration.ofSeconds(5));
        assertThat(store.allows()).isFalse();
    }
}
