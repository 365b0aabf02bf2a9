package dev.freno.client.change;

import dev.freno.client.change.sql.SqlFailure;
import java.time.Duration;

/**
 * What came of a step of a {@link ChangeJob}.
 *
 * <p>Immutable.
 */
public sealed interface Step {
    /**
     * The job can begin, or go on.
     *
     * @param place the key up to which earlier runs have done all, as people read it; empty if there is none
     * @param since when the last one was at work; empty if there is nothing to continue
     * @param seen how many rows earlier runs have seen
     * @param changed how many they have changed
     * @param isListed whether the job needs the keys of all rows that match: then the next step notes them
     * @param isDone whether there is nothing left to do, because another run has done it
     */
    record Ready(String place, String since, long seen, long changed, boolean isListed, boolean isDone)
            implements Step {}

    /**
     * The keys of all rows that match are noted.
     *
     * @param rows how many there are
     * @param reason why they had to be, as people read it; empty if that is just the quickest way
     */
    record Noted(long rows, String reason) implements Step {}

    /**
     * A chunk is done.
     *
     * @param chunks how many are, those of earlier runs included
     * @param seen how many rows were in them
     * @param about how many rows there are in all, at least about; 0 if that is not known
     * @param changed how many rows the first statement has changed
     * @param place the key up to which all is done, as people read it
     * @param time how long this chunk took
     * @param isLast whether all is done
     */
    record Done(long chunks, long seen, long about, long changed, String place, Duration time, boolean isLast)
            implements Step {}

    /** Nothing has changed since the step before. */
    record Failed(SqlFailure failure) implements Step {}
}
