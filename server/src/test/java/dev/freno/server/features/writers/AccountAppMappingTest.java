package dev.freno.server.features.writers;

import static dev.freno.server.config.ConfigFixture.configWithMySql;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.server.config.ConfigFixture;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the {@code Accounts} setting, which maps database accounts to the apps that use them. */
class AccountAppMappingTest {
    @TempDir
    private Path directory;

    private static String store(String all, String own) {
        return configWithMySql("{\"ThrottleThreshold\":5," + all + "\"Clusters\":{\"main\":{" + own
                + "\"StaticHostsSettings\":{\"Hosts\":[\"h\"]}}}}");
    }

    private Map<String, List<String>> accounts(String configuration) {
        return new ConfigFixture(directory)
                .requireValidConfig(configuration)
                .stores()
                .getFirst()
                .featureSettings(AccountAppMapping.class)
                .apps();
    }

    @Test
    void accountsOfAClusterOverrideTheGlobalAccounts() {
        String all = "\"Accounts\":{\"batch_rw\":[\"archiver\",\"cleaner\"],\"Shop\":[]},";
        assertThat(accounts(store(all, "")))
                .isEqualTo(Map.of("batch_rw", List.of("archiver", "cleaner"), "Shop", List.of()));
        assertThat(accounts(store(all, "\"Accounts\":{\"etl\":[\"loader\"]},")))
                .isEqualTo(Map.of("etl", List.of("loader")));
        assertThat(accounts(store("", ""))).isEmpty();
    }

    @Test
    void invalidAccountsSettingIsReportedWithTheExpectedType() {
        ConfigFixture fixture = new ConfigFixture(directory);
        assertThat(fixture.problemMessages(store("", "\"Accounts\":[\"shop\"],")))
                .anySatisfy(problem -> assertThat(problem).contains("Accounts", "expected an object"));
        assertThat(fixture.problemMessages(store("", "\"Accounts\":{\"shop\":\"web\"},")))
                .anySatisfy(problem -> assertThat(problem).contains("Accounts.shop", "expected a list of strings"));
    }
}
