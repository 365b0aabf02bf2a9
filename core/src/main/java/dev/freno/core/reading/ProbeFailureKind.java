package dev.freno.core.reading;

/** Why the probe of a host produced no usable value. */
public enum ProbeFailureKind {
    /** No connection could be made: the name did not resolve, or the host refused, was unreachable or timed out. */
    CONNECT("could not connect"),
    /**
     * The server accepted the connection, but did not answer within the deadline. Also used for a host whose first
     * reading is overdue, and for a reachable replica whose lag is unknown because its primary does not answer.
     */
    TIMEOUT("no answer in time"),
    /** The server refused the login, or requires something that freno is not configured for, such as TLS. */
    AUTH("access denied"),
    /** The account uses an authentication method that freno does not support, or does not use on this connection. */
    LOGIN_METHOD("the account has a login method that freno does not use"),
    /** The server has blocked freno's host after too many interrupted logins ({@code max_connect_errors}). */
    BARRED("the server bars this machine after too many connection errors"),
    /** The query returned an error, or the connection broke during the query. */
    QUERY("query failed"),
    /** The query's result is not a single finite number of 0 or more. */
    PARSE("answer is not a usable number"),
    /** The query succeeded, but returned no value for this host or metric. A missing value is never treated as zero. */
    NO_DATA("no data"),
    /** The replica has not yet reached the first position that freno recorded of its primary, so its lag is unknown. */
    NOT_CAUGHT_UP("not caught up yet"),
    /** The server has no replication source, so it has no lag. */
    NOT_A_REPLICA("not a replica"),
    /** Replication is configured but not running, so the lag is unknown. */
    REPLICATION_BROKEN("replication is not running"),
    /** The replica's primary cannot be probed, so the lag cannot be measured. */
    PRIMARY_UNKNOWN("its primary cannot be asked"),
    /** Either of two servers may be the primary, and the lag depends on which one it is. */
    PRIMARY_UNCLEAR("its primary is unclear"),
    /** The last value is older than the metric's freshness deadline. */
    STALE("stale");

    private final String text;

    ProbeFailureKind(String text) {
        this.text = text;
    }

    /** Returns whether the server is reachable but refuses the login, so that retrying will not help by itself. */
    public boolean isLoginRefused() {
        return this == AUTH || this == LOGIN_METHOD || this == BARRED;
    }

    /** Returns a short description for clients, which reveals no host and no account. */
    public String description() {
        return text;
    }
}
