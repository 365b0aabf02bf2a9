package dev.freno.server.http.routes;

import dev.freno.core.rules.AppRule;
import dev.freno.core.rules.Exemption;
import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.Rule;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.rules.Rules;
import dev.freno.core.rules.SkippedHost;
import dev.freno.core.rules.Throttle;
import dev.freno.server.http.wire.Answer;
import dev.freno.server.http.wire.NodeParts;
import dev.freno.server.net.JsonWriter;
import java.time.Instant;
import java.util.List;
import java.util.function.Function;

/** The routes that list the active throttles, exemptions and skipped hosts. */
final class RuleRoutes {
    private static final String PERMANENT = "0001-01-01T00:00:00Z";

    private final NodeParts node;

    RuleRoutes(NodeParts node) {
        this.node = node;
    }

    /** Lists the active throttles or exemptions, by app and store. */
    Answer listAppRules(Function<Rules, List<? extends AppRule>> which) {
        JsonWriter json = JsonWriter.object();
        List<? extends AppRule> active = which.apply(active());
        AppRule.byName(active).forEach(rule -> {
            json.openObject(rule.name()).put("ExpireAt", text(rule.expiry()));
            if (rule instanceof Throttle throttle) {
                json.put("Ratio", throttle.ratio());
            }
            json.putKnown("Reason", rule.origin().reason()).closeObject();
        });
        return Answer.json(json);
    }

    Answer skippedHosts() {
        JsonWriter json = JsonWriter.object();
        active().skippedHosts().forEach(host -> json.put(host.host(), text(host.expiry())));
        return Answer.json(json);
    }

    /** Lists all active rules, each with who set it, when and why. */
    Answer all() {
        Rules rules = active();
        JsonWriter json = JsonWriter.object();
        put(json, "Throttles", rules.throttles());
        put(json, "SkippedHosts", rules.skippedHosts());
        put(json, "Exemptions", rules.exemptions());
        return Answer.json(json);
    }

    private void put(JsonWriter json, String name, List<? extends Rule> rules) {
        json.openArray(name);
        rules.forEach(rule -> {
            json.openObject();
            switch (rule) {
                case Throttle throttle ->
                    json.put("App", throttle.app())
                            .putKnown("Store", throttle.store())
                            .putKnown(
                                    "Alert",
                                    throttle.alert() == null
                                            ? null
                                            : throttle.alert().group())
                            .put("Ratio", throttle.ratio());
                case Exemption exemption -> json.put("App", exemption.app()).putKnown("Store", exemption.store());
                case SkippedHost host -> json.put("Host", host.host());
            }
            RuleOrigin origin = rule.origin();
            json.put("ExpireAt", text(rule.expiry()))
                    .put("SetAt", Instant.ofEpochMilli(origin.atMillis()))
                    .putKnown("By", origin.who())
                    .putKnown("From", origin.from())
                    .putKnown("Reason", origin.reason())
                    .closeObject();
        });
        json.closeArray();
    }

    private Rules active() {
        return node.group().rules().activeAt(node.moments().now().epochMillis());
    }

    private static String text(Expiry expiry) {
        return expiry.isPermanent()
                ? PERMANENT
                : Instant.ofEpochMilli(expiry.epochMillis()).toString();
    }
}
