package dev.freno.server.stores;

import dev.freno.core.rules.RuleCommand;
import dev.freno.core.rules.Rules;
import dev.freno.server.group.CommandResult;
import dev.freno.server.group.Group;
import dev.freno.server.group.GroupStatus;
import dev.freno.server.group.MemberStatus;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** A fake group whose rules and leadership the test sets. */
final class ScriptedGroup implements Group {
    Rules rules = Rules.NONE;
    boolean leading = true;
    /** Runs whenever a check is decided, so that a test can count checks or make them fail. */
    Runnable onLeaderQuery = () -> {};

    @Override
    public boolean isLeader() {
        onLeaderQuery.run();
        return leading;
    }

    @Override
    public Rules rules() {
        return rules;
    }

    @Override
    public CompletionStage<CommandResult> submitCommand(RuleCommand command) {
        return CompletableFuture.completedStage(new CommandResult.NoLeader());
    }

    @Override
    public GroupStatus status() {
        return new GroupStatus("this", "Leader", "this", null, leading, true, false, null);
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
