package dev.freno.cli;

import dev.freno.core.reading.HostReading;
import dev.freno.core.reading.Reading;
import dev.freno.core.reading.Reading.Failure;
import dev.freno.server.PrivateNode;
import dev.freno.server.config.StoreConfig;
import dev.freno.server.http.check.Advice;
import dev.freno.server.stores.report.StoreReport;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Whether a node could ask the servers of its stores: a node in this process tries it for some seconds. */
final class ConnectCheck {
    private static final Duration LONGEST = Duration.ofSeconds(10);
    private static final Duration LOOK = Duration.ofMillis(100);

    private ConnectCheck() {}

    /** Prints each server that gives no value, with the reason and what to do. Returns whether all give some. */
    static boolean run(List<StoreConfig> stores, PrintWriter out) throws InterruptedException {
        try (PrivateNode node = PrivateNode.start(stores, event -> {})) {
            long endNanos = System.nanoTime() + LONGEST.toNanos();
            while (System.nanoTime() < endNanos
                    && !stores.stream()
                            .allMatch(store -> isKnown(node.report(store.spec().key())))) {
                Thread.sleep(LOOK.toMillis());
            }
            boolean isFine = true;
            for (StoreConfig store : stores) {
                isFine &= print(node.report(store.spec().key()), out);
            }
            return isFine;
        }
    }

    /** Whether each server has a value: one that has none yet may only be slow. */
    private static boolean isKnown(StoreReport store) {
        return store.inventory().hosts() > 0
                && store.hosts().stream()
                        .flatMap(List::stream)
                        .allMatch(host -> host.reading() instanceof Reading.Value);
    }

    private static boolean print(StoreReport store, PrintWriter out) {
        String name = store.state().spec().key().toString();
        Map<String, String> failures = new TreeMap<>();
        for (HostReading host : store.hosts().stream().flatMap(List::stream).toList()) {
            if (host.reading() instanceof Failure failure) {
                Advice advice = failure.cause() == null ? Advice.of(failure.kind()) : Advice.of(failure.cause());
                failures.putIfAbsent(
                        host.host().toString(),
                        failure.kind().text() + " (" + failure.detail() + "). " + advice.plainRemedy());
            }
        }
        int hosts = store.inventory().hosts();
        if (hosts == 0) {
            out.println("error: " + name + " has no servers"
                    + (store.inventory().isFailing() ? ": " + store.inventory().failure() : ""));
        }
        failures.forEach((host, why) -> out.println("error: " + name + ": " + host + ": " + why));
        if (hosts > 0 && failures.isEmpty()) {
            out.println(name + ": " + hosts + (hosts == 1 ? " server answers" : " servers answer"));
        }
        if (store.unwatched() != null) {
            out.println("warning: " + name + ": " + store.unwatched());
        }
        return hosts > 0 && failures.isEmpty();
    }
}
