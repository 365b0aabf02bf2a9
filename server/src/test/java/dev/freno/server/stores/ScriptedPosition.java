package dev.freno.server.stores;

import dev.freno.core.position.ReplicationPosition;
import java.util.HashMap;
import java.util.Map;

/** A fake replication position: the number of transactions from each server that has been the primary. Immutable. */
record ScriptedPosition(Map<String, Long> transactions) implements ReplicationPosition {
    static ScriptedPosition of(String writer, long transactions) {
        return new ScriptedPosition(Map.of(writer, transactions));
    }

    ScriptedPosition withTransactions(String writer, long more) {
        Map<String, Long> all = new HashMap<>(transactions);
        all.put(writer, more);
        return new ScriptedPosition(Map.copyOf(all));
    }

    @Override
    public boolean contains(ReplicationPosition other) {
        return other instanceof ScriptedPosition applied
                && applied.transactions.entrySet().stream()
                        .allMatch(theirs -> transactions.getOrDefault(theirs.getKey(), 0L) >= theirs.getValue());
    }
}
