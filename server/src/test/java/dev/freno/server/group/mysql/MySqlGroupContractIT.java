package dev.freno.server.group.mysql;

import dev.freno.server.group.Group;
import dev.freno.server.group.GroupContract;
import dev.freno.server.group.GroupListener;
import dev.freno.server.group.GroupStartException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

/** Runs the tests of {@link GroupContract} against the MySQL backend. */
@Tag("slow")
final class MySqlGroupContractIT extends GroupContract {
    private final MySqlBackendFixture fixture = MySqlBackendFixture.withDefaultSchema();

    @AfterEach
    void remove() {
        fixture.close();
    }

    @Override
    protected Group open(GroupListener groupListener) throws GroupStartException {
        return fixture.openNode(
                        fixture.settings(fixture.server.port(), false),
                        MySqlBackendFixture.nodeIdentity("127.0.0.1:9777"),
                        groupListener,
                        moments)
                .group();
    }

    @Override
    protected String leaderStateName() {
        return "Leader";
    }
}
