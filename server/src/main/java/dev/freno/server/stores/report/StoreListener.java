package dev.freno.server.stores.report;

import dev.freno.core.check.Finding;
import dev.freno.core.reading.Reading;
import dev.freno.core.store.InstanceKey;
import java.util.Collection;
import java.util.List;

/** Hears what the hosts of one store tell, and what a check finds by it. Called with the store's lock held: quick, never blocks. */
public interface StoreListener {
    /** The store has exactly these hosts from now on. */
    void hostsChanged(Collection<InstanceKey> latest);

    /** A new reading of a host. */
    void accept(InstanceKey host, int metric, Reading reading);

    /** What a check of the store finds from now on. */
    void observe(List<Finding> findings);

    /** A listener that calls all of these. */
    static StoreListener all(List<StoreListener> listeners) {
        return new StoreListener() {
            @Override
            public void hostsChanged(Collection<InstanceKey> latest) {
                listeners.forEach(listener -> listener.hostsChanged(latest));
            }

            @Override
            public void accept(InstanceKey host, int metric, Reading reading) {
                listeners.forEach(listener -> listener.accept(host, metric, reading));
            }

            @Override
            public void observe(List<Finding> findings) {
                listeners.forEach(listener -> listener.observe(findings));
            }
        };
    }
}
