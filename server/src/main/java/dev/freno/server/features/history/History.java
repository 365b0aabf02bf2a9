package dev.freno.server.features.history;

import dev.freno.core.rules.AppName;
import dev.freno.core.store.StoreKey;
import dev.freno.core.time.Moment;
import dev.freno.core.time.Moments;
import dev.freno.server.counters.CheckCounters.CheckCountConsumer;
import dev.freno.server.features.history.StoreSeries.Room;
import dev.freno.server.net.Outage;
import dev.freno.server.net.Worker;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes down how stores, hosts and apps are, once a second, and tells of it: by the second for an hour, in steps of ten seconds
 * for as long as is configured. Both are written as time passes, so that nothing has to be summed up later. Where there is a
 * directory, the story is there again after a restart; a process that is killed loses {@link #STORE_INTERVAL} at most, or a
 * minute once that is an hour ago.
 *
 * <p>What gives way first where there is too much: of a block, the series that come last (there is room for {@link #MAX_METRICS}
 * metrics of stores, {@link #MAX_HOSTS} values of hosts and {@link #MAX_COUNTS} apps by store and reason); then the oldest blocks.
 *
 * <p>Thread-safe. {@link #tell} reads files: not for event loops.
 */
public final class History implements AutoCloseable {
    /** How often what is new goes to disk. */
    static final Duration STORE_INTERVAL = Duration.ofSeconds(10);

    /** What outlasts the hour that is known by the second is written less often: once in so many times. */
    private static final int STORES_OF_ALL = 6;

    /** A thread that comes late finds the worst of more than a second, which then is what each of them was; up to so many. */
    static final int MAX_LATE = 10;

    static final Duration BY_THE_SECOND = Duration.ofHours(1);

    static final int MAX_METRICS = 4_000;
    static final int MAX_HOSTS = 20_000;
    static final int MAX_COUNTS = 12_000;

    /** How many bytes are kept with steps of a second, and with steps of ten. */
    static final long MAX_SECONDS_ON_DISK = 300_000_000;

    static final long MAX_TENS_ON_DISK = 600_000_000;

    /**
     * How much faster than the monotonic clock the past can grow old. A wall clock that is days ahead for a minute makes freno delete ten
     * minutes too much; after days without freno, what is too old goes little by little.
     */
    private static final int CATCHING_UP = 10;

    private static final long MAX_SECONDS_IN_MEMORY = 8 << 20;
    private static final long MAX_TENS_IN_MEMORY = 16 << 20;

    private static final Logger LOG = LoggerFactory.getLogger(History.class);
    private static final int SECOND = 1_000;

    /** The steps in which all is known, in milliseconds. */
    public static final int TEN_SECONDS = 10_000;

    private final Worker writer;
    private final Sources sources;
    private final Moments moments;
    private final Duration kept;
    private final HistoryFiles files;
    private final Resolution seconds;
    private final Resolution tens;
    private final Outage outage = new Outage();
    private long last = Long.MIN_VALUE;
    private long storedNanos;

    /** The instant from which the age of blocks is counted. It follows the wall clock, but no faster than {@link #CATCHING_UP} allows. */
    private long presentMillis;

    private long presentNanos;
    private int times;
    private volatile boolean isClosed;

    /**
     * Where the story comes from.
     *
     * @param stores what each store was like since the last call, as a single step
     * @param checks hands over those that were counted since the last call
     * @param leads whether this node leads
     */
    public record Sources(
            Supplier<Map<StoreKey, StoreSeries>> stores, Consumer<CheckCountConsumer> checks, BooleanSupplier leads) {}

    /**
     * What somebody wants to know.
     *
     * @param store as {@code type/name} or {@code name}; null for all
     * @param app only what this app asked, and nothing of the stores themselves; null for all there is
     * @param hosts whether the values of each host are wanted, too, and all by the second as far as it is known. Without them an app's
     *     stores come with their metrics, and the answer costs a small part
     */
    public record Query(@Nullable String store, @Nullable String app, Steps steps, boolean hosts) {
        /** Whether it is about a store that these apps asked about. */
        boolean concerns(String name, Set<String> apps) {
            return (store == null || store.equals(name) || name.endsWith("/" + store))
                    && (app == null || apps.contains(app));
        }
    }

    History(Worker writer, Sources sources, Moments moments, HistoryFiles files, Duration kept) {
        this.writer = writer;
        this.sources = sources;
        this.moments = moments;
        this.files = files;
        this.kept = kept;
        this.seconds = new Resolution(
                "seconds",
                SECOND,
                60,
                History::roomOfABlock,
                files.areInMemory() ? MAX_SECONDS_IN_MEMORY : MAX_SECONDS_ON_DISK,
                files);
        this.tens = new Resolution(
                "tens",
                TEN_SECONDS,
                120,
                () -> new Room(MAX_METRICS, 0, MAX_COUNTS),
                files.areInMemory() ? MAX_TENS_IN_MEMORY : MAX_TENS_ON_DISK,
                files);
        Moment now = moments.now();
        this.presentMillis = seconds.newest(now.epochMillis());
        this.presentNanos = now.nanos();
    }

    static Room roomOfABlock() {
        return new Room(MAX_METRICS, MAX_HOSTS, MAX_COUNTS);
    }

    /**
     * Goes on with the story that is there.
     *
     * @param directory where it is kept; null for nowhere but in memory
     * @param kept how much of it, positive
     */
    public static History start(
            Worker writer, Sources sources, Moments moments, @Nullable Path directory, Duration kept) {
        History history = new History(writer, sources, moments, open(directory), kept);
        history.next();
        return history;
    }

    private static HistoryFiles open(@Nullable Path directory) {
        if (directory == null) {
            LOG.info("the history is in memory only, and ends with this process: no directory is configured");
            return HistoryFiles.inMemory();
        }
        try {
            return HistoryFiles.in(directory);
        } catch (IOException | RuntimeException e) {
            LOG.warn("the history is in memory only and ends with this process: {}: {}", directory, e.toString());
            return HistoryFiles.inMemory();
        }
    }

    /** Right after a second is over. */
    private void next() {
        long delay = SECOND - moments.now().epochMillis() % SECOND;
        writer.executeAfter(Duration.ofMillis(delay), () -> {
            if (!isClosed) {
                next();
                tick(moments.now());
            }
        });
    }

    /** Takes what has come together since the last call. For one thread. */
    void tick(Moment now) {
        long over = Math.floorDiv(now.epochMillis(), SECOND) - 1;
        // A clock that is put right by a little makes a second longer; one that is set back begins anew where it is.
        if (over <= last && over > last - MAX_LATE) {
            return;
        }
        boolean goesOn = last != Long.MIN_VALUE && over > last;
        long first = goesOn ? Math.max(last + 1, over - MAX_LATE + 1) : over;
        last = over;
        Story sample = sample(new Steps(first * SECOND, (over + 1 - first) * SECOND, 1));
        seconds.add(sample);
        tens.add(sample);
        if (now.nanos() - storedNanos >= STORE_INTERVAL.toNanos()) {
            storedNanos = now.nanos();
            boolean isTimeForAll = ++times % STORES_OF_ALL == 0;
            store(isTimeForAll);
            long passedMillis =
                    CATCHING_UP * Duration.ofNanos(now.nanos() - presentNanos).toMillis();
            presentMillis = Math.min(now.epochMillis(), presentMillis + passedMillis);
            presentNanos = now.nanos();
            seconds.forgetBefore(presentMillis - Math.min(kept.toMillis(), BY_THE_SECOND.toMillis()));
            if (isTimeForAll) {
                tens.forgetBefore(presentMillis - kept.toMillis());
            }
        }
    }

    private Story sample(Steps step) {
        Spans now = Spans.of(step.fromMillis(), step.toMillis());
        boolean leads = sources.leads().getAsBoolean();
        Story sample = new Story(step, now, leads ? now : Spans.NONE, Room.unlimited());
        sources.stores().get().forEach((store, series) -> sample.put(store.toString(), series));
        sources.checks().accept((app, store, reason, checks) -> {
            if (!AppName.isInternal(app)) {
                sample.of(store == null ? Story.UNKNOWN : store.toString()).add(0, app, reason, checks);
            }
        });
        return sample;
    }

    private void store(boolean all) {
        try {
            seconds.store();
            if (all) {
                tens.store();
            }
            if (outage.ends()) {
                LOG.info("the history can be written again");
            }
        } catch (IOException e) {
            if (outage.begins()) {
                LOG.error("the history cannot be written to {}: {}", files, e.toString());
            }
        }
    }

    /** How much of the past there is at most. */
    public Duration kept() {
        return kept;
    }

    /** What this node knows. Reads files, for tens of milliseconds or more. */
    public Story tell(Query query) {
        Story answer = Story.empty(query.steps());
        long bySecond = query.hosts() ? seconds.beginning(TEN_SECONDS) : Long.MAX_VALUE;
        tens.tell(query, answer, Long.MIN_VALUE, bySecond);
        if (query.hosts()) {
            seconds.tell(query, answer, bySecond, Long.MAX_VALUE);
        }
        return answer;
    }

    /** Has the writer write what is not written yet; idempotent. */
    @Override
    public void close() {
        if (!isClosed) {
            isClosed = true;
            writer.execute(() -> {
                store(true);
                files.close();
            });
        }
    }
}
