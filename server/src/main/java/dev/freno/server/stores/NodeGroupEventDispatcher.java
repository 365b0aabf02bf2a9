package dev.freno.server.stores;

import dev.freno.core.rules.Rules;
import dev.freno.core.time.TimeSource;
import dev.freno.server.events.Event;
import dev.freno.server.events.EventPublisher;
import dev.freno.server.group.GroupListener;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Passes changes of leadership and rules from the group of freno nodes to the stores. The group starts first, so each
 * store receives the present state when it is added.
 *
 * <p>A change of the skipped hosts has reached every store when {@link #rulesChanged} returns. The command is
 * acknowledged only after that, so a client never sees a host counted after skipping it. Throttle rules are not passed
 * on, because checks read them from the group.
 *
 * <p>When this node becomes the leader, host discovery is refreshed and the stores are probed at the full rate. On a
 * follower they are probed at the standby rate. Thread-safe.
 */
public final class NodeGroupEventDispatcher implements GroupListener {
    private final EventPublisher events;
    private final TimeSource moments;
    private final Set<RunningStore> stores = new LinkedHashSet<>();
    private Runnable leadershipChangeCounter = () -> {};
    private Runnable refreshHosts = () -> {};
    private Runnable changeCallback = () -> {};
    private Rules rules = Rules.NONE;
    private boolean leading;

    /**
     * Sets the callbacks for changes of leadership, and the initial throttle and skip rules. Must be called before
     * stores are added.
     *
     * @param counter counts changes of leadership; is run at once if this node is already the leader
     * @param refresher refreshes host discovery
     * @param currentRules supplies the present rules
     */
    public synchronized void setCallbacks(Runnable counter, Runnable refresher, Supplier<Rules> currentRules) {
        leadershipChangeCounter = counter;
        refreshHosts = refresher;
        rules = currentRules.get();
        if (leading) {
            counter.run();
        }
    }

    /** Sets the callback that runs after each change of leadership or rules. */
    public synchronized void onChange(Runnable callback) {
        changeCallback = callback;
    }

    /**
     * Creates the listener for changes of leadership and rules, with no stores to notify yet.
     *
     * @param events receives changes of leadership and membership, and expired rules
     */
    public NodeGroupEventDispatcher(EventPublisher events, TimeSource moments) {
        this.moments = moments;
        this.events = events;
    }

    /**
     * Registers stores to be notified of changes. Before this method returns, each store has received the current
     * {@code skip-host} rules and whether this freno node is the leader.
     */
    synchronized void addStores(Collection<RunningStore> added) {
        stores.addAll(added);
        sendRulesToStores(added);
        added.forEach(store -> store.leadershipChanged(leading));
    }

    synchronized void removeStores(Collection<RunningStore> removed) {
        removed.forEach(stores::remove);
    }

    @Override
    public synchronized void leadershipChanged(boolean leads) {
        leading = leads;
        events.publish(new Event.LeadershipChanged(leads));
        stores.forEach(store -> store.leadershipChanged(leads));
        if (leads) {
            refreshHosts.run();
        }
        leadershipChangeCounter.run();
        changeCallback.run();
    }

    @Override
    public synchronized void rulesChanged(Rules latest) {
        boolean concernsStores = !rules.hasSameSkippedHosts(latest);
        if (leading) {
            rules.findRulesRemovedByExpiry(latest, moments.now().epochMillis())
                    .forEach(expiredRule -> events.publish(new Event.RuleExpired(expiredRule)));
        }
        rules = latest;
        if (concernsStores) {
            sendRulesToStores(stores);
        }
        changeCallback.run();
    }

    @Override
    public synchronized void membersChanged(Set<String> before, Set<String> now) {
        if (leading) {
            events.publish(new Event.MembersChanged(
                    sortedSetDifference(now, before),
                    sortedSetDifference(before, now),
                    sortedSetDifference(now, Set.of())));
        }
    }

    @Override
    public void memberReachabilityChanged(String member, boolean answers) {
        events.publish(new Event.MemberReachabilityChanged(member, answers));
    }

    private static List<String> sortedSetDifference(Set<String> members, Set<String> others) {
        return members.stream()
                .filter(member -> !others.contains(member))
                .sorted()
                .toList();
    }

    private void sendRulesToStores(Collection<RunningStore> targets) {
        targets.forEach(store -> store.rulesChanged(rules));
    }
}
