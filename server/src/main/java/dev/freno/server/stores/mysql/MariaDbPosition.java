package dev.freno.server.stores.mysql;

import dev.freno.core.position.Position;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BinaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * How far a MariaDB server has come. MariaDB counts transactions for each replication domain. A replica that is written
 * to counts on from what it has, so that a higher number proves nothing by itself: it has to be one of the same server.
 *
 * @param last the last transaction of each domain, without its number, for example {@code 0-1}
 * @param numbers the highest number that is there for each domain and server
 * @param isByFile whether the server replicates by file and position: it may then lack what was there before it began
 * @param unsent domains that the server never gets
 * @param writer the number of a primary that also replicates: the last transaction in its log may be one of the replica
 *     that is compared with it, and proves nothing of what it wrote itself. Empty for all other servers
 * @param isFiltered whether a replica leaves out tables: then it does not log all that it was sent
 * @param binlog the binary log of such a replica if it has {@code log_slave_updates}, which is all that its own
 *     replicas receive; null for all other servers
 */
public record MariaDbPosition(
        Map<String, String> last,
        Map<String, Long> numbers,
        boolean isByFile,
        Domains unsent,
        String writer,
        boolean isFiltered,
        @Nullable MariaDbPosition binlog)
        implements Position {
    /**
     * Reads transactions such as {@code 0-1-100}: domain, server, number.
     *
     * @param text the last one of each domain, with commas between them, and behind a semicolon those of each domain
     *     and server in the binary log, which may be none
     * @throws IllegalArgumentException if one is none
     */
    public static MariaDbPosition of(String text, boolean isByFile) {
        return of(text, isByFile, Math::max);
    }

    /**
     * Reads the same of a server that leaves out domains of some of its sources. It notes what it leaves out as if it
     * were applied, although another source may still have to send that. So the log counts, if it has anything of the
     * same server.
     */
    static MariaDbPosition ofLog(String text, boolean isByFile) {
        return of(text, isByFile, (noted, logged) -> logged);
    }

    private static MariaDbPosition of(String text, boolean isByFile, BinaryOperator<Long> merge) {
        Map<String, String> last = new HashMap<>();
        Map<String, Long> numbers = new HashMap<>();
        for (String gtid : text.replace(';', ',').split(",", -1)) {
            if (!gtid.isBlank()) {
                String[] parts = gtid.strip().split("-", 3);
                if (parts.length < 3) {
                    throw new IllegalArgumentException("'" + gtid + "' is no GTID");
                }
                String server = parts[0] + "-" + parts[1];
                last.putIfAbsent(parts[0], server);
                numbers.merge(server, Long.parseLong(parts[2]), merge);
            }
        }
        return new MariaDbPosition(Map.copyOf(last), Map.copyOf(numbers), isByFile, Domains.NONE, "", false, null);
    }

    /** The same position of a server that never gets these domains. */
    MariaDbPosition lacking(Domains domains) {
        return new MariaDbPosition(last, numbers, isByFile, domains, writer, isFiltered, binlog);
    }

    /** The same position of a replica that leaves out tables, or does not. */
    MariaDbPosition filtered(boolean leavesOutTables) {
        return new MariaDbPosition(last, numbers, isByFile, unsent, writer, leavesOutTables, binlog);
    }

    /**
     * Returns the same position of a relay that filters tables.
     *
     * @param binlogState its {@code gtid_binlog_state}, in which the last transaction of each domain comes last
     */
    public MariaDbPosition relaying(String binlogState) {
        String lastFirst = String.join(",", List.of(binlogState.split(",", -1)).reversed());
        return new MariaDbPosition(last, numbers, isByFile, unsent, writer, isFiltered, of(lastFirst, isByFile));
    }

    @Override
    public boolean omitsTransactions() {
        return binlog != null;
    }

    @Override
    public Position withOmittedBy(Position relay) {
        if (!(relay instanceof MariaDbPosition relayed) || relayed.binlog == null || !covers(relayed.binlog)) {
            return this;
        }
        Map<String, String> allLast = new HashMap<>(last);
        relayed.last.forEach(allLast::putIfAbsent);
        Map<String, Long> allNumbers = new HashMap<>(numbers);
        relayed.numbers.forEach((counted, number) -> allNumbers.merge(counted, number, Math::max));
        return new MariaDbPosition(
                Map.copyOf(allLast), Map.copyOf(allNumbers), isByFile, unsent, writer, isFiltered, binlog);
    }

    /** The same position of a primary that also replicates. */
    MariaDbPosition by(String server) {
        return new MariaDbPosition(last, numbers, isByFile, unsent, server, isFiltered, binlog);
    }

    /** Whoever has the last transaction of a domain has all that came before it there. */
    @Override
    public boolean covers(Position other) {
        if (!(other instanceof MariaDbPosition position)) {
            return false;
        }
        return domainsBehind(position).isEmpty();
    }

    /** The domains in which something is missing that the other position has. */
    Set<String> domainsBehind(MariaDbPosition other) {
        Set<String> behind = new TreeSet<>();
        other.last.forEach((domain, server) -> {
            String writer = domain + "-" + other.writer;
            boolean lacksLast = numbers.getOrDefault(server, -1L) < other.numbers.getOrDefault(server, Long.MAX_VALUE);
            // A server that does not log what it replicates may not know this number.
            boolean lacksWritten = (!isFiltered || writer.equals(last.get(domain)))
                    && numbers.getOrDefault(writer, Long.MAX_VALUE) < other.numbers.getOrDefault(writer, -1L);
            if ((lacksLast || lacksWritten) && !unsent.contains(domain)) {
                behind.add(domain);
            }
        });
        return behind;
    }

    @Override
    public boolean needs(Position from, Position to) {
        return from instanceof MariaDbPosition before ? !before.lacking(unsent).covers(to) : !from.equals(to);
    }

    @Override
    public @Nullable String gap(Position other) {
        if (!(other instanceof MariaDbPosition position)) {
            return null;
        }
        Set<String> behind = domainsBehind(position);
        boolean hasOthers = position.last.keySet().stream()
                .anyMatch(domain -> !behind.contains(domain) && !unsent.contains(domain));
        return behind.isEmpty() || !hasOthers
                ? null
                : "in replication domain" + (behind.size() == 1 ? " " : "s ") + String.join(" and ", behind) + " only";
    }

    @Override
    public MariaDbPosition writtenBy(String server) {
        Map<String, String> itsLast = new HashMap<>();
        Map<String, Long> itsNumbers = new HashMap<>();
        numbers.forEach((counted, number) -> {
            if (counted.endsWith("-" + server)) {
                itsLast.put(counted.substring(0, counted.indexOf('-')), counted);
                itsNumbers.put(counted, number);
            }
        });
        return new MariaDbPosition(
                Map.copyOf(itsLast), Map.copyOf(itsNumbers), isByFile, unsent, writer, isFiltered, null);
    }

    @Override
    public boolean hasAnyOf(String server) {
        return !writtenBy(server).last.isEmpty();
    }

    /**
     * Only by the last ones of each domain. Of earlier ones, and of a deleted domain, a server may know nothing itself.
     */
    @Override
    public boolean isAheadOf(Position other, String server) {
        return other instanceof MariaDbPosition position
                && last.values().stream()
                        .anyMatch(counted -> counted.endsWith("-" + server)
                                && position.numbers.getOrDefault(counted, Long.MAX_VALUE)
                                        < numbers.getOrDefault(counted, -1L));
    }

    /** People give the same numbers to servers that have nothing to do with each other. */
    @Override
    public boolean continues(Position other, Set<String> origins) {
        return other instanceof MariaDbPosition position && !position.last.isEmpty() && covers(position);
    }

    @Override
    public boolean isComparableWith(Position primary) {
        return primary instanceof MariaDbPosition position
                && (!isByFile
                        || position.last.keySet().stream()
                                .allMatch(domain -> last.containsKey(domain) || unsent.contains(domain)));
    }

    /**
     * Domains are numbers that people choose, and that are the same everywhere where nobody did. A primary that has
     * what the other one wrote in its own domain is no such case.
     */
    @Override
    public boolean isNumberedLike(Position other) {
        if (!(other instanceof MariaDbPosition position)) {
            return false;
        }
        Set<String> common = new TreeSet<>(domainsBehind(position));
        common.retainAll(position.domainsBehind(this));
        common.retainAll(last.keySet());
        return !common.isEmpty();
    }
}
