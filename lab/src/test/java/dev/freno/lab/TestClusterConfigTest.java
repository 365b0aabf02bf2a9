package dev.freno.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class TestClusterConfigTest {

    @Test
    void eachWithMethodChangesOnlyItsOwnSetting() {
        assertThat(TestClusterConfig.ofReplicas(2)).isEqualTo(new TestClusterConfig(2, 0, Map.of(), false));
        assertThat(TestClusterConfig.ofReplicas(0)
                        .withTls()
                        .withVersion(14)
                        .withSetting("a", "1")
                        .withExtraBindAddresses(List.of("127.0.1.1")))
                .isEqualTo(new TestClusterConfig(0, 14, Map.of("a", "1", "bind-address", "127.0.0.1,127.0.1.1"), true));
    }

    @Test
    void accountToStringHidesThePassword() {
        assertThat(new DatabaseAccount("freno", "secret")).hasToString("freno");
        assertThat(DatabaseAccount.withRandomPassword("root")).hasToString("root");
    }
}
