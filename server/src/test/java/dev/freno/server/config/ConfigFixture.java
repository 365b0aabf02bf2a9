package dev.freno.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.server.Features;
import dev.freno.server.config.ConfigLoader.ConfigResult;
import dev.freno.server.config.ConfigLoader.ConfigSources;
import dev.freno.server.config.ConfigLoader.FlagOverrides;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Loads a freno configuration from a JSON string in a test, by writing the string to a file first. */
public final class ConfigFixture {
    private final Path directory;

    public ConfigFixture(Path directory) {
        this.directory = directory;
    }

    public Path writeFile(String name, String content) {
        try {
            return Files.writeString(directory.resolve(name), content);
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    /** Returns the default configuration: no configuration file is read, and only the state directory is set. */
    public static NodeConfig minimalConfig() {
        FlagOverrides flags = new FlagOverrides(null, "/d", null, null, false);
        return requireValidConfig(
                ConfigLoader.load(new ConfigSources(List.of(), false), flags, Map.of(), Features.PLUGINS));
    }

    public ConfigResult load(String content, FlagOverrides flags, Map<String, String> environment) {
        return ConfigLoader.load(
                ConfigSources.singleFile(writeFile("freno.json", content)), flags, environment, Features.PLUGINS);
    }

    public ConfigResult load(String content) {
        return load(content, FlagOverrides.NONE, Map.of());
    }

    public NodeConfig requireValidConfig(String content) {
        return requireValidConfig(load(content));
    }

    public static NodeConfig requireValidConfig(ConfigResult result) {
        assertThat(result).isInstanceOf(ConfigResult.Loaded.class);
        return ((ConfigResult.Loaded) result).config();
    }

    /** Returns the JSON of a complete configuration, with the given object as {@code Stores.MySQL}. */
    public static String configWithMySql(String content) {
        return "{\"RaftDataDir\":\"/d\",\"Stores\":{\"MySQL\":" + content + "}}";
    }

    /**
     * Returns the JSON of a complete configuration with one MySQL cluster {@code c}, which has one static host and the
     * given additional keys.
     */
    public static String configWithCluster(String keys) {
        return configWithMySql(
                "{\"ThrottleThreshold\":1,\"Clusters\":{\"c\":{\"StaticHostsSettings\":{\"Hosts\":[\"h\"]}"
                        + (keys.isEmpty() ? "" : "," + keys) + "}}}");
    }

    /** Returns the JSON of a complete configuration with one MySQL cluster {@code c} that has only the given keys. */
    public static String configWithBareCluster(String keys) {
        return configWithMySql("{\"ThrottleThreshold\":1,\"Clusters\":{\"c\":{" + keys + "}}}");
    }

    public StoreConfig loadSingleStore(String content) {
        List<StoreConfig> stores = requireValidConfig(content).stores();
        assertThat(stores).hasSize(1);
        return stores.getFirst();
    }

    /** Returns the configuration's error messages, with the test's directory removed from file names. */
    public List<String> problemMessages(ConfigResult result) {
        return result instanceof ConfigResult.Invalid invalid
                ? invalid.problems().stream()
                        .map(problem -> stripDirectory(problem.toString()))
                        .toList()
                : List.of();
    }

    public List<String> problemMessages(String content) {
        return problemMessages(load(content));
    }

    public List<String> warningMessages(ConfigResult result) {
        return result.warnings().stream()
                .map(warning -> stripDirectory(warning.toString()))
                .toList();
    }

    private String stripDirectory(String text) {
        return text.replace(directory + "/", "");
    }

    public static String readResource(String name) {
        try (@Nullable InputStream in = ConfigFixture.class.getResourceAsStream(name)) {
            assertThat(in).as(name).isNotNull();
            return new String(in == null ? new byte[0] : in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }
}
