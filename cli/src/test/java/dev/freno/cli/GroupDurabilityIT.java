package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.rules.RuleOrigin;
import dev.freno.lab.FreePorts;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Tests that restarts and a full disk do not make a group lose an acknowledged rule. */
@ExtendWith(LogsOnFailure.class)
@Tag("slow")
class GroupDurabilityIT {
    @TempDir
    private Path directory;

    private GroupFixture group;

    @BeforeEach
    void prepare() {
        group = new GroupFixture(directory, NodeFixture.NO_STORES);
    }

    @AfterEach
    void stop() {
        group.close();
    }

    @Test
    void rollingRestartUnderLoadLosesNoAcknowledgedRule() {
        group.startAll();
        AtomicBoolean goesOn = new AtomicBoolean(true);
        CompletableFuture<Void> client = group.throttleAppsWhile("rolling-", goesOn::get);
        for (GroupMember member : group.members()) {
            member.close();
            group.startAll();
        }
        goesOn.set(false);
        client.join();
        group.assertAllNodesHaveAllRules();
    }

    /** A file size limit imitates the full disk, because an unprivileged user can set that limit. */
    @Test
    void nodeExitsOnAFullDiskAndKeepsItsAcknowledgedRulesAfterARestart() {
        List<String> limited = List.of("/bin/sh", "-c", "ulimit -f 160; exec \"$@\"", "sh");
        int port = FreePorts.allocate();
        Path config = NodeFixture.config(directory, port, "", NodeFixture.NO_STORES);
        // Three bytes per character, so that a hundred rules fill the disk.
        String reason = "%E2%82%AC".repeat(RuleOrigin.MAX_REASON);
        String last = "";
        try (NodeFixture node = NodeFixture.start(limited, port, config)) {
            node.awaitLeadership();
            for (int i = 0; i < 10_000 && node.process().isAlive(); i++) {
                last = node.fetchStatus("/throttle-app/app" + i + "/ttl/0?reason=" + reason) == 200 ? "app" + i : last;
            }
            assertThat(node.process().awaitExit()).as(node.process().logs()).isEqualTo(1);
        }
        assertThat(last).isNotEmpty();
        try (LocalNode node = LocalNode.start(config)) {
            node.awaitLeadership();
            assertThat(node.fetchOkBody("/throttled-apps")).contains('"' + last + '"');
        }
    }
}
