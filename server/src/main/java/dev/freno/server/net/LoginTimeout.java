package dev.freno.server.net;

import java.time.Duration;

/**
 * For how long freno waits for a server during a login. Logins can take far longer than queries, for example while the
 * server's reverse look-up of its client times out.
 *
 * @param setting what the user can raise, as in "raise ProbeDeadlineMillis"; empty if there is no such setting
 */
public record LoginTimeout(Duration duration, String setting) {
    /** A resolver's two attempts of five seconds each, and a margin. */
    public static final Duration DEFAULT = Duration.ofSeconds(12);

    /** The login gets no more time than a query. */
    public static final LoginTimeout LIKE_A_QUERY = new LoginTimeout(Duration.ZERO, "");

    /** The logins of a configured store. A higher {@code ProbeDeadlineMillis} applies to logins, too. */
    public static final LoginTimeout OF_STORE = new LoginTimeout(DEFAULT, "ProbeDeadlineMillis");

    /** Precedes the error of a wrong password in the message for a later login that hangs. */
    public static final String AFTER_REFUSAL = "the login hangs, and an earlier one was refused: ";

    /** Returns the message for a login that has timed out. */
    public String describeExpiry(Duration waited) {
        long millis = waited.toMillis();
        return "no answer to the login within " + (millis % 1000 == 0 ? millis / 1000 + " s" : millis + " ms")
                + advice();
    }

    /** Returns the message for a login that is late, and for which freno still waits. */
    public String describeDelay() {
        return "no answer to the login yet" + advice();
    }

    /** Returns the end of a message, which names the setting. */
    String advice() {
        return setting.isEmpty() ? "" : "; if logins there are slow, raise " + setting;
    }
}
