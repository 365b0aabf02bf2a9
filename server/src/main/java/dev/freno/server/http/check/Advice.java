package dev.freno.server.http.check;

import dev.freno.core.check.Finding;
import dev.freno.core.check.Reason;
import dev.freno.core.check.Verdict;
import dev.freno.core.reading.Cause;
import dev.freno.core.reading.FailureKind;
import dev.freno.server.stores.report.StoreReport;
import org.jspecify.annotations.Nullable;

/**
 * The cause of a refused check and its remedy. {@code /explain} shows the remedy, and the tables of
 * {@code docs/messages.md} are generated from both texts. Commands and names are in backticks.
 *
 * @param cause why the check was refused; empty if it was allowed
 */
public record Advice(String cause, String remedy) {
    /**
     * Returns the advice for a refused check, or null if the check was allowed.
     *
     * @param store the report of the checked store; null if there is no such store
     */
    public static @Nullable Advice of(Verdict verdict, @Nullable StoreReport store) {
        if (verdict.allows()) {
            return null;
        }
        if (!(verdict instanceof Verdict.Measured measured)) {
            return of(verdict.reason());
        }
        if (measured.blocker() != null) {
            return of(measured.blocker().verdict(), null);
        }
        Finding finding = VerdictText.telling(measured);
        Cause cause = store == null ? null : store.cause(finding);
        return cause != null ? of(cause) : finding.failure() != null ? of(finding.failure()) : of(verdict.reason());
    }

    public static Advice of(Cause cause) {
        return new Advice(cause.sentence(), cause.remedy());
    }

    /** Returns the remedy for display in a terminal, with quotes instead of backticks. */
    public String plainRemedy() {
        return remedy.replace('`', '\'');
    }

    public static Advice of(Reason reason) {
        return switch (reason) {
            case OK, EXEMPT -> new Advice("", "");
            case THRESHOLD_EXCEEDED ->
                new Advice(
                        "A replica is behind, or another value is above its threshold. `Host` in the answer names the server.",
                        "Wait, or find out what the server applies or waits for. If jobs can do without it, leave it out with"
                                + " `freno skip-host`.");
            case THRESHOLD_AHEAD ->
                new Advice("The lag grows so fast that it is about to pass the threshold.", "Wait.");
            case READ_ONLY ->
                new Advice(
                        "The primary takes no writes, for example during a switchover.",
                        "If this is not on purpose, end it on the server: `read_only` in MySQL, `default_transaction_read_only`"
                                + " in PostgreSQL.");
            case RECOVERING ->
                new Advice("The store was behind, and must first be healthy for `RecoveryDurationMillis`.", "Wait.");
            case SHARE_DOMAIN ->
                new Advice(
                        "Another group of the share domain reports the store as unhealthy.",
                        "Run `freno status` on a node of that group.");
            case APP_DENIED ->
                new Advice(
                        "An operator or an alert holds this app.",
                        "`freno throttled` shows the rule, who set it, and why. `freno unthrottle` ends it, with the same app and store;"
                                + " silence an alert first.");
            case LOW_PRIORITY -> new Advice("The job asks with low priority, and other jobs have to wait.", "Wait.");
            case NO_APP ->
                new Advice(
                        "The request names no app.", "Add the name of the job to the path: `/check/APP/mysql/STORE`.");
            case NO_SUCH_STORE ->
                new Advice(
                        "No store has this name.",
                        "`freno status` lists the stores. Name those of PostgreSQL in full: `postgresql/STORE`.");
            case NOT_COLLECTED_YET ->
                new Advice(
                        "freno has just started, or the store or all its servers are new: some have not answered or caught up yet.",
                        "If this lasts longer than some seconds, see `freno status --hosts`.");
            case NO_LEADER ->
                new Advice(
                        "No node leads the group, or the leader cannot be reached.",
                        "`sudo freno group status` shows which nodes are down, or what is wrong with the MySQL backend.");
            case NO_HOSTS ->
                new Advice(
                        "The store has no servers: its source lists none or has not answered for an hour, or all are left out.",
                        "`freno status` has the reason, and `freno throttled` lists skipped servers. To let jobs write while all"
                                + " replicas are skipped, list the primary, too.");
            case PROBE_FAILED ->
                new Advice(
                        "A server has no value. The rest of the message has the reason.",
                        "Look up the reason in the next table.");
            case STALE ->
                new Advice(
                        "The newest value is too old: a server answers slowly, or the machine of freno is overloaded.",
                        "Look at the load of both machines.");
        };
    }

    public static Advice of(FailureKind failure) {
        return switch (failure) {
            case CONNECT ->
                new Advice(
                        "The server is down, its name is unknown, or a firewall blocks freno.",
                        "Start the server, or fix the network. If jobs can do without it, leave it out with `freno skip-host`.");
            case TIMEOUT ->
                new Advice(
                        "This server, or its primary, is down or answers too slowly.",
                        "See whether both run, and look at their load, for locks, and for a firewall that drops packets.");
            case AUTH ->
                new Advice(
                        "The server refuses the login or a question: a wrong password, a missing right, TLS, or no free connection. The"
                                + " text in parentheses has the reason.",
                        "Fix that, then run `sudo freno config reload` on the node that leads. A new password in `/etc/default/freno` needs a"
                                + " restart of the node.");
            case LOGIN_METHOD ->
                new Advice(
                        "The account has a login method that freno does not know, or uses only over TLS.",
                        "Change the method of the account, or set `TLS.Mode` to `verify-full`.");
            case BARRED ->
                new Advice(
                        "Too many logins from this machine were broken off (`max_connect_errors`).",
                        "Run `flush hosts` on MariaDB, or `truncate performance_schema.host_cache` on MySQL.");
            case QUERY ->
                new Advice(
                        "The server answered with an error, or the connection broke.",
                        "The log of freno has the error. Check `MetricQuery` and the rights of the account.");
            case PARSE ->
                new Advice(
                        "The result is not one number of 0 or more.",
                        "Check `MetricQuery`, and whether its table has a row.");
            case NO_DATA ->
                new Advice(
                        "There is no value for this server or metric. The text in parentheses has the reason.",
                        "If archiving fails, fix that. Otherwise, check the query, and whether its source still works.");
            case NOT_CAUGHT_UP ->
                new Advice(
                        "The standby lacks what the primary had written when freno started.",
                        "Wait. If it does not catch up, look at the load of both, and at the log of the standby.");
            case NOT_A_REPLICA ->
                new Advice(
                        "The server does not replicate from another one.",
                        "If it is the primary, list its replicas, and set `\"Ask\": \"replicas\"` for the metric. If it should be a"
                                + " replica, start its replication. Otherwise, remove it from the configuration. A server without"
                                + " replicas needs another metric than the lag.");
            case REPLICATION_BROKEN ->
                new Advice(
                        "The replication has stopped, or the server does not get what the primary writes. The text in parentheses has"
                                + " the reason.",
                        "The log of the server has the error. On MySQL and MariaDB, `show replica status` has it, too.");
            case PRIMARY_UNKNOWN ->
                new Advice(
                        "freno cannot ask the server that this one replicates from, or several servers report that they lead.",
                        "Create freno's account there. If freno cannot reach its address, set `Primary` (MySQL and MariaDB).");
            case PRIMARY_UNCLEAR -> of(Cause.TWO_POSSIBLE_PRIMARIES);
            case STALE ->
                new Advice(
                        "The last value is too old: the server answers slowly, or the machine of freno is overloaded.",
                        "Look at the load of both machines.");
        };
    }
}
