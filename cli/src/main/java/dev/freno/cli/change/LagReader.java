package dev.freno.cli.change;

import dev.freno.client.Answer;
import dev.freno.client.CheckService;
import dev.freno.client.Freno;
import dev.freno.server.net.JsonFields;
import java.util.concurrent.atomic.AtomicLong;

/** Reads from the job's own node how far the replicas can be behind at this moment. */
record LagReader(CheckService node, String app, String store) {
    /** A read check with this threshold, in seconds, only reads the lag. */
    private static final double ANY_LAG = 86_400;

    /**
     * @param maxLag the measured lag plus the age of that measurement, in seconds. Without the age, chunks would seem
     *     to be applied between two probes, and would grow while they queue on a replica
     */
    record Reading(Answer check, double maxLag) {}

    Reading read() {
        AtomicLong ageMillis = new AtomicLong();
        // Each reading needs a new client, because a client repeats an answer for a quarter of a second.
        Freno client = Freno.in(target -> node.get(target).thenApply(reply -> {
            JsonFields body = JsonFields.parseOrNull(reply.body());
            ageMillis.set(body == null ? 0 : body.getLong("AgeMillis", 0));
            return reply;
        }));
        Answer check = client.checkRead(app, store, ANY_LAG);
        return new Reading(check, check.value().orElse(0) + ageMillis.get() / 1e3);
    }
}
