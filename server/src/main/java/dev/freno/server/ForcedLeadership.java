package dev.freno.server;

import dev.freno.server.config.GroupSettings;
import io.vertx.core.Vertx;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs a warning every minute while {@code ForceLeadership} is set, because this emergency switch is easily forgotten.
 */
final class ForcedLeadership {
    static final Duration INTERVAL = Duration.ofMinutes(1);

    private static final Logger LOG = LoggerFactory.getLogger(ForcedLeadership.class);

    private ForcedLeadership() {}

    /** If leadership is forced, logs a warning now and then at this interval, until Vert.x is closed. */
    static void warn(GroupSettings group, Vertx vertx, Duration interval) {
        if (group.forceLeadership()) {
            warn();
            vertx.setPeriodic(interval.toMillis(), timer -> warn());
        }
    }

    private static void warn() {
        LOG.warn(
                "leadership is forced: this node answers as leader from its start until its group can elect one, and another"
                        + " may lead as well; to end this, take ForceLeadership out of its configuration, or --force-leadership from its command, and restart it");
    }
}
