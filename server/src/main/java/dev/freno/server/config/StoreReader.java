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
 * Reads the stores of every kind. A cluster inherits what it lacks from the settings for all of its kind. What only the kind understands
 * is read by {@link StoreKind}.
 */
final class StoreReader {
    private static final int MAX_NAME = 128;

    /** The most metrics of a store; each costs one query per host and interval. */
    private static final int MAX_METRICS = 32;

    private static final int PROBES_PER_FRESHNESS = 4;

    /** What is common to metrics of which the store's servers know nothing. */
    private static final KindMetric SIGNAL = new KindMetric(
            Measure.NUMBER, Ask.ELSEWHERE, Double.NaN, SignalSettings.PAUSE, KindMetric.Counts.ALWAYS, null);

    /** A lag of less than this, in seconds, can be that of a healthy store. */
    private static final double LEAST_RECOVERY = 0.1;

    private static final String REQUIRED = "RequiredClusters";

    /** Seconds that the value of a healthy host does not exceed because of its own age, even if the host is far away. */
    private static final double LEAST_USUAL_AGE = 0.1;

    /** The original's manual has it so. Its answer is empty, and writes are refused for ever. */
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

    /** All stores, by their keys; one without a name or metrics is left out, and is a problem. */
    static List<StoreConfig> readAll(Section stores, Plugins plugins) {
        return plugins.kinds().stream()
                .flatMap(kind -> readKind(kind, stores, plugins).stream())
                .sorted(Comparator.comparing(store -> store.spec().key()))
                .toList();
    }

    /**
     * Reads the section of a kind and its alias, such as {@code MySQL} and {@code MariaDB}. Each has its own defaults.
     * Earlier versions ignored the alias, so a mistake in that section drops its stores, but is no error.
     */
    private static List<StoreConfig> readKind(StoreKind kind, Section stores, Plugins plugins) {
        StoreReader main = new StoreReader(kind, stores.section(kind.section()), plugins);
        List<StoreConfig> all = new ArrayList<>(main.read());
        if (stores.has(kind.sectionAlias())) {
            List<StoreConfig> aliased = stores.context()
                    .readLeniently(
                            () -> new StoreReader(kind, stores.section(kind.sectionAlias()), plugins).readBeside(main),
                            "So all stores of Stores." + kind.sectionAlias() + " are ignored");
            all.addAll(aliased == null ? List.of() : aliased);
        }
        return all;
    }

    /** Reads a section whose stores share their URLs with those of the kind's main section. */
    private List<StoreConfig> readBeside(StoreReader main) {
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
        Set<String> fine = new HashSet<>();
        clusters.keySet().forEach(name -> findCircle(name, new ArrayList<>(), fine));
        String fallback = all.text("FallbackCluster");
        if (!fallback.isEmpty() && !clusters.containsKey(fallback)) {
            all.problem("FallbackCluster", "there is no cluster '" + fallback + "'");
        }
        List<StoreConfig> stores = new ArrayList<>();
        clusters.forEach((name, cluster) -> {
            checkName("cluster", name, cluster);
            StoreConfig store = store(name, cluster, name.equals(fallback));
            if (store != null) {
                stores.add(store);
            }
        });
        return stores;
    }

    /** Finds what is wrong with the settings for all clusters, also where none uses them. */
    private void checkDefaults() {
        ProbeSettings probe = probe(all);
        var settings = kind.read(all, Map.of(MetricSpec.DEFAULT_NAME, all));
        var _ = kind.port(all);
        var _ = metric(MetricSpec.DEFAULT_NAME, all, probe, settings.metric(0), true);
        ignoreRules(all);
        ignoredHosts(all);
        all.integer("JoinGraceSeconds");
        httpCheck(all);
        var _ = plugins.read(feature -> feature.readStore(all));
        SourceSettings.checkDefaults(all);
    }

    /** Depth first: whoever comes back to a cluster on the way has found a circle, which is told once. */
    private void findCircle(String name, List<String> way, Set<String> fine) {
        int before = way.indexOf(name);
        way.add(name);
        if (before >= 0) {
            Objects.requireNonNull(clusters.get(name))
                    .problem(
                            REQUIRED,
                            "a circle, in which no cluster could be fine first: "
                                    + String.join(" requires ", way.subList(before, way.size())));
        } else if (!fine.contains(name)) {
            required.getOrDefault(name, List.of()).forEach(next -> findCircle(next, way, fine));
            fine.add(name);
        }
        way.removeLast();
    }

    /** Names appear in routes, so they hold no slash. */
    private static void checkName(String what, String name, Section named) {
        if (name.isEmpty()
                || name.length() > MAX_NAME
                || !name.equals(name.strip())
                || name.matches("(?s).*[/\\p{Cc}\\p{Zl}\\p{Zp}].*")) {
            named.problem("'" + name + "' cannot be the name of a " + what + ": it needs 1 to " + MAX_NAME
                    + " characters, no slash, no control characters and no blanks around it");
        }
    }

    /** Null where it has a name or metrics that cannot be, which is then a problem. */
    private @Nullable StoreConfig store(String name, Section store, boolean isFallback) {
        ProbeSettings probe = probe(store);
        SourceSettings source = SourceSettings.read(store, kind.port(store));
        Map<String, SignalSettings> signals = new HashMap<>();
        Map<String, Section> named = new LinkedHashMap<>(store.members("Metrics", store, null));
        Map<String, Section> elsewhere = new LinkedHashMap<>(named);
        elsewhere.values().removeIf(metric -> !SignalSettings.isGiven(metric));
        elsewhere.forEach((metric, section) -> signals.put(metric, SignalSettings.read(section)));
        named.keySet().removeAll(elsewhere.keySet());
        Map<String, Section> metrics = new LinkedHashMap<>(kind.metrics(store, named));
        metrics.keySet().removeAll(elsewhere.keySet());
        KindSettings settings = kind.read(store, metrics);
        List<MetricSpec> specs = new ArrayList<>(metrics(store, metrics, probe, settings::metric));
        specs.addAll(metrics(store, elsewhere, probe, place -> SIGNAL));
        if (!specs.isEmpty() && specs.stream().allMatch(MetricSpec::watch)) {
            store.warning("Metrics", "none of them can refuse writes, so freno allows all: see Watch");
        }
        if (!store.flag("FailOnNoHosts")) {
            store.warning(
                    "FailOnNoHosts", "makes no difference: without a host that counts, writes are always refused");
        }
        List<String> ignored = ignoredHosts(store);
        StoreConfig.HttpCheck httpCheck = httpCheck(store);
        List<FeatureSettings> features = plugins.read(feature -> feature.readStore(store));
        IgnoreRules ignore = ignoreRules(store);
        long joinGraceNanos =
                Duration.ofSeconds(store.integer("JoinGraceSeconds")).toNanos();
        StoreSpec.Recovery recovery = recovery(store, specs);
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

    private static ProbeSettings probe(Section store) {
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

    private static IgnoreRules ignoreRules(Section store) {
        return new IgnoreRules(
                store.integer("IgnoreHostsCount"),
                store.number("IgnoreHostsThreshold"),
                store.flag("IgnoreDialTcpErrors"));
    }

    private static List<String> ignoredHosts(Section store) {
        return store.items("IgnoreHosts", text -> {
            if (text.isEmpty()) {
                throw new IllegalArgumentException("'' would ignore every host");
            }
            return text;
        });
    }

    private static StoreConfig.@Nullable HttpCheck httpCheck(Section store) {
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
            KindMetric usual = known.apply(specs.size());
            Json threshold = metric.find("ThrottleThreshold");
            if (threshold == null && Double.isNaN(usual.threshold()) && !isReplicaLag(usual)) {
                metric.warning("no ThrottleThreshold, so every value above 0 refuses writes");
            }
            if (threshold != null
                    && threshold.isDuration()
                    && metric.has("ThrottleThreshold")
                    && usual.measure().fillsUp()) {
                metric.problem("ThrottleThreshold", "is a duration, but " + name + " is not measured in seconds");
            }
            Section giver = metric.giver("ThrottleThreshold");
            if (usual.equals(SIGNAL) && giver != null && giver != metric && !metric.flag("Watch")) {
                metric.warning("refuses writes above " + metric.number("ThrottleThreshold")
                        + ", the ThrottleThreshold of " + giver.place().path()
                        + ", which is usually meant for the lag: give this metric a ThrottleThreshold of its own");
            }
            if (usual.warning() != null) {
                metric.warning("ThrottleThreshold", usual.warning());
            }
            if (STATUS_AS_VARIABLE.matcher(metric.text("MetricQuery")).find()) {
                metric.warning(
                        "MetricQuery",
                        "no server has such a variable: it is a status, 'show global status like …', or threads-running for"
                                + " short");
            }
            if (!name.isEmpty()) {
                specs.add(metric(name, metric, probe, usual, specs.isEmpty()));
            }
        });
        return specs;
    }

    private static MetricSpec metric(
            String name, Section metric, ProbeSettings probe, KindMetric usual, boolean isFirst) {
        boolean isAge = usual.measure() == Measure.AGE;
        boolean foresight = metric.flag("Foresight");
        if (foresight && !isAge && metric.has("Foresight")) {
            metric.warning("Foresight", "has no effect on " + name + ": only of an age it can be told where it goes");
        }
        double threshold = threshold(metric, usual, isFirst);
        if (isAge && threshold < LEAST_USUAL_AGE && metric.isGiven("ThrottleThreshold")) {
            metric.warning(
                    "ThrottleThreshold",
                    "too low for a lag: a healthy store refuses writes whenever two round trips to a server take longer");
        }
        return new MetricSpec(
                name,
                threshold,
                freshness(metric, probe, isAge)
                        .plus(usual.pause().multipliedBy(PROBES_PER_FRESHNESS))
                        .toNanos(),
                usual.measure(),
                foresight && isAge,
                ask(name, metric, usual),
                metric.find("Watch") == null ? isWatched(metric, usual, isFirst) : metric.flag("Watch"));
    }

    private static Ask ask(String name, Section metric, KindMetric usual) {
        Ask ask = metric.find("Ask") == null ? usual.ask() : metric.choice("Ask", Ask.class);
        if (usual.ask() != Ask.ALL && ask != usual.ask()) {
            metric.warning("Ask", "has no effect on " + name + ", which only some servers can tell");
            return usual.ask();
        }
        boolean isLag = usual.measure() == Measure.AGE || usual.measure() == Measure.SECONDS;
        if (ask == Ask.PRIMARY && isLag && !metric.has("Ask")) {
            metric.warning(
                    "Ask",
                    "has no effect on " + name
                            + ": a metric in seconds asks only the primary if it has an Ask of its own");
            return usual.ask();
        }
        return ask;
    }

    private static boolean isWatched(Section metric, KindMetric usual, boolean isFirst) {
        return switch (usual.counts()) {
            case ALWAYS -> false;
            case WITH_THRESHOLD -> !hasThreshold(metric, usual, isFirst);
            case NEVER -> true;
        };
    }

    private static double threshold(Section metric, KindMetric usual, boolean isFirst) {
        return Double.isNaN(usual.threshold()) || hasThreshold(metric, usual, isFirst)
                ? metric.number("ThrottleThreshold", isReplicaLag(usual) ? StoreKind.DEFAULT_LAG_SECONDS : 0)
                : usual.threshold();
    }

    /** Whether a metric is the lag that freno measures by comparing the replicas with the primary. */
    private static boolean isReplicaLag(KindMetric metric) {
        return metric.measure() == Measure.AGE && metric.ask() == Ask.REPLICAS;
    }

    /**
     * What the store says is meant for its first metric, where the others have other units. The number of busy sessions is only compared with
     * what was meant for it: the store's threshold is usually seconds of lag.
     */
    private static boolean hasThreshold(Section metric, KindMetric usual, boolean isFirst) {
        Section giver = metric.giver("ThrottleThreshold");
        if (giver == null || giver == metric) {
            return giver != null;
        }
        return usual.counts() == KindMetric.Counts.WITH_THRESHOLD
                ? giver.text("MetricQuery").strip().equalsIgnoreCase("busy")
                : isFirst;
    }

    private static Duration freshness(Section metric, ProbeSettings probe, boolean isAge) {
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

    /** It goes by the first metric. */
    private static StoreSpec.@Nullable Recovery recovery(Section own, List<MetricSpec> metrics) {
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
        } else if (isGiven && !metrics.isEmpty() && metrics.getFirst().isAge() && threshold < LEAST_RECOVERY) {
            own.warning(
                    "RecoveryThreshold",
                    "may never be reached, so that writes stay refused: two round trips to a server must take less than "
                            + threshold + " s");
        }
        return duration.isZero() ? null : new StoreSpec.Recovery(threshold, duration.toNanos());
    }
}
