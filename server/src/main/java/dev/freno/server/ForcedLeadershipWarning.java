package dev.freno.server;

import dev.freno.server.config.NodeGroupSettings;
import io.vertx.core.Vertx;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs a warning every minute while {@code ForceLeadership} is set, because this emergency switch is easily forgotten.
 */
final class ForcedLeadershipWarning {
    static final Duration INTERVAL = Duration.ofMinutes(1);

    private static final Logger LOG = LoggerFactory.getLogger(ForcedLeadershipWarning.class);

    private ForcedLeadershipWarning() {}

    /** If leadership is forced, logs a warning now and then at this interval, until Vert.x is closed. */
    static void logWarning(NodeGroupSettings group, Vertx vertx, Duration interval) {
        if (group.forceLeadership()) {
            logWarning();
            vertx.setPeriodic(interval.toMillis(), timer -> logWarning());
        }
    }

    private static void logWarning() {
        LOG.warn(
                "leadership is forced: this node answers as leader from its start until its group can elect one, and another"
                        + " may lead as well; to end this, take ForceLeadership out of its configuration, or --force-leadership from its command, and restart it");
    }
}
