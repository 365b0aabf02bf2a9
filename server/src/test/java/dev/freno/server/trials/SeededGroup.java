package dev.freno.server.trials;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.FreePorts;
import dev.freno.server.Features;
import dev.freno.server.config.ConfigLoader;
import dev.freno.server.config.ConfigLoader.ConfigResult;
import dev.freno.server.config.ConfigLoader.ConfigSources;
import dev.freno.server.config.ConfigLoader.FlagOverrides;
import dev.freno.server.config.NodeConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A raft group of three {@link SeededNode}s, each with a directory of its own. */
record SeededGroup(List<SeededNode> nodes) implements AutoCloseable {
    static SeededGroup start(Path directory, String stores) throws IOException {
        return start(directory, stores, "");
    }

    /** Starts a group whose configurations have further keys, each followed by a comma. */
    static SeededGroup start(Path directory, String stores, String keys) throws IOException {
        List<String> members = Stream.generate(() -> "127.0.0.1:" + FreePorts.allocate())
                .limit(3)
                .toList();
        SeededGroup group = new SeededGroup(new ArrayList<>());
        try {
            for (String member : members) {
                Path own = Files.createTempDirectory(directory, "node-");
                group.nodes.add(new SeededNode(loadConfig(own, member, members, keys + " \"Stores\": " + stores)));
            }
            return group;
        } catch (IOException | RuntimeException | AssertionError failed) {
            group.close();
            throw failed;
        }
    }

    private static NodeConfig loadConfig(Path own, String member, List<String> members, String keys)
            throws IOException {
        Path file = Files.writeString(own.resolve("freno.conf.json"), """
                {"ListenHost": "127.0.0.1", "ListenPort": %d, "RaftBind": "%s", "RaftNodes": [%s], "RaftDataDir": "%s",
                 %s}
                """.formatted(
                        FreePorts.allocate(),
                        member,
                        members.stream().map(name -> '"' + name + '"').collect(Collectors.joining(", ")),
                        own.resolve("state"),
                        keys));
        ConfigResult result =
                ConfigLoader.load(ConfigSources.singleFile(file), FlagOverrides.NONE, Map.of(), Features.PLUGINS);
        assertThat(result).isInstanceOf(ConfigResult.Loaded.class);
        return ((ConfigResult.Loaded) result).config();
    }

    /** Sends {@code forget-host} to the first node, until the group has a leader that accepts the command. */
    void forgetHost(String host) {
        eventually(
                "a leader that accepts the command",
                () -> nodes.getFirst().send("POST", "/forget-host/" + host).startsWith("{\"StatusCode\":200"));
    }

    @Override
    public void close() {
        nodes.forEach(SeededNode::close);
    }
}
