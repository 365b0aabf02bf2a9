package dev.freno.server.group.mysql;

import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs why the leader's lease ran out although its renewals succeed. {@link BackendErrors} logs the renewals that fail. A
 * shortage is logged once, and again only after a minute of punctual renewals. Not thread-safe.
 */
final class LateRenewalLog {
    private static final Logger LOG = LoggerFactory.getLogger(LateRenewalLog.class);
    private static final int PUNCTUAL_RENEWALS_TO_RECOVER = 60;

    private int punctualRenewals = PUNCTUAL_RENEWALS_TO_RECOVER;

    /**
     * How the time between two renewals was spent.
     *
     * @param idle from the end of the previous renewal to the start of this one; normally less than a second
     * @param connect the test of the connection, and a new login if the connection was broken
     * @param write the statements of the renewal, including the commit
     */
    record RenewalTimes(Duration idle, Duration connect, Duration write) {
        String describeLikelyCause() {
            // The lease counts from the start of one write to the end of the next, so it must cover two writes.
            Duration twoWrites = write.multipliedBy(2);
            if (idle.compareTo(connect) > 0 && idle.compareTo(twoWrites) > 0) {
                return "this process did not run for " + idle.toMillis() + " ms. It was paused, or lacks CPU";
            }
            if (connect.compareTo(twoWrites) > 0) {
                return "connecting to the MySQL backend took " + connect.toMillis() + " ms";
            }
            return "a write to the MySQL backend took " + write.toMillis() + " ms, and must take less than "
                    + LeaseElection.CLAIM_DURATION.dividedBy(2).toMillis()
                    + " ms. The backend commits slowly or is too far away, or this node lacks CPU";
        }
    }

    void recordPunctualRenewal() {
        if (punctualRenewals < PUNCTUAL_RENEWALS_TO_RECOVER && ++punctualRenewals == PUNCTUAL_RENEWALS_TO_RECOVER) {
            LOG.info("over: the lease ran out between two renewals");
        }
    }

    void recordLateRenewal(RenewalTimes times) {
        if (punctualRenewals == PUNCTUAL_RENEWALS_TO_RECOVER) {
            LOG.warn(
                    "the lease ran out between two renewals, and this node did not lead meanwhile: {}",
                    times.describeLikelyCause());
        }
        punctualRenewals = 0;
    }
}
