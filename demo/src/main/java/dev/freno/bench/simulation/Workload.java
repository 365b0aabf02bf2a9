package dev.freno.bench.simulation;

/** How often the application writes to the primary. */
enum Workload {
    /** About 70 transactions a second. */
    BUSY(0.67),
    /** About one transaction a second, so that some pauses are longer than the threshold. */
    SPARSE(0.01),
    /** No transactions, as at night, when the only writers are jobs that wait for freno. */
    IDLE(0);

    /** The probability of a transaction in each step of the {@link World}. */
    final double writesPerStep;

    Workload(double writesPerStep) {
        this.writesPerStep = writesPerStep;
    }
}
