package dev.freno.server.group.raft;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.server.group.Group;
import dev.freno.server.group.GroupContract;
import dev.freno.server.group.GroupListener;
import dev.freno.server.group.GroupStartException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the tests of {@link GroupContract} against a single-node raft group. */
@Tag("slow")
final class RaftGroupContractIT extends GroupContract {
    @TempDir
    private Path directory;

    private SingleNodeRaftFixture fixture;

    @BeforeEach
    void prepare() {
        fixture = new SingleNodeRaftFixture(directory.resolve("data"));
    }

    @Override
    protected Group open(GroupListener groupListener) throws GroupStartException {
        return fixture.open(SingleNodeRaftFixture.FAST, groupListener, moments, false);
    }

    @Test
    void forcedNodeLeadsFromTheStartAndReportsThatItIsForced() throws Exception {
        try (Group group = fixture.open(SingleNodeRaftFixture.FAST, listener, moments, true)) {
            assertThat(group.isLeader()).isTrue();
            assertThat(group.status().leading()).isTrue();
            assertThat(group.status().forced()).isTrue();
            assertThat(group.status().leader()).isEqualTo(group.status().serviceId());
            eventually("the listener hears", () -> listener.leadershipChanges().equals(List.of(true)));
        }
    }

    @Override
    protected String leaderStateName() {
        return "Leader";
    }
}
