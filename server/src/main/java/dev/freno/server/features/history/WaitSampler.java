package dev.freno.server.features.history;

import dev.freno.core.store.StoreKey;
import dev.freno.server.counters.WaitMeter;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Collects the waits that {@link WaitMeter} reports between two samples of the history. Thread-safe. */
final class WaitSampler {
    private final Map<StoreKey, StoreTimeSeries> waitsByStore = new HashMap<>();
    private StoreTimeSeries.TimeSeriesLimit budget = HistoryRecorder.maxTimeSeriesPerFile();
    private boolean hasMeasuredAsLeader;

    synchronized void addWaits(List<WaitMeter.Wait> waits, boolean isLeader) {
        hasMeasuredAsLeader |= isLeader;
        for (WaitMeter.Wait wait : waits) {
            waitsByStore
                    .computeIfAbsent(wait.store(), _ -> new StoreTimeSeries(1, budget))
                    .waits()
                    .addWait(0, wait.app(), wait.cause(), wait.millis(), wait.value());
        }
    }

    synchronized void moveWaitsTo(Map<StoreKey, StoreTimeSeries> samples) {
        samples.forEach((store, sample) -> {
            StoreTimeSeries collected = waitsByStore.get(store);
            if (collected != null) {
                sample.waits().mergeStep(0, 1, collected.waits(), 0);
            }
            if (hasMeasuredAsLeader) {
                sample.waits().markAsMeasured(0);
            }
        });
        waitsByStore.clear();
        budget = HistoryRecorder.maxTimeSeriesPerFile();
        hasMeasuredAsLeader = false;
    }
}
