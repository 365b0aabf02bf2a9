package dev.freno.server.stores.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.server.CapturedLog;
import dev.freno.server.Features;
import dev.freno.server.config.ConfigLoader;
import dev.freno.server.config.ConfigLoader.ConfigResult;
import dev.freno.server.config.ConfigLoader.ConfigSources;
import dev.freno.server.config.ConfigLoader.FlagOverrides;
import dev.freno.server.config.NodeConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which stores may become dormant. */
class IdleStoreSettingsTest {
    private final CapturedLog log = new CapturedLog(IdleStoreSettings.class);

    @TempDir
    Path directory;

    @AfterEach
    void release() {
        log.close();
    }

    private NodeConfig config(String nodeKeys, String clusterKeys) throws IOException {
        Path file = Files.writeString(directory.resolve("freno.conf.json"), """
            {"RaftDataDir": "/d"%s, "Stores": {"MySQL": {"ThrottleThreshold": 1, "Clusters": {
               "a": {%s "StaticHostsSettings": {"Hosts": ["h"]}}}}}}
            """.formatted(nodeKeys, clusterKeys));
        ConfigResult result =
                ConfigLoader.load(ConfigSources.singleFile(file), FlagOverrides.NONE, Map.of(), Features.PLUGINS);
        assertThat(result).isInstanceOf(ConfigResult.Loaded.class);
        return ((ConfigResult.Loaded) result).config();
    }

    private static boolean mayBecomeDormant(NodeConfig config, boolean sharesHealth) {
        IdleStoreSettings dormancy = IdleStoreSettings.DEFAULT.withShareDomainEnabled(sharesHealth);
        dormancy.warnIfSettingHasNoEffect(config);
        return dormancy.newOnDemandProbing(config.stores().getFirst(), 0)
                .becomeDormantIfIdle(Duration.ofHours(1).toNanos());
    }

    @Test
    void storeMayBeDormantOnlyWithASlowerDormantProbeInterval() throws IOException {
        assertThat(mayBecomeDormant(config("", "\"DormantProbeMillis\": 1000,"), false))
                .isTrue();
        assertThat(mayBecomeDormant(config("", "\"DormantProbeMillis\": 50,"), false))
                .isFalse();
        assertThat(mayBecomeDormant(config("", "\"DormantProbeMillis\": 0,"), false))
                .isFalse();
        assertThat(mayBecomeDormant(config("", ""), false)).isFalse();
        assertThat(log.lines()).isEmpty();
    }

    /**
     * Between two slow probes, the store would look unhealthy to the other leaders, which would then refuse their
     * writers.
     */
    @Test
    void shareDomainDisablesDormancyWithAWarning() throws IOException {
        assertThat(mayBecomeDormant(config("", "\"DormantProbeMillis\": 1000,"), true))
                .isFalse();
        assertThat(log.lines())
                .singleElement()
                .asString()
                .startsWith("WARN DormantProbeMillis has no effect with a ShareDomain");
    }
}
