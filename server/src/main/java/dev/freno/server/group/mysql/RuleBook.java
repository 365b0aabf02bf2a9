package dev.freno.server.group.mysql;

import dev.freno.core.rules.Rule;
import dev.freno.core.rules.RuleCommand;
import dev.freno.core.rules.Rules;
import dev.freno.core.time.Moments;
import dev.freno.server.group.CommandResult;
import dev.freno.server.group.LeaderLease;
import dev.freno.server.net.Outage;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds this node's copy of the rules: reloads them from the MySQL backend, and executes commands there in order of
 * arrival. Both happen on one thread, so an older read never overwrites a newer write. {@link #rules} and
 * {@link #submit} are thread-safe and do not block.
 *
 * <p>Each command is one transaction. The rule's row is locked, written, and read back, because the table may not store
 * the value exactly. Then the lease row is locked and must name this node. So nothing commits after another node has
 * taken the lease, and a new leader reads every acknowledged rule. A failure before COMMIT is sent changes nothing; a
 * later failure leaves the outcome unknown.
 */
final class RuleBook {
    /** How often the rules are reloaded from the backend, to pick up changes by other nodes. */
    static final Duration INTERVAL = Duration.ofSeconds(2);

    /** The maximum number of commands that are queued or running at one time. */
    static final int MAX_IN_FLIGHT = 1000;

    /** A command that has waited this long in the queue is rejected as busy instead of being started. */
    static final Duration LIMIT = Duration.ofSeconds(3);

    /**
     * The maximum length of a rule's name ({@code app}, {@code app/store} or a host) that is sent to the MySQL backend.
     * The columns may have a lower limit.
     */
    static final int MAX_NAME = 512;

    private static final Logger LOG = LoggerFactory.getLogger(RuleBook.class);

    private final BackendConnection link;
    private final GroupMember self;
    private final LeaderLease lease;
    private final Moments moments;
    private final Executor thread;
    private final Executor events;
    private final Consumer<Rules> changed;
    private final BackendErrors failures;
    private final OriginTable origins = new OriginTable();
    private final Outage tooMany = new Outage();
    private final Semaphore inFlightPermits = new Semaphore(MAX_IN_FLIGHT);
    private volatile Rules rules = Rules.NONE;
    private volatile boolean isKnown;
    private boolean isMissingTableLogged;
    private boolean isCommitting;
    private boolean isUncertain;

    /**
     * Creates an empty set of rules without contacting the backend.
     *
     * @param events delivers command results and rule changes, so that slow callbacks do not block {@code thread}
     */
    RuleBook(
            BackendConnection link,
            GroupMember self,
            LeaderLease lease,
            Moments moments,
            Executor thread,
            Executor events,
            Consumer<Rules> changed,
            String backend) {
        this.link = link;
        this.self = self;
        this.lease = lease;
        this.moments = moments;
        this.thread = thread;
        this.events = events;
        this.changed = changed;
        this.failures = new BackendErrors(
                "the rules at the " + backend + " cannot be read", "The rules last known stay in force on this node");
    }

    Rules rules() {
        return rules;
    }

    /** Returns whether any rules have been loaded, from the backend or from the copy on disk. */
    boolean isKnown() {
        return isKnown;
    }

    /** Initializes the rules from the copy that an earlier process saved on disk. */
    void restore(Rules before) {
        publish(before);
    }

    /** Reloads all rules, and notifies the listener if they have changed. Returns false if the reload failed. */
    boolean read() {
        return read(holdsLease());
    }

    /**
     * Reloads all rules on the node that holds the leader lease, and verifies that the connected MySQL server has that
     * lease. After a DNS failover of the backend, an open connection may still lead to the demoted primary, whose rules
     * are outdated.
     */
    boolean readAsHolder() {
        return read(true);
    }

    private boolean read(boolean asHolder) {
        return failures.runAndLogFailure(() -> link.run(open -> {
            if (asHolder && !LeaseTable.isHeld(open, self)) {
                throw new SQLException("this server does not have the lease of this node");
            }
            return readAll(open);
        }));
    }

    private Rules readAll(Connection open) throws SQLException {
        long now = moments.now().epochMillis();
        List<Rule> loaded = new ArrayList<>();
        boolean isTooMany = false;
        for (RuleTable table : RuleTable.values()) {
            List<Optional<Rule>> rows =
                    table == RuleTable.EXEMPTIONS ? readExemptions(open, now) : table.readAll(open, origins, now);
            isTooMany |= rows.size() > table.bound;
            rows.stream().limit(table.bound).flatMap(Optional::stream).forEach(loaded::add);
        }
        if (isTooMany && tooMany.begins()) {
            LOG.error(
                    "the backend holds more than {} throttles, {} skipped hosts or {} exemptions: those last by name are not"
                            + " in force",
                    Rules.MAX_THROTTLES,
                    Rules.MAX_SKIPPED_HOSTS,
                    Rules.MAX_EXEMPTIONS);
        } else if (!isTooMany && tooMany.ends()) {
            LOG.info("the backend holds no more rules than are kept: all are in force again");
        }
        publish(Rules.of(loaded));
        return rules;
    }

    /** Reads the exemptions. Returns none if {@code exempt_apps} is unusable, because older schemas lack that table. */
    private List<Optional<Rule>> readExemptions(Connection open, long nowMillis) throws SQLException {
        try {
            return RuleTable.EXEMPTIONS.readAll(open, origins, nowMillis);
        } catch (SQLException e) {
            if (!BackendErrors.needsOperator(e)) {
                throw e;
            }
            if (!isMissingTableLogged) {
                isMissingTableLogged = true;
                LOG.info("{}; all else works", describeMissingExemptionsTable(e));
            }
            return List.of();
        }
    }

    /** Returns the message that explains why apps cannot be exempted, and how to create the missing table. */
    private static String describeMissingExemptionsTable(SQLException error) {
        return "no app can be exempt: the backend's table " + RuleTable.EXEMPTIONS.table + " cannot be used ("
                + BackendErrors.reason(error) + "); run `freno schema`, which prints it, and create it";
    }

    /** Replaces this node's rules, and notifies the listener if they have changed. */
    private void publish(Rules latest) {
        if (!latest.equals(rules)) {
            rules = latest;
            events.execute(() -> changed.accept(latest));
        }
        isKnown = true;
    }

    /**
     * Deletes expired rules, and the rows of {@code rule_origins} that belong to no rule, from the MySQL backend. After
     * a failure, the next purge tries again.
     */
    void purge() {
        long now = moments.now().epochMillis();
        try {
            link.run(open -> {
                purge(open, origins, now);
                return true;
            });
        } catch (SQLException e) {
            LOG.debug("rows that have ended are not removed: {}", BackendErrors.reason(e));
        }
    }

    static void purge(Connection open, OriginTable origins, long nowMillis) throws SQLException {
        RuleTable.THROTTLES.purge(open, nowMillis);
        RuleTable.HOSTS.purge(open, nowMillis);
        purgeOptional(() -> origins.purge(open));
        purgeOptional(() -> RuleTable.EXEMPTIONS.purge(open, nowMillis));
    }

    /** Purges a table that older schemas lack, and ignores errors about a missing table or privilege. */
    private static void purgeOptional(BackendErrors.Attempt purge) throws SQLException {
        try {
            purge.run();
        } catch (SQLException e) {
            if (!BackendErrors.needsOperator(e)) {
                throw e;
            }
        }
    }

    CompletionStage<CommandResult> submit(RuleCommand command) {
        if (!holdsLease()) {
            return CompletableFuture.completedFuture(new CommandResult.NoLeader());
        }
        RuleTable table = RuleTable.of(command);
        if (table == null) {
            // DropExpired needs no statement: expired rows have no effect, and the periodic purge deletes them.
            return CompletableFuture.completedFuture(new CommandResult.Committed());
        }
        String flaw = findRefusalReason(command);
        if (flaw != null) {
            return CompletableFuture.completedFuture(new CommandResult.Refused(flaw));
        }
        if (!inFlightPermits.tryAcquire()) {
            return CompletableFuture.completedFuture(new CommandResult.Busy(MAX_IN_FLIGHT + " commands are under way"));
        }
        long until = moments.now().nanos() + LIMIT.toNanos();
        return CompletableFuture.supplyAsync(() -> executeCommand(command, table, until), thread)
                .whenComplete((result, bug) -> inFlightPermits.release())
                .thenApplyAsync(Function.identity(), events)
                .minimalCompletionStage();
    }

    private boolean holdsLease() {
        return lease.isValidAt(moments.now().nanos());
    }

    /** Returns the reason why a command cannot be stored as a row of the backend, or null if it can. */
    static @Nullable String findRefusalReason(RuleCommand command) {
        String name = rowKey(command);
        if (name.length() > MAX_NAME) {
            return "a name of " + name.length() + " characters is longer than the MySQL backend's tables hold";
        }
        boolean sets = command instanceof RuleCommand.ThrottleApp || command instanceof RuleCommand.ExemptApp;
        if (sets && command instanceof RuleCommand.OfApp app && app.app().contains("/")) {
            return "an app's name holds no slash: '" + name + "'";
        }
        return command instanceof RuleCommand.SkipHost skip && skip.expiry().isPermanent()
                ? "a host is skipped until an instant, not for ever"
                : null;
    }

    /** Returns the primary key of the row that a command changes: {@code app}, {@code app/store} or the host. */
    private static String rowKey(RuleCommand command) {
        return switch (command) {
            case RuleCommand.OfApp app -> {
                String scope = app.scope();
                yield scope == null ? app.app() : app.app() + "/" + scope;
            }
            case RuleCommand.OfHost host -> host.host();
            case RuleCommand.DropExpired _ -> "";
        };
    }

    private CommandResult executeCommand(RuleCommand command, RuleTable table, long untilNanos) {
        if (!holdsLease()) {
            return new CommandResult.NoLeader();
        }
        if (moments.now().nanos() >= untilNanos) {
            return new CommandResult.Busy("no turn within " + LIMIT.toSeconds() + " s");
        }
        isCommitting = false;
        try {
            return link.run(open -> runTransaction(open, command, table));
        } catch (SQLException e) {
            String why = BackendErrors.reason(e);
            if (isCommitting) {
                isUncertain = true;
                thread.execute(this::read);
                return new CommandResult.Unknown(why);
            }
            return BackendErrors.doesNotFit(e)
                    ? new CommandResult.Refused("the MySQL backend cannot hold it: " + why)
                    : new CommandResult.Failed("the MySQL backend failed: " + why);
        }
    }

    private CommandResult runTransaction(Connection open, RuleCommand command, RuleTable table) throws SQLException {
        if (isUncertain) {
            // The outcome of an earlier COMMIT is unknown, so this node's copy of the rules may be out of date.
            readAll(open);
            isUncertain = false;
        }
        Sql.run(open, "start transaction");
        Rules.Change change = write(open, command, table);
        if (change.refusal() != null) {
            Sql.run(open, "rollback");
            return new CommandResult.Refused(change.refusal());
        }
        if (!LeaseTable.isHeldAndLocked(open, self)) {
            lease.limit(LeaderLease.BEFORE_ALL);
            Sql.run(open, "rollback");
            return new CommandResult.NoLeader();
        }
        isCommitting = true;
        Sql.run(open, "commit");
        publish(change.rules());
        return holdsLease()
                ? new CommandResult.Committed()
                : new CommandResult.Unknown("leadership ended while it was under way");
    }

    /**
     * Writes the table row that a command changes, and reads it back to verify that MySQL stored it exactly. Returns
     * the resulting rules, or a refusal.
     */
    private Rules.Change write(Connection open, RuleCommand command, RuleTable table) throws SQLException {
        String key = rowKey(command);
        Rule found;
        try {
            found = table.readOne(open, key);
        } catch (SQLException e) {
            if (table == RuleTable.EXEMPTIONS && BackendErrors.needsOperator(e)) {
                return refused(describeMissingExemptionsTable(e));
            }
            throw e;
        }
        boolean isSame = found != null && found.key().equals(key);
        Rule after = applyToRow(isSame ? found : null, command);
        Rules.Change change = after == null ? rules.apply(command) : rules.with(after);
        if (change.refusal() != null) {
            return change;
        }
        if (after == null) {
            if (isSame) {
                table.markRemoved(open, key);
            }
            return change;
        }
        if (found != null && !isSame && found.isActiveAt(moments.now().epochMillis())) {
            return refused("the collation of the backend's table takes '" + key + "' and '" + found.key()
                    + "' for the same name; `freno schema` prints tables that do not");
        }
        table.write(open, after);
        Rule kept = table.readOne(open, key);
        if (!RuleTable.withoutOriginDetails(after).equals(kept)) {
            return refused("the backend's table keeps " + kept + " for " + RuleTable.withoutOriginDetails(after));
        }
        return rules.with(origins.write(open, table, after));
    }

    /**
     * Applies a command to the rule that is stored in one table row, if any. Returns the rule to store, or null if the
     * command removes the rule.
     */
    static @Nullable Rule applyToRow(@Nullable Rule before, RuleCommand command) {
        Rules row = before == null ? Rules.NONE : Rules.of(List.of(before));
        return row.apply(command).rules().all().stream()
                .findFirst()
                .map(RuleTable::roundToSeconds)
                .orElse(null);
    }

    private Rules.Change refused(String why) {
        return new Rules.Change(rules, why);
    }
}
