package dev.freno.server.http.routes;

import dev.freno.core.rules.Exemption;
import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.RuleCommand;
import dev.freno.server.http.routes.RouteTable.Call;
import dev.freno.server.http.wire.Answer;
import dev.freno.server.http.wire.NodeParts;
import dev.freno.server.http.wire.Parameters;
import dev.freno.server.http.wire.Rejected;
import dev.freno.server.http.wire.RequestBody;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The routes that throttle or exempt an app and skip a host, and that undo these rules. Each request becomes a
 * {@link RuleCommand}, which the {@link CommandRunner} submits to the group.
 */
final class ControlRoutes {
    private static final long DEFAULT_SKIP_MINUTES = 60;
    private static final String TTL = "ttlMinutes";
    private static final String RATIO = "ratio";
    private static final String REASON = "reason";

    private static final String STORE = "store";

    /**
     * The query parameter that limits a rule to one store in the original freno. {@code store} is rewritten to this
     * name, because a leader that runs an older version accepts no other.
     */
    private static final String STORE_NAME = "store_name";

    private final NodeParts node;
    private final CommandRunner runner;

    ControlRoutes(NodeParts node, CommandRunner runner) {
        this.node = node;
        this.runner = runner;
    }

    /** Converts an HTTP request into the command that changes the rules. */
    @FunctionalInterface
    private interface CommandParser {
        RuleCommand parse(Call call) throws Rejected;
    }

    /**
     * Handles {@code /throttle-app}. If the request has neither a ratio nor a TTL, the app's throttle is reset to the
     * default TTL and a ratio of 1, which refuses all checks.
     */
    Answer throttle(Call call) throws Rejected {
        return runCommand(call, Set.of(RATIO, REASON, STORE, TTL), sent -> {
            String ratio = sent.pathOrQuery(RATIO);
            String ttl = sent.pathOrQuery(TTL);
            boolean usesDefaults = ratio == null && ttl == null;
            Expiry byDefault = expiry(node.config().defaultThrottleTtl().toMinutes());
            return new RuleCommand.ThrottleApp(
                    Parameters.nonInternalApp(sent.parameter("app"), "throttled"),
                    store(sent),
                    usesDefaults ? Double.valueOf(1) : ratio == null ? null : Double.valueOf(Parameters.ratio(ratio)),
                    usesDefaults ? byDefault : ttl == null ? null : expiry(Parameters.ttlMinutes(ttl)),
                    byDefault,
                    runner.origin(sent));
        });
    }

    Answer unthrottle(Call call) throws Rejected {
        return runCommand(
                call,
                Set.of(REASON, STORE),
                sent -> new RuleCommand.UnthrottleApp(
                        Parameters.app(sent.parameter("app")), store(sent), runner.origin(sent)));
    }

    Answer exempt(Call call) throws Rejected {
        return runCommand(call, Set.of(REASON, STORE, TTL), sent -> {
            String ttl = sent.pathOrQuery(TTL);
            return new RuleCommand.ExemptApp(
                    Parameters.nonInternalApp(sent.parameter("app"), "exempt"),
                    store(sent),
                    expiry(ttl == null ? Exemption.USUAL_MINUTES : Parameters.exemptionMinutes(ttl)),
                    runner.origin(sent));
        });
    }

    Answer unexempt(Call call) throws Rejected {
        return runCommand(
                call,
                Set.of(REASON, STORE),
                sent -> new RuleCommand.UnexemptApp(
                        Parameters.app(sent.parameter("app")), store(sent), runner.origin(sent)));
    }

    /**
     * Handles {@code /skip-host}, which excludes a host from the metrics. A host is never skipped permanently: a TTL of
     * 0 means the default of 60 minutes, as in the original freno.
     */
    Answer skip(Call call) throws Rejected {
        return runCommand(call, Set.of(REASON, TTL), sent -> {
            String ttl = sent.pathOrQuery(TTL);
            long minutes = ttl == null ? 0 : Parameters.ttlMinutes(ttl);
            return new RuleCommand.SkipHost(
                    Parameters.host(sent.parameter("hostName")),
                    expiry(minutes == 0 ? DEFAULT_SKIP_MINUTES : minutes),
                    runner.origin(sent));
        });
    }

    Answer recover(Call call) throws Rejected {
        return runCommand(
                call,
                Set.of(REASON),
                sent -> new RuleCommand.RecoverHost(Parameters.host(sent.parameter("hostName")), runner.origin(sent)));
    }

    /**
     * Runs a command whose parameters may be in a JSON body, such as {@code {"ttlMinutes":30,"reason":"index build"}}.
     * The body's fields are appended to the query, so that commands are parsed in one way and forwarded without a body.
     * If a parameter occurs twice, the first is used.
     *
     * @param keys the fields that the body may have, unless they are parameters of the path
     */
    private Answer runCommand(Call call, Set<String> keys, CommandParser parser) throws Rejected {
        HttpServerRequest request = call.context().request();
        StringBuilder target = new StringBuilder(call.target());
        if (!HttpMethod.GET.equals(request.method()) && !HttpMethod.HEAD.equals(request.method())) {
            RequestBody.demandJson(request);
            Set<String> allowedKeys = new TreeSet<>(keys);
            allowedKeys.removeAll(call.parameters().keySet());
            if (call.body().length() > 0) {
                addQuery(target, call.body(), allowedKeys);
            }
        }
        String store = call.query(STORE);
        if (!keys.contains(STORE) && (store != null || call.query(STORE_NAME) != null)) {
            throw Rejected.badInput("a host is skipped in one store, and counts there again, by the name HOST@STORE");
        }
        if (store != null) {
            addQuery(target, STORE, store);
        }
        Call withQuery = call.with(target.toString());
        return runner.carryOut(withQuery, parser.parse(withQuery));
    }

    /** Appends the fields of a JSON request body to the request's URL as query parameters. */
    private static void addQuery(StringBuilder target, Buffer body, Set<String> allowedKeys) throws Rejected {
        for (Map.Entry<String, @Nullable Object> field :
                RequestBody.object(body.getBytes()).entrySet()) {
            String key = field.getKey();
            Object value = field.getValue();
            if (!allowedKeys.contains(key)) {
                throw Rejected.badInput(
                        Rejected.quoted(key) + " is no key here; possible keys: " + String.join(", ", allowedKeys));
            }
            if (value instanceof Map || value instanceof List) {
                throw Rejected.badInput(Rejected.quoted(key) + " has a value that is neither a text nor a number");
            }
            if (value != null) {
                addQuery(target, key, value);
            }
        }
    }

    private static void addQuery(StringBuilder target, String key, Object value) {
        target.append(target.indexOf("?") < 0 ? '?' : '&')
                .append(key.equals(STORE) ? STORE_NAME : key)
                .append('=')
                .append(URLEncoder.encode(value.toString(), StandardCharsets.UTF_8));
    }

    private static @Nullable String store(Call call) throws Rejected {
        return Parameters.store(call.query(STORE_NAME));
    }

    private Expiry expiry(long ttlMinutes) {
        return Expiry.afterMinutes(node.moments().now().epochMillis(), ttlMinutes);
    }
}
