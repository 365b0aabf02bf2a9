package dev.freno.server.stores.mysql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.store.InstanceKey;
import dev.freno.lab.DatabaseAccount;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Hosts given by name. */
@Tag("slow")
class NameResolutionIT {
    private static final DatabaseAccount ANYBODY = new DatabaseAccount("freno", "secret");

    @Test
    void hostNamedLocalhostIsProbed() {
        try (ScriptedMySqlServer server = ScriptedMySqlServer.of("8.0.36", sql -> ScriptedMySqlServer.number("1"));
                ProbedStore store = ProbedStore.of(ANYBODY, "select n")) {
            InstanceKey host = new InstanceKey("localhost", server.key().port());
            assertThat(store.setHosts(List.of(host)).awaitValue(host).value()).isEqualTo(1);
        }
    }

    @Test
    void unresolvableHostNameIsAConnectFailure() {
        InstanceKey nowhere = new InstanceKey("no-such-host.invalid", 3306);
        try (ProbedStore store = ProbedStore.of(ANYBODY, "select n")) {
            store.setHosts(List.of(nowhere)).awaitFailure(nowhere, ProbeFailureKind.CONNECT);
        }
    }
}
