package dev.freno.server.config;

import java.util.Locale;

/**
 * The permission that a client needs to use an HTTP route. Each level includes the levels before it. The author of a
 * route chooses its level, which {@code /help?levels=true} and {@code docs/openapi.yaml} list.
 */
public enum AccessLevel {
    /**
     * The access level that every client has. It lets a load balancer test whether the node is alive and is the leader.
     */
    OPEN,
    ASK,
    /** A client with this access level may read the node's reports on stores, hosts, rules and apps. */
    OBSERVE,
    /** A client with this access level may set and remove rules, for example throttle an app or skip a host. */
    OPERATE,
    /** A client with this access level may administer the node itself, or its group of nodes. */
    ADMINISTER;

    /** Parses an access level from the configuration. {@code none} means {@link #OPEN}, which every client has. */
    public static AccessLevel parse(String text) {
        return switch (text.toLowerCase(Locale.ROOT)) {
            case "none" -> OPEN;
            case "ask" -> ASK;
            case "observe" -> OBSERVE;
            case "operate" -> OPERATE;
            case "administer" -> ADMINISTER;
            default ->
                throw new IllegalArgumentException("'" + text + "' is none of none, ask, observe, operate, administer");
        };
    }

    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }
}
