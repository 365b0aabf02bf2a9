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
public final class OriginalNotes {
    /**
     * The keys that a cluster inherits from {@code Stores.MySQL} if it omits them. The original freno also inherits
     * them if the cluster sets 0 or an empty value.
     */
    private static final List<String> INHERITED = keys("User Password MetricQuery CacheMillis ThrottleThreshold Port"
            + " IgnoreHostsCount IgnoreHostsThreshold HttpCheckPort HttpCheckPath IgnoreHosts");

    /**
     * Matches a {@code MetricQuery} that is SQL or empty. Any other value is a named query, which the original freno
     * lacks.
     */
    private static final Pattern SQL = Pattern.compile("(?is)\\s*(select|show|with)\\s.*|\\s*");

    /**
     * The keys in which the original freno replaces the whole value by an environment variable, not just the reference.
     */
    private static final List<String> WITH_VARIABLES = keys("User Password DataCenter Environment Domain ShareDomain"
            + " BackendMySQLHost BackendMySQLSchema BackendMySQLUser BackendMySQLPassword");

    private static final Pattern VARIABLE_IN_TEXT = Pattern.compile("(?s).+\\$\\{.*?}.*|.*\\$\\{.*?}.+");

    /** The lower-case names of the configuration keys that the original freno does not have. */
    private final Set<String> newKeys;

    private OriginalNotes(ConfigKeys known) {
        this.newKeys = Stream.concat(
                        known.tables().stream()
                                .flatMap(table -> table.keys().stream())
                                .filter(key -> !key.marks().contains("original"))
                                .map(ConfigKeys.Key::name),
                        keys("Metrics PatroniSettings DnsSettings").stream())
                .map(name -> name.toLowerCase(Locale.ROOT))
                .collect(Collectors.toUnmodifiableSet());
    }

    private static List<String> keys(String names) {
        return List.of(names.split(" ", -1));
    }

    /**
     * Returns one note for each difference from the original freno, ordered by file and line. The files must be valid.
     */
    public static List<Problem> of(ConfigSources sources, Plugins plugins) {
        ConfigKeys known = new ConfigKeys(plugins.features());
        Context notes = new Context(Map.of(), null, known);
        OriginalNotes reader = new OriginalNotes(known);
        for (Path file : sources.files()) {
            Json source = JsonFile.read(file, false, notes);
            if (source != null) {
                reader.read(Section.root(List.of(source), source.place().source(), notes));
            }
        }
        // Warnings about null values were already reported when the files were loaded.
        return notes.warnings().stream()
                .filter(note -> !note.text().equals(Section.NULL))
                .toList();
    }

    private void read(Section root) {
        Section all = root.section("Stores").section("MySQL");
        Collection<Section> clusters = all.members("Clusters", null, null).values();
        if ((root.isSet("RaftDataDir") || root.isSet("BackendMySQLHost"))
                && isOriginal(root)
                && isOriginal(all)
                && clusters.stream().allMatch(cluster -> isOriginal(cluster))) {
            readNode(root);
            warnOfEmbeddedVariables(root);
            warnOfEmbeddedVariables(all);
            if (!clusters.isEmpty()) {
                all.warning(
                        "Clusters",
                        "a cluster without a host that counts refuses writes; in the original since 2026 it allows them, unless"
                                + " FailOnNoHosts is set");
            }
            clusters.forEach(cluster -> readCluster(cluster, all));
        }
    }

    /** Returns true if a section uses only keys of the original freno, and no named query. */
    private boolean isOriginal(Section section) {
        Json query = section.find("MetricQuery");
        return section.names().stream().noneMatch(newKeys::contains)
                && (query == null
                        || !query.isText()
                        || SQL.matcher(query.literal()).matches());
    }

    private static void readNode(Section root) {
        if (root.isSet("BackendMySQLHost")) {
            root.warning(
                    "BackendMySQLHost",
                    "nodes of the original can use the same tables: give the new ones another Domain while you compare both,"
                            + " and the same Domain for the takeover");
        } else {
            root.warning(
                    "RaftDataDir",
                    "a node does not start in a directory that the original has used: give it another one, and copy the rules"
                            + " with 'freno import-rules'");
            Json members = root.find("RaftNodes");
            if (members != null && members.parts().size() > 1) {
                root.warning("RaftNodes", "nodes of the original cannot join this group");
            }
        }
        if (root.find("DefaultThrottleTTLMinutes") == null) {
            root.warning(
                    "DefaultThrottleTTLMinutes",
                    "throttles without a time end after an hour; in the original they stay, as here with 0");
        }
        warnIfSet(
                root,
                "MemcacheServers",
                "while both run, both write the same keys, unless one has another MemcachePath");
        warnIfSet(root, "Dbyaml", "is not read: write the clusters that this file names into Stores.MySQL.Clusters");
        warnIfSet(root, "EnableProfiling", "is not used: there are no profiling routes");
    }

    private static void warnIfSet(Section section, String key, String text) {
        if (section.isSet(key)) {
            section.warning(key, text);
        }
    }

    private static void readCluster(Section cluster, Section all) {
        warnOfEmbeddedVariables(cluster);
        warnOfEmbeddedVariables(cluster.section("ProxySQLSettings"));
        for (String key : INHERITED) {
            if (cluster.find(key) != null && !cluster.isSet(key) && all.isSet(key)) {
                cluster.warning(key, "counts as it stands; in the original it means what Stores.MySQL says");
            }
        }
        if (cluster.isSet("StaticHostsSettings")) {
            warnIfSet(
                    cluster.isSet("IgnoreHostsCount") ? cluster : all,
                    "IgnoreHostsCount",
                    "also counts for static hosts, where it has no effect in the original before 2026");
        }
        if (!cluster.isSet("MetricQuery") && !all.isSet("MetricQuery")) {
            cluster.warning(
                    "MetricQuery",
                    "is not set: the lag is told by the primary's position, and a host that has lost its replication has"
                            + " writes refused; in the original its lag is 0");
        }
        warnIfSet(
                cluster,
                "RecoveryDurationMillis",
                "holds only a cluster that was seen to refuse; the original holds each one after a start, too");
        warnIfSet(
                cluster,
                "HAProxySettings",
                "with all servers out of service, writes are refused; the original goes by the last ones known");
    }

    private static void warnOfEmbeddedVariables(Section section) {
        for (String key : WITH_VARIABLES) {
            Json value = section.find(key);
            if (value != null && VARIABLE_IN_TEXT.matcher(value.literal()).matches()) {
                section.warning(key, "the variable is replaced within the text; in the original it replaces all of it");
            }
        }
    }
}
