package dev.freno.spring;

import dev.freno.client.Freno;
import org.springframework.boot.health.contributor.AbstractHealthIndicator;
import org.springframework.boot.health.contributor.Health;

/** Reports the health status UP if a freno node is reachable, and DOWN otherwise. */
final class FrenoHealthIndicator extends AbstractHealthIndicator {
    private final Freno freno;

    FrenoHealthIndicator(Freno freno) {
        super("freno cannot be asked");
        this.freno = freno;
    }

    @Override
    protected void doHealthCheck(Health.Builder health) {
        health.status(freno.isReachable() ? "UP" : "DOWN").withDetail("client", freno.toString());
    }
}
