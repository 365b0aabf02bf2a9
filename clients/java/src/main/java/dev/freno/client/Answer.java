package dev.freno.client;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.Set;

/**
 * The result of a check: freno's response, or the fact that freno did not respond. {@link #toString()} describes the
 * result in one sentence, for logs and users.
 *
 * <p>Immutable.
 */
public final class Answer {
    /** The {@link #reason()} of a check to which no freno node responded, or which no leader could decide. */
    public static final String NO_ANSWER = "NO_ANSWER";

    private static final int OK = 200;
    private static final int NOT_FOUND = 404;
    private static final int TOO_MANY_REQUESTS = 429;
    private static final Set<Integer> WRONG_REQUEST = Set.of(400, 401, 403);
    private static final String NO_SUCH_STORE = "NO_SUCH_STORE";
    private static final Set<String> WRONG_NAME = Set.of(NO_SUCH_STORE, "NO_APP");
    private static final String NO_LEADER = "NO_LEADER";
    private static final String TURN_REUSE_MILLIS = "TurnReuseMillis";
    private static final double MILLIS = 1000;
    private static final double NANOS = 1e9;

    private final CheckRequest checkRequest;
    private final boolean writable;
    private final int status;
    private final Map<String, Object> body;

    private Answer(CheckRequest checkRequest, boolean writable, int status, Map<String, Object> body) {
        this.checkRequest = checkRequest;
        this.writable = writable;
        this.status = status;
        this.body = body;
    }

    /**
     * Parses the HTTP response to a check. Only a JSON body whose StatusCode matches the HTTP status can grant
     * permission, because another service at the same address might return 200 for every request.
     *
     * @throws IllegalArgumentException if the response is not from freno, unless its status is 400, 401 or 403
     */
    static Answer of(CheckRequest checkRequest, int status, String text) {
        try {
            Map<String, Object> body = Json.parseObject(text);
            if (jsonNumberField(body, "StatusCode", 0) == status) {
                return new Answer(checkRequest, status == OK, status, body);
            }
        } catch (IllegalArgumentException notJson) {
            // Ignore the parse error. The code below handles every response that does not come from freno.
        }
        if (WRONG_REQUEST.contains(status)) {
            String message = describeInvalidResponse("a server", status);
            return new Answer(checkRequest, false, status, Map.of("Message", message));
        }
        throw new IllegalArgumentException("this is no answer to a check");
    }

    /** Returns the error message for an HTTP response that does not come from freno, such as a proxy's error page. */
    static String describeInvalidResponse(String server, int status) {
        return server + " answers " + status + ", but not with a valid freno response";
    }

    /** Creates the result of a check that got no response. {@code writable} is true if the client fails open. */
    static Answer noResponse(CheckRequest checkRequest, String why, boolean writable) {
        return new Answer(checkRequest, writable, 0, Map.of("Reason", NO_ANSWER, "Message", why));
    }

    /** Returns whether the app may write to the store now. */
    public boolean isWritable() {
        return writable;
    }

    /** Returns whether this permission is a turn: freno paces the app, and has allowed one worker's next chunk. */
    public boolean isTurn() {
        return status == OK && namesWorker() && body.get(TURN_REUSE_MILLIS) instanceof Double;
    }

    /** Returns whether the store allows writes, but the worker's turn has not come yet. */
    boolean lacksTurn() {
        return status == TOO_MANY_REQUESTS && namesWorker() && reason().equals("NO_TURN");
    }

    /** Returns whether this answer applies only to the worker that the request has named. */
    boolean concernsOneWorker() {
        return isTurn() || lacksTurn();
    }

    /** Returns whether a request for a turn got a plain permission, for example from an old node. */
    boolean isPermissionInsteadOfTurn() {
        return status == OK && namesWorker() && !isTurn();
    }

    private boolean namesWorker() {
        return !checkRequest.worker().isEmpty();
    }

    /** Returns how long the worker may write further chunks in this turn, measured from the answer's arrival. */
    long turnReuseNanos() {
        return (long) (jsonNumberField(body, TURN_REUSE_MILLIS, 0) / MILLIS * NANOS);
    }

    CheckRequest checkRequest() {
        return checkRequest;
    }

    /** Returns the name of the app that sent the check. */
    public String app() {
        return checkRequest.app();
    }

    /** Returns the store that was checked, such as {@code mysql/main1}. */
    public String store() {
        return checkRequest.store();
    }

    /** Returns the HTTP status of freno's response, or 0 if there was no response. */
    public int status() {
        return status;
    }

    /**
     * Returns the machine-readable reason code, such as {@code THRESHOLD_EXCEEDED} or {@code APP_DENIED}, or
     * {@link #NO_ANSWER} if freno did not respond. If the server sends no reason codes, the code is built from the HTTP
     * status, such as {@code HTTP_429}.
     */
    public String reason() {
        return jsonTextField("Reason", "HTTP_" + status);
    }

    /** Returns the human-readable reason for a refusal or failure, or an empty string if freno allowed the write. */
    public String message() {
        return jsonTextField("Message", "");
    }

    /** Returns the store's metric value, such as its replication lag in seconds, or empty if the value is unknown. */
    public OptionalDouble value() {
        return hasValue() ? OptionalDouble.of(jsonNumberField(body, "Value", 0)) : OptionalDouble.empty();
    }

    /** Returns the threshold that the metric value must not exceed, or 0 if the threshold is unknown. */
    public double threshold() {
        return jsonNumberField(body, "Threshold", 0);
    }

    /**
     * Returns how close the store is to being throttled: 0 means idle or unknown, and above 1 means that checks are
     * refused or about to be refused.
     */
    public double load() {
        double threshold = threshold();
        return jsonNumberField(body, "Load", threshold > 0 ? jsonNumberField(body, "Value", 0) / threshold : 0);
    }

    /** Returns the database host that caused the reported value or failure, or empty if the host is unknown. */
    public Optional<String> host() {
        return Optional.of(jsonTextField("Host", "")).filter(host -> !host.isEmpty());
    }

    /** Returns the name of the metric that the value belongs to, such as {@code lag}, or an empty string if unknown. */
    public String metric() {
        return jsonTextField("Metric", "");
    }

    /**
     * Returns the value of the first metric that is configured for the store, usually the replication lag, even if
     * another metric, such as CPU load, caused the refusal.
     */
    OptionalDouble firstMetricValue() {
        if (hasValue() && body.get("Metrics") instanceof List<?> metrics && !metrics.isEmpty()) {
            return metrics.get(0) instanceof Map<?, ?> first && first.get("Value") instanceof Double value
                    ? OptionalDouble.of(value)
                    : OptionalDouble.empty();
        }
        return value();
    }

    /**
     * Returns how long a permission is guaranteed to hold, measured from when the check was sent. Replication lag grows
     * by at most one second per second, so a lag of 0.3 s stays within a threshold of 1 s for 0.7 s. The same bound is
     * applied to each store that this store depends on.
     */
    long permissionLifetimeNanos() {
        return hasValue() ? (long) (secondsBelowThreshold(body) * NANOS) : Long.MAX_VALUE;
    }

    private static double secondsBelowThreshold(Map<?, ?> check) {
        double left = jsonNumberField(check, "Threshold", 0)
                - jsonNumberField(check, "Value", 0)
                - jsonNumberField(check, "AgeMillis", 0) / MILLIS;
        if (check.get("Dependencies") instanceof List<?> dependencies) {
            for (Object required : dependencies) {
                left = required instanceof Map<?, ?> dependency
                        ? Math.min(left, secondsBelowThreshold(dependency))
                        : left;
            }
        }
        return left;
    }

    private boolean hasValue() {
        return (status == OK || status == TOO_MANY_REQUESTS) && !WRONG_NAME.contains(reason());
    }

    /** Returns whether freno allowed or refused the check; false if no node responded or the group had no leader. */
    boolean isAllowedOrRefusedByServer() {
        return status != 0 && !NO_LEADER.equals(jsonTextField("Reason", ""));
    }

    /**
     * Returns whether the check should be retried on another node: if no node responded, if the group had no leader, or
     * after a plain 404, which the followers of the original freno return for every store.
     */
    boolean shouldRetryOnOtherNode() {
        return !isAllowedOrRefusedByServer() || (status == NOT_FOUND && !body.containsKey("Reason"));
    }

    /**
     * Returns whether this response proves that the login, app and store of the check are valid. A refusal without a
     * reason code proves nothing, because an overloaded server may refuse before it verifies the login.
     */
    boolean confirmsValidLoginAndStore() {
        return status == OK || (isAllowedOrRefusedByServer() && !isPermanentRefusal() && body.containsKey("Reason"));
    }

    /** Returns whether the request itself is invalid (a wrong login, app or store), so that waiting cannot help. */
    boolean isPermanentRefusal() {
        return WRONG_REQUEST.contains(status) || WRONG_NAME.contains(jsonTextField("Reason", ""));
    }

    private String jsonTextField(String key, String otherwise) {
        return body.get(key) instanceof String text ? text : otherwise;
    }

    private static double jsonNumberField(Map<?, ?> body, String key, double otherwise) {
        return body.get(key) instanceof Double number ? number : otherwise;
    }

    /**
     * Describes the result in one sentence, for example "archiver must wait on mysql/main1: Threshold exceeded,
     * replica-2:3306 is at 2.71, the threshold is 1".
     */
    @Override
    public String toString() {
        String verdict = app() + (writable ? " may write to " : " must wait on ") + store();
        return verdict + (message().isEmpty() ? "" : ": " + describeReason());
    }

    /**
     * Returns the {@link #message()} with its details for people, such as "App denied by the rule for all, maintenance". The
     * wording can change.
     */
    public String describeReason() {
        String suggested = jsonTextField("SuggestedStore", "");
        return NO_SUCH_STORE.equals(jsonTextField("Reason", ""))
                ? "there is no such store" + (suggested.isEmpty() ? "" : "; write " + suggested)
                : message() + describeCause();
    }

    private String describeCause() {
        String rule = jsonTextField("Rule", "");
        String why = jsonTextField("RuleReason", "");
        if (!rule.isEmpty()) {
            return (body.containsKey("Paused") ? "" : " by the rule for " + rule) + (why.isEmpty() ? "" : ", " + why);
        }
        String host = jsonTextField("Host", "");
        if (host.isEmpty()) {
            return "";
        }
        return hasValue()
                ? ", " + host + " is at " + formatNumber(jsonNumberField(body, "Value", 0)) + ", the threshold is "
                        + formatNumber(threshold())
                : ", " + host;
    }

    /** Returns the cause of a refusal for log messages: a host name, "a rule", or an empty string if unknown. */
    String refusalCause() {
        return jsonTextField("Rule", "").isEmpty() ? jsonTextField("Host", "") : "a rule";
    }

    /** Formats a number with at most two decimal places. */
    private static String formatNumber(double number) {
        return BigDecimal.valueOf(number)
                .setScale(2, RoundingMode.HALF_UP)
                .stripTrailingZeros()
                .toPlainString();
    }
}
