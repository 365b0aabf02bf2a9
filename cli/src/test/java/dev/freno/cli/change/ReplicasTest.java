package dev.freno.cli.change;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.cli.watch.Replicas;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.StoreKey;
import dev.freno.server.events.Event;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ReplicasTest {
    private static final InstanceKey DB2 = new InstanceKey("db2", 3306);
    private static final InstanceKey DB3 = new InstanceKey("db3", 3306);
    private static final InstanceKey DB4 = new InstanceKey("db4", 3306);

    private final Replicas before =
            Replicas.matchByServerId(Set.of("2", "3"), 0, Map.of(DB2, "2", DB3, "3"), List.of());

    @Test
    void joinedSince_whileAnotherReplicaIsDown_hasTheNewOne() {
        Replicas now = Replicas.matchByServerId(
                Set.of("2", "3", "4"), 0, Map.of(DB2, "2", DB4, "4"), List.of("db3 (refused)"));
        assertThat(now.replicasAddedSince(before)).containsExactly("db4:3306");
    }

    /** A job on MySQL or MariaDB went on without a new replica that its account could not log in to, or not even list. */
    @Test
    void hasUnwatchedSince_isTrueOnlyForANewReplica() {
        Replicas joined = Replicas.matchByServerId(
                Set.of("2", "3", "4"), 0, Map.of(DB2, "2", DB3, "3"), List.of("db4 (refused)"));
        assertThat(joined.hasNewUnmonitorableReplica(before)).isTrue();
        Replicas unlisted =
                Replicas.emptyBecauseListingFailed("has a replica, and 'job' lacks the privilege to list replicas");
        assertThat(unlisted.hasNewUnmonitorableReplica(Replicas.ofMonitorableReplicas(List.of(), List.of())))
                .isTrue();
        Replicas down = Replicas.matchByServerId(Set.of("2", "3"), 0, Map.of(DB2, "2"), List.of("db3 (refused)"));
        assertThat(down.hasNewUnmonitorableReplica(before)).isFalse();
        assertThat(before.hasNewUnmonitorableReplica(before)).isFalse();
    }

    /** The job showed 2001:db8::1, and --ignore with this name changed nothing. */
    @Test
    void name_ofAStandbyWithoutOne_isThatOfChecks() {
        assertThat(Replicas.standbyName(Map.of("application_name", "walreceiver", "address", "2001:db8::1")))
                .isEqualTo("2001-db8--1");
        assertThat(Replicas.standbyName(Map.of("application_name", "berlin", "address", "10.0.0.7")))
                .isEqualTo("berlin");
        assertThat(Replicas.standbyName(Map.of("application_name", "walreceiver", "address", "")))
                .isEqualTo("local");
    }

    /** While the slot of a dead consumer filled the disk, the job went on without a word. */
    @Test
    void warn_whenTheJobNoLongerWaitsForASlot_saysSo() {
        List<String> warnings = new ArrayList<>();
        InstanceKey slot = new InstanceKey("slot.cdc", InstanceKey.NO_PORT);
        WatchedDatabase.warnAboutMonitoringEvent(
                new Event.ReplicationConsumerAbandoned(new StoreKey("postgresql", "main"), slot, "keeps 5 GB"),
                warnings::add);
        assertThat(warnings).containsExactly("Warning: slot.cdc keeps 5 GB. The job does not wait for it.");
    }

    /** The job was held with "access denied", and nothing named the right that its account lacked. */
    @Test
    void warn_whenAServerRefusesTheAccount_namesTheRemedy() {
        List<String> warnings = new ArrayList<>();
        StoreKey store = new StoreKey("postgresql", "main");
        InstanceKey server = new InstanceKey("db1", 5432);
        WatchedDatabase.warnAboutMonitoringEvent(
                new Event.HostProbeFailed(store, server, "busy", ProbeFailureKind.AUTH, "grant pg_monitor to it"),
                warnings::add);
        WatchedDatabase.warnAboutMonitoringEvent(
                new Event.HostProbeFailed(store, server, "busy", ProbeFailureKind.TIMEOUT, "after 1 s"), warnings::add);
        assertThat(warnings)
                .containsExactly(
                        "Warning: db1:5432: access denied (grant pg_monitor to it). The job waits until that is fixed.");
    }
}
