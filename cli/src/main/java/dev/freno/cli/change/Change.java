package dev.freno.cli.change;

import dev.freno.cli.watch.WatchOptions;
import dev.freno.client.change.plan.Task;
import dev.freno.core.store.InstanceKey;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * What a job is to do, and how.
 *
 * <p>Immutable.
 *
 * @param task what becomes of which rows
 * @param name under which the database remembers how far the job is; empty for one that follows from the task
 * @param guard who says whether it may write
 * @param pace how long chunks, waits for locks, and the whole job may take
 */
public record Change(Task task, String name, Guard guard, Pace pace) {
    private static final int NAME_DIGITS = 12;

    /** The table that a statement begins with. It only gives the job its name, which must stay the same. */
    private static final Pattern TABLE = Pattern.compile(
            "(?is)\\s*(?:DELETE(?:\\s+(?:LOW_PRIORITY|QUICK|IGNORE))*+\\s+FROM"
                    + "|UPDATE(?:\\s+(?:LOW_PRIORITY|IGNORE)(?=\\s))*+)(?:\\s+ONLY(?=[\\s(]))?+\\s+((?:`[^`]*`|\"[^\"]*\"|[^\\s(`\"])+).*");

    /** As the user writes it; empty if there is only a statement in which nobody finds it. */
    String table() {
        return switch (task) {
            case Task.Delete delete -> delete.table();
            case Task.Update update -> update.table();
            case Task.Statements own -> {
                Matcher last = TABLE.matcher(own.text().getLast());
                yield own.table() != null ? own.table() : last.matches() ? last.group(1) : "";
            }
        };
    }

    /** What becomes of the rows. */
    String verb() {
        return switch (task) {
            case Task.Delete delete -> delete.archive() == null ? "deleted" : "moved";
            case Task.Update _, Task.Statements _ -> "changed";
        };
    }

    /**
     * The name of the job, which is the same for the same work, and another one for any other.
     *
     * @param schema where PostgreSQL looks for the table first; empty for other databases
     */
    String name(String schema) {
        if (!name.isEmpty()) {
            return name;
        }
        try {
            byte[] digest = MessageDigest.getInstance("SHA-256")
                    .digest((schema + "\n" + table() + "\n" + String.join("\n", task.text()))
                            .getBytes(StandardCharsets.UTF_8));
            return "freno change " + HexFormat.of().formatHex(digest).substring(0, NAME_DIGITS);
        } catch (NoSuchAlgorithmException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    /**
     * Who says whether the job may write.
     *
     * @param service the address of a freno; null for a node in this process, to which the rest is about
     * @param store of the service
     * @param app the name with which the service is asked
     * @param maxLag how many seconds a replica may be behind
     * @param replicas those to log in to; empty to look for them
     * @param ignoresReplicas whether none is watched
     * @param ignored what must not hold the job, such as {@code slot.cdc}
     * @param maxBusy how many sessions of the primary may work at a time; null for any number
     */
    public record Guard(
            @Nullable String service,
            String store,
            String app,
            Duration maxLag,
            List<InstanceKey> replicas,
            boolean ignoresReplicas,
            List<String> ignored,
            @Nullable Double maxBusy)
            implements WatchOptions {}

    /**
     * How long things may take.
     *
     * @param chunk how long a chunk should
     * @param lock how long a statement waits for a lock
     * @param limit how long the job may run; null for as long as it takes
     * @param isGentle whether it rests after each chunk for as long as a chunk takes
     */
    public record Pace(
            Duration chunk, Duration lock, @Nullable Duration limit, boolean isGentle) {
        private static final int LONGEST_CHUNKS = 4;
        private static final Duration LEAST = Duration.ofSeconds(1);

        /** How long a statement of a chunk may take, without its waits for locks. */
        Duration statement() {
            Duration several = chunk.multipliedBy(LONGEST_CHUNKS);
            return several.compareTo(LEAST) < 0 ? LEAST : several;
        }
    }
}
