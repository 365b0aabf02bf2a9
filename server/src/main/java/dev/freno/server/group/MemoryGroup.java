package dev.freno.server.group;

import dev.freno.core.rules.RuleCommand;
import dev.freno.core.rules.Rules;
import dev.freno.core.time.Moments;
import dev.freno.server.net.Worker;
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
public final class MemoryGroup implements Group {
    private static final Duration EXPIRY_INTERVAL = Duration.ofSeconds(1);

    private final String name;
    private final GroupListener listener;
    private final Moments moments;
    private final Worker expiry;
    private volatile Rules rules = Rules.NONE;
    private volatile boolean isLeading = true;

    private MemoryGroup(String name, GroupListener listener, Moments moments) {
        this.name = name;
        this.listener = listener;
        this.moments = moments;
        this.expiry = new Worker("freno-rules", moments);
    }

    /** Starts the group of a single node, and notifies the listener that this node is the leader. */
    public static MemoryGroup open(String name, GroupListener listener, Moments moments) {
        MemoryGroup group = new MemoryGroup(name, listener, moments);
        listener.leadershipChanged(true);
        group.expiry.repeatAfter(EXPIRY_INTERVAL, group::dropExpiredRules);
        return group;
    }

    @Override
    public boolean isLeading() {
        return isLeading;
    }

    @Override
    public Rules rules() {
        return rules;
    }

    @Override
    public synchronized CompletionStage<CommandResult> submit(RuleCommand command) {
        Rules.Change change = rules.apply(command);
        String refusal = change.refusal();
        if (refusal != null) {
            return CompletableFuture.completedStage(new CommandResult.Refused(refusal));
        }
        publish(change.rules());
        return CompletableFuture.completedStage(new CommandResult.Committed());
    }

    private synchronized void dropExpiredRules() {
        publish(rules.activeAt(moments.now().epochMillis()));
    }

    private void publish(Rules latest) {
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
    public List<Member> members() {
        return List.of(new Member(name, null, true, isLeading, true, null, null));
    }

    @Override
    public void handOver() {
        isLeading = false;
    }

    @Override
    public void close() {
        expiry.close(Duration.ZERO);
    }
}
