package dev.freno.core.store;

/**
 * How many failed or lagging hosts a store tolerates without refusing checks.
 *
 * @param hosts how many of the worst hosts are ignored, 0 or more
 * @param threshold only values above this threshold are ignored; with 0 or less, any value can be ignored
 * @param connectFailures whether unreachable hosts are ignored without counting against {@code hosts}
 */
public record HostIgnoreRules(int hosts, double threshold, boolean connectFailures) {
    /** The rules under which no host is ignored. */
    public static final HostIgnoreRules NONE = new HostIgnoreRules(0, 0, false);

    public HostIgnoreRules {
        if (hosts < 0) {
            throw new IllegalArgumentException("the number of ignored hosts must be 0 or more, not " + hosts);
        }
        if (!Double.isFinite(threshold)) {
            throw new IllegalArgumentException("the ignore threshold must be a finite number, not " + threshold);
        }
    }
}
