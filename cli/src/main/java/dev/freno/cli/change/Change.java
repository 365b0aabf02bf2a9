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
 * The arguments of {@code freno change}, or one job that follows from them.
 *
 * <p>Immutable.
 *
 * @param task the options or the statements
 * @param name of the job's checkpoint; empty for a name that is made from the task
 * @param guard decides when the job may write
 * @param pace how long chunks, waits for locks, and the whole run may take
 * @param mostRows how many rows each statement may match; null for any number
 */
public record Change(
        Task task,
        String name,
        Guard guard,
        Pace pace,
        @Nullable Long mostRows) {
    private static final int NAME_DIGITS = 12;
    private static final int LONGEST_PREFIX = 100;

    /** The table that a statement begins with. It is part of the job's name, so this pattern must not change. */
    private static final Pattern TABLE = Pattern.compile(
            "(?is)\\s*(?:DELETE(?:\\s+(?:LOW_PRIORITY|QUICK|IGNORE))*+\\s+FROM"
                    + "|UPDATE(?:\\s+(?:LOW_PRIORITY|IGNORE)(?=\\s))*+)(?:\\s+ONLY(?=[\\s(]))?+\\s+((?:`[^`]*`|\"[^\"]*\"|[^\\s(`\"])+).*");

    /** Creates a change without the row limit of {@code --at-most}. */
    public Change(Task task, String name, Guard guard, Pace pace) {
        this(task, name, guard, pace, null);
    }

    /** Returns a copy of these settings for one job of the command, such as one statement of a script. */
    Change with(Task job) {
        return new Change(job, name, guard, pace, mostRows);
    }

    /**
     * Returns the job's table as the user wrote it; empty if the table cannot be read from the start of the statement.
     */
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

    /** The verb for the changed rows in messages. */
    String verb() {
        return switch (task) {
            case Task.Delete delete -> delete.archive() == null ? "deleted" : "moved";
            case Task.Update _, Task.Statements _ -> "changed";
        };
    }

    /**
     * The name of the checkpoint for options, or for statements with {@code {chunk}}. It must not change between
     * releases, since a stopped job is found by it.
     *
     * @param schema where PostgreSQL looks for the table first; empty for other databases
     */
    String name(String schema) {
        return name.isEmpty()
                ? "freno change " + digest(schema + "\n" + table() + "\n" + String.join("\n", task.text()))
                : name;
    }

    /**
     * The name of the checkpoint for one job of a script.
     *
     * @param identity as in {@link dev.freno.client.change.script.Script.Job}
     */
    String name(String schema, String identity) {
        if (identity.isEmpty()) {
            return name(schema);
        }
        String prefix = name.isEmpty() ? "freno change" : name.substring(0, Math.min(name.length(), LONGEST_PREFIX));
        return prefix + " " + digest(schema + "\n" + name + "\n" + identity);
    }

    private static String digest(String text) {
        try {
            byte[] digest = MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8));
            return HexFormat.of().formatHex(digest).substring(0, NAME_DIGITS);
        } catch (NoSuchAlgorithmException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    /**
     * Decides when the job may write.
     *
     * @param service the URL of a freno service; null for a node in this process, which watches the replicas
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
     * The time limits of a run.
     *
     * @param chunk how long a chunk should take
     * @param lock how long a statement waits for a lock
     * @param limit how long the job may run; null for as long as it takes
     * @param isGentle whether it rests after each chunk for as long as a chunk takes
     * @param isChildrenFirst whether a delete removes the child rows in chunks of their own
     */
    public record Pace(
            Duration chunk, Duration lock, @Nullable Duration limit, boolean isGentle, boolean isChildrenFirst) {
        private static final int LONGEST_CHUNKS = 4;
        private static final Duration LEAST = Duration.ofSeconds(1);

        /** How long a statement of a chunk may take, without its waits for locks. */
        Duration statement() {
            Duration several = chunk.multipliedBy(LONGEST_CHUNKS);
            return several.compareTo(LEAST) < 0 ? LEAST : several;
        }
    }
}
