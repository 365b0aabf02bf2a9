package dev.freno.server.group.raft;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class RatisLogFilterTest {
    private static final String APPENDER = "org.apache.ratis.grpc.server.GrpcLogAppender";
    private static final String DIVISION = "org.apache.ratis.server.RaftServer$Division";

    /** Regression: while one node was down, the other nodes logged several lines per second. */
    @Test
    void repetitiveRatisMessagesAreSuppressed() {
        assertThat(RatisLogFilter.shouldSuppress(
                        "io.grpc.internal.ManagedChannelImpl", false, "[{}] Failed to resolve name"))
                .isTrue();
        assertThat(RatisLogFilter.shouldSuppress(APPENDER, false, "{}: Timed out appendEntries"))
                .isTrue();
        assertThat(RatisLogFilter.shouldSuppress(DIVISION, true, "{}: Failed appendEntries* {}"))
                .isTrue();
    }

    @Test
    void potentiallyImportantMessagesAreNotSuppressed() {
        assertThat(RatisLogFilter.shouldSuppress(APPENDER, true, "bug")).isFalse();
        assertThat(RatisLogFilter.shouldSuppress(DIVISION, true, "{}: Failed to write"))
                .isFalse();
        assertThat(RatisLogFilter.shouldSuppress(RaftGroup.class.getName(), false, "a node is down"))
                .isFalse();
    }
}
