package dev.freno.server.stores;

import static org.assertj.core.api.Assertions.fail;

import dev.freno.core.reading.Aggregate;
import dev.freno.core.reading.FailureKind;
import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.RuleCommand;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.rules.Rules;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.config.StoreConfig.ProbeSettings;
import dev.freno.server.stores.mysql.GtidSet;
import dev.freno.server.stores.topology.ServerState.Source;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;

/** A store of a primary and two replicas, by what its servers say of each other. */
abstract class ThreeServers {
    static final Duration MOMENT = Duration.ofMillis(300);
    static final InstanceKey SERVICE = new ScriptedServer(9).address;

    final SteppedStore.Setup setup = new SteppedStore.Setup();
    final ScriptedServer primary = new ScriptedServer(1);
    final ScriptedServer one = new ScriptedServer(2).follows(primary);
    final ScriptedServer two = new ScriptedServer(3).follows(primary);
    SteppedStore store = setup.store();

    @AfterEach
    void close() {
        store.close();
    }

    void restart() {
        store.close();
        store = setup.store();
    }

    static GtidSet gtids(String text) {
        return GtidSet.ofMySql(text, false);
    }

    void wrote(long transactions) {
        primary.position = Applied.of("p", transactions);
    }

    /** Moves the address of a service, at which {@code two} follows the primary. */
    void serviceLeadsTo(ScriptedServer leader) {
        store.servers.put(SERVICE, leader);
        two.sources = List.of(new Source(SERVICE, leader.id, true));
    }

    Aggregate lag() {
        return store.live.state().aggregates().getFirst();
    }

    FailureKind failure() {
        return ((Aggregate.Failed) lag()).failure().kind();
    }

    void cache(Duration time) {
        setup.probe = new ProbeSettings(
                Duration.ofMillis(50), Duration.ofMillis(500), time, Duration.ofSeconds(1), Duration.ZERO);
        restart();
    }

    /** Lets time pass, in each millisecond of which no write may be allowed. */
    void refusesFor(Duration time) {
        for (int i = 0; i < time.toMillis(); i++) {
            store.tick();
            if (store.allows()) {
                fail("a write is allowed %s ms later: %s, %s", i, store.store.roles(), store.live.hosts(0));
            }
        }
    }

    /** Builds the store again, as a changed configuration does. */
    void reload() {
        SteppedStore before = store;
        store = setup.store();
        store.now = before.now;
        store.store.begin(before.store);
        before.close();
    }

    void skip(ScriptedServer server) {
        store.store.rulesChanged(Rules.NONE
                .apply(new RuleCommand.SkipHost(server.address.toString(), Expiry.NEVER, RuleOrigin.at(0)))
                .rules());
    }
}
