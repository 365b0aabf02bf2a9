package dev.freno.server.counters;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import dev.freno.core.rules.AppName;
import dev.freno.core.time.Moment;
import dev.freno.core.time.TimeSource;
import dev.freno.server.responses.LastAppCheck;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Records which apps have recently sent checks, and from which addresses. Keeps at most {@link #MAX_ENTRIES} entries,
 * each for {@link #RETENTION} after its last check. A flood of new names does not evict regular clients. When the cache is
 * full, only {@link #MAX_ADMISSIONS} new entries per second are considered, so a flood costs one look-up per check;
 * other clients are added at a later check.
 *
 * <p>Thread-safe. A check from a known client costs one look-up, and one write per second.
 */
public final class RecentApps {
    /** The maximum number of pairs of app and client address that are remembered. */
    public static final int MAX_ENTRIES = 10_000;

    /** The number of new clients per second that may compete for a cache entry once {@link #MAX_ENTRIES} is reached. */
    public static final int MAX_ADMISSIONS = 100;

    /** How long an app and its address are remembered after their last check. */
    public static final Duration RETENTION = Duration.ofHours(24);

    /** The maximum length of a stored client address. Longer addresses are truncated. */
    public static final int MAX_REMOTE_LENGTH = 64;

    private final TimeSource moments;
    /** The time of the last check from each app and address, in seconds since the epoch. */
    private final Cache<AppAndAddress, Long> lastChecks;

    /** The number of new clients admitted to the full cache during {@link #admissionSecond}. */
    private final AtomicInteger admissions = new AtomicInteger();

    private volatile long admissionSecond;
    private volatile @Nullable LastChecksByApp byName;

    private record AppAndAddress(String app, String address) {}

    private record LastChecksByApp(long madeSeconds, Map<String, Long> lastCheckSecondsByApp) {}

    public RecentApps(TimeSource moments) {
        this.moments = moments;
        this.lastChecks = Caffeine.newBuilder()
                .maximumSize(MAX_ENTRIES)
                .expireAfterAccess(RETENTION)
                .ticker(() -> moments.now().nanos())
                .executor(Runnable::run)
                .build();
    }

    /**
     * Records a check from an app. One call per second is enough for each app and address.
     *
     * @param remote the client's address, possibly as reported by a proxy
     * @param now the current time
     */
    public void recordCheck(String app, String remote, Moment now) {
        Long seconds = now.epochMillis() / 1000;
        AppAndAddress client = new AppAndAddress(app, sanitizeAddress(remote));
        Long cached = lastChecks.getIfPresent(client);
        if (cached == null ? tryAdmitNewClient(seconds) : !cached.equals(seconds)) {
            lastChecks.put(client, seconds);
        }
    }

    private boolean tryAdmitNewClient(long seconds) {
        if (lastChecks.estimatedSize() < MAX_ENTRIES) {
            return true;
        }
        if (admissionSecond != seconds) {
            admissionSecond = seconds;
            admissions.set(0);
        }
        return admissions.get() < MAX_ADMISSIONS && admissions.incrementAndGet() <= MAX_ADMISSIONS;
    }

    /** Returns a client address as it is stored: truncated, and reduced to printable ASCII. */
    public static String sanitizeAddress(String remote) {
        String cut = remote.substring(0, Math.min(remote.length(), MAX_REMOTE_LENGTH));
        for (int i = 0; i < cut.length(); i++) {
            if (cut.charAt(i) < ' ' || cut.charAt(i) > '~') {
                return cut.replaceAll("[^ -~]", "?");
            }
        }
        return cut;
    }

    /**
     * Returns the last check of each recent client, keyed by {@code app/remote}.
     *
     * @param lastMinutes include only clients with a check within this many minutes; 0 for all
     */
    public SortedMap<String, LastAppCheck> lastChecksByClient(long lastMinutes) {
        Moment now = moments.now();
        SortedMap<String, LastAppCheck> report = new TreeMap<>();
        lastChecks.cleanUp();
        lastChecks.asMap().forEach((client, seconds) -> {
            long minutes = Math.max(0, now.epochMillis() / 1000 - seconds) / 60;
            if (lastMinutes <= 0 || minutes <= lastMinutes) {
                report.put(client.app() + "/" + client.address(), new LastAppCheck(seconds, minutes));
            }
        });
        return report;
    }

    /**
     * Returns the time of each app's last check in epoch seconds, by {@linkplain AppName#normalize normalized} app name. A
     * check of {@code batch:archive} also counts for {@code batch}. The map is rebuilt at most once a second.
     *
     * @return null if the cache is full, so that an app may be missing
     */
    public @Nullable Map<String, Long> lastCheckSecondsByApp() {
        long now = moments.now().epochMillis() / 1000;
        LastChecksByApp cached = byName;
        if (cached == null || cached.madeSeconds() != now) {
            Map<String, Long> last = new HashMap<>();
            lastChecks
                    .asMap()
                    .forEach((client, seconds) -> AppName.selfAndAncestors(client.app())
                            .forEach(name -> last.merge(name, seconds, Math::max)));
            last.remove(AppName.ALL);
            cached = new LastChecksByApp(now, Map.copyOf(last));
            byName = cached;
        }
        return size() < MAX_ENTRIES ? cached.lastCheckSecondsByApp() : null;
    }

    public long size() {
        return lastChecks.estimatedSize();
    }
}
