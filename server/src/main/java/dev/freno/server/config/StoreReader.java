package dev.freno.server.config;

import dev.freno.core.store.IgnoreRules;
import dev.freno.core.store.Measure;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.MetricSpec.Ask;
import dev.freno.core.store.StoreKey;
import dev.freno.core.store.StoreSpec;
import dev.freno.server.config.StoreConfig.ProbeSettings;
import dev.freno.server.config.StoreKind.KindMetric;
import dev.freno.server.config.StoreKind.KindSettings;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads the {@code Stores} section. A cluster inherits missing keys from the defaults of its kind, such as
 * {@code Stores.MySQL}. {@link StoreKind} reads the database-specific keys.
 */
final class StoreReader {
    private static final int MAX_NAME = 128;

    /** The maximum number of metrics per store. Each metric costs one query per host and probe interval. */
    private static final int MAX_METRICS = 32;

    private static final int PROBES_PER_FRESHNESS = 4;

    /** The defaults for metrics that are fetched over HTTP, from Prometheus or a JSON document. */
    private static final KindMetric SIGNAL = new KindMetric(
            Measure.NUMBER, Ask.ELSEWHERE, Double.NaN, SignalSettings.PAUSE, KindMetric.Counts.ALWAYS, null);

    /**
     * A {@code RecoveryThreshold} below this many seconds causes a warning, because even a healthy store may never
     * reach such a low lag.
     */
    private static final double MIN_REACHABLE_RECOVERY_SECONDS = 0.1;

    private static final String REQUIRED = "RequiredClusters";

    /**
     * A lag threshold below this many seconds causes a warning: network round trips alone can make a replica exceed it.
     */
    private static final double MIN_REACHABLE_LAG_SECONDS = 0.1;

    /**
     * Matches {@code SHOW VARIABLES LIKE 'threads_…'}, a mistake in the original freno's manual. That query returns no
     * rows, so writes would be refused forever.
     */
    private static final Pattern STATUS_AS_VARIABLE =
            Pattern.compile("(?i)^show\\s+(global\\s+|session\\s+)?variables\\s+like\\s+'threads_");

    private final StoreKind kind;
    private final Plugins plugins;
    private final Section all;
    private final Map<String, Section> clusters;
    private final Map<String, List<String>> required = new HashMap<>();

    private StoreReader(StoreKind kind, Section all, Plugins plugins) {
        this.plugins = plugins;
        this.kind = kind;
        this.all = all;
        this.clusters = all.members("Clusters", all, null);
    }

    /** Reads all stores, ordered by key. A store without a name or without metrics is reported and omitted. */
    static List<StoreConfig> readAll(Section stores, Plugins plugins) {
        return plugins.kinds().stream()
                .flatMap(kind -> readKind(kind, stores, plugins).stream())
                .sorted(Comparator.comparing(store -> store.spec().key()))
                .toList();
    }

    /**
     * Reads the stores of one kind of database from its section and from its alias, such as {@code Stores.MySQL} and
     * {@code Stores.MariaDB}, each with its own defaults. Earlier versions ignored the alias section, so a mistake
     * there only drops that section's stores with a warning, and the node still starts.
     */
    private static List<StoreConfig> readKind(StoreKind kind, Section stores, Plugins plugins) {
        StoreReader main = new StoreReader(kind, stores.section(kind.section()), plugins);
        List<StoreConfig> all = new ArrayList<>(main.read());
        if (stores.has(kind.sectionAlias())) {
            List<StoreConfig> aliased = stores.context()
                    .readLeniently(
                            () -> new StoreReader(kind, stores.section(kind.sectionAlias()), plugins)
                                    .readAliasSection(main),
                            "So all stores of Stores." + kind.sectionAlias() + " are ignored");
            all.addAll(aliased == null ? List.of() : aliased);
        }
        return all;
    }

    /**
     * Reads an alias section such as {@code MariaDB}, and reports conflicts with the main section, whose URLs it
     * shares.
     */
    private List<StoreConfig> readAliasSection(StoreReader main) {
        List<StoreConfig> stores = read();
        clusters.forEach((name, cluster) -> {
            if (main.clusters.containsKey(name)) {
                cluster.problem("Stores." + kind.section() + " has a cluster of the same name: rename one of them");
            }
        });
        if (all.isSet("FallbackCluster") && main.all.isSet("FallbackCluster")) {
            all.problem("FallbackCluster", "Stores." + kind.section() + " has one, too: remove one of them");
        }
        all.warnOfUnknownKeys();
        return stores;
    }

    private List<StoreConfig> read() {
        checkDefaults();
        clusters.forEach((name, cluster) -> required.put(name, cluster.items(REQUIRED, other -> {
            if (!clusters.containsKey(other)) {
                throw new IllegalArgumentException("there is no cluster '" + other + "'");
            }
            return other;
        })));
        Set<String> visited = new HashSet<>();
        clusters.keySet().forEach(name -> findDependencyCycle(name, new ArrayList<>(), visited));
        String fallback = all.text("FallbackCluster");
        if (!fallback.isEmpty() && !clusters.containsKey(fallback)) {
            all.problem("FallbackCluster", "there is no cluster '" + fallback + "'");
        }
        List<StoreConfig> stores = new ArrayList<>();
        clusters.forEach((name, cluster) -> {
            checkName("cluster", name, cluster);
            StoreConfig store = readStore(name, cluster, name.equals(fallback));
            if (store != null) {
                stores.add(store);
            }
        });
        return stores;
    }

    /** Validates the defaults for all clusters, even if no cluster uses them. */
    private void checkDefaults() {
        ProbeSettings probe = readProbeSettings(all);
        var settings = kind.read(all, Map.of(MetricSpec.DEFAULT_NAME, all));
        var _ = kind.port(all);
        var _ = readMetric(MetricSpec.DEFAULT_NAME, all, probe, settings.metric(0), true);
        readIgnoreRules(all);
        readIgnoredHosts(all);
        all.integer("JoinGraceSeconds");
        readHttpCheck(all);
        var _ = plugins.read(feature -> feature.readStore(all));
        SourceSettings.checkDefaults(all);
    }

    /** Searches {@code RequiredClusters} depth-first for a dependency cycle, and reports each cycle once. */
    private void findDependencyCycle(String name, List<String> path, Set<String> visited) {
        int before = path.indexOf(name);
        path.add(name);
        if (before >= 0) {
            Objects.requireNonNull(clusters.get(name))
                    .problem(
                            REQUIRED,
                            "a circle, in which no cluster could be fine first: "
                                    + String.join(" requires ", path.subList(before, path.size())));
        } else if (!visited.contains(name)) {
            required.getOrDefault(name, List.of()).forEach(next -> findDependencyCycle(next, path, visited));
            visited.add(name);
        }
        path.removeLast();
    }

    /** Validates the name of a cluster or metric. These names appear in URL paths, so they must not contain a slash. */
    private static void checkName(String what, String name, Section named) {
        if (name.isEmpty()
                || name.length() > MAX_NAME
                || !name.equals(name.strip())
                || name.matches("(?s).*[/\\p{Cc}\\p{Zl}\\p{Zp}].*")) {
            named.problem("'" + name + "' cannot be the name of a " + what + ": it needs 1 to " + MAX_NAME
                    + " characters, no slash, no control characters and no blanks around it");
        }
    }

    /**
     * Reads one store. Returns null if the store has an empty name or no valid metric, which is reported as a problem.
     */
    private @Nullable StoreConfig readStore(String name, Section store, boolean isFallback) {
        ProbeSettings probe = readProbeSettings(store);
        SourceSettings source = SourceSettings.read(store, kind.port(store));
        Map<String, SignalSettings> signals = new HashMap<>();
        Map<String, Section> named = new LinkedHashMap<>(store.members("Metrics", store, null));
        Map<String, Section> httpMetrics = new LinkedHashMap<>(named);
        httpMetrics.values().removeIf(metric -> !SignalSettings.isGiven(metric));
        httpMetrics.forEach((metric, section) -> signals.put(metric, SignalSettings.read(section)));
        named.keySet().removeAll(httpMetrics.keySet());
        Map<String, Section> metrics = new LinkedHashMap<>(kind.metrics(store, named));
        metrics.keySet().removeAll(httpMetrics.keySet());
        KindSettings settings = kind.read(store, metrics);
        List<MetricSpec> specs = new ArrayList<>(metrics(store, metrics, probe, settings::metric));
        specs.addAll(metrics(store, httpMetrics, probe, place -> SIGNAL));
        if (!specs.isEmpty() && specs.stream().allMatch(MetricSpec::watch)) {
            store.warning("Metrics", "none of them can refuse writes, so freno allows all: see Watch");
        }
        if (!store.flag("FailOnNoHosts")) {
            store.warning(
                    "FailOnNoHosts", "makes no difference: without a host that counts, writes are always refused");
        }
        List<String> ignored = readIgnoredHosts(store);
        StoreConfig.HttpCheck httpCheck = readHttpCheck(store);
        List<FeatureSettings> features = plugins.read(feature -> feature.readStore(store));
        IgnoreRules ignore = readIgnoreRules(store);
        long joinGraceNanos =
                Duration.ofSeconds(store.integer("JoinGraceSeconds")).toNanos();
        StoreSpec.Recovery recovery = readRecovery(store, specs);
        if (name.isEmpty() || specs.isEmpty()) {
            return null;
        }
        List<StoreKey> others = required.getOrDefault(name, List.of()).stream()
                .distinct()
                .filter(other -> !other.isEmpty())
                .map(other -> new StoreKey(kind.type(), other))
                .toList();
        StoreSpec.Policy policy = new StoreSpec.Policy(others, recovery, isFallback);
        StoreSpec spec = new StoreSpec(new StoreKey(kind.type(), name), specs, ignore, joinGraceNanos, policy);
        return new StoreConfig(spec, settings, probe, source, ignored, httpCheck, signals, features);
    }

    private static ProbeSettings readProbeSettings(Section store) {
        Duration interval = store.millis("ProbeIntervalMillis");
        Duration dormant = store.millis("DormantProbeMillis");
        if (!dormant.isZero() && dormant.compareTo(interval) < 0) {
            store.problem(
                    "DormantProbeMillis",
                    dormant.toMillis() + " is less than ProbeIntervalMillis, which is " + interval.toMillis() + " in "
                            + store.place().path());
        }
        return new ProbeSettings(
                interval,
                store.millis("MaxProbeMillis"),
                store.millis("CacheMillis"),
                store.millis("ProbeDeadlineMillis"),
                dormant);
    }

    private static IgnoreRules readIgnoreRules(Section store) {
        return new IgnoreRules(
                store.integer("IgnoreHostsCount"),
                store.number("IgnoreHostsThreshold"),
                store.flag("IgnoreDialTcpErrors"));
    }

    private static List<String> readIgnoredHosts(Section store) {
        return store.items("IgnoreHosts", text -> {
            if (text.isEmpty()) {
                throw new IllegalArgumentException("'' would ignore every host");
            }
            return text;
        });
    }

    private static StoreConfig.@Nullable HttpCheck readHttpCheck(Section store) {
        int port = store.integer("HttpCheckPort");
        String text = store.text("HttpCheckPath");
        String path = text.startsWith("/") ? text.substring(1) : text;
        try {
            URI.create("http://host/" + path);
        } catch (IllegalArgumentException refused) {
            store.problem("HttpCheckPath", "'" + text + "' is not the path of a URL");
        }
        return port > 0 ? new StoreConfig.HttpCheck(port, path) : null;
    }

    private static List<MetricSpec> metrics(
            Section store, Map<String, Section> metrics, ProbeSettings probe, IntFunction<KindMetric> known) {
        if (metrics.size() > MAX_METRICS) {
            store.problem("Metrics", metrics.size() + " metrics, at most " + MAX_METRICS + " are possible");
        }
        List<MetricSpec> specs = new ArrayList<>();
        metrics.forEach((name, metric) -> {
            checkName("metric", name, metric);
            KindMetric defaults = known.apply(specs.size());
            Json threshold = metric.find("ThrottleThreshold");
            if (threshold == null && Double.isNaN(defaults.threshold()) && !isReplicaLag(defaults)) {
                metric.warning("no ThrottleThreshold, so every value above 0 refuses writes");
            }
            if (threshold != null
                    && threshold.isDuration()
                    && metric.has("ThrottleThreshold")
                    && defaults.measure().fillsUp()) {
                metric.problem("ThrottleThreshold", "is a duration, but " + name + " is not measured in seconds");
            }
            Section definingSection = metric.findDefiningSection("ThrottleThreshold");
            if (defaults.equals(SIGNAL)
                    && definingSection != null
                    && definingSection != metric
                    && !metric.flag("Watch")) {
                metric.warning("refuses writes above " + metric.number("ThrottleThreshold")
                        + ", the ThrottleThreshold of "
                        + definingSection.place().path()
                        + ", which is usually meant for the lag: give this metric a ThrottleThreshold of its own");
            }
            if (defaults.warning() != null) {
                metric.warning("ThrottleThreshold", defaults.warning());
            }
            if (STATUS_AS_VARIABLE.matcher(metric.text("MetricQuery")).find()) {
                metric.warning(
                        "MetricQuery",
                        "no server has such a variable: it is a status, 'show global status like …', or threads-running for"
                                + " short");
            }
            if (!name.isEmpty()) {
                specs.add(readMetric(name, metric, probe, defaults, specs.isEmpty()));
            }
        });
        return specs;
    }

    private static MetricSpec readMetric(
            String name, Section metric, ProbeSettings probe, KindMetric defaults, boolean isFirst) {
        boolean isAge = defaults.measure() == Measure.AGE;
        boolean foresight = metric.flag("Foresight");
        if (foresight && !isAge && metric.has("Foresight")) {
            metric.warning("Foresight", "has no effect on " + name + ": only of an age it can be told where it goes");
        }
        double threshold = threshold(metric, defaults, isFirst);
        if (isAge && threshold < MIN_REACHABLE_LAG_SECONDS && metric.isGiven("ThrottleThreshold")) {
            metric.warning(
                    "ThrottleThreshold",
                    "too low for a lag: a healthy store refuses writes whenever two round trips to a server take longer");
        }
        return new MetricSpec(
                name,
                threshold,
                readFreshness(metric, probe, isAge)
                        .plus(defaults.pause().multipliedBy(PROBES_PER_FRESHNESS))
                        .toNanos(),
                defaults.measure(),
                foresight && isAge,
                readProbeTargets(name, metric, defaults),
                metric.find("Watch") == null ? isWatched(metric, defaults, isFirst) : metric.flag("Watch"));
    }

    private static Ask readProbeTargets(String name, Section metric, KindMetric defaults) {
        Ask ask = metric.find("Ask") == null ? defaults.ask() : metric.choice("Ask", Ask.class);
        if (defaults.ask() != Ask.ALL && ask != defaults.ask()) {
            metric.warning("Ask", "has no effect on " + name + ", which only some servers can tell");
            return defaults.ask();
        }
        boolean isLag = defaults.measure() == Measure.AGE || defaults.measure() == Measure.SECONDS;
        if (ask == Ask.PRIMARY && isLag && !metric.has("Ask")) {
            metric.warning(
                    "Ask",
                    "has no effect on " + name
                            + ": a metric in seconds asks only the primary if it has an Ask of its own");
            return defaults.ask();
        }
        return ask;
    }

    private static boolean isWatched(Section metric, KindMetric defaults, boolean isFirst) {
        return switch (defaults.counts()) {
            case ALWAYS -> false;
            case WITH_THRESHOLD -> !hasThreshold(metric, defaults, isFirst);
            case NEVER -> true;
        };
    }

    private static double threshold(Section metric, KindMetric defaults, boolean isFirst) {
        return Double.isNaN(defaults.threshold()) || hasThreshold(metric, defaults, isFirst)
                ? metric.number("ThrottleThreshold", isReplicaLag(defaults) ? StoreKind.DEFAULT_LAG_SECONDS : 0)
                : defaults.threshold();
    }

    /** Whether a metric is the lag that freno measures by comparing the replicas with the primary. */
    private static boolean isReplicaLag(KindMetric metric) {
        return metric.measure() == Measure.AGE && metric.ask() == Ask.REPLICAS;
    }

    /**
     * Returns true if a configured {@code ThrottleThreshold} applies to a metric. A threshold that is inherited from
     * the store is usually seconds of lag, so it applies only to the store's first metric. The metric {@code busy} (the
     * number of busy sessions) inherits a threshold only from a section that also has {@code "MetricQuery": "busy"}.
     */
    private static boolean hasThreshold(Section metric, KindMetric defaults, boolean isFirst) {
        Section definingSection = metric.findDefiningSection("ThrottleThreshold");
        if (definingSection == null || definingSection == metric) {
            return definingSection != null;
        }
        return defaults.counts() == KindMetric.Counts.WITH_THRESHOLD
                ? definingSection.text("MetricQuery").strip().equalsIgnoreCase("busy")
                : isFirst;
    }

    private static Duration readFreshness(Section metric, ProbeSettings probe, boolean isAge) {
        Duration freshness = metric.millis("FreshnessMillis");
        if (freshness.isZero()) {
            return probe.defaultFreshness(isAge);
        }
        if (freshness.compareTo(probe.interval()) <= 0) {
            metric.warning(
                    "FreshnessMillis",
                    freshness.toMillis()
                            + " is not above ProbeIntervalMillis, so values turn stale before the next probe");
        }
        return freshness.plus(probe.cache());
    }

    /** Reads a store's recovery policy, which applies to its first metric. Returns null if no duration is set. */
    private static StoreSpec.@Nullable Recovery readRecovery(Section own, List<MetricSpec> metrics) {
        Duration duration = own.millis("RecoveryDurationMillis");
        double highest = metrics.isEmpty() ? 0 : metrics.getFirst().threshold();
        boolean isGiven = own.find("RecoveryThreshold") != null;
        double threshold = isGiven ? own.number("RecoveryThreshold") : highest;
        if (threshold > highest) {
            own.problem(
                    "RecoveryThreshold",
                    threshold + " is above ThrottleThreshold, which is " + highest + ": writes are refused there");
        } else if (!duration.isZero()
                && !metrics.isEmpty()
                && metrics.getFirst().watch()) {
            own.warning("RecoveryDurationMillis", "has no effect: it goes by the first metric, which is only watched");
        } else if (duration.isZero() && isGiven) {
            own.warning("RecoveryThreshold", "has no effect without RecoveryDurationMillis");
        } else if (isGiven && metrics.size() > 1 && !metrics.getFirst().isAge()) {
            own.warning(
                    "RecoveryThreshold",
                    "is compared only with " + metrics.getFirst().name()
                            + ", the first metric: if it is meant for the lag, put that first");
        } else if (isGiven
                && !metrics.isEmpty()
                && metrics.getFirst().isAge()
                && threshold < MIN_REACHABLE_RECOVERY_SECONDS) {
            own.warning(
                    "RecoveryThreshold",
                    "may never be reached, so that writes stay refused: two round trips to a server must take less than "
                            + threshold + " s");
        }
        return duration.isZero() ? null : new StoreSpec.Recovery(threshold, duration.toNanos());
    }
}
