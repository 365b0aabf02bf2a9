package dev.freno.change.session;

import dev.freno.change.session.JobConnectionFactory.TransactionPurpose;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A transaction that has begun to hold locks, or a running statement in auto-commit mode.
 *
 * @param purpose null if the transaction has no timeouts of its own, as during the checks of a script
 */
public record OpenTransaction(
        DatabaseSession session, @Nullable TransactionPurpose purpose, long beganNanos, List<String> statements) {
    public boolean isOlderThan(Duration age, long nowNanos) {
        return nowNanos - beganNanos > age.toNanos();
    }

    public boolean isChunk() {
        return purpose != null && purpose.isChunk();
    }
}
