package dev.freno.server.group;

import dev.freno.core.rules.Rules;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;

/** A group listener that records changes of leadership, membership and rules, for assertions. Thread-safe. */
public final class RecordingGroupListener implements GroupListener {
    private final List<Boolean> leaderships = new CopyOnWriteArrayList<>();
    private final List<Set<String>> members = new CopyOnWriteArrayList<>();
    private volatile Rules rules = Rules.NONE;

    @Override
    public void leadershipChanged(boolean leading) {
        leaderships.add(leading);
    }

    @Override
    public void rulesChanged(Rules newRules) {
        rules = newRules;
    }

    @Override
    public void membersChanged(Set<String> before, Set<String> now) {
        members.add(now);
    }

    /** Returns the members of the group after each membership change, oldest first. */
    public List<Set<String>> membershipChanges() {
        return List.copyOf(members);
    }

    public List<Boolean> leadershipChanges() {
        return List.copyOf(leaderships);
    }

    /** Returns the rules that were passed to this listener most recently. */
    public Rules latestRules() {
        return rules;
    }
}
