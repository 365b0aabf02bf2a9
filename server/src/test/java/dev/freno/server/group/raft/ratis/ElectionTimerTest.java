package dev.freno.server.group.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.store.InstanceKey;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class ElectionTimerTest {
    private static final List<InstanceKey> MEMBERS =
            List.of(new InstanceKey("a", 10008), new InstanceKey("b", 10008), new InstanceKey("c", 10008));

    private static List<Long> waitsInMillis(@Nullable String lastLeader) {
        return MEMBERS.stream()
                .map(member -> ElectionTimer.patience(member, MEMBERS, lastLeader, Duration.ofSeconds(1)))
                .map(Duration::toMillis)
                .toList();
    }

    @Test
    void membersStandInTheOrderOfTheirNamesAfterAStart() {
        assertThat(waitsInMillis(null)).containsExactly(1050L, 1650L, 2250L);
    }

    @Test
    void orderBeginsAfterTheSilentLeader() {
        assertThat(waitsInMillis("a:10008")).containsExactly(2250L, 1050L, 1650L);
        assertThat(waitsInMillis("b:10008")).containsExactly(1650L, 2250L, 1050L);
    }
}
