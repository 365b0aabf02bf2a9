package dev.freno.server;

import dev.freno.core.store.StoreKey;
import dev.freno.core.time.Moments;
import dev.freno.server.access.AccessControl;
import dev.freno.server.config.ConfigLoader.ConfigResult;
import dev.freno.server.config.ConfigLoader.ConfigStatus;
import dev.freno.server.config.ConfigLoader.FileStamp;
import dev.freno.server.config.NodeConfig;
import dev.freno.server.config.Problem;
import dev.freno.server.counters.Counters.Reload;
import dev.freno.server.counters.Counts;
import dev.freno.server.events.Event;
import dev.freno.server.events.Events;
import dev.freno.server.net.Worker;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reloads the node's configuration on request, and when a configuration file or a file that it names has changed. A
 * configuration with any error is rejected as a whole. Changed keys that need a restart are listed in a warning.
 *
 * <p>Thread-safe. All work runs on a dedicated thread.
 */
public final class ConfigReload implements AutoCloseable {
    /**
     * How often the configuration files are polled. A changed file is reloaded once it is stable for one such interval.
     */
    public static final Duration POLL_INTERVAL = Duration.ofSeconds(2);

    /** The maximum number of errors, and of warnings, that one reload writes to the log. */
    static final int MAX_LINES = 50;

    private static final Logger LOG = LoggerFactory.getLogger(ConfigReload.class);

    private final Files files;
    private final Function<NodeConfig, Event.ConfigurationReloaded> node;
    private final Events events;
    private final Counts<Reload> results;
    private final Moments moments;
    private final NodeConfig started;
    private final Worker worker;
    private NodeConfig applied;
    private Map<Path, FileStamp> polledStamps = Map.of();
    private Map<Path, FileStamp> read = Map.of();
    private List<Path> present;
    private volatile ConfigStatus status;

    /**
     * The configuration files to watch, and the function that loads them.
     *
     * @param paths the files, including those that do not exist
     * @param reader loads the configuration; may block
     */
    public record Files(List<Path> paths, Supplier<ConfigResult> reader) {
        public Files {
            paths = List.copyOf(paths);
        }
    }

    /**
     * Creates a reloader, which does not poll the files before {@link #start}.
     *
     * @param started the configuration that the node was started with
     * @param node applies a new configuration to the node, or throws an IllegalArgumentException and changes nothing
     */
    public ConfigReload(
            NodeConfig started,
            Files files,
            Function<NodeConfig, Event.ConfigurationReloaded> node,
            Events events,
            Counts<Reload> results,
            Moments moments) {
        this.started = started;
        this.applied = started;
        this.files = files;
        this.node = node;
        this.events = events;
        this.results = results;
        this.moments = moments;
        this.worker = new Worker("freno-config", moments);
        this.status = ConfigStatus.started(files.paths());
        this.present = findExistingFiles();
    }

    /**
     * Returns the configuration files that exist now. A file may be missing at startup, but reloading after a file has
     * vanished would drop that file's stores and logins.
     */
    private List<Path> findExistingFiles() {
        return files.paths().stream().filter(file -> file.toFile().exists()).toList();
    }

    /** Reports whether the running configuration matches the files, as of the last reload. */
    public ConfigStatus status() {
        return status;
    }

    /** Starts polling the configuration files. Call this method once. */
    public void start() {
        worker.repeatAfter(POLL_INTERVAL, this::pollFiles);
    }

    /** Schedules an immediate reload of the configuration, even if no file has changed. */
    public void now() {
        worker.executeAfter(Duration.ZERO, () -> reload(true));
    }

    /**
     * Reloads changed files once they are no longer being written. After a rejected reload, every poll reloads, because
     * the fix may be to create a file that is not watched yet.
     */
    void pollFiles() {
        Map<Path, FileStamp> before = polledStamps;
        polledStamps = readFileStamps();
        if (polledStamps.equals(before)
                && !(polledStamps.equals(read) && status.refused().isEmpty())) {
            reload(false);
        }
    }

    private Map<Path, FileStamp> readFileStamps() {
        Stream<Path> named = applied.stores().stream()
                .flatMap(store -> Stream.concat(store.kind().files().stream(), store.source().files().stream()))
                .distinct();
        Stream<Path> identities = Stream.ofNullable(applied.access().file());
        return FileStamp.of(Stream.of(files.paths().stream(), named, identities)
                .flatMap(paths -> paths)
                .toList());
    }

    /** Reloads the configuration. Logs nothing if the reload was not requested and the configuration is unchanged. */
    private void reload(boolean isRequested) {
        read = readFileStamps();
        long now = moments.now().epochMillis();
        List<String> missing = present.stream()
                .filter(file -> !file.toFile().exists())
                .map(file ->
                        file + ": no such file, but it was there. If it is gone on purpose, run freno config reload")
                .toList();
        if (!missing.isEmpty() && (!isRequested || missing.size() == present.size())) {
            refuse(missing, now, isRequested);
            return;
        }
        switch (files.reader().get()) {
            case ConfigResult.Invalid invalid ->
                refuse(
                        invalid.problems().stream()
                                .map(ConfigReload::describeProblem)
                                .toList(),
                        now,
                        isRequested);
            case ConfigResult.Loaded loaded
            when dropsStoreByMistake(loaded) ->
                refuse(loaded.ignoredSettings().stream().map(Problem::toString).toList(), now, isRequested);
            case ConfigResult.Loaded loaded -> {
                if (isRequested
                        || !status.refused().isEmpty()
                        || !loaded.config().equals(applied)) {
                    apply(loaded, now, isRequested);
                } else {
                    status = status.read(now, List.of(), status.afterRestart());
                }
            }
        }
    }

    /**
     * Returns whether a reload would remove a running store while the files contain an ignored setting, such as a
     * misspelled section of {@code Stores}. Such a reload is rejected, because {@code /check-if-exists} would then
     * answer 200 for that store.
     */
    private boolean dropsStoreByMistake(ConfigResult.Loaded loaded) {
        Set<StoreKey> latest = loaded.config().stores().stream()
                .map(store -> store.spec().key())
                .collect(Collectors.toSet());
        return !loaded.ignoredSettings().isEmpty()
                && applied.stores().stream()
                        .anyMatch(store -> !latest.contains(store.spec().key()));
    }

    /** Formats a problem for the log, and explains that a running node cannot see a newly set environment variable. */
    private static String describeProblem(Problem problem) {
        return problem
                + (problem.lacksVariable()
                        ? " in the running node: a new one needs a restart, systemctl restart freno"
                        : "");
    }

    private void refuse(List<String> found, long now, boolean isRequested) {
        boolean isAlreadyReported = found.equals(status.refused());
        status = status.read(now, found, status.afterRestart());
        if (isAlreadyReported && !isRequested) {
            return;
        }
        results.add(Reload.REFUSED, 1);
        events.publish(new Event.ConfigurationRefused(found.size()));
        found.stream().limit(MAX_LINES).forEach(problem -> LOG.error("configuration: {}", problem));
    }

    private void apply(ConfigResult.Loaded loaded, long now, boolean isRequested) {
        NodeConfig latest = loaded.config();
        Event.ConfigurationReloaded changes;
        try {
            changes = node.apply(latest);
        } catch (IllegalArgumentException e) {
            refuse(List.of(String.valueOf(e.getMessage())), now, isRequested);
            return;
        }
        Event.AccessChanged access = AccessControl.changes(applied.access(), latest.access());
        applied = latest;
        present = findExistingFiles();
        loaded.warnings().stream().limit(MAX_LINES).forEach(warning -> LOG.warn("configuration: {}", warning));
        List<String> later = latest.waitingForRestart(started);
        status = status.read(now, List.of(), later);
        if (!later.isEmpty()) {
            LOG.warn("these keys take effect only when the node is started again: {}", String.join(", ", later));
        }
        events.publish(changes);
        if (access != null) {
            events.publish(access);
        }
        results.add(Reload.APPLIED, 1);
    }

    @Override
    public void close() {
        worker.close(Duration.ZERO);
    }
}
