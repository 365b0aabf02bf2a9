package dev.freno.server.features.alerts;

import dev.freno.core.rules.Alert;
import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.RuleCommand;
import dev.freno.core.rules.Scope;
import dev.freno.server.http.routes.CommandRunner;
import dev.freno.server.http.routes.RouteTable.Call;
import dev.freno.server.http.wire.Answer;
import dev.freno.server.http.wire.NodeParts;
import dev.freno.server.http.wire.Parameters;
import dev.freno.server.http.wire.Rejected;
import dev.freno.server.http.wire.RequestBody;
import dev.freno.server.http.wire.TargetText;
import io.vertx.core.buffer.Buffer;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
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
    private static final Pattern DURATION_PATTERN = Pattern.compile("([0-9]{1,6})([smh])");

    private static final String STORE = "store";
    private static final String FOR = "for";

    /** Query parameter with the alert group, added by a node that forwards a notification to the leader. */
    private static final String ALERT = "alert";

    private static final String OVER = "over";
    private static final String REASON = "reason";
    private static final Set<String> CLIENT_PARAMETERS = Set.of(STORE, FOR);
    private static final Set<String> FORWARDED_PARAMETERS = Set.of(STORE, FOR, ALERT, OVER, REASON);

    private final NodeParts node;
    private final CommandRunner commands;

    public AlertRoutes(NodeParts node, CommandRunner commands) {
        this.node = node;
        this.commands = commands;
    }

    /**
     * Handles an Alertmanager notification: throttles the app while the alert group fires, and removes that group's
     * throttle rule once the group is resolved.
     */
    public Answer handleNotification(Call call) throws Rejected {
        boolean isForwarded = call.query(ALERT) != null;
        rejectUnknownParameters(call.target(), isForwarded ? FORWARDED_PARAMETERS : CLIENT_PARAMETERS);
        if (isForwarded) {
            return commands.carryOut(call, buildCommand(call));
        }
        // Validate the URL's parameters first, using a dummy notification, so that an error in the URL is reported
        // before an error in the request body.
        buildCommand(withMessageInQuery(call, new AlertMessage(new Alert("0", 0), false, "")));
        RequestBody.demandJson(call.context().request());
        AlertMessage message = parse(call.body());
        Call completeCall = withMessageInQuery(call, message);
        return commands.carryOut(completeCall, buildCommand(completeCall));
    }

    /**
     * Parses an Alertmanager notification. Synchronized, because parsing a large one takes tens of megabytes of memory.
     */
    private synchronized AlertMessage parse(Buffer body) throws Rejected {
        return AlertMessage.parse(body.getBytes(), node.moments().now().epochMillis());
    }

    /**
     * Rejects unknown query parameters. A typo would otherwise throttle the app on all stores, or for the wrong
     * duration.
     */
    private static void rejectUnknownParameters(String target, Set<String> allowed) throws Rejected {
        int path = TargetText.pathEnd(target);
        for (String parameter :
                target.substring(Math.min(path + 1, target.length())).split("&", -1)) {
            String name = parameter.split("=", 2)[0];
            if (!name.isEmpty() && !allowed.contains(name)) {
                throw Rejected.badInput(Rejected.quoted(name) + " is no parameter here: there are " + STORE + " and "
                        + FOR + ", as in /alert/archiver?store=main1&for=15m");
            }
        }
    }

    private static Call withMessageInQuery(Call call, AlertMessage message) {
        String target = call.target();
        String query = ALERT
                + '='
                + URLEncoder.encode(
                        Objects.requireNonNull(new Scope(null, message.alert()).text()), StandardCharsets.UTF_8)
                + (message.isOver() ? '&' + OVER + "=true" : "")
                + '&'
                + REASON
                + '='
                + URLEncoder.encode(message.reason(), StandardCharsets.UTF_8);
        return call.with(target + (target.indexOf('?') < 0 ? '?' : '&') + query);
    }

    private RuleCommand buildCommand(Call call) throws Rejected {
        String app = Parameters.nonInternalApp(call.parameter("app"), "throttled");
        String store = validateStore(call.query(STORE));
        String time = call.query(FOR);
        Duration duration = time == null ? DEFAULT_DURATION : parseDuration(time);
        String alertParameter = String.valueOf(call.query(ALERT));
        Alert alert = Scope.parse(alertParameter).alert();
        if (alert == null) {
            throw Rejected.badInput(
                    Rejected.quoted(alertParameter) + " is no alert: Alertmanager sends them in the body");
        }
        if ("true".equals(call.query(OVER))) {
            return new RuleCommand.UnthrottleApp(app, store, alert, commands.origin(call));
        }
        Expiry expiry = new Expiry(node.moments().now().epochMillis() + duration.toMillis());
        return new RuleCommand.ThrottleApp(app, store, alert, 1.0, expiry, expiry, commands.origin(call));
    }

    /**
     * Rejects an unknown store name, because a throttle rule for a misspelled store would silently throttle nothing.
     */
    private @Nullable String validateStore(@Nullable String name) throws Rejected {
        String store = Parameters.store(name);
        if (store == null
                || node.stores().all().stream()
                        .anyMatch(served -> served.key().name().equals(store)
                                || served.state().spec().policy().fallback())) {
            return store;
        }
        throw Rejected.badInput("there is no store " + Rejected.quoted(store));
    }

    private static Duration parseDuration(String text) throws Rejected {
        Matcher time = DURATION_PATTERN.matcher(text);
        Duration found = !time.matches()
                ? Duration.ZERO
                : switch (time.group(2)) {
                    case "s" -> Duration.ofSeconds(Long.parseLong(time.group(1)));
                    case "m" -> Duration.ofMinutes(Long.parseLong(time.group(1)));
                    default -> Duration.ofHours(Long.parseLong(time.group(1)));
                };
        if (found.isZero() || found.compareTo(MAX_DURATION) > 0) {
            throw Rejected.badInput(Rejected.quoted(text) + " is not a time to hold an app: 90s, 15m, 2h, up to "
                    + MAX_DURATION.toHours() + "h");
        }
        return found;
    }
}
