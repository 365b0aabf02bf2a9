package dev.freno.change.run;

import dev.freno.change.plan.ChangePlan;
import dev.freno.change.table.ChunkRows;
import dev.freno.change.table.RowKey;
import dev.freno.change.table.TableKey;
import java.math.BigInteger;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The range of keys in which one run of a job has changed rows, so that a user who has stopped a wrong job has to restore
 * only that range. A chunk is included before its commit, because a commit that seems to fail may have succeeded.
 *
 * <p>Not thread-safe.
 */
public final class TouchedKeys {
    private String columns = "";
    private boolean isUnknown;

    /** The bounds of an integer key, both inclusive. The lower bound is null for the start of the table. */
    private @Nullable BigInteger lowest;

    private @Nullable BigInteger highest;

    /** The bounds of any other key as literals, because only the server can compare them. The lower bound is exclusive. */
    private @Nullable String after;

    private @Nullable String upTo;

    /**
     * Includes a chunk that has changed rows.
     *
     * @param step the keys that the job passes with this chunk; null if the job does not follow the order of its key
     */
    void include(ChangePlan plan, ChunkRows rows, ChunkRows.@Nullable Range step) {
        TableKey key = plan.key();
        String names = String.join(", ", key.columnNames()).replace("`", "");
        String described = key.columnNames().size() == 1 ? names : "(" + names + ")";
        boolean isFirst = columns.isEmpty();
        isUnknown |= !key.isUnique() || (!isFirst && !columns.equals(described));
        columns = described;
        if (key.isSingleIntegerColumn() && rows instanceof ChunkRows.Range range) {
            RowKey before = range.after();
            widen(before == null ? null : toNumber(before).add(BigInteger.ONE), toNumber(range.upTo()));
        } else if (key.isSingleIntegerColumn() && rows instanceof ChunkRows.ByKeys listed) {
            List<RowKey> keys = listed.keys();
            keys.stream().map(TouchedKeys::toNumber).forEach(number -> widen(number, number));
        } else if (step != null) {
            RowKey before = step.after();
            after = isFirst && before != null ? key.format(before, plan.literals()) : after;
            upTo = key.format(step.upTo(), plan.literals());
        } else {
            isUnknown = true;
        }
    }

    /** If a resumed job returns to the lower keys, the ends of its first and its last chunk no longer enclose its changes. */
    void recordReturnToFirstRow() {
        isUnknown |= upTo != null;
    }

    private void widen(@Nullable BigInteger from, BigInteger to) {
        lowest = highest == null ? from : lowest == null || from == null ? null : lowest.min(from);
        highest = highest == null ? to : highest.max(to);
    }

    private static BigInteger toNumber(RowKey integerKey) {
        return new BigInteger(integerKey.parts().get(0));
    }

    /** Returns the range, such as "id from 301 to 1127"; empty if no row was changed, or if the keys form no range. */
    public String describe() {
        if (isUnknown) {
            return "";
        }
        if (highest != null) {
            return columns + (lowest == null ? " up" : " from " + lowest) + " to " + highest;
        }
        return upTo == null ? "" : columns + (after == null ? "" : " above " + after + " and") + " up to " + upTo;
    }
}
