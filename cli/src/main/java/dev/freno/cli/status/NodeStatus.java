package dev.freno.cli.status;

import dev.freno.cli.request.JobFlags;
import dev.freno.cli.terminal.Words;
import dev.freno.server.config.PlainText;
import dev.freno.server.net.Fields;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A node's stores, rules and events, for {@code freno status} and {@code freno watch}. The node's first message is a
 * full snapshot, and later messages contain only changes. Not thread-safe.
 */
public final class NodeStatus {
    private static final int MAX_EVENTS = 50;

    private final NavigableMap<String, Store> stores = new TreeMap<>();
    private Fields head = new Fields();
    private List<Fields> events = List.of();

    /** Applies a snapshot or an update in the format of {@code /now}, with its texts sanitized by {@link PlainText}. */
    public void applyMessage(Fields fields) {
        Fields message = fields.plain();
        if (message.has("You")) {
            stores.clear();
            events = List.of();
        }
        head = head.with(message);
        message.fields("Gone").texts("Stores").forEach(stores::remove);
        message.all("Stores").forEach(store -> stores.merge(store.text("Name"), Store.of(store), Store::mergeUpdate));
        events = Stream.concat(message.all("Events").stream(), events.stream())
                .limit(MAX_EVENTS)
                .toList();
    }

    /** Returns the stores sorted by name, with those that refuse writes first. */
    public List<Store> stores() {
        List<Store> all = new ArrayList<>(stores.values());
        all.sort(Comparator.comparing(Store::acceptsWrites));
        return all;
    }

    boolean hasLeader() {
        return head.has("Leader");
    }

    /**
     * Returns the WRITES column: whether the store accepts writes, or for how long it has refused them. Without a
     * leader, no store accepts writes.
     */
    String describeWrites(Store store) {
        if (store.acceptsWrites()) {
            return hasLeader() ? "takes" : "no leader";
        }
        Double since = store.fields.number("Since");
        return "refuses" + (since == null ? "" : ", " + Words.span(now() - since.longValue()));
    }

    /** Returns the first line of the status, such as "1 of 3 stores refuses writes". */
    String headline() {
        long refusing =
                stores.values().stream().filter(store -> !store.acceptsWrites()).count();
        int count = stores.size();
        if (!hasLeader()) {
            return head.has("NoLeaderSince")
                    ? "No app may write just now: the group has no leader"
                    : "No app may write through " + head.text("Node") + " just now: it does not reach the leader";
        }
        if (count == 0) {
            return "There are no stores";
        }
        if (count == 1) {
            return stores.firstEntry().getValue().name() + (refusing == 1 ? " refuses writes" : " takes writes");
        }
        return refusing == 0
                ? (count == 2 ? "Both" : "All " + count) + " stores take writes"
                : refusing + " of " + count + " stores " + (refusing == 1 ? "refuses" : "refuse") + " writes";
    }

    /** Returns the node's report on whether its configuration files are applied, for {@link ReloadMessages}. */
    Fields configuration() {
        return head.fields("Configuration");
    }

    /** Formats an event as one line with its time, text, author and reason. */
    static String formatEvent(Fields event) {
        String text = event.text("Text");
        String by = event.text(event.has("By") ? "By" : "From");
        return Words.time(Words.millis(event.text("At"))) + "  "
                + Words.local(text).replaceFirst("\\.$", "")
                + Words.origin(text.contains(" " + by + " ") ? "" : by, event.text("Reason"));
    }

    /** Throttles, exemptions and skipped hosts, each in a sentence without a full stop. */
    List<String> rules() {
        return Stream.of("Rules", "Exempt", "Skipped")
                .flatMap(kind -> head.all(kind).stream())
                .map(NodeStatus::describeRule)
                .toList();
    }

    private static String describeRule(Fields rule) {
        String on = rule.has("Store") ? " on " + rule.text("Store") : "";
        Double ratio = rule.number("Ratio");
        Double until = rule.number("Until");
        String what;
        if (rule.has("Host")) {
            what = rule.text("Host") + " is skipped";
        } else if (ratio == null) {
            what = rule.text("App") + " is exempt" + on + ", it may write although the store is behind,";
        } else {
            what = rule.text("App") + " is throttled" + on + (ratio == 1 ? "" : " by " + Words.percent(ratio));
        }
        return what
                + (until == null ? ", without an end" : " until " + Words.time(until.longValue()))
                + Words.origin(rule.text("By"), rule.text("Reason"));
    }

    /** Returns the node's recent events, newest first. */
    List<Fields> events() {
        return events;
    }

    /** Returns the time of the node's latest message in epoch milliseconds, by the node's clock. */
    long now() {
        return (long) head.number("Now", 0);
    }

    /**
     * The status of one store, for display. Immutable.
     *
     * @param fields the store's fields as the node reported them
     * @param past the highest load in each 5-second step, by the step's end in epoch milliseconds; null if a value was
     *     missing
     */
    public record Store(Fields fields, NavigableMap<Long, @Nullable Double> past) {
        private static final long STEP_MILLIS = 5_000;
        private static final int STEPS = 180;
        private static final int MOST_APPS = 3;
        private static final String LEVELS = "▁▂▃▄▅▆";

        static Store of(Fields fields) {
            NavigableMap<Long, @Nullable Double> past = new TreeMap<>();
            List<@Nullable Double> loads = fields.numbers("Past");
            Double end = fields.number("PastTo");
            for (int i = 0; i < loads.size() && end != null; i++) {
                past.put(end.longValue() - (loads.size() - 1 - i) * STEP_MILLIS, loads.get(i));
            }
            return new Store(fields, past);
        }

        /**
         * Merges a newer report of the store into this one. An update carries only the new part of the load history.
         */
        Store mergeUpdate(Store newer) {
            NavigableMap<Long, @Nullable Double> all = new TreeMap<>(past);
            all.putAll(newer.past);
            while (all.size() > STEPS) {
                all.pollFirstEntry();
            }
            return new Store(newer.fields, all);
        }

        public String name() {
            return JobFlags.displayName(fields.text("Name"));
        }

        boolean acceptsWrites() {
            return fields.text("Reason").equals("OK");
        }

        /** Whether the store's metric is back within its threshold, but not yet for long enough to allow writes. */
        private boolean isRecovering() {
            return fields.text("Reason").equals("RECOVERING");
        }

        /** Returns the store's load: its metric value as a multiple of the threshold. */
        String load() {
            Double load = fields.number("Load");
            return load == null ? "" : Words.tenths(load);
        }

        /**
         * Draws the last 15 minutes of load as a sparkline of maximums. A full block is above the threshold, a cross is
         * a missing value.
         */
        String chart(int columns) {
            StringBuilder chart = new StringBuilder();
            long end = past.isEmpty() ? 0 : past.lastKey();
            long span = STEPS * STEP_MILLIS / columns;
            for (long from = end - columns * span; from < end; from += span) {
                chart.append(
                        chartSymbol(past.subMap(from, false, from + span, true).values()));
            }
            return chart.toString();
        }

        private static char chartSymbol(Collection<@Nullable Double> loads) {
            double worst = 0;
            for (Double load : loads) {
                if (load == null) {
                    return '×';
                }
                worst = Math.max(worst, load);
            }
            return loads.isEmpty() ? ' ' : worst > 1 ? '█' : LEVELS.charAt((int) (worst * (LEVELS.length() - 1)));
        }

        String value() {
            return Words.amount(fields.number("Value"), fields.text("Unit"));
        }

        String threshold() {
            Double threshold = fields.number("Threshold");
            return threshold == null ? "" : Words.threshold(threshold, fields.text("Unit"));
        }

        /**
         * Returns why the store refuses writes: the host and its failure, or else the store's message. Empty if writes
         * are allowed.
         */
        String cause() {
            if (acceptsWrites()) {
                return "";
            }
            if (isRecovering()) {
                return fields.text("Message");
            }
            String host = fields.text("Host");
            String cause = (host + " " + fields.text("Failure")).strip();
            String detail = fields.all("Hosts").stream()
                    .filter(each -> each.text("Name").equals(host))
                    .findFirst()
                    .orElse(new Fields())
                    .text("Detail");
            return cause.isEmpty() ? fields.text("Message") : cause + (detail.isEmpty() ? "" : " (" + detail + ")");
        }

        /**
         * Lists the apps that wait for this store, the most active first, and then the throttled apps. A long list is
         * shortened.
         */
        String waiting() {
            List<String> apps = Stream.concat(
                            fields.texts("Waiting").stream(),
                            fields.texts("Held").stream().map(app -> app + " (by a rule)"))
                    .toList();
            return apps.size() <= MOST_APPS
                    ? String.join(", ", apps)
                    : apps.getFirst() + ", " + apps.get(1) + " and " + (apps.size() - 2) + " more";
        }

        String sentence() {
            if (acceptsWrites()) {
                return name() + " takes writes.";
            }
            String why = fields.has("Value") && !isRecovering()
                    ? fields.text("Host") + " is at " + value() + ", the threshold is " + threshold()
                    : cause();
            return name() + " refuses writes: " + why + ".";
        }
    }
}
