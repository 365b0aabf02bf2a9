package dev.freno.server.features.alerts;

import dev.freno.core.rules.Alert;
import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.RuleCommand;
import dev.freno.core.rules.RuleScope;
import dev.freno.server.config.DurationText;
import dev.freno.server.http.routes.CommandRunner;
import dev.freno.server.http.routes.RouteTable.RouteRequest;
import dev.freno.server.http.wire.HttpAnswer;
import dev.freno.server.http.wire.NodeComponents;
import dev.freno.server.http.wire.RequestBody;
import dev.freno.server.http.wire.RequestParameters;
import dev.freno.server.http.wire.RequestRejectedException;
import dev.freno.server.http.wire.RequestTarget;
import io.vertx.core.buffer.Buffer;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The webhook endpoint for Alertmanager, which throttles an app while an alert group fires. The throttle rule is stored
 * separately from rules that operators set. Each notification extends the rule, and the rule expires if notifications
 * stop.
 *
 * <p>The relevant fields of the notification are copied into the URL's query string, so that the command can be
 * forwarded to the leader like any other command.
 */
public final class AlertRoutes {
    /**
     * How long an Alertmanager notification throttles an app by default. With {@code repeat_interval: 5m}, as in the
     * manual, the app stays throttled even if one notification is lost.
     */
    private static final Duration DEFAULT_DURATION = Duration.ofMinutes(15);

    private static final Duration MAX_DURATION = Duration.ofDays(1);

    private static final String STORE = "store";
    private static final String FOR = "for";

    /** Query parameter with the alert group, added by a node that forwards a notification to the leader. */
    private static final String ALERT = "alert";

    private static final String OVER = "over";
    private static final String REASON = "reason";
    private static final Set<String> CLIENT_PARAMETERS = Set.of(STORE, FOR);
    private static final Set<String> FORWARDED_PARAMETERS = Set.of(STORE, FOR, ALERT, OVER, REASON);

    private final NodeComponents node;
    private final CommandRunner commands;

    public AlertRoutes(NodeComponents node, CommandRunner commands) {
        this.node = node;
        this.commands = commands;
    }

    /**
     * Handles an Alertmanager notification: throttles the app while the alert group fires, and removes that group's
     * throttle rule once the group is resolved.
     */
    public HttpAnswer handleNotification(RouteRequest call) throws RequestRejectedException {
        boolean isForwarded = call.queryParameter(ALERT) != null;
        rejectUnknownParameters(call.target(), isForwarded ? FORWARDED_PARAMETERS : CLIENT_PARAMETERS);
        if (isForwarded) {
            return commands.execute(call, buildRuleCommand(call));
        }
        // Validate the URL's parameters first, using a dummy notification, so that an error in the URL is reported
        // before an error in the request body.
        buildRuleCommand(
                addAlertFieldsAsQueryParameters(call, new AlertmanagerNotification(new Alert("0", 0), false, "")));
        RequestBody.requireJsonContentType(call.context().request());
        AlertmanagerNotification message = parseNotification(call.body());
        RouteRequest completeCall = addAlertFieldsAsQueryParameters(call, message);
        return commands.execute(completeCall, buildRuleCommand(completeCall));
    }

    /**
     * Parses an Alertmanager notification. Synchronized, because parsing a large one takes tens of megabytes of memory.
     */
    private synchronized AlertmanagerNotification parseNotification(Buffer body) throws RequestRejectedException {
        return AlertmanagerNotification.parse(
                body.getBytes(), node.moments().now().epochMillis());
    }

    /**
     * Rejects unknown query parameters. A typo would otherwise throttle the app on all stores, or for the wrong
     * duration.
     */
    private static void rejectUnknownParameters(String target, Set<String> allowed) throws RequestRejectedException {
        int path = RequestTarget.indexOfPathEnd(target);
        for (String parameter :
                target.substring(Math.min(path + 1, target.length())).split("&", -1)) {
            String name = parameter.split("=", 2)[0];
            if (!name.isEmpty() && !allowed.contains(name)) {
                throw RequestRejectedException.badRequest(
                        RequestRejectedException.quoteAndTruncate(name) + " is no parameter here: there are " + STORE
                                + " and " + FOR + ", as in /alert/archiver?store=main1&for=15m");
            }
        }
    }

    private static RouteRequest addAlertFieldsAsQueryParameters(RouteRequest call, AlertmanagerNotification message) {
        String target = call.target();
        String query = ALERT
                + '='
                + URLEncoder.encode(
                        Objects.requireNonNull(new RuleScope(null, message.alert()).text()), StandardCharsets.UTF_8)
                + (message.isResolved() ? '&' + OVER + "=true" : "")
                + '&'
                + REASON
                + '='
                + URLEncoder.encode(message.reason(), StandardCharsets.UTF_8);
        return call.withPathAndQuery(target + (target.indexOf('?') < 0 ? '?' : '&') + query);
    }

    private RuleCommand buildRuleCommand(RouteRequest call) throws RequestRejectedException {
        String app = RequestParameters.parseNonInternalAppName(call.pathParameter("app"), "throttled");
        String store = validateStore(call.queryParameter(STORE));
        String time = call.queryParameter(FOR);
        Duration duration = time == null ? DEFAULT_DURATION : parseDuration(time);
        String alertParameter = String.valueOf(call.queryParameter(ALERT));
        Alert alert = RuleScope.parse(alertParameter).alert();
        if (alert == null) {
            throw RequestRejectedException.badRequest(RequestRejectedException.quoteAndTruncate(alertParameter)
                    + " is no alert: Alertmanager sends them in the body");
        }
        if ("true".equals(call.queryParameter(OVER))) {
            return new RuleCommand.UnthrottleApp(app, store, alert, commands.readAuthorAndReason(call));
        }
        Expiry expiry = new Expiry(node.moments().now().epochMillis() + duration.toMillis());
        return new RuleCommand.ThrottleApp(app, store, alert, 1.0, expiry, expiry, commands.readAuthorAndReason(call));
    }

    /**
     * Rejects an unknown store name, because a throttle rule for a misspelled store would silently throttle nothing.
     */
    private @Nullable String validateStore(@Nullable String name) throws RequestRejectedException {
        String store = RequestParameters.parseStoreName(name);
        if (store == null
                || node.stores().allStores().stream()
                        .anyMatch(served -> served.key().name().equals(store)
                                || served.state().spec().policy().fallback())) {
            return store;
        }
        throw RequestRejectedException.badRequest(
                "there is no store " + RequestRejectedException.quoteAndTruncate(store));
    }

    private static Duration parseDuration(String text) throws RequestRejectedException {
        Duration found = DurationText.parse(text).orElse(Duration.ZERO);
        if (found.isZero() || found.compareTo(MAX_DURATION) > 0) {
            throw RequestRejectedException.badRequest(RequestRejectedException.quoteAndTruncate(text)
                    + " is not a time to hold an app: 90s, 15m, 2h, up to " + MAX_DURATION.toHours() + "h");
        }
        return found;
    }
}
