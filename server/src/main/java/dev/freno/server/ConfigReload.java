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
 * Has a node follow its configuration: it is read anew when somebody asks for that, and when its files, or those that it names,
 * have changed. With any error in it nothing changes. What can follow does; other keys that differ are named in a warning.
 *
 * <p>Thread-safe. All the work happens on a thread of its own.
 */
public final class ConfigReload implements AutoCloseable {
    /** How often the files are looked at. One that has changed is read once it has stayed the same for as long. */
    public static final Duration LOOK = Duration.ofSeconds(2);

    /** How many errors and warnings of one reading go to the log, each. */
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
    private Map<Path, FileStamp> seen = Map.of();
    private Map<Path, FileStamp> read = Map.of();
    private List<Path> present;
    private volatile ConfigStatus status;

    /**
     * Where the configuration comes from.
     *
     * @param paths its files, be they there or not
     * @param reader reads them; may block
     */
    public record Files(List<Path> paths, Supplier<ConfigResult> reader) {
        public Files {
            paths = List.copyOf(paths);
        }
    }

    /**
     * Does nothing before {@link #start}.
     *
     * @param started what the node was started with
     * @param node goes by another configuration; throws an IllegalArgumentException, and changes nothing, if it cannot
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
        this.present = present();
    }

    /** Files that may be missing when a node starts. Without one that it has read, it would lose its stores and logins. */
    private List<Path> present() {
        return files.paths().stream().filter(file -> file.toFile().exists()).toList();
    }

    /** Whether the node runs what the files say, as far as they have been read. */
    public ConfigStatus status() {
        return status;
    }

    /** Looks at the files from now on; once. */
    public void start() {
        worker.repeatAfter(LOOK, this::look);
    }

    /** Reads the configuration soon, whether or not it has changed. */
    public void now() {
        worker.executeAfter(Duration.ZERO, () -> reload(true));
    }

    /**
     * Reads what has changed, unless it is being written. With an error in it, all is read again and again: what is missing may be
     * a file that was not known before.
     */
    void look() {
        Map<Path, FileStamp> before = seen;
        seen = stamps();
        if (seen.equals(before) && !(seen.equals(read) && status.refused().isEmpty())) {
            reload(false);
        }
    }

    private Map<Path, FileStamp> stamps() {
        Stream<Path> named = applied.stores().stream()
                .flatMap(store -> Stream.concat(store.kind().files().stream(), store.source().files().stream()))
                .distinct();
        Stream<Path> identities = Stream.ofNullable(applied.access().file());
        return FileStamp.of(Stream.of(files.paths().stream(), named, identities)
                .flatMap(paths -> paths)
                .toList());
    }

    /** Says nothing where nobody has asked for it and nothing is different. */
    private void reload(boolean asked) {
        read = stamps();
        long now = moments.now().epochMillis();
        List<String> missing = present.stream()
                .filter(file -> !file.toFile().exists())
                .map(file ->
                        file + ": no such file, but it was there. If it is gone on purpose, run freno config reload")
                .toList();
        if (!missing.isEmpty() && (!asked || missing.size() == present.size())) {
            refuse(missing, now, asked);
            return;
        }
        switch (files.reader().get()) {
            case ConfigResult.Invalid invalid ->
                refuse(invalid.problems().stream().map(ConfigReload::told).toList(), now, asked);
            case ConfigResult.Loaded loaded
            when dropsStoreByMistake(loaded) ->
                refuse(loaded.ignoredSettings().stream().map(Problem::toString).toList(), now, asked);
            case ConfigResult.Loaded loaded -> {
                if (asked || !status.refused().isEmpty() || !loaded.config().equals(applied)) {
                    apply(loaded, now, asked);
                } else {
                    status = status.read(now, List.of(), status.afterRestart());
                }
            }
        }
    }

    /**
     * Whether a store that is served would disappear while the files contain an ignored setting, such as a misspelled
     * section of {@code Stores}. {@code /check-if-exists} would then answer 200 for that store.
     */
    private boolean dropsStoreByMistake(ConfigResult.Loaded loaded) {
        Set<StoreKey> latest = loaded.config().stores().stream()
                .map(store -> store.spec().key())
                .collect(Collectors.toSet());
        return !loaded.ignoredSettings().isEmpty()
                && applied.stores().stream()
                        .anyMatch(store -> !latest.contains(store.spec().key()));
    }

    /** Who has just written a variable into a file for the service expects the running node to know it. */
    private static String told(Problem problem) {
        return problem
                + (problem.lacksVariable()
                        ? " in the running node: a new one needs a restart, systemctl restart freno"
                        : "");
    }

    private void refuse(List<String> found, long now, boolean asked) {
        boolean isKnown = found.equals(status.refused());
        status = status.read(now, found, status.afterRestart());
        if (isKnown && !asked) {
            return;
        }
        results.add(Reload.REFUSED, 1);
        events.publish(new Event.ConfigurationRefused(found.size()));
        found.stream().limit(MAX_LINES).forEach(problem -> LOG.error("configuration: {}", problem));
    }

    private void apply(ConfigResult.Loaded loaded, long now, boolean asked) {
        NodeConfig latest = loaded.config();
        Event.ConfigurationReloaded changes;
        try {
            changes = node.apply(latest);
        } catch (IllegalArgumentException e) {
            refuse(List.of(String.valueOf(e.getMessage())), now, asked);
            return;
        }
        Event.AccessChanged access = AccessControl.changes(applied.access(), latest.access());
        applied = latest;
        present = present();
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
