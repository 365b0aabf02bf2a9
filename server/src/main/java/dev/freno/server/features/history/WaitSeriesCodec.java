package dev.freno.server.features.history;

import dev.freno.server.counters.WaitCause;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.IntUnaryOperator;
import java.util.stream.Collectors;

/**
 * Stores measured waits among the check counts of {@link TimeSeriesCodec}, under labels that are no check reasons. Every
 * release skips unknown reasons, so older nodes still read the files and responses of newer nodes.
 *
 * <pre>
 * MEASURED                        1 for each step in which waits were measured; the app is empty
 * REFUSING                        milliseconds in which the store refused writes; the app is empty
 * WAIT kind unit subject detail   milliseconds
 * WORST kind unit subject detail  the bits of a float
 * </pre>
 */
final class WaitSeriesCodec {
    private static final String MEASURED = "MEASURED";
    private static final String REFUSING = "REFUSING";
    private static final String WAIT = "WAIT";
    private static final String WORST = "WORST";
    private static final String SEPARATOR = "\n";
    private static final int LABEL_PARTS = 5;

    private static final Map<String, WaitCause.Kind> KINDS = Arrays.stream(WaitCause.Kind.values())
            .collect(Collectors.toUnmodifiableMap(WaitCause.Kind::name, kind -> kind));

    private WaitSeriesCodec() {}

    record LabelledSeries(String app, String label, IntUnaryOperator numberOfStep) {}

    static List<LabelledSeries> encode(WaitTimeSeries waits) {
        List<LabelledSeries> all = new ArrayList<>();
        if (waits.hasMeasuredSteps()) {
            all.add(new LabelledSeries("", MEASURED, step -> waits.isMeasured(step) ? 1 : 0));
        }
        if (waits.hasRefusingTimes()) {
            all.add(new LabelledSeries("", REFUSING, waits::refusingMillis));
        }
        waits.seriesByApp()
                .forEach((app, causes) -> causes.forEach((cause, series) -> {
                    all.add(new LabelledSeries(app, toLabel(WAIT, cause), step -> series.millis[step]));
                    if (cause.hasValue()) {
                        all.add(new LabelledSeries(
                                app, toLabel(WORST, cause), step -> Float.floatToIntBits(series.worst[step])));
                    }
                }));
        return all;
    }

    private static String toLabel(String prefix, WaitCause cause) {
        return String.join(
                SEPARATOR,
                prefix,
                cause.kind().name(),
                cause.unit(),
                cause.subject().replace(SEPARATOR, " "),
                cause.detail());
    }

    /** Adds one stored series to the waits. A label that only a newer freno defines is skipped. */
    static void decode(String app, String label, int[] numbers, WaitTimeSeries waits) {
        String[] parts = label.split(SEPARATOR, LABEL_PARTS);
        WaitCause.Kind kind = parts.length == LABEL_PARTS ? KINDS.get(parts[1]) : null;
        WaitCause cause = kind == null ? null : new WaitCause(kind, parts[3], parts[4], parts[2]);
        for (int step = 0; step < numbers.length; step++) {
            if (numbers[step] <= 0) {
                continue;
            }
            float value = Float.intBitsToFloat(numbers[step]);
            if (label.equals(MEASURED)) {
                waits.markAsMeasured(step);
            } else if (label.equals(REFUSING)) {
                waits.addRefusingMillis(step, numbers[step]);
            } else if (cause != null && parts[0].equals(WAIT)) {
                waits.addWait(step, app, cause, numbers[step], 0);
            } else if (cause != null && parts[0].equals(WORST) && Float.isFinite(value)) {
                waits.addWait(step, app, cause, 0, value);
            }
        }
    }
}
