package dev.freno.server.group.raft;

import dev.freno.core.rules.RuleCommand;
import dev.freno.core.time.Moment;
import dev.freno.core.time.TimeSource;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Expires rules by this node's clock, and has the leader delete them from the raft state one day later. The delay lets
 * a rule come back into force if a wrong clock is corrected in the meantime.
 *
 * <p>Not thread-safe.
 */
final class RuleExpiry {
    private static final Logger LOG = LoggerFactory.getLogger(RuleExpiry.class);
    private static final Duration RETENTION = Duration.ofDays(1);

    private final RulesStateMachine machine;
    private final RaftLeadership leadership;
    private final RaftCommandSubmitter proposals;
    private final TimeSource moments;
    private final ClockJumpDetector wallClock = new ClockJumpDetector();

    RuleExpiry(
            RulesStateMachine machine, RaftLeadership leadership, RaftCommandSubmitter proposals, TimeSource moments) {
        this.machine = machine;
        this.leadership = leadership;
        this.proposals = proposals;
        this.moments = moments;
    }

    /** Recomputes the rules in force. On the leader, also proposes deleting rules that expired over a day ago. */
    void expireRules() {
        Moment now = moments.now();
        Duration jump = wallClock.detectJump(now);
        if (!jump.isZero()) {
            LOG.warn("this machine's clock has jumped by {} s, which shifts when rules expire", jump.toSeconds());
        }
        machine.refreshActiveRules();
        long until = now.epochMillis() - RETENTION.toMillis();
        if (leadership.isElectedLeader()
                && wallClock.isClockStable(now)
                && !machine.storedRules().earliestExpiry().isActiveAt(until)) {
            var _ = proposals.submit(new RuleCommand.DropExpired(until));
        }
    }
}
