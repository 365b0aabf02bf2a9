package dev.freno.server.features.journal;

import static dev.freno.server.config.AccessLevel.OBSERVE;

import dev.freno.core.rules.RuleCommand;
import dev.freno.core.time.Moments;
import dev.freno.server.config.NodeConfig;
import dev.freno.server.counters.MetricWriter;
import dev.freno.server.events.Entry;
import dev.freno.server.events.Event;
import dev.freno.server.events.Event.Sender;
import dev.freno.server.features.Feature;
import dev.freno.server.features.Node;
import dev.freno.server.http.routes.RouteTable;
import dev.freno.server.http.wire.NodeParts;
import dev.freno.server.net.Worker;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The feature that passes each event to the event journal and to the audit log. Each has its own writer thread, so that
 * a command that waits for its audit line is not delayed by slow writes of the journal.
 */
final class JournalFeature implements Feature {
    private static final Logger LOG = LoggerFactory.getLogger(JournalFeature.class);

    /** Minimum retention for events, so that the web page shows recent events even if the history is disabled. */
    private static final Duration MIN_RETENTION = Duration.ofHours(1);

    /** Time limit for the final writes at shutdown, so that a hung disk cannot keep the node from exiting. */
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

    private final NodeParts node;
    private final Worker journalWriter;
    private final Worker auditWriter;
    private final Journal journal;
    private final AuditLog audit;

    JournalFeature(Node node) {
        this.node = node.parts();
        NodeConfig config = node.parts().config();
        Moments moments = node.parts().moments();
        this.journalWriter = new Worker("freno-journal", moments);
        this.auditWriter = new Worker("freno-audit", moments);
        Path state = config.stateDirectory();
        this.journal = new Journal(
                journalWriter,
                node.name(),
                config.keptPast().isZero() || state == null ? null : state.resolve("events"),
                Collections.max(List.of(config.keptPast(), MIN_RETENTION)),
                moments,
                node.events()::remember);
        this.audit = new AuditLog(
                auditWriter,
                config.settings(AuditSettings.class),
                node.parts().hostName() + ":" + config.listenPort(),
                moments);
    }

    @Override
    public void onEvent(Event event, Entry entry) {
        audit.write(event, node.moments().now());
        journal.add(event, entry);
    }

    @Override
    public void onCommand(RuleCommand command, Sender sender) throws IOException {
        audit.recordBeforeExecution(command, sender);
    }

    @Override
    public boolean wantsAllCommands() {
        return audit.isRequired();
    }

    @Override
    public void addRoutes(RouteTable routes) {
        routes.waiting("/events", OBSERVE, new EventRoutes(node, routes, journal)::events);
    }

    @Override
    public void addMetrics(MetricWriter metrics) {
        metrics.add("freno_audit_missing_lines_total", audit.droppedLines());
    }

    @Override
    public void close() {
        journal.close();
        audit.close();
        boolean isWritten = journalWriter.close(CLOSE_TIMEOUT);
        isWritten &= auditWriter.close(CLOSE_TIMEOUT);
        if (!isWritten) {
            LOG.warn("the last of what happened could not be written");
        }
    }
}
