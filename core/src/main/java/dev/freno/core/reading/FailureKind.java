package dev.freno.core.reading;

/** Why a host has no value. */
public enum FailureKind {
    /** No connection could be made: name not resolved, refused, unreachable, or no answer to the connect in time. */
    CONNECT("could not connect"),
    /** Connected, but no answer within the deadline. */
    TIMEOUT("no answer in time"),
    /** The server refused the account, or demands what we were not configured for. */
    AUTH("access denied"),
    /** The account logs in by a method that we do not know, or do not use here. */
    LOGIN_METHOD("the account has a login method that freno does not use"),
    /** The server takes no connection from this machine any more, after too many that broke off during the login. */
    BARRED("the server bars this machine after too many connection errors"),
    /** The server answered the query with an error, or the connection broke during it. */
    QUERY("query failed"),
    /** The answer is not one finite number of 0 or more. */
    PARSE("answer is not a usable number"),
    /** The answer is in order, and has no value for this host or metric: none is not zero. */
    NO_DATA("no data"),
    /** It replicates, and lacks what its primary had when freno first asked: nobody can tell yet how old that is. */
    NOT_CAUGHT_UP("not caught up yet"),
    /** The server replicates from nowhere, so it has no lag to tell. */
    NOT_A_REPLICA("not a replica"),
    /** Replication is configured and not running, so its lag is unknown. */
    REPLICATION_BROKEN("replication is not running"),
    /** Whom the server follows cannot be asked, so that nobody can tell how far behind it is. */
    PRIMARY_UNKNOWN("its primary cannot be asked"),
    /** Either of two servers may be the primary, and the lag depends on which one it is. */
    PRIMARY_UNCLEAR("its primary is unclear"),
    /** The last value is older than the metric's freshness deadline. */
    STALE("stale");

    private final String text;

    FailureKind(String text) {
        this.text = text;
    }

    /** Whether the server answers and does not let us in: no other attempt helps until somebody changes something. */
    public boolean isRefusal() {
        return this == AUTH || this == LOGIN_METHOD || this == BARRED;
    }

    /** A few words for clients; names no host and no account. */
    public String text() {
        return text;
    }
}
