package dev.freno.demo;

import dev.freno.bench.workers.RunResult.LagSample;
import java.util.List;

/** The lag of the replica during one demo run, as a time series. All values are in seconds. Immutable. */
record LagSeries(List<LagSample> points) {
    LagSeries {
        points = List.copyOf(points);
    }

    /** Returns the time of the latest lag measurement, in seconds since the start of the run. */
    double lastMeasurementTime() {
        return points.isEmpty() ? 0 : points.getLast().at();
    }

    /**
     * Divides a time span into equal buckets, and returns the highest lag in each bucket. A bucket without a
     * measurement repeats the previous bucket; buckets after the last measurement are 0.
     */
    double[] maxLagPerBucket(int parts, double span) {
        double[] highest = new double[parts];
        boolean[] isMeasured = new boolean[parts];
        for (LagSample point : points) {
            int index = (int) (point.at() / span * parts);
            if (index < parts) {
                highest[index] = Math.max(highest[index], point.lag());
                isMeasured[index] = true;
            }
        }
        for (int i = 1; i < parts && i * span / parts <= lastMeasurementTime(); i++) {
            highest[i] = isMeasured[i] ? highest[i] : highest[i - 1];
        }
        return highest;
    }
}
