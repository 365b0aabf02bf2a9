package dev.freno.core.primary;

/** The sums of some session counts or chunk times. */
record Sample(int size, double sum, double squares) {
    static final Sample EMPTY = new Sample(0, 0, 0);

    /** A difference of this many standard errors is rarely chance. */
    static final double SIGNIFICANCE = 2;

    Sample plus(double value) {
        return new Sample(size + 1, sum + value, squares + value * value);
    }

    double mean() {
        return sum / size;
    }

    double variance() {
        return Math.max(0, squares / size - mean() * mean());
    }

    double standardError() {
        return Math.sqrt(variance() / Math.max(1, size - 1));
    }
}
