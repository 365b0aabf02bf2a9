package dev.freno.server.group.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.server.leader.LogAppender;
import org.junit.jupiter.api.Test;

final class QuorumTest {
    private static final String SELF = ScriptedFollowers.SELF;
    private static final long TERM = 7;
    private static final long MILLI = 1_000_000;

    private final ScriptedFollowers followers = new ScriptedFollowers();
    private final List<String> heard = new ArrayList<>();
    private final Quorum quorum = new Quorum(new Quorum.Events() {
        @Override
        public void followerJoined() {
            heard.add("joined");
        }

        @Override
        public void followed(long sinceNanos) {
            heard.add("since " + sinceNanos);
        }
    });

    private LogAppender joined(String name) {
        followers.term(TERM);
        LogAppender sender = followers.sender(name);
        quorum.registerFollower(sender);
        heard.clear();
        return sender;
    }

    private void answer(LogAppender sender, long number) {
        quorum.onReply(sender, ScriptedFollowers.answer(number, AppendResult.SUCCESS, TERM));
    }

    @Test
    void answered_whenOneOfThreeAnswersAfterTheQuestion_isAProofAsOfTheQuestion() {
        followers.members(SELF, "a", "b");
        LogAppender a = joined("a");
        var _ = joined("b");

        quorum.requestLeaseRenewal(100);
        assertThat(followers.heartbeats()).isEqualTo(2);
        answer(a, followers.send(a));

        assertThat(heard).containsExactly("since 100");
    }

    /** A message made before the question says nothing of whom that node follows after it. */
    @Test
    void answered_toAMessageFromBeforeTheQuestion_doesNotCount() {
        followers.members(SELF, "a", "b");
        LogAppender a = joined("a");
        long before = followers.send(a);

        quorum.requestLeaseRenewal(100);
        answer(a, before);
        assertThat(heard).isEmpty();

        answer(a, followers.send(a));
        assertThat(heard).containsExactly("since 100");
    }

    @Test
    void answered_withoutAQuestionOrTwice_isNoProof() {
        followers.members(SELF, "a", "b");
        LogAppender a = joined("a");
        answer(a, followers.send(a));
        assertThat(heard).isEmpty();

        quorum.requestLeaseRenewal(100);
        long number = followers.send(a);
        answer(a, number);
        answer(a, number);

        assertThat(heard).containsExactly("since 100");
    }

    @Test
    void answered_byWhoDoesNotFollow_doesNotCount() {
        followers.members(SELF, "a", "b");
        LogAppender a = joined("a");
        quorum.requestLeaseRenewal(100);
        long number = followers.send(a);

        quorum.onReply(a, ScriptedFollowers.answer(number, AppendResult.NOT_LEADER, TERM));
        quorum.onReply(a, ScriptedFollowers.answer(number, AppendResult.INCONSISTENCY, TERM));
        quorum.onReply(a, ScriptedFollowers.answer(number, AppendResult.SUCCESS, TERM + 1));

        assertThat(heard).isEmpty();
    }

    /** One of five is no majority, and counts once however often it answers. */
    @Test
    void answered_inAGroupOfFive_needsTwoOthers() {
        followers.members(SELF, "a", "b", "c", "d");
        LogAppender a = joined("a");
        LogAppender b = joined("b");

        quorum.requestLeaseRenewal(100);
        answer(a, followers.send(a));
        answer(a, followers.send(a));
        assertThat(heard).isEmpty();

        answer(b, followers.send(b));
        assertThat(heard).containsExactly("since 100");
    }

    /** A node that catches up before it is added answers, but has no vote. */
    @Test
    void answered_byOneWithoutAVote_doesNotCountUntilItHasOne() {
        followers.members(SELF, "a", "b");
        LogAppender added = joined("added");

        quorum.requestLeaseRenewal(100);
        answer(added, followers.send(added));
        assertThat(heard).isEmpty();

        followers.members(SELF, "added");
        quorum.requestLeaseRenewal(200);
        answer(added, followers.send(added));
        assertThat(heard).containsExactly("since 200");
    }

    @Test
    void answered_whileTheMembershipChanges_needsAMajorityOfBoth() {
        followers.joint(List.of(SELF, "a", "b"), List.of(SELF, "c", "d"));
        LogAppender a = joined("a");
        LogAppender c = joined("c");
        LogAppender d = joined("d");

        quorum.requestLeaseRenewal(100);
        answer(c, followers.send(c));
        answer(d, followers.send(d));
        assertThat(heard).isEmpty();

        answer(a, followers.send(a));
        assertThat(heard).containsExactly("since 100");
    }

    /** It may be on its way out of the group, and then is no part of the new majority. */
    @Test
    void answered_whenThisNodeIsNoMemberAnyMore_doesNotCountItself() {
        followers.members("a", "b", "c");
        LogAppender a = joined("a");
        LogAppender b = joined("b");

        quorum.requestLeaseRenewal(100);
        answer(a, followers.send(a));
        assertThat(heard).isEmpty();

        answer(b, followers.send(b));
        assertThat(heard).containsExactly("since 100");
    }

    /** A leader whose messages took an eighth of a second lost its lease, which lasts for twice as long. */
    @Test
    void answered_lateAndAfterMoreQuestions_countsAsOfItsOwnQuestion() {
        followers.members(SELF, "a", "b");
        LogAppender a = joined("a");
        quorum.requestLeaseRenewal(100);
        long first = followers.send(a);
        quorum.requestLeaseRenewal(MILLI * 200);
        long second = followers.send(a);

        answer(a, first);
        answer(a, second);

        assertThat(heard).containsExactly("since 100", "since 200000000");
    }

    @Test
    void answered_whenTheLeaseFromItsQuestionIsOver_saysNothing() {
        followers.members(SELF, "a", "b");
        LogAppender a = joined("a");
        quorum.requestLeaseRenewal(100);
        long lost = followers.send(a);
        quorum.requestLeaseRenewal(MILLI * 300);

        answer(a, lost);

        assertThat(heard).isEmpty();
    }

    /** The sender of a term before may still be told of an answer. */
    @Test
    void answered_toASenderThatWasReplaced_doesNotCount() {
        followers.members(SELF, "a", "b");
        LogAppender before = joined("a");
        var _ = joined("a");

        quorum.requestLeaseRenewal(100);
        answer(before, followers.send(before));

        assertThat(heard).isEmpty();
    }

    /** The log held lines about a node that was down for as long as it was down. */
    @Test
    void changes_whileAFollowerIsSilent_tellItOnceAndItsReturnOnce() {
        followers.members(SELF, "a", "b");
        var _ = joined("a");
        var _ = joined("b");
        followers.silentFor("b", Quorum.SILENCE.dividedBy(2));
        assertThat(quorum.takeReachabilityChanges()).isEmpty();

        followers.silentFor("b", Quorum.SILENCE.multipliedBy(2));
        assertThat(quorum.takeReachabilityChanges()).isEqualTo(Map.of("b", false));
        var _ = joined("b"); // Ratis has made a new sender
        followers.silentFor("b", Duration.ofDays(1));
        assertThat(quorum.takeReachabilityChanges()).isEmpty();

        followers.silentFor("b", Duration.ZERO);
        assertThat(quorum.takeReachabilityChanges()).isEqualTo(Map.of("b", true));
        assertThat(quorum.takeReachabilityChanges()).isEmpty();
    }

    /** The proof of a leader can run out for a moment, without an election. */
    @Test
    void changes_afterForgetChanges_tellAgainWhoIsSilent() {
        var _ = joined("a");
        var _ = joined("b");
        followers.silentFor("b", Duration.ofDays(1));
        assertThat(quorum.takeReachabilityChanges()).isEqualTo(Map.of("b", false));
        quorum.resetReportedReachability();
        assertThat(quorum.takeReachabilityChanges()).isEqualTo(Map.of("b", false));
        assertThat(quorum.takeReachabilityChanges()).isEmpty();
    }

    @Test
    void changes_whenAllGoSilentAtOnce_tellEachInTheirOrder() {
        for (String name : List.of("c", "a", "b")) {
            var _ = joined(name);
            followers.silentFor(name, Duration.ofDays(1));
        }
        assertThat(quorum.takeReachabilityChanges().keySet()).containsExactly("a", "b", "c");
    }

    @Test
    void isAheadOfLeader_isTrueOnlyIfTheOthersAreAMajorityWithoutTheLeader() {
        followers.members(SELF, "a");
        var _ = joined("a");
        followers.has("a", 1);
        assertThat(quorum.isAheadOfLeader()).isFalse();

        followers.members(SELF, "a", "b");
        var _ = joined("b");
        followers.has("b", 0);
        assertThat(quorum.isAheadOfLeader()).isFalse();

        followers.has("b", 1);
        assertThat(quorum.isAheadOfLeader()).isTrue();
    }

    @Test
    void joined_tellsSo() {
        followers.members(SELF, "a", "b");

        quorum.registerFollower(followers.sender("b"));

        assertThat(heard).containsExactly("joined");
    }
}
