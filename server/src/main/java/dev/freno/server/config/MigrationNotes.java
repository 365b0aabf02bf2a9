package dev.freno.server.config;

import dev.freno.server.config.ConfigLoader.ConfigSources;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Produces migration notes for a configuration file of the original freno: which keys behave differently here, and
 * which are unused. A file gets no notes if it has a key that the original lacks, or lacks a key that the original
 * requires, because such a file was written for this freno.
 */
public final class MigrationNotes {
    /**
     * The keys that a cluster inherits from {@code Stores.MySQL} if it omits them. The original freno also inherits
     * them if the cluster sets 0 or an empty value.
     */
    private static final List<String> INHERITED =
            splitKeyNames("User Password MetricQuery CacheMillis ThrottleThreshold Port"
                    + " IgnoreHostsCount IgnoreHostsThreshold HttpCheckPort HttpCheckPath IgnoreHosts");

    /**
     * Matches a {@code MetricQuery} that is SQL or empty. Any other value names a built-in query, such as {@code busy},
     * which the original freno does not have.
     */
    private static final Pattern SQL = Pattern.compile("(?is)\\s*(select|show|with)\\s.*|\\s*");

    /**
     * The configuration keys in which the original freno drops the text around an environment variable, so that
     * <code>db-${NAME}</code> becomes just the value of {@code NAME}.
     */
    private static final List<String> WITH_VARIABLES =
            splitKeyNames("User Password DataCenter Environment Domain ShareDomain"
                    + " BackendMySQLHost BackendMySQLSchema BackendMySQLUser BackendMySQLPassword");

    private static final Pattern VARIABLE_IN_TEXT = Pattern.compile("(?s).+\\$\\{.*?}.*|.*\\$\\{.*?}.+");

    /** The lower-case names of the configuration keys that the original freno does not have. */
    private final Set<String> newKeys;

    private MigrationNotes(ConfigKeys catalog) {
        this.newKeys = Stream.concat(
                        catalog.documentationTables().stream()
                                .flatMap(table -> table.keys().stream())
                                .filter(key -> !key.marks().contains("original"))
                                .map(ConfigKeys.KeyDescription::name),
                        splitKeyNames("Metrics PatroniSettings DnsSettings ReplicationSettings").stream())
                .map(name -> name.toLowerCase(Locale.ROOT))
                .collect(Collectors.toUnmodifiableSet());
    }

    private static List<String> splitKeyNames(String names) {
        return List.of(names.split(" ", -1));
    }

    /**
     * Returns one note for each difference from the original freno, ordered by file and line. The files must be valid.
     */
    public static List<ConfigProblem> of(ConfigSources sources, ConfigPlugins plugins) {
        ConfigKeys catalog = new ConfigKeys(plugins.features());
        ConfigReadContext notes = new ConfigReadContext(Map.of(), null, catalog);
        MigrationNotes reader = new MigrationNotes(catalog);
        for (Path file : sources.files()) {
            ConfigValue source = JsonFile.read(file, false, notes);
            if (source != null) {
                reader.addNotes(
                        ConfigSection.root(List.of(source), source.place().source(), notes));
            }
        }
        // Warnings about null values were already reported when the files were loaded.
        return notes.warnings().stream()
                .filter(note -> !note.text().equals(ConfigSection.NULL))
                .toList();
    }

    private void addNotes(ConfigSection root) {
        ConfigSection clusterDefaults = root.subsection("Stores").subsection("MySQL");
        Collection<ConfigSection> clusters =
                clusterDefaults.namedSubsections("Clusters", null, null).values();
        if ((root.hasNonEmptyValue("RaftDataDir") || root.hasNonEmptyValue("BackendMySQLHost"))
                && usesOnlyOriginalFrenoKeys(root)
                && usesOnlyOriginalFrenoKeys(clusterDefaults)
                && clusters.stream().allMatch(cluster -> usesOnlyOriginalFrenoKeys(cluster))) {
            addNodeNotes(root);
            warnOfEmbeddedVariables(root);
            warnOfEmbeddedVariables(clusterDefaults);
            if (!clusters.isEmpty()) {
                clusterDefaults.reportWarning(
                        "Clusters",
                        "a cluster without usable hosts refuses writes; versions of the original freno from 2026 on"
                                + " allow writes, unless FailOnNoHosts is set");
            }
            clusters.forEach(cluster -> addClusterNotes(cluster, clusterDefaults));
        }
    }

    /**
     * Returns true if the original freno supports all keys of a configuration section, including its
     * {@code MetricQuery}.
     */
    private boolean usesOnlyOriginalFrenoKeys(ConfigSection section) {
        ConfigValue query = section.findValue("MetricQuery");
        return section.keyNames().stream().noneMatch(newKeys::contains)
                && (query == null
                        || !query.isText()
                        || SQL.matcher(query.literal()).matches());
    }

    private static void addNodeNotes(ConfigSection root) {
        if (root.hasNonEmptyValue("BackendMySQLHost")) {
            root.reportWarning(
                    "BackendMySQLHost",
                    "nodes of the original can use the same tables: give the new ones another Domain while you compare both,"
                            + " and the same Domain for the takeover");
        } else {
            root.reportWarning(
                    "RaftDataDir",
                    "a node does not start in a directory that the original has used: give it another one, and copy the rules"
                            + " with 'freno import-rules'");
            ConfigValue members = root.findValue("RaftNodes");
            if (members != null && members.children().size() > 1) {
                root.reportWarning("RaftNodes", "nodes of the original cannot join this group");
            }
        }
        if (root.findValue("DefaultThrottleTTLMinutes") == null) {
            root.reportWarning(
                    "DefaultThrottleTTLMinutes",
                    "throttles without a TTL expire after an hour; in the original they never"
                            + " expire. Set 0 to keep that");
        }
        warnIfKeyIsSet(
                root,
                "MemcacheServers",
                "while both run, both write the same keys, unless one has another MemcachePath");
        warnIfKeyIsSet(
                root, "Dbyaml", "is not read: write the clusters that this file names into Stores.MySQL.Clusters");
        warnIfKeyIsSet(root, "EnableProfiling", "is not used: there are no profiling routes");
    }

    private static void warnIfKeyIsSet(ConfigSection section, String key, String text) {
        if (section.hasNonEmptyValue(key)) {
            section.reportWarning(key, text);
        }
    }

    private static void addClusterNotes(ConfigSection cluster, ConfigSection clusterDefaults) {
        warnOfEmbeddedVariables(cluster);
        warnOfEmbeddedVariables(cluster.subsection("ProxySQLSettings"));
        for (String key : INHERITED) {
            if (cluster.findValue(key) != null
                    && !cluster.hasNonEmptyValue(key)
                    && clusterDefaults.hasNonEmptyValue(key)) {
                cluster.reportWarning(
                        key,
                        "an empty value or 0 is used as written; the original inherits the value"
                                + " of Stores.MySQL instead");
            }
        }
        if (cluster.hasNonEmptyValue("StaticHostsSettings")) {
            warnIfKeyIsSet(
                    cluster.hasNonEmptyValue("IgnoreHostsCount") ? cluster : clusterDefaults,
                    "IgnoreHostsCount",
                    "also counts for static hosts, where it has no effect in the original before 2026");
        }
        if (!cluster.hasNonEmptyValue("MetricQuery") && !clusterDefaults.hasNonEmptyValue("MetricQuery")) {
            cluster.reportWarning(
                    "MetricQuery",
                    "is not set: the lag is measured against the primary's position, and writes are"
                            + " refused if a host has lost its replication; in the original its lag is 0");
        }
        warnIfKeyIsSet(
                cluster,
                "RecoveryDurationMillis",
                "applies only after a cluster has refused writes; the original also applies it"
                        + " to every cluster after a start");
        warnIfKeyIsSet(
                cluster,
                "HAProxySettings",
                "with all servers out of service, writes are refused; the original uses the last known servers");
    }

    private static void warnOfEmbeddedVariables(ConfigSection section) {
        for (String key : WITH_VARIABLES) {
            ConfigValue value = section.findValue(key);
            if (value != null && VARIABLE_IN_TEXT.matcher(value.literal()).matches()) {
                section.reportWarning(
                        key, "the variable is replaced within the text; in the original it replaces all of it");
            }
        }
    }
}
