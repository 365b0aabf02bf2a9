package dev.freno.server.group.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class RaftPeerClientTest {
    private static final Duration DEADLINE = Duration.ofSeconds(1);

    @Test
    void exceededDeadlineIsDescribedAsATimeout() {
        assertThat(RaftPeerClient.describeFailure(
                        new IOException("DEADLINE_EXCEEDED: CallOptions deadline exceeded after 0.49s. [closed=[]]"),
                        DEADLINE))
                .isEqualTo("no answer within 1000 ms");
    }

    @Test
    void failureDescriptionIsLimitedToOneShortLine() {
        assertThat(RaftPeerClient.describeFailure(
                        new IOException("UNIMPLEMENTED: HTTP status code 404\ninvalid"), DEADLINE))
                .isEqualTo("UNIMPLEMENTED: HTTP status code 404");
        assertThat(RaftPeerClient.describeFailure(new IOException("x".repeat(1000)), DEADLINE))
                .hasSize(201);
        assertThat(RaftPeerClient.describeFailure(new IOException(), DEADLINE)).isEqualTo("IOException");
    }

    /**
     * Regression: an untrusted certificate was described as "io exception", and the log reported that the other nodes
     * had not started.
     */
    @Test
    void failureDescriptionIncludesTheRootCause() {
        IOException cause = new IOException("wrapped", new IOException("unable to find valid certification path"));
        assertThat(RaftPeerClient.describeFailure(
                        new IOException("UNAVAILABLE: io exception\nChannel Pipeline: []", cause), DEADLINE))
                .isEqualTo("UNAVAILABLE: io exception: unable to find valid certification path");
    }
}
