package dev.freno.server.group;

import dev.freno.core.rules.RuleCommand;
import dev.freno.core.rules.Rules;
import dev.freno.core.time.TimeSource;
import dev.freno.server.net.BackgroundWorker;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The group of a single node without a data directory. The node is the leader from its start, and its rules are kept in
 * memory only.
 *
 * <p>Thread-safe.
 */
public final class InMemoryGroup implements Group {
    private static final Duration EXPIRY_INTERVAL = Duration.ofSeconds(1);

    private final String name;
    private final GroupListener listener;
    private final TimeSource moments;
    private final BackgroundWorker expiry;
    private volatile Rules rules = Rules.NONE;
    private volatile boolean isLeading = true;

    private InMemoryGroup(String name, GroupListener listener, TimeSource moments) {
        this.name = name;
        this.listener = listener;
        this.moments = moments;
        this.expiry = new BackgroundWorker("freno-rules", moments);
    }

    /** Starts the group of a single node, and notifies the listener that this node is the leader. */
    public static InMemoryGroup open(String name, GroupListener listener, TimeSource moments) {
        InMemoryGroup group = new InMemoryGroup(name, listener, moments);
        listener.leadershipChanged(true);
        group.expiry.runPeriodicallyAfterDelay(EXPIRY_INTERVAL, group::dropExpiredRules);
        return group;
    }

    @Override
    public boolean isLeader() {
        return isLeading;
    }

    @Override
    public Rules rules() {
        return rules;
    }

    @Override
    public synchronized CompletionStage<CommandResult> submitCommand(RuleCommand command) {
        Rules.ApplyResult change = rules.applyCommand(command);
        String refusal = change.refusal();
        if (refusal != null) {
            return CompletableFuture.completedStage(new CommandResult.Refused(refusal));
        }
        updateRulesAndNotify(change.rules());
        return CompletableFuture.completedStage(new CommandResult.Committed());
    }

    private synchronized void dropExpiredRules() {
        updateRulesAndNotify(rules.withoutExpiredRules(moments.now().epochMillis()));
    }

    private void updateRulesAndNotify(Rules latest) {
        if (!latest.equals(rules)) {
            rules = latest;
            listener.rulesChanged(latest);
        }
    }

    @Override
    public GroupStatus status() {
        return new GroupStatus(name, "Leader", name, null, isLeading, true, false, null);
    }

    @Override
    public List<MemberStatus> members() {
        return List.of(new MemberStatus(name, null, true, isLeading, true, null, null));
    }

    @Override
    public void handOverLeadership() {
        isLeading = false;
    }

    @Override
    public void close() {
        expiry.close(Duration.ZERO);
    }
}
