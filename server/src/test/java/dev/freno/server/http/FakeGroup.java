package dev.freno.server.http;

import dev.freno.core.rules.Rule;
import dev.freno.core.rules.RuleCommand;
import dev.freno.core.rules.Rules;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.group.CommandResult;
import dev.freno.server.group.Group;
import dev.freno.server.group.GroupStatus;
import dev.freno.server.group.HealthyNodesAndDomainLeaders;
import dev.freno.server.group.LeaderLease;
import dev.freno.server.group.MemberStatus;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** An in-memory single-node group that applies rule commands at once, unless the test has scripted their result. */
public final class FakeGroup implements Group {
    private final AtomicReference<Rules> rules = new AtomicReference<>(Rules.NONE);
    public volatile boolean leading = true;
    public volatile String serviceId = "127.0.0.1:10008";
    public volatile @Nullable String leader = "127.0.0.1:10008";
    public volatile @Nullable InstanceKey leaderHttp;
    public volatile @Nullable HealthyNodesAndDomainLeaders services;
    public volatile List<MemberStatus> members = List.of();
    public volatile String state = "Leader";
    public volatile long handoverEndNanos = LeaderLease.DISTANT_PAST;
    public volatile @Nullable RuntimeException bug;
    public volatile @Nullable Supplier<CompletionStage<CommandResult>> outcome;

    /** Makes this node a follower of the given leader. */
    public void becomeFollowerOf(String id, InstanceKey http) {
        leading = false;
        leader = id;
        leaderHttp = http;
    }

    /** Replaces all rules of the group, without submitting commands. */
    public void setRules(Collection<? extends Rule> preset) {
        rules.set(Rules.of(preset));
    }

    @Override
    public boolean isLeader() {
        return leading;
    }

    @Override
    public Rules rules() {
        RuntimeException thrown = bug;
        if (thrown != null) {
            throw thrown;
        }
        return rules.get();
    }

    @Override
    public CompletionStage<CommandResult> submitCommand(RuleCommand command) {
        Supplier<CompletionStage<CommandResult>> scripted = outcome;
        if (scripted != null) {
            return scripted.get();
        }
        while (true) {
            Rules before = rules.get();
            Rules.ApplyResult change = before.applyCommand(command);
            String refusal = change.refusal();
            if (refusal != null) {
                return CompletableFuture.completedFuture(new CommandResult.Refused(refusal));
            }
            if (rules.compareAndSet(before, change.rules())) {
                return CompletableFuture.completedFuture(new CommandResult.Committed());
            }
        }
    }

    @Override
    public GroupStatus status() {
        return new GroupStatus(serviceId, state, leader, leaderHttp, leading, true, false, services);
    }

    @Override
    public long handoverEndNanos() {
        return handoverEndNanos;
    }

    @Override
    public List<MemberStatus> members() {
        return members;
    }

    @Override
    public void handOverLeadership() {
        leading = false;
    }

    @Override
    public void close() {}
}
