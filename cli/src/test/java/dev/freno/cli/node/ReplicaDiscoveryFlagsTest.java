package dev.freno.cli.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.cli.CommandNode;
import dev.freno.cli.watch.SeededStore;
import dev.freno.core.store.TurnSettings;
import dev.freno.lab.FreePorts;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

/** Tests the flag {@code --turns}. The service defines its store even while the server is down, so none is started. */
class ReplicaDiscoveryFlagsTest {
    @ParameterizedTest
    @CsvSource({
        "mysql, --ignore db2, ON",
        "mysql, --turns off, OFF",
        "mysql, --ignore load, REPLICAS",
        "mysql, --ignore load --turns off, OFF",
        "postgresql, --turns replicas, REPLICAS",
        "postgresql, --ignore load, REPLICAS"
    })
    void flagsSetTheKeyTurns(String scheme, String arguments, TurnSettings.Mode mode) throws IOException {
        ReplicaDiscoveryFlags flags = new ReplicaDiscoveryFlags();
        CommandLine line = new CommandLine(flags).setCaseInsensitiveEnumValuesAllowed(true);
        line.parseArgs("--database %s://u@127.0.0.1:%d/shop %s"
                .formatted(scheme, FreePorts.allocate(), arguments)
                .split(" "));

        SeededStore store = flags.defineStore(line, _ -> {});

        assertThat(store.storeConfig().spec().policy().turns().mode()).isEqualTo(mode);
        assertThat(store.toJson(Map.of(), "").contains("Turns")).isEqualTo(mode != TurnSettings.Mode.ON);
    }

    @Test
    void turnsFlagNeedsTheDatabaseFlag() {
        assertThat(CommandNode.runWithoutServer("serve", "--turns", "off").err())
                .contains("--turns: only with --database");
    }
}
