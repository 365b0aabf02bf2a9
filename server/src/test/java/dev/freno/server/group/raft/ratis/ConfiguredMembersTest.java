package dev.freno.server.group.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.server.config.GroupSecret;
import dev.freno.server.config.NodeGroupSettings;
import dev.freno.server.group.GroupStartException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ConfiguredMembersTest {
    private static ConfiguredMembers of(String bind, String... nodes) throws GroupStartException {
        return ConfiguredMembers.of(new NodeGroupSettings.Raft(bind, List.of(nodes), Path.of("unused"), false));
    }

    @Test
    void emptyNodeListOrOnlyTheOwnAddressMeansASingleNode() throws GroupStartException {
        assertThat(of("127.0.0.1:10008").isSingleNode()).isTrue();
        assertThat(of("127.0.0.1:10008", "127.0.0.1:10008").isSingleNode()).isTrue();
        assertThat(of("127.0.0.1:10008", "127.0.0.1").isSingleNode()).isTrue();
    }

    @Test
    void memberListIsDeduplicatedAndIdenticalOnAllNodes() throws GroupStartException {
        ConfiguredMembers one = of("n1:10008", "n3:10008", "n1:10008", "n2:10008", "n2:10008");
        ConfiguredMembers other = of("n2:10008", "n1:10008", "n2:10008", "n3:10008");

        assertThat(one.all()).hasSize(3).isEqualTo(other.all());
        assertThat(one.ownName()).isEqualTo("n1:10008");
    }

    @Test
    void ipv6MemberNameHasBrackets() throws GroupStartException {
        assertThat(of("[::1]:10008").ownName()).isEqualTo("[::1]:10008");
    }

    @Test
    void nodeListWithoutTheOwnAddressIsRejected() {
        assertThatThrownBy(() -> of("n1:10008", "n2:10008"))
                .isInstanceOf(GroupStartException.class)
                .hasMessageContaining("n1:10008 is not among");
    }

    @Test
    void malformedMemberAddressIsRejected() {
        assertThatThrownBy(() -> of("n1:x"))
                .isInstanceOf(GroupStartException.class)
                .hasMessageContaining("n1:x");
    }

    /** Regression: other machines could reach the unprotected raft port. */
    @Test
    void singleNodeWithoutASecretListensOnLoopback() throws GroupStartException {
        assertThat(of("n1:10008", "n1:10008").listen()).hasToString("127.0.0.1:10008");
        assertThat(of("0.0.0.0:10008", "0.0.0.0:10008").listen()).hasToString("127.0.0.1:10008");
        for (String local : List.of("127.0.0.1:7", "127.7.0.1:7", "localhost:7", "[::1]:7")) {
            assertThat(of(local, local).listen()).hasToString(local);
        }
        assertThat(of("n1:10008", "n1:10008", "n2:10008").listen()).hasToString("n1:10008");
        assertThat(ConfiguredMembers.of(new NodeGroupSettings.Raft(
                                "n1:7",
                                List.of("n1:7"),
                                Path.of("unused"),
                                false,
                                null,
                                List.of(GroupSecret.random()),
                                false))
                        .listen())
                .hasToString("n1:7");
    }
}
