package dev.freno.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.server.Features;
import dev.freno.server.config.ConfigLoader.ConfigResult;
import dev.freno.server.config.ConfigLoader.ConfigSources;
import dev.freno.server.config.ConfigLoader.FlagOverrides;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MigrationNotesTest {
    private static final String RAFT = """
            {"ListenPort": 8087, "RaftBind": "10.1.0.1", "DefaultRaftPort": 10008, "RaftDataDir": "/var/lib/freno",
             "RaftNodes": ["10.1.0.1", "10.1.0.2", "10.1.0.3"], "MemcacheServers": ["cache1.example:11211"],
             "EnableProfiling": true, "Debug": true, %s
             "Stores": {"MySQL": {
               "User": "freno", "Password": "${DB_USER}-secret", "ThrottleThreshold": 1.5, "IgnoreHostsCount": 1,
               "Clusters": {
                 "orders": {"MetricQuery": "select 1",
                            "HAProxySettings": {"Host": "proxy.example", "Port": 1001, "PoolName": "orders_ro"}},
                 "users": {"ThrottleThreshold": 0, "StaticHostsSettings": {"Hosts": ["db1.example"]}}}}}}
            """;

    @TempDir
    private Path directory;

    private List<ConfigProblem> notes(String json) throws IOException {
        Path file = Files.writeString(directory.resolve("freno.conf.json"), json);
        ConfigSources sources = ConfigSources.singleFile(file);
        ConfigResult result = ConfigLoader.load(sources, FlagOverrides.NONE, Map.of("DB_USER", "a"), Features.PLUGINS);
        assertThat(result).isInstanceOf(ConfigResult.Loaded.class);
        return MigrationNotes.of(sources, Features.PLUGINS);
    }

    /** Keys that the original freno ignores, such as {@code Debug}, get no note. */
    @Test
    void originalConfigurationGetsANoteForEachKeyWhoseMeaningChanged() throws IOException {
        assertThat(notes(RAFT.formatted("\"RaftInsecure\": true,")))
                .extracting(note -> note.place().path())
                .containsExactlyInAnyOrder(
                        "DefaultThrottleTTLMinutes",
                        "RaftDataDir",
                        "RaftNodes",
                        "MemcacheServers",
                        "EnableProfiling",
                        "Stores.MySQL.Password",
                        "Stores.MySQL.IgnoreHostsCount",
                        "Stores.MySQL.Clusters",
                        "Stores.MySQL.Clusters.orders.HAProxySettings",
                        "Stores.MySQL.Clusters.users.ThrottleThreshold",
                        "Stores.MySQL.Clusters.users.MetricQuery");
    }

    @Test
    void originalConfigurationWithAMySqlBackendGetsANoteOnTheBackend() throws IOException {
        assertThat(notes("""
                        {"BackendMySQLHost": "mysql.example", "BackendMySQLSchema": "freno", "Domain": "prod",
                         "DefaultThrottleTTLMinutes": 0}""")).extracting(note -> note.place().path()).containsExactly("BackendMySQLHost");
    }

    @Test
    void dbyamlNoteRefersToStoresMySqlClusters() throws IOException {
        assertThat(notes("""
                        {"RaftDataDir": "/var/lib/freno", "Dbyaml": "/etc/clusters.yaml", "DefaultThrottleTTLMinutes": 0}"""))
                .filteredOn(note -> note.place().path().equals("Dbyaml"))
                .singleElement()
                .extracting(ConfigProblem::text)
                .asString()
                .contains("Stores.MySQL.Clusters");
    }

    @Test
    void configurationWrittenForThisFrenoGetsNoNotes() throws IOException {
        assertThat(notes(RAFT.formatted("\"RaftInsecure\": true, \"Anonymous\": \"ask\",")))
                .isEmpty();
        assertThat(notes("""
                        {"RaftDataDir": "/var/lib/freno", "Stores": {"MySQL": {"MetricQuery": "heartbeat:meta.heartbeat"}}}""")).isEmpty();
    }

    /** Regression: a warning from loading the files was repeated as a migration note. */
    @Test
    void nullKeyWarningIsNotRepeatedAsANote() throws IOException {
        assertThat(notes("""
                        {"BackendMySQLHost": "mysql.example", "BackendMySQLSchema": "freno", "DefaultThrottleTTLMinutes": null}""")).extracting(ConfigProblem::text).noneMatch(text -> text.startsWith("null is"));
    }
}
