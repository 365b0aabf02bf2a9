package dev.freno.cli.migration;

import dev.freno.cli.request.CheckFlags;
import dev.freno.cli.request.NodeClient;
import dev.freno.server.responses.CheckResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** Tracks how two nodes' answers to the same check differ during {@code freno compare}. Not thread-safe. */
final class CheckComparison {
    /**
     * If two nodes' metric values differ by more than this fraction of the threshold, freno assumes that the nodes
     * probe different hosts or run different queries.
     */
    private static final double MAX_VALUE_DEVIATION = 0.5;

    /**
     * Two nodes probe their hosts at different moments, so their answers may differ briefly. A difference counts as
     * real after this time and {@link #LASTING_COUNT} consecutive checks.
     */
    private static final Duration LASTING = Duration.ofSeconds(3);

    private static final int LASTING_COUNT = 3;

    /** A metric value and its threshold. */
    record MetricValue(double value, double threshold) {}

    /**
     * One node's answer to a check.
     *
     * @param status the HTTP status, or 0 if the node did not answer
     * @param level the store's metric value and threshold; null if the answer has none
     * @param message the reason for a refusal; empty with status 200
     * @param rule the name of the throttle that refuses the app; empty if the node does not report it
     */
    record ComparedAnswer(int status, @Nullable MetricValue level, String message, String rule) {
        static final ComparedAnswer NONE = new ComparedAnswer(0, null, "no answer", "");

        private static ComparedAnswer of(NodeClient node, String target) {
            try {
                NodeClient.NodeResponse answer = node.get(target);
                CheckResponse check = CheckResponse.fromJson(answer.fields());
                Double value = check.value();
                Double threshold = check.threshold();
                boolean isMeasured = answer.status() == 200 || answer.status() == 429;
                MetricValue level =
                        isMeasured && value != null && threshold != null ? new MetricValue(value, threshold) : null;
                return new ComparedAnswer(answer.status(), level, check.message(), check.rule());
            } catch (NodeClient.NoAnswerException e) {
                return NONE;
            }
        }

        /** Whether the check was refused because the app is throttled (HTTP 417). */
        private boolean isAppThrottled() {
            return status == 417;
        }
    }

    /** Two nodes' differing answers to one check, with an explanation for the user. */
    record AnswerDifference(ComparedAnswer here, ComparedAnswer there, String why) {}

    /** Statistics of the periods during which two nodes answered a check differently. */
    static final class DisagreementStatistics {
        private int asked;
        private int different;
        private int inPeriod;
        private boolean hasLasted;
        private Duration began = Duration.ZERO;

        /** The number of separate periods in which the nodes' answers differed. */
        int count;

        /** The longest period of differing answers, measured up to the next check on which both nodes agreed. */
        Duration longest = Duration.ZERO;

        /** A pair of answers from the longest period of disagreement; null if the nodes always agreed. */
        @Nullable AnswerDifference example;

        private void add(Duration at, @Nullable AnswerDifference now) {
            asked++;
            if (now != null) {
                different++;
                if (inPeriod++ == 0) {
                    count++;
                    began = at;
                }
            }
            if (inPeriod > 0) {
                Duration length = at.minus(began);
                if (length.compareTo(longest) >= 0) {
                    longest = length;
                    example = now == null ? example : now;
                }
                hasLasted |= inPeriod >= LASTING_COUNT && length.compareTo(LASTING) >= 0;
            }
            if (now == null) {
                inPeriod = 0;
            }
        }
    }

    final String app;
    final String store;
    private final boolean isAboutRules;
    private final boolean isPartlyThrottled;
    private final DisagreementStatistics all = new DisagreementStatistics();
    private final DisagreementStatistics ofStatus = new DisagreementStatistics();

    /** Whether either node ever reported the store as above its threshold (HTTP 429). */
    boolean wasBehind;

    /**
     * Creates the comparison of one app's checks on one store.
     *
     * @param isAboutRules whether to compare only refusals by a throttle, and not the metric values
     * @param isPartlyThrottled whether a throttle refuses a random share of checks, so that its refusals are ignored
     */
    CheckComparison(String app, String store, boolean isAboutRules, boolean isPartlyThrottled) {
        this.app = app;
        this.store = store;
        this.isAboutRules = isAboutRules;
        this.isPartlyThrottled = isPartlyThrottled;
    }

    /**
     * Sends the check to both nodes concurrently, and records their answers.
     *
     * @param executor the executor that sends the request to the other node
     * @param at the time since the comparison began; must not decrease between calls
     */
    void checkBothNodes(NodeClient node, NodeClient other, Executor executor, Duration at) {
        String target = CheckFlags.buildRequest("/check", app, store).toString();
        CompletableFuture<ComparedAnswer> there =
                CompletableFuture.supplyAsync(() -> ComparedAnswer.of(other, target), executor);
        ComparedAnswer here = ComparedAnswer.of(node, target);
        recordAnswers(at, here, there.join());
    }

    /** Records the two nodes' answers to checks that were sent at the same moment. */
    void recordAnswers(Duration at, ComparedAnswer here, ComparedAnswer there) {
        String why = describeDifference(here, there);
        AnswerDifference now = why == null ? null : new AnswerDifference(here, there, why);
        all.add(at, now);
        ofStatus.add(at, here.status() == there.status() ? null : now);
        wasBehind |= here.status() == 429 || there.status() == 429;
    }

    /** Describes for the user how two nodes' answers differ. Returns null if the answers are equivalent. */
    private @Nullable String describeDifference(ComparedAnswer here, ComparedAnswer there) {
        if (here.isAppThrottled() != there.isAppThrottled() && here.status() != 0 && there.status() != 0) {
            String rule = here.rule() + there.rule();
            return isPartlyThrottled
                    ? null
                    : "throttled only " + (here.isAppThrottled() ? "here" : "there")
                            + (rule.isEmpty() ? "" : ", by the rule for " + rule);
        }
        if (isAboutRules) {
            return null;
        }
        MetricValue ours = here.level();
        MetricValue theirs = there.level();
        if (ours != null && theirs != null) {
            if (ours.threshold() != theirs.threshold()) {
                return "the thresholds differ";
            }
            if (Math.abs(ours.value() - theirs.value()) > MAX_VALUE_DEVIATION * ours.threshold()) {
                return "the values differ: the nodes probe different hosts, or use different queries";
            }
        }
        if (here.status() == there.status()) {
            return null;
        }
        String messageHere = here.message().isEmpty() ? "" : "here: " + here.message();
        String messageThere = there.message().isEmpty() ? "" : "there: " + there.message();
        return messageHere + (messageHere.isEmpty() || messageThere.isEmpty() ? "" : ", ") + messageThere;
    }

    boolean wasComparedAtLeastOnce() {
        return all.asked > 0;
    }

    /** Whether the nodes disagreed on every check, or for too long to be explained by the timing of their probes. */
    boolean hasPersistentDisagreement() {
        return all.hasLasted || (all.different > 0 && all.different == all.asked);
    }

    /**
     * Returns the periods of disagreement to report. Short disagreements are reported only if the HTTP status differed.
     */
    DisagreementStatistics differences() {
        return hasPersistentDisagreement() ? all : ofStatus;
    }

    boolean hasDifferences() {
        return differences().count > 0;
    }
}
