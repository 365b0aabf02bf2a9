package dev.freno.server.features.journal;

import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.RuleCommand;
import dev.freno.core.time.Moment;
import dev.freno.core.time.Moments;
import dev.freno.server.events.Event;
import dev.freno.server.events.Event.Outcome;
import dev.freno.server.events.Event.Sender;
import dev.freno.server.net.JsonWriter;
import dev.freno.server.net.LineBudget;
import dev.freno.server.net.Outage;
import dev.freno.server.net.Worker;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes commands, refused logins and requests, and configuration changes to the audit file, if one is configured. Each
 * line is a JSON object and is synced to disk. Lines that could not be written are counted, and the next write records
 * their number. Thread-safe.
 */
final class AuditLog implements AutoCloseable {
    /** Maximum number of audit lines queued for writing; further lines are dropped. */
    static final int MAX_WAITING = 10_000;

    /**
     * Maximum number of refused logins and requests written in one {@link #WINDOW}, so that a flood of them cannot
     * rotate older lines out of the audit file.
     */
    static final int MAX_REFUSALS = 100;

    static final Duration WINDOW = Duration.ofSeconds(10);

    /** Time limit for writing a command's audit line. A command must not be executed after its client has timed out. */
    private static final Duration PATIENCE = Duration.ofSeconds(3);

    private static final Logger LOG = LoggerFactory.getLogger(AuditLog.class);

    private final Worker writer;
    private final AuditSettings settings;
    private final String node;
    private final Moments moments;
    private final @Nullable LineFile file;
    private final BlockingQueue<Line> waiting = new ArrayBlockingQueue<>(MAX_WAITING);
    private final LineBudget refusals = new LineBudget(MAX_REFUSALS, WINDOW);
    private final Outage outage = new Outage();
    private final AtomicLong missing = new AtomicLong();

    /** Number of dropped lines that the audit file does not mention yet. */
    private final AtomicLong leftOut = new AtomicLong();

    /** A queued audit line, and a future that completes when the line is on disk. */
    private record Line(String text, CompletableFuture<Void> written) {}

    /** Creates the audit log, which writes nothing if no audit file is configured. */
    AuditLog(Worker writer, AuditSettings settings, String node, Moments moments) {
        this.writer = writer;
        this.settings = settings;
        this.node = node;
        this.moments = moments;
        this.file = settings.file() == null
                ? null
                : new LineFile(settings.file(), settings.maxBytes(), settings.keep(), true);
        // Open the file now, so that an unwritable audit file is reported before the first command.
        writer.execute(() -> write(List.of()));
        // Flush periodically. Otherwise the count of dropped lines would be written only with the next audit line.
        writer.repeatAfter(WINDOW, this::writeWaiting);
    }

    void write(Event event, Moment now) {
        String line = file == null ? null : line(event, now.epochMillis());
        if (line == null) {
            return;
        }
        if (event instanceof Event.LoginRefused || event instanceof Event.RequestRefused) {
            refusals.tick(now.nanos());
            if (!refusals.tryTake()) {
                leaveOut(1);
                return;
            }
        }
        var _ = add(line);
    }

    /** Returns whether a command must be recorded in the audit file before it is executed ({@code Audit.Required}). */
    boolean isRequired() {
        return settings.required();
    }

    /**
     * If {@code Audit.Required} is set, records a command before its execution, and waits until the line is on disk.
     *
     * @throws IOException if the line cannot be written in time
     */
    void demand(RuleCommand command, Sender sender) throws IOException {
        if (!settings.required()) {
            return;
        }
        try {
            add(command(command, sender).put("outcome", "asked").closeObject().text())
                    .orTimeout(PATIENCE.toMillis(), TimeUnit.MILLISECONDS)
                    .join();
        } catch (CompletionException e) {
            throw new IOException(
                    e.getCause() instanceof TimeoutException
                            ? "the disk gives no answer"
                            : String.valueOf(e.getCause()),
                    e);
        }
    }

    /**
     * Returns the number of audit lines dropped since startup, because of write errors or too many refused requests.
     */
    long missing() {
        return missing.get();
    }

    private void leaveOut(int lines) {
        leftOut.addAndGet(lines);
        missing.addAndGet(lines);
    }

    private CompletableFuture<Void> add(String text) {
        Line line = new Line(text, new CompletableFuture<>());
        if (waiting.offer(line)) {
            writer.execute(this::writeWaiting);
        } else {
            leaveOut(1);
            line.written.completeExceptionally(new IOException("too many lines wait for the disk"));
        }
        return line.written;
    }

    /** Writes all queued audit lines with a single sync to disk. */
    private void writeWaiting() {
        List<Line> lines = new ArrayList<>();
        waiting.drainTo(lines);
        if (!lines.isEmpty() || leftOut.get() > 0) {
            write(lines);
        }
    }

    private void write(List<Line> lines) {
        if (file == null) {
            return;
        }
        long untold = leftOut.getAndSet(0);
        StringBuilder text = new StringBuilder();
        if (untold > 0) {
            text.append(begin(moments.now().epochMillis(), "left out", null)
                            .put("lines", untold)
                            .closeObject()
                            .text())
                    .append('\n');
        }
        lines.forEach(line -> text.append(line.text).append('\n'));
        try {
            file.append(text.toString());
        } catch (IOException | RuntimeException e) {
            leftOut.addAndGet(untold);
            leaveOut(lines.size());
            if (outage.begins()) {
                LOG.error("the audit file {} cannot be written: {}", settings.file(), e.toString());
            }
            lines.forEach(line -> line.written.completeExceptionally(e));
            return;
        }
        if (outage.ends()) {
            LOG.info("the audit file {} can be written again, lines left out: {}", settings.file(), untold);
        }
        lines.forEach(line -> line.written.complete(null));
    }

    /** Formats an event as an audit line, or returns null for events that are not audited, such as host failures. */
    private @Nullable String line(Event event, long at) {
        return switch (event) {
            case Event.RuleCommanded it -> end(command(it.command(), it.sender()), it.outcome());
            case Event.LoginRefused it -> end(begin(at, "login", it.sender()), new Outcome.NotDone(it.why()));
            case Event.RequestRefused it ->
                end(begin(at, "request", it.sender()).put("request", it.request()), new Outcome.NotDone(it.why()));
            case Event.AccessChanged it -> changed(begin(at, "access", null), it.added(), it.changed(), it.removed());
            case Event.ConfigurationReloaded it ->
                changed(begin(at, "reload", null), it.added(), it.changed(), it.removed());
            case Event.ConfigurationRefused it ->
                end(begin(at, "reload", null), new Outcome.NotDone("errors: " + it.errors()));
            case Event.MembersChanged it ->
                begin(at, "members", null)
                        .put("added", it.added())
                        .put("removed", it.removed())
                        .put("members", it.members())
                        .put("outcome", "done")
                        .closeObject()
                        .text();
            case Event.StoreEvent _, Event.HostEvent _, Event.HostDiscoveryEvent _ -> null;
            case Event.RuleExpired _, Event.LeadershipChanged _, Event.MemberAnswers _ -> null;
        };
    }

    private JsonWriter begin(long atMillis, String what, @Nullable Sender sender) {
        JsonWriter line = JsonWriter.plainObject()
                .put("at", Instant.ofEpochMilli(atMillis))
                .put("node", node)
                .put("what", what);
        return sender == null
                ? line
                : line.putKnown("who", sender.who())
                        .putKnown("from", sender.client())
                        .putKnown("peer", sender.peer());
    }

    /**
     * Starts the audit line of a command. The line before the execution and the line with the outcome have the same
     * timestamp.
     */
    private JsonWriter command(RuleCommand command, Sender sender) {
        long at = command.origin().atMillis();
        JsonWriter line =
                switch (command) {
                    case RuleCommand.ThrottleApp it ->
                        ofApp(begin(at, "throttle-app", sender), it)
                                .put("ratio", it.ratio())
                                .putKnown("until", until(it.expiry()));
                    case RuleCommand.UnthrottleApp it -> ofApp(begin(at, "unthrottle-app", sender), it);
                    case RuleCommand.ExemptApp it ->
                        ofApp(begin(at, "exempt-app", sender), it).putKnown("until", until(it.expiry()));
                    case RuleCommand.UnexemptApp it -> ofApp(begin(at, "unexempt-app", sender), it);
                    case RuleCommand.SkipHost it ->
                        begin(at, "skip-host", sender).put("host", it.host()).putKnown("until", until(it.expiry()));
                    case RuleCommand.RecoverHost it ->
                        begin(at, "recover-host", sender).put("host", it.host());
                    case RuleCommand.DropExpired _ -> begin(at, "drop-expired", sender);
                };
        return line.putKnown("reason", command.origin().reason());
    }

    private static JsonWriter ofApp(JsonWriter line, RuleCommand.OfApp command) {
        return line.put("app", command.app()).putKnown("store", command.store());
    }

    private static @Nullable Object until(@Nullable Expiry expiry) {
        return expiry == null ? null : expiry.isPermanent() ? "for ever" : Instant.ofEpochMilli(expiry.epochMillis());
    }

    private static String changed(JsonWriter line, List<?> added, List<?> changed, List<?> removed) {
        return end(line.put("added", added).put("changed", changed).put("removed", removed), Outcome.DONE);
    }

    private static String end(JsonWriter line, Outcome outcome) {
        return switch (outcome) {
            case Outcome.Done _ -> line.put("outcome", "done").closeObject().text();
            case Outcome.NotDone it ->
                line.put("outcome", "refused")
                        .put("why", it.why())
                        .closeObject()
                        .text();
            case Outcome.Unknown it ->
                line.put("outcome", "unknown")
                        .put("why", it.why())
                        .closeObject()
                        .text();
        };
    }

    /** Queues a final write of the pending audit lines, and then closes the file. Idempotent. */
    @Override
    public void close() {
        writer.execute(() -> {
            writeWaiting();
            if (file != null) {
                file.close();
            }
        });
    }
}
