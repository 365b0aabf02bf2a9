package dev.freno.server.stores;

import dev.freno.server.stores.probe.HttpCheckCounters;
import java.util.ArrayList;
import java.util.List;

/** Records each counted HTTP check result as text. */
final class RecordingObserver implements HttpCheckCounters {
    final List<String> recorded = new ArrayList<>();

    @Override
    public void countAnswered(int status) {
        recorded.add("" + status);
    }

    @Override
    public void countFailed() {
        recorded.add("failed");
    }

    @Override
    public void countSkipped(int hosts) {
        recorded.add("skipped " + hosts);
    }
}
