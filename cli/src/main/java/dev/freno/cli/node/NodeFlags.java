package dev.freno.cli.node;

import dev.freno.cli.command.ConfigFileSupport;
import dev.freno.server.config.ConfigLoader.ConfigSources;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The flags that select a node's configuration file and raft addresses, for {@code freno serve} and
 * {@code freno group}.
 */
final class NodeFlags {
    static final String CONFIG =
            "Configuration file of the node (default: /etc/freno.conf.json, then conf/freno.conf.json, whose keys"
                    + " override those of the first).";

    @Option(
            names = {"-config", "--config"},
            paramLabel = "FILE",
            description = CONFIG)
    private @Nullable Path config;

    @Option(
            names = {"-raft-bind", "--raft-bind"},
            paramLabel = "HOST:PORT",
            description = "Raft address of the node; overrides RaftBind.")
    @Nullable String raftBind;

    @Option(
            names = {"-raft-nodes", "--raft-nodes"},
            paramLabel = "HOST:PORT,…",
            description = "All nodes of the group, with commas between them; overrides RaftNodes.")
    @Nullable String raftNodes;

    /**
     * Whether a raft flag is given or a configuration file exists. Otherwise all of the node's settings are defaults.
     */
    boolean hasConfiguration() {
        return raftBind != null
                || raftNodes != null
                || configSources().files().stream().anyMatch(Files::exists);
    }

    ConfigSources configSources() {
        return ConfigFileSupport.configFilesToRead(config);
    }
}
