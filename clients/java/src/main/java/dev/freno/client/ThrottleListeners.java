package dev.freno.client;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/** Forwards each event to all throttle listeners. An exception from a listener is logged and otherwise ignored. */
record ThrottleListeners(List<ThrottleListener> all) implements ThrottleListener {
    private static final Logger LOG = System.getLogger(Freno.class.getPackageName());

    @Override
    public void refused(Answer answer) {
        notifyEach(listener -> listener.refused(answer));
    }

    @Override
    public void waited(Duration time, Answer why) {
        notifyEach(listener -> listener.waited(time, why));
    }

    @Override
    public void failed(Answer answer) {
        notifyEach(listener -> listener.failed(answer));
    }

    @Override
    public void recovered(Duration outage) {
        notifyEach(listener -> listener.recovered(outage));
    }

    private void notifyEach(Consumer<ThrottleListener> event) {
        for (ThrottleListener listener : all) {
            try {
                event.accept(listener);
            } catch (RuntimeException e) {
                LOG.log(Level.WARNING, "a listener failed: " + listener, e);
            }
        }
    }
}
