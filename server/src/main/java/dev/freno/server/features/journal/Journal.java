package dev.freno.server.features.journal;

import dev.freno.core.rules.AppName;
import dev.freno.core.time.Moment;
import dev.freno.core.time.Moments;
import dev.freno.server.events.Entry;
import dev.freno.server.events.Event;
import dev.freno.server.events.Event.Topic;
import dev.freno.server.events.EventBus;
import dev.freno.server.net.LineBudget;
import dev.freno.server.net.Outage;
import dev.freno.server.net.Worker;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the events of the last days, in memory, and in files from which it goes on after a restart. When too much happens at once, the rest is counted. Thread-safe.
 */
final class Journal implements AutoCloseable {
    /** What counts as at once. */
    static final Duration WINDOW = Duration.ofSeconds(10);

    /** How many events are kept of each sort. */
    static final int MAX_KEPT = 10_000;

    /** How many events of stores, and of hosts, are kept of those that happen at once. */
    static final int MAX_AT_ONCE = 500;

    static final int MAX_REFUSALS_AT_ONCE = 100;
    private static final int MAX_REFUSALS = 2_000;

    /** How many events wait for the disk; what is more stays in memory alone. */
    private static final int MAX_WAITING = 10_000;

    /** What an entry takes in a file, as a rule, with room to spare. */
    private static final long BYTES_PER_ENTRY = 400;

    private static final Logger LOG = LoggerFactory.getLogger(Journal.class);
    private static final Duration FILES_LIMIT = Duration.ofSeconds(2);

    private final Worker writer;
    private final String node;
    private final @Nullable Path directory;
    private final Duration kept;
    private final Moments moments;
    private final String idPrefix;

    // Each sort has room of its own: however many events there are of one, none of another has to go for them.

    /** What people did, and what the node goes by. Nobody else can tell that again, so none is left out. */
    private final Section deeds;

    /** What people tried to do. Anybody can do that as often as they like. */
    private final Section refusals;

    /** Stores, and the group itself. */
    private final Section stores;

    /** Single hosts, and where they come from. A network that breaks takes thousands of them down at once. */
    private final Section hosts;

    private final List<Section> sections;

    private final CountDownLatch filesAreRead = new CountDownLatch(1);
    private final Outage outage = new Outage();

    /** The events of one sort, the newest first; guarded by itself. Its file is for the writer. */
    private static final class Section {
        private final String name;
        private final int most;
        private final Topic topic;
        private final LineBudget budget;
        private final @Nullable LineFile file;
        private final Deque<Entry> entries = new ArrayDeque<>();
        private boolean isFileBegun;

        private Section(String name, int most, int atOnce, Topic topic, @Nullable Path directory) {
            this.name = name;
            this.most = most;
            this.topic = topic;
            this.budget = new LineBudget(atOnce, WINDOW);
            this.file = directory == null
                    ? null
                    : new LineFile(directory.resolve(name + ".jsonl"), most * BYTES_PER_ENTRY, 1, false);
        }
    }

    /**
     * Goes on with what is there.
     *
     * @param node how the group names this node
     * @param directory where the files are; null for memory only
     * @param older takes what is known from before, once it has been read
     * @param kept for how long events are kept
     */
    Journal(
            Worker writer,
            String node,
            @Nullable Path directory,
            Duration kept,
            Moments moments,
            Consumer<List<Entry>> older) {
        this.writer = writer;
        this.node = node;
        this.directory = directory;
        this.kept = kept;
        this.moments = moments;
        this.idPrefix = Long.toString(moments.now().epochMillis(), Character.MAX_RADIX) + "-";
        this.deeds = new Section("deeds", MAX_KEPT, Integer.MAX_VALUE, Topic.RULES, directory);
        this.refusals = new Section("refusals", MAX_REFUSALS, MAX_REFUSALS_AT_ONCE, Topic.ACCESS, directory);
        this.stores = new Section("stores", MAX_KEPT, MAX_AT_ONCE, Topic.STORES, directory);
        this.hosts = new Section("hosts", MAX_KEPT, MAX_AT_ONCE, Topic.HOSTS, directory);
        this.sections = List.of(deeds, refusals, stores, hosts);
        writer.execute(() -> {
            try {
                sections.forEach(this::readFiles);
                older.accept(newest());
            } finally {
                filesAreRead.countDown();
            }
        });
        writer.repeatAfter(WINDOW, this::tellLeftOut);
    }

    /** Keeps what happened. */
    void add(Event event, Entry entry) {
        Moment now = moments.now();
        Section section =
                switch (event) {
                    case Event.RuleEvent _, Event.ConfigurationEvent _, Event.AccessChanged _ -> deeds;
                    case Event.LoginRefused _, Event.RequestRefused _ -> refusals;
                    case Event.StoreEvent _, Event.GroupEvent _ -> stores;
                    case Event.HostEvent _, Event.HostDiscoveryEvent _ -> hosts;
                };
        tellLeftOut(section, now);
        if (section.budget.tryTake()) {
            add(section, entry);
        }
    }

    /** Tells how many events there was no room for, when their window is over. */
    private void tellLeftOut(Section section, Moment now) {
        int more = section.budget.tick(now.nanos());
        if (more > 0) {
            long at = now.epochMillis();
            String id = idPrefix + section.name + "-" + at;
            String text = more + " more events of this kind happened within " + WINDOW.toSeconds() + " s.";
            add(section, new Entry(id, at, Event.Kind.FAILING, section.topic, text, node));
        }
    }

    private void add(Section section, Entry entry) {
        synchronized (section) {
            section.entries.addFirst(entry);
            if (section.entries.size() > section.most) {
                section.entries.removeLast();
            }
        }
        if (section.file != null && writer.waiting() < MAX_WAITING) {
            writer.execute(() -> write(section, section.file, entry));
        }
    }

    private void write(Section section, LineFile file, Entry entry) {
        try {
            // A process that was killed may have left half a line.
            file.append((section.isFileBegun ? "" : "\n") + entry.json() + "\n");
            section.isFileBegun = true;
            if (outage.ends()) {
                LOG.info("events can be written to {} again", directory);
            }
        } catch (IOException e) {
            if (outage.begins()) {
                LOG.warn("events are in memory only, they cannot be written to {}: {}", directory, e.toString());
            }
        }
    }

    /** Adds what was written by the process before, as far as it can be read and there is room. */
    private void readFiles(Section section) {
        long oldest = moments.now().epochMillis() - kept.toMillis();
        Deque<Entry> older = new ArrayDeque<>();
        for (Path file : section.file == null ? List.<Path>of() : section.file.files()) {
            try {
                for (String line : new String(Files.readAllBytes(file), StandardCharsets.UTF_8)
                        .lines()
                        .toList()) {
                    Entry entry = Entry.parse(line);
                    if (entry != null && entry.atMillis() >= oldest) {
                        older.addFirst(entry);
                    }
                }
            } catch (NoSuchFileException none) {
                // Nothing has been written yet, or not enough for a second file.
            } catch (IOException e) {
                LOG.warn("the events in {} cannot be read: {}", file, e.toString());
            }
        }
        synchronized (section) {
            older.stream().limit(section.most - section.entries.size()).forEach(section.entries::addLast);
        }
    }

    private void tellLeftOut() {
        Moment now = moments.now();
        sections.forEach(section -> tellLeftOut(section, now));
    }

    /**
     * Which events somebody wants to know of. What is null makes no difference.
     *
     * @param fromMillis the first instant, wall clock
     * @param toMillis the first instant that is too late
     * @param store {@code type/name}, or the name alone
     * @param hosts the names of that store's hosts in lower case, with port and without: to skip one of them concerns the store
     * @param limit how many at most: the newest ones
     */
    record Query(
            long fromMillis,
            long toMillis,
            @Nullable String app,
            @Nullable String store,
            Set<String> hosts,
            @Nullable Topic topic,
            int limit) {
        Query withHosts(Set<String> names) {
            return new Query(fromMillis, toMillis, app, store, names, topic, limit);
        }

        private boolean matches(Entry entry) {
            return entry.atMillis() >= fromMillis
                    && entry.atMillis() < toMillis
                    && (topic == null || topic == entry.topic())
                    && (app == null || isSameApp(app, entry.app()))
                    && (store == null || concernsStore(entry, store));
        }

        private static boolean isSameApp(String asked, @Nullable String told) {
            return told != null && AppName.folded(told).equals(AppName.folded(asked));
        }

        /** What is set for an app on all stores concerns each of them. */
        private boolean concernsStore(Entry entry, String asked) {
            String told = entry.store();
            String host = entry.host();
            if (told == null) {
                return entry.app() != null || (host != null && hosts.contains(host.toLowerCase(Locale.ROOT)));
            }
            return told.equals(asked)
                    || (told.indexOf('/') < 0 && asked.endsWith("/" + told))
                    || (asked.indexOf('/') < 0 && told.endsWith("/" + asked));
        }
    }

    /** What happened. Takes milliseconds; waits a moment where the files have not been read yet. */
    SearchResult find(Query query) {
        try {
            if (!filesAreRead.await(FILES_LIMIT.toMillis(), TimeUnit.MILLISECONDS)) {
                LOG.warn("what happened before this start is not known yet");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        // Events that are too old are only hidden, since the clock may be wrong for a while. Their number is bounded.
        long oldest = moments.now().epochMillis() - kept.toMillis();
        List<Entry> found = new ArrayList<>();
        for (Section section : sections) {
            List<Entry> entries;
            synchronized (section) {
                entries = List.copyOf(section.entries);
            }
            entries.stream()
                    .filter(entry -> entry.atMillis() >= oldest && query.matches(entry))
                    .limit(query.limit() + 1L)
                    .forEach(found::add);
        }
        found.sort(Entry.NEWEST_FIRST);
        boolean more = found.size() > query.limit();
        return new SearchResult(more ? found.subList(0, query.limit()) : found, more);
    }

    private List<Entry> newest() {
        List<Entry> newest = new ArrayList<>();
        for (Section section : sections) {
            synchronized (section) {
                section.entries.stream().limit(EventBus.MAX_KEPT).forEach(newest::add);
            }
        }
        return newest;
    }

    /** Has the writer write what waits; idempotent. */
    @Override
    public void close() {
        writer.execute(() -> {
            for (Section section : sections) {
                if (section.file != null) {
                    section.file.close();
                }
            }
        });
    }
}
