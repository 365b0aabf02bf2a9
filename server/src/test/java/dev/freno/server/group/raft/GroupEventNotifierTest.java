package dev.freno.server.group.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.rules.Rules;
import dev.freno.core.time.Moment;
import dev.freno.server.group.GroupListener;
import dev.freno.server.group.raft.ratis.ScriptedFollowers;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class GroupEventNotifierTest {
    private final List<String> heard = new ArrayList<>();
    private boolean isLeading;
    private final GroupEventNotifier news = new GroupEventNotifier(
            new GroupListener() {
                @Override
                public void leadershipChanged(boolean leading) {
                    heard.add(leading ? "leads" : "no longer leads");
                }

                @Override
                public void rulesChanged(Rules latest) {}

                @Override
                public void memberReachabilityChanged(String member, boolean answers) {
                    heard.add(member + (answers ? " answers" : " is silent"));
                }
            },
            Runnable::run,
            ScriptedFollowers.withUnreachableFollower("b"),
            () -> true,
            () -> isLeading);

    private void look(long seconds) {
        news.notifyChanges(new Moment(seconds * 1_000_000_000, 0));
    }

    /** Regression: a gap of a second made all stores start again, which took the CPU that the lease needed. */
    @Test
    void shortGapInTheLeaseIsNotReported() {
        isLeading = true;
        look(0);
        look(1);
        isLeading = false;
        look(2);
        look(4);
        isLeading = true;
        look(5);

        assertThat(heard).containsExactly("leads", "b is silent");
    }

    /** Regression: a leader that had been frozen reported that its healthy followers do not answer. */
    @Test
    void leaderWithoutALeaseBlamesNoFollower() {
        isLeading = true;
        look(0);
        isLeading = false;
        look(3);

        assertThat(heard).containsExactly("leads");
    }

    /** Regression: no webhook reported a dead node if the leader had lost and regained leadership within a minute. */
    @Test
    void unreachableMemberIsReportedAgainAfterLeadershipIsRegained() {
        isLeading = true;
        look(0);
        look(1);
        isLeading = false;
        look(10);
        isLeading = true;
        look(11);
        look(12);
        look(13);
        assertThat(heard).containsExactly("leads", "b is silent", "no longer leads", "leads", "b is silent");
    }
}
