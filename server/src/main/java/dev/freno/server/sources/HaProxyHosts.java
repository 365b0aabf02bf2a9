package dev.freno.server.sources;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.Moments;
import dev.freno.server.config.SourceSettings;
import dev.freno.server.net.FetchException;
import dev.freno.server.net.HttpFetcher;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Discovers the servers of an HAProxy pool, as the union of the statistics pages of one or more HAProxy instances. If
 * one page cannot be fetched, the other pages still count, and the hosts that the failed page last listed are reported
 * as unconfirmed. Thread-safe.
 */
final class HaProxyHosts implements HostSource {
    private final SourceSettings.HaProxy settings;
    private final List<HaProxyPage> pages;
    private final Moments moments;

    /** The hosts that each statistics page listed in its last successful fetch. */
    private final Map<HaProxyPage, Set<InstanceKey>> lastListedHosts = new ConcurrentHashMap<>();

    HaProxyHosts(SourceSettings.HaProxy settings, List<HaProxyPage> pages, Moments moments) {
        this.settings = settings;
        this.pages = pages;
        this.moments = moments;
    }

    @Override
    public HostList fetch(Duration deadline) throws FetchException {
        long begin = moments.now().nanos();
        // Use only 80% of the deadline, so that a partial result is returned before the caller gives up.
        long end = begin + deadline.multipliedBy(4).dividedBy(5).toNanos();
        Set<InstanceKey> hosts = new HashSet<>();
        Map<InstanceKey, String> unsure = new HashMap<>();
        Set<InstanceKey> removed = new HashSet<>();
        long oldest = begin;
        Set<InstanceKey> hostsOfFailedPages = new HashSet<>();
        List<String> failures = new ArrayList<>();
        Set<String> warnings = new LinkedHashSet<>();
        for (int i = 0; i < pages.size(); i++) {
            // Divide the remaining time evenly, so that a stalled HAProxy leaves time for the pages after it.
            long left = end - moments.now().nanos();
            try {
                SharedAnswer.DatedValue<StatsPage> page =
                        pages.get(i).ask(Duration.ofNanos(Math.max(1, left / (pages.size() - i))));
                HostList found = page.value().hosts(settings.pool(), settings.port());
                Set<InstanceKey> all = new HashSet<>(found.hosts());
                all.addAll(found.unsure().keySet());
                lastListedHosts.put(pages.get(i), all);
                hosts.addAll(found.hosts());
                unsure.putAll(found.unsure());
                removed.addAll(found.removed());
                oldest = Math.min(oldest, page.askedNanos());
                if (found.warning() != null) {
                    warnings.add(found.warning());
                }
            } catch (FetchException failed) {
                failures.add((pages.size() == 1 ? "" : pages.get(i) + ": ") + failed.getMessage());
                hostsOfFailedPages.addAll(lastListedHosts.getOrDefault(pages.get(i), Set.of()));
            }
        }
        if (failures.size() == pages.size()) {
            throw new FetchException(String.join("; ", failures));
        }
        warnings.addAll(failures);
        hostsOfFailedPages.removeAll(removed);
        hostsOfFailedPages.forEach(host -> unsure.putIfAbsent(host, "its HAProxy page fails"));
        return new HostList(
                hosts,
                unsure,
                removed,
                Duration.ofNanos(begin - oldest),
                warnings.isEmpty() ? null : String.join("; ", warnings));
    }

    @Override
    public String describe() {
        return "HAProxy pool " + settings.pool() + " at "
                + pages.stream().map(HaProxyPage::toString).collect(Collectors.joining(", "));
    }

    /** Fetches the statistics page of one HAProxy instance, for all stores that use the instance. Thread-safe. */
    static final class HaProxyPage {
        /** The size limit of an HAProxy statistics page, which is enough for at least 20,000 servers. */
        static final int MAX_BYTES = 8 << 20;

        private final URI address;
        private final HttpFetcher fetcher;
        private final SharedAnswer<StatsPage> answer;

        HaProxyPage(URI address, HttpFetcher fetcher, Moments moments) {
            this.address = address;
            this.fetcher = fetcher;
            this.answer = new SharedAnswer<>("HAProxy at " + this, this::downloadPage, moments);
        }

        /** Returns the URL of the statistics in CSV format. HAProxy expects ";csv" at the very end, after any query. */
        static URI csv(URI address) {
            String path = address.getRawPath().isEmpty() ? "/" : address.getRawPath();
            String query = address.getRawQuery() == null ? "" : "?" + address.getRawQuery();
            return URI.create(
                    address.getScheme() + "://" + address.getRawAuthority() + path + query + ";csv;norefresh");
        }

        SharedAnswer.DatedValue<StatsPage> ask(Duration limit) throws FetchException {
            return answer.ask(limit);
        }

        private StatsPage downloadPage(Duration limit) throws FetchException {
            HttpFetcher.Page page = fetcher.fetch(csv(address), limit, MAX_BYTES);
            return switch (page.status()) {
                case 200 -> StatsPage.parse(page.body().getBytes());
                case 401 -> throw new FetchException("HTTP status 401: the address lacks the right user:password@");
                default -> throw new FetchException("HTTP status " + page.status());
            };
        }

        /** Returns the URL of the page without credentials and query string, which may contain secrets. */
        @Override
        public String toString() {
            String authority = address.getRawAuthority();
            return address.getScheme() + "://" + authority.substring(authority.lastIndexOf('@') + 1)
                    + address.getRawPath();
        }
    }
}
