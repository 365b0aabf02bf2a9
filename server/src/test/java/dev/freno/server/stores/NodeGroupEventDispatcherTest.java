package dev.freno.server.stores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.rules.Rules;
import dev.freno.core.rules.Throttle;
import dev.freno.core.time.Moment;
import dev.freno.server.events.Event;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class NodeGroupEventDispatcherTest {
    private static final long NOW = 1_000;

    private final AtomicInteger fetches = new AtomicInteger();
    private final AtomicInteger changes = new AtomicInteger();
    private final List<Event> told = new ArrayList<>();
    private final NodeGroupEventDispatcher events = new NodeGroupEventDispatcher(told::add, () -> new Moment(0, NOW));

    private void connect() {
        events.setCallbacks(changes::incrementAndGet, fetches::incrementAndGet, () -> Rules.NONE);
    }

    /** In the original freno, a new leader had no hosts until the next refresh, up to ten seconds later (D35). */
    @Test
    void becomingLeaderRefreshesTheHostsImmediately() {
        connect();
        events.leadershipChanged(true);
        assertThat(fetches).hasValue(1);
        events.leadershipChanged(false);
        events.leadershipChanged(true);
        assertThat(fetches).hasValue(2);
    }

    @Test
    void everyLeadershipChangeIsCounted() {
        connect();
        assertThat(changes).hasValue(0);
        events.leadershipChanged(true);
        events.leadershipChanged(false);
        assertThat(changes).hasValue(2);
    }

    @Test
    void onlyTheLeaderPublishesAnExpiredRule() {
        Throttle over = new Throttle("archiver", null, 1, new Expiry(NOW), RuleOrigin.ofTimestampOnly(0));
        Throttle ended = new Throttle("copy", null, 1, Expiry.NEVER, RuleOrigin.ofTimestampOnly(0));
        Rules rules = Rules.of(List.of(over, ended));

        events.rulesChanged(rules);
        events.rulesChanged(Rules.NONE);
        assertThat(told).isEmpty();

        events.leadershipChanged(true);
        events.rulesChanged(rules);
        events.rulesChanged(Rules.NONE);
        assertThat(told).containsExactly(new Event.LeadershipChanged(true), new Event.RuleExpired(over));
    }

    @Test
    void leadershipGainedBeforeTheStoresAreConnectedIsCounted() {
        events.leadershipChanged(true);
        connect();
        assertThat(changes).hasValue(1);
    }

    @Test
    void onlyTheLeaderPublishesMembershipChanges() {
        events.membersChanged(Set.of("a:1"), Set.of("a:1", "b:1"));
        assertThat(told).isEmpty();

        events.leadershipChanged(true);
        events.membersChanged(Set.of("b:1", "a:1"), Set.of("c:1", "a:1"));
        assertThat(told.getLast())
                .isEqualTo(new Event.MembersChanged(List.of("c:1"), List.of("b:1"), List.of("a:1", "c:1")));
    }
}
