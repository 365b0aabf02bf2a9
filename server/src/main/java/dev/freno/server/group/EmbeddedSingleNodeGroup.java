package dev.freno.server.group;

import dev.freno.core.rules.RuleCommand;
import dev.freno.core.rules.Rules;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The group of a freno node that runs inside the process of a single bulk job. The node is always the leader, and has
 * no rules because no operator can reach it. Immutable.
 */
public final class EmbeddedSingleNodeGroup implements Group {
    private static final String NAME = "private";

    @Override
    public boolean isLeader() {
        return true;
    }

    @Override
    public Rules rules() {
        return Rules.NONE;
    }

    @Override
    public CompletionStage<CommandResult> submitCommand(RuleCommand command) {
        return CompletableFuture.completedStage(
                new CommandResult.Refused("this node serves one job, and keeps no rules"));
    }

    @Override
    public GroupStatus status() {
        return new GroupStatus(NAME, "Leader", NAME, null, true, true, false, null);
    }

    @Override
    public List<MemberStatus> members() {
        return List.of();
    }

    @Override
    public void handOverLeadership() {}

    @Override
    public void close() {}
}
