package dev.freno.server.features.memcached;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.StoreKey;
import dev.freno.core.time.Moment;
import dev.freno.core.time.Moments;
import dev.freno.server.counters.MetricWriter;
import dev.freno.server.features.memcached.MemcacheSocket.Write;
import dev.freno.server.net.Outage;
import dev.freno.server.net.Worker;
import dev.freno.server.stores.check.Checker;
import dev.freno.server.stores.check.LiveStore;
import dev.freno.server.stores.check.Stores;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the entries of one memcached server as they should be, while this node leads: each value is written every {@link #TICK}, and
 * deleted when freno no longer knows it. Confined to one thread, which it may block.
 *
 * <p>The server has to answer each batch before the next one is made of what is known then. So there is no queue: what a server that was
 * away gets to see at last is the newest state. A server first has to answer deletes before it is given values, so that one that accepts
 * connections and does not read, a frozen one for example, holds no more than one batch of values, from before it froze.
 */
final class MemcacheServer {
    /** How often to write: memcached counts in whole seconds of its own, so that an entry may vanish right after it was written. */
    static final Duration TICK = Duration.ofMillis(20);

    /** The least time between two attempts to connect. */
    static final Duration RETRY = Duration.ofMillis(500);

    /** The most writes that are sent before the server has to answer. */
    static final int MAX_BATCH = 500;

    /** Where nothing is to be written for so long, something harmless is, to see whether the server is there. */
    static final Duration IDLE = Duration.ofSeconds(1);

    /**
     * For so long after a write or a new connection an entry may turn up that should not be there, be it of another node or from a buffer
     * on the way.
     */
    static final Duration DOUBT = Duration.ofSeconds(3);

    /** The longest key that memcached takes. */
    private static final int MAX_KEY_BYTES = 250;

    private static final int DECIMALS = 6;
    private static final Logger LOG = LoggerFactory.getLogger(MemcacheServer.class);

    private final MemcacheSettings settings;
    private final String name;
    private final Stores stores;
    private final Checker checker;
    private final MemcacheSocket.Connector connector;
    private final BooleanSupplier leading;
    private final Moments moments;
    private final Worker worker;

    private final Map<String, Entry> entries = new LinkedHashMap<>();
    private List<LiveStore> known = List.of();
    private @Nullable MemcacheSocket connection;
    private int attempts;
    private long nextAttemptNanos;
    private long lastWriteNanos;
    private final Outage outage = new Outage();

    private volatile boolean isUsed;
    private volatile boolean isConnected;
    private volatile long shownEntries;
    private final LongAdder sets = new LongAdder();
    private final LongAdder deletes = new LongAdder();
    private final LongAdder failures = new LongAdder();

    /** The entry of one store. */
    private final class Entry {
        private final String key;
        private final StoreKey store;

        /** What memcached has, as far as is known; NaN for nothing. */
        private double value = Double.NaN;

        /** The value as text: to format it anew each time would cost more than all the rest. */
        private String decimals = "";

        private long doubtUntilNanos;

        private Entry(String key, StoreKey store) {
            this.key = key;
            this.store = store;
        }

        /** What has to be written now, null for nothing. */
        private @Nullable Write due(Moment now) {
            LiveStore live = stores.find(store);
            Publication found = live == null ? null : Publication.of(live, stores, checker, now);
            if (found != null && !found.isLate()) {
                if (found.value() != value) {
                    value = found.value();
                    decimals = new BigDecimal(value)
                            .setScale(DECIMALS, RoundingMode.HALF_EVEN)
                            .toPlainString();
                }
                doubtUntilNanos = now.nanos() + DOUBT.toNanos();
                return new Write(key, now.epochMillisOf(found.atNanos()) + ":" + decimals);
            }
            // A value that is late expires in time by itself.
            boolean isLeft = found != null && found.value() == value;
            return isLeft || !isInDoubt(now) ? null : delete();
        }

        private Write delete() {
            value = Double.NaN;
            return new Write(key, null);
        }

        private boolean isInDoubt(Moment now) {
            return now.nanos() < doubtUntilNanos;
        }

        private boolean isShown(Moment now) {
            long writtenNanos = doubtUntilNanos - DOUBT.toNanos();
            return !Double.isNaN(value) && now.nanos() - writtenNanos < Publication.LIFETIME.toNanos();
        }
    }

    /**
     * Connects to nothing yet.
     *
     * @param name one of the configured servers; one that is listed several times has the keys of all its places
     * @param leading whether this node may answer for its group; asked again and again
     */
    MemcacheServer(
            MemcacheSettings settings,
            String name,
            Stores stores,
            Checker checker,
            MemcacheSocket.Connector connector,
            BooleanSupplier leading,
            Moments moments) {
        this.settings = settings;
        this.name = name;
        this.stores = stores;
        this.checker = checker;
        this.connector = connector;
        this.leading = leading;
        this.moments = moments;
        this.worker = new Worker("freno-memcached-" + name, moments);
        findStores(moments.now());
    }

    String name() {
        return name;
    }

    /** What it does is done there. */
    Worker worker() {
        return worker;
    }

    /** The server of a key, as an index into the configured ones: its CRC-32 (IEEE) modulo their number, as in gomemcache. */
    static int serverOf(String key, int servers) {
        CRC32 checksum = new CRC32();
        checksum.update(key.getBytes(StandardCharsets.UTF_8));
        return (int) (checksum.getValue() % servers);
    }

    /** Whether memcached takes it as a key: not too long, no blanks or control characters. */
    static boolean isKey(String text) {
        return text.getBytes(StandardCharsets.UTF_8).length <= MAX_KEY_BYTES
                && text.chars().allMatch(c -> c > ' ' && c != 0x7f);
    }

    /** Has an entry for each store whose key belongs to this server, and for as long as there may be one of a store that is gone. */
    @SuppressWarnings("ReferenceEquality") // the list is another one whenever the stores are
    private void findStores(Moment now) {
        entries.values().removeIf(entry -> !entry.isInDoubt(now) && stores.find(entry.store) == null);
        List<LiveStore> all = stores.all();
        if (all != known) {
            known = all;
            for (LiveStore store : all) {
                String key = settings.path() + "/" + store.key();
                if (settings.servers()
                        .get(serverOf(key, settings.servers().size()))
                        .equals(name)) {
                    add(key, store, now);
                }
            }
        }
        isUsed = !entries.isEmpty();
    }

    private void add(String key, LiveStore store, Moment now) {
        if (!isKey(key)) {
            LOG.warn("{}: not published, '{}' is not a key that memcached takes", store.key(), key);
            return;
        }
        for (MetricSpec metric : store.state().spec().metrics()) {
            if (!metric.watch() && metric.freshnessNanos() <= Publication.LIFETIME.toNanos()) {
                LOG.warn(
                        "{}: not published, memcached keeps a value for up to {} ms and metric {} is stale after {} ms",
                        store.key(),
                        Publication.LIFETIME.toMillis(),
                        metric.name(),
                        metric.freshnessNanos() / 1_000_000);
            }
        }
        entries.computeIfAbsent(key, added -> new Entry(key, store.key())).doubtUntilNanos =
                now.nanos() + DOUBT.toNanos();
    }

    /** Begins; once. */
    void start() {
        worker.repeatAfter(TICK, this::tick);
    }

    /** Does what is to be done now. */
    void tick() {
        Moment now = moments.now();
        findStores(now);
        if (entries.isEmpty() || !leading.getAsBoolean()) {
            retreat();
            return;
        }
        try {
            if (connection != null) {
                write(connection);
            } else if (now.nanos() >= nextAttemptNanos) {
                connect();
            }
        } catch (IOException | RuntimeException | Error e) {
            failures.increment();
            if (outage.begins()) {
                LOG.warn(
                        "memcached {}: {}; the values of {} stores are missing there, trying again every {} ms",
                        name,
                        text(e),
                        entries.size(),
                        RETRY.toMillis());
            }
            nextAttemptNanos = now.nanos() + RETRY.toNanos();
            disconnect();
        }
    }

    private void connect() throws IOException {
        MemcacheSocket open = connector.connect(InstanceKey.parse(name, 0), attempts++);
        connection = open;
        execute(open, true);
        isConnected = true;
        outage.ends();
        LOG.info("memcached {}: connected, the values of {} stores go there", name, entries.size());
        // It may have taken long.
        long doubtUntilNanos = moments.now().nanos() + DOUBT.toNanos();
        entries.values().forEach(entry -> entry.doubtUntilNanos = doubtUntilNanos);
    }

    private void write(MemcacheSocket open) throws IOException {
        execute(open, false);
        Moment now = moments.now();
        if (now.nanos() - lastWriteNanos >= IDLE.toNanos()) {
            execute(open, List.of(entries.values().iterator().next().delete()));
        }
        shownEntries =
                entries.values().stream().filter(entry -> entry.isShown(now)).count();
    }

    /**
     * Has the server execute what is due, or delete all entries. What is in a batch is determined right before it: the one before takes
     * time, and this node may not lead any more, or a value not be good for another second.
     */
    private void execute(MemcacheSocket open, boolean deletesAll) throws IOException {
        List<Entry> all = List.copyOf(entries.values());
        for (int from = 0; from < all.size(); from += MAX_BATCH) {
            Moment now = moments.now();
            boolean deletes = deletesAll || !leading.getAsBoolean();
            List<Write> batch = new ArrayList<>();
            for (Entry entry : all.subList(from, Math.min(from + MAX_BATCH, all.size()))) {
                Write write = deletes ? entry.delete() : entry.due(now);
                if (write != null) {
                    batch.add(write);
                }
            }
            if (!batch.isEmpty()) {
                execute(open, batch);
            }
        }
    }

    private void execute(MemcacheSocket open, List<Write> batch) throws IOException {
        open.execute(batch);
        lastWriteNanos = moments.now().nanos();
        long values = batch.stream().filter(write -> write.value() != null).count();
        sets.add(values);
        deletes.add(batch.size() - values);
    }

    /** Deletes the entries, which are no longer this node's to keep, and closes the connection. */
    void retreat() {
        MemcacheSocket open = connection;
        if (open != null) {
            try {
                execute(open, true);
            } catch (IOException | RuntimeException e) {
                LOG.warn("memcached {}: cannot delete the entries, which expire by themselves: {}", name, text(e));
            }
            disconnect();
        }
    }

    private void disconnect() {
        isConnected = false;
        shownEntries = 0;
        MemcacheSocket open = connection;
        connection = null;
        if (open != null) {
            open.close();
        }
    }

    private static String text(Throwable e) {
        return e instanceof IOException && e.getMessage() != null ? e.getMessage() : e.toString();
    }

    /** Any thread. One to which no key belongs has nothing to tell. */
    void addTo(MetricWriter metrics) {
        if (isUsed) {
            metrics.add("freno_memcache_connected", isConnected ? 1 : 0, name);
            metrics.add("freno_memcache_entries", shownEntries, name);
            metrics.add("freno_memcache_sets_total", sets.sum(), name);
            metrics.add("freno_memcache_deletes_total", deletes.sum(), name);
            metrics.add("freno_memcache_failures_total", failures.sum(), name);
        }
    }
}
