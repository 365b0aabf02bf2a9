package dev.freno.server.config;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.StoreSpec;
import dev.freno.server.config.StoreKind.KindSettings;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One store as configured.
 *
 * @param httpCheck the check that can take a host out, null for none
 * @param signals of the metrics that no server of the store is asked for, by their names: who is
 * @param features the settings of features, see {@link #settings}
 */
public record StoreConfig(
        StoreSpec spec,
        KindSettings kind,
        ProbeSettings probe,
        SourceSettings source,
        List<String> ignoredHosts,
        @Nullable HttpCheck httpCheck,
        Map<String, SignalSettings> signals,
        List<FeatureSettings> features) {
    /** Begins the name of a host that is ignored, but not those that contain it. */
    private static final String WHOLE = "=";

    /** One whose servers are asked for all metrics. */
    public StoreConfig(
            StoreSpec spec,
            KindSettings kind,
            ProbeSettings probe,
            SourceSettings source,
            List<String> ignoredHosts,
            @Nullable HttpCheck httpCheck) {
        this(spec, kind, probe, source, ignoredHosts, httpCheck, Map.of(), List.of());
    }

    public StoreConfig {
        ignoredHosts = List.copyOf(ignoredHosts);
        signals = Map.copyOf(signals);
        features = List.copyOf(features);
    }

    /** Those metrics of which the store's servers are asked. They come first. */
    public List<MetricSpec> ofServers() {
        return spec.metrics().subList(0, spec.metrics().size() - signals.size());
    }

    /** The settings of a feature for this store, by their type. */
    public <T> T settings(Class<T> type) {
        return Plugins.find(features, type);
    }

    /** Returns the same store with hosts from another source. */
    public StoreConfig withSource(SourceSettings other) {
        return new StoreConfig(spec, kind, probe, other, ignoredHosts, httpCheck, signals, features);
    }

    /** Why freno cannot watch the replica that a host stands for; null for a host that freno connects to. */
    public @Nullable String whyUnwatchable(InstanceKey host) {
        return source instanceof SourceSettings.Static fixed
                ? fixed.unwatchable().get(host)
                : null;
    }

    public boolean ignores(InstanceKey host) {
        String name = host.toString();
        return ignoredHosts.stream()
                .anyMatch(ignored -> ignored.startsWith(WHOLE)
                        ? List.of(name, host.host()).contains(ignored.substring(WHOLE.length()))
                        : name.contains(ignored));
    }

    /**
     * A check over HTTP: only an answer of 404 takes a host out.
     *
     * @param path without a leading slash
     */
    public record HttpCheck(int port, String path) {}

    /** When the hosts of a store are asked, whatever its kind. */
    public record ProbeSettings(
            Duration interval, Duration longest, Duration cache, Duration deadline, Duration dormant) {
        public static final Duration DEFAULT_DEADLINE = Duration.ofSeconds(1);

        /** Of a store that is never dormant, and else as where nothing is configured. */
        public ProbeSettings(Duration interval, Duration cache, Duration deadline) {
            this(interval, Duration.ofMillis(500), cache, deadline, Duration.ZERO);
        }

        /**
         * The freshness deadline where none is configured: four intervals and a second, plus the time for which a cached
         * result stands, and for an age that for which a host may be left in peace.
         */
        public Duration defaultFreshness(boolean isAge) {
            return interval.multipliedBy(4).plusSeconds(1).plus(cache).plus(isAge ? longest : Duration.ZERO);
        }
    }
}
