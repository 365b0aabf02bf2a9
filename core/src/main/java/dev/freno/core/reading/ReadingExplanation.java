package dev.freno.core.reading;

import dev.freno.core.store.InstanceKey;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * An explanation of a high value or of a failed probe.
 *
 * @param text a clause for a message, with the server's error text if there is one; it names no account
 * @param cause the diagnosed problem; null if there is only the text
 * @param lostPrimary the primary whose failed probes explain a replica's lag; null if the lag is the replica's own. A
 *     replica of a dead primary may have every transaction, and still has a lag that grows with the clock
 */
public record ReadingExplanation(
        String text, @Nullable KnownProblem cause, @Nullable InstanceKey lostPrimary) {
    public ReadingExplanation(String text, @Nullable KnownProblem cause) {
        this(text, cause, null);
    }

    /** Creates an explanation that consists only of a text, without a known problem and its remedy. */
    public static ReadingExplanation of(String text) {
        return new ReadingExplanation(text, null);
    }

    /**
     * Joins several explanations with semicolons, and keeps the first diagnosed problem and the first lost primary.
     * Returns null if all are null.
     */
    public static @Nullable ReadingExplanation join(@Nullable ReadingExplanation... notes) {
        List<ReadingExplanation> some =
                Arrays.stream(notes).filter(Objects::nonNull).toList();
        return some.isEmpty()
                ? null
                : new ReadingExplanation(
                        some.stream().map(ReadingExplanation::text).collect(Collectors.joining("; ")),
                        some.stream()
                                .map(ReadingExplanation::cause)
                                .filter(Objects::nonNull)
                                .findFirst()
                                .orElse(null),
                        some.stream()
                                .map(ReadingExplanation::lostPrimary)
                                .filter(Objects::nonNull)
                                .findFirst()
                                .orElse(null));
    }

    /** Returns a copy of this note with a prefix and a suffix around its text. */
    public ReadingExplanation withPrefixAndSuffix(String before, String after) {
        return new ReadingExplanation(before + text + after, cause, lostPrimary);
    }

    public ReadingExplanation withLostPrimary(InstanceKey primary) {
        return new ReadingExplanation(text, cause, primary);
    }

    @Override
    public String toString() {
        return text;
    }
}
