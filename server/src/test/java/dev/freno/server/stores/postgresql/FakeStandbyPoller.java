package dev.freno.server.stores.postgresql;

import dev.freno.core.store.InstanceKey;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/** Returns the reports that a test has put into {@link #reports}. Each other address refuses the login. */
final class FakeStandbyPoller implements CascadeFinder.Poller {
    final Map<InstanceKey, StandbyReport> reports = new HashMap<>();
    /** The addresses whose first login has not ended. */
    Set<InstanceKey> pending = Set.of();

    Set<InstanceKey> polled = Set.of();

    @Override
    public void beginProbe(long askedNanos, boolean hasNewSender) {}

    @Override
    public Map<InstanceKey, StandbyReport> poll(Set<InstanceKey> addresses, Set<InstanceKey> urgent) {
        Map<InstanceKey, StandbyReport> answers = new HashMap<>(reports);
        answers.keySet().retainAll(addresses);
        return answers;
    }

    @Override
    public String failureAt(InstanceKey address) {
        return reports.containsKey(address) || pending.contains(address) ? "" : "no pg_hba.conf entry";
    }

    @Override
    public void retain(Set<InstanceKey> addresses) {
        polled = Set.copyOf(addresses);
    }
}
