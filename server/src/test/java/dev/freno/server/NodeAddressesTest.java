package dev.freno.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.server.config.ConfigLoader;
import dev.freno.server.config.ConfigLoader.ConfigResult;
import dev.freno.server.config.ConfigLoader.ConfigSources;
import dev.freno.server.config.ConfigLoader.FlagOverrides;
import dev.freno.server.config.NodeConfig;
import dev.freno.server.group.GroupStartException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class NodeAddressesTest {
    @TempDir
    private Path directory = Path.of("");

    /** Two nodes with the same service id would each mistake the other's leader lease for their own. */
    @Test
    void mySqlBackendRefusesANodeWithoutAUniqueServiceId() throws Exception {
        assertThatThrownBy(() -> NodeAddresses.identityInMySqlBackend(backend("\"ListenPort\": 0")))
                .isInstanceOf(GroupStartException.class)
                .hasMessageContainingAll("ListenPort", "HttpAdvertise");
        assertThat(NodeAddresses.identityInMySqlBackend(backend("\"ListenPort\": 0, \"HttpAdvertise\": \"n1:80\""))
                        .serviceId())
                .isEqualTo("n1:80");
        assertThat(NodeAddresses.identityInMySqlBackend(backend("\"ListenPort\": 8087"))
                        .serviceId())
                .endsWith(":8087");
    }

    private NodeConfig backend(String keys) throws IOException {
        Path file = Files.writeString(
                directory.resolve("freno.conf.json"),
                "{\"BackendMySQLHost\": \"db\", \"BackendMySQLSchema\": \"freno\", " + keys + "}");
        return switch (ConfigLoader.load(
                ConfigSources.singleFile(file), FlagOverrides.NONE, Map.of(), Features.PLUGINS)) {
            case ConfigResult.Loaded loaded -> loaded.config();
            case ConfigResult.Invalid invalid -> throw new AssertionError(invalid.problems());
        };
    }
}
