package dev.freno.bench.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class BrokenLinksTest {
    private final BrokenLinks links = new BrokenLinks();

    @Test
    void isolatedNodeHasNoMajority() {
        links.add(1, 2);
        links.add(3, 1);
        assertThat(links.findNodesWithMajority(List.of(1, 2, 3), 3)).containsExactly(2, 3);
    }

    @Test
    void oneBrokenLinkLeavesEachNodeAMajorityUntilTheThirdNodeStops() {
        links.add(1, 2);
        assertThat(links.findNodesWithMajority(List.of(1, 2, 3), 3)).containsExactly(1, 2, 3);
        assertThat(links.findNodesWithMajority(List.of(1, 2), 3)).isEmpty();
    }

    @Test
    void singleRunningNodeHasNoMajority() {
        assertThat(links.findNodesWithMajority(List.of(2), 3)).isEmpty();
    }
}
