package dev.freno.bench.simulation;

import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** For how long a job was refused although all was well, by what had gone wrong before. Confined to one thread. */
final class NeedlessRefusals {
    private static final double NANOS = 1e9;

    private final Map<String, Spell> spells = new TreeMap<>();

    /**
     * NeedlessRefusals after one kind of trouble.
     *
     * @param count how many times in which no job could write
     */
    private record Spell(long count, long totalNanos, long longestNanos) {
        Spell and(Spell other) {
            return new Spell(
                    count + other.count, totalNanos + other.totalNanos, Math.max(longestNanos, other.longestNanos));
        }
    }

    void add(String trouble, long nanos) {
        spells.merge(trouble, new Spell(1, nanos, nanos), Spell::and);
    }

    void add(NeedlessRefusals others) {
        others.spells.forEach((trouble, spell) -> spells.merge(trouble, spell, Spell::and));
    }

    /** One line for each kind of trouble. */
    @Override
    public String toString() {
        return spells.entrySet().stream()
                .map(each -> String.format(
                        Locale.ROOT,
                        "%-28s %,8d times, %6.3f s on average, %6.3f s at most",
                        each.getKey(),
                        each.getValue().count(),
                        each.getValue().totalNanos() / NANOS / each.getValue().count(),
                        each.getValue().longestNanos() / NANOS))
                .collect(Collectors.joining(System.lineSeparator()));
    }
}
