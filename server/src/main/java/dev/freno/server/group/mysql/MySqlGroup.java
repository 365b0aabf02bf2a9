package dev.freno.server.group.mysql;

import dev.freno.core.rules.RuleCommand;
import dev.freno.core.rules.Rules;
import dev.freno.core.time.Moments;
import dev.freno.server.config.GroupSettings;
import dev.freno.server.group.CommandResult;
import dev.freno.server.group.Group;
import dev.freno.server.group.GroupListener;
import dev.freno.server.group.GroupStartException;
import dev.freno.server.group.GroupStatus;
import dev.freno.server.group.LeaderLease;
import dev.freno.server.group.Member;
import dev.freno.server.group.raft.RulesCopy;
import dev.freno.server.net.Worker;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A group coordinated through a MySQL backend: a lease row determines the leader, and tables hold the rules.
 *
 * <p>Thread-safe. Listener calls and command results are delivered in order on one thread. A node starts even if the
 * backend is unreachable: it runs as a follower with the copy of the rules on its disk, and keeps retrying.
 *
 * <p>Only the leader accepts commands. {@link CommandResult.Committed} means that the row is committed in the backend
 * and the rule is in force on this node; other nodes read it within seconds. With {@code ForceLeadership}, a node acts
 * as leader while the backend cannot elect one, but accepts no commands.
 */
public final class MySqlGroup implements Group {
    private static final Logger LOG = LoggerFactory.getLogger(MySqlGroup.class);
    private static final Duration HAND_OVER = Duration.ofSeconds(2);
    private static final Duration HAND_OVER_POLL = Duration.ofMillis(50);
    private static final Duration CLOSE = Duration.ofSeconds(1);
    private static final Duration NOTIFY_INTERVAL = Duration.ofMillis(100);
    private static final Duration PURGE = Duration.ofSeconds(60);
    private static final Duration RULES_LIMIT = Duration.ofSeconds(2);
    private static final Duration HEALTH_LIMIT = Duration.ofSeconds(1);

    private final GroupMember self;
    private final boolean forced;
    private final GroupListener listener;
    private final Moments moments;
    private final LeaderLease lease = new LeaderLease();
    private final BackendConnection leaseLink;
    private final BackendConnection rulesLink;
    private final BackendConnection healthLink;
    private final Worker leaseThread;
    private final Worker rulesThread;
    private final Worker healthThread;
    private final Worker events;

    /**
     * The thread that saves the copy of the rules on the local disk. It is separate so that a hanging disk blocks
     * nothing else.
     */
    private final Worker copyThread;

    private final RulesCopy copy;
    private final RuleBook book;
    private final Election election;
    private final HeartbeatTable health;
    private final AtomicBoolean handedOver = new AtomicBoolean();
    private final AtomicBoolean closed = new AtomicBoolean();
    private boolean seenLeading;

    private MySqlGroup(
            Backend backend,
            GroupMember self,
            boolean forced,
            RulesCopy copy,
            GroupListener listener,
            Moments moments) {
        this.self = self;
        this.copy = copy;
        this.forced = forced;
        this.listener = listener;
        this.moments = moments;
        leaseThread = new Worker("freno-mysql-lease", moments);
        rulesThread = new Worker("freno-mysql-rules", moments);
        healthThread = new Worker("freno-mysql-health", moments);
        events = new Worker("freno-mysql-events", moments);
        copyThread = new Worker("freno-mysql-copy", moments);
        leaseLink = new BackendConnection(backend, LeaseTable.LIMIT);
        rulesLink = new BackendConnection(backend, RULES_LIMIT);
        healthLink = new BackendConnection(backend, HEALTH_LIMIT);
        String name = backend.toString();
        book = new RuleBook(rulesLink, self, lease, moments, rulesThread, events, listener::rulesChanged, name);
        lease.begin(LeaderLease.BEFORE_ALL);
        election = new Election(new LeaseTable(leaseLink, self), self, lease, moments, this::readRules, name);
        health = new HeartbeatTable(healthLink, self, name);
    }

    /**
     * Starts this node's group membership in the background, without waiting for the backend to be reachable.
     *
     * @param stateDirectory the directory for a local copy of the rules, which a forced leader uses after a restart;
     *     null to keep no copy
     * @throws GroupStartException if the CA file for TLS is unreadable
     */
    public static MySqlGroup open(
            GroupSettings.MySqlBackend settings,
            GroupMember self,
            @Nullable Path stateDirectory,
            GroupListener listener,
            Moments moments)
            throws GroupStartException {
        Backend backend;
        try {
            backend = new Backend(settings, moments);
        } catch (IllegalArgumentException e) {
            throw new GroupStartException("the MySQL backend cannot be used: " + e.getMessage(), e);
        }
        LOG.info("{} takes part in domain '{}' by the {}", self.serviceId(), self.domain(), backend);
        MySqlGroup group = new MySqlGroup(
                backend, self, settings.forceLeadership(), new RulesCopy(stateDirectory), listener, moments);
        group.start();
        return group;
    }

    private void start() {
        Rules before = copy.read();
        if (before != null) {
            book.restore(before);
        }
        leaseThread.repeat(election::interval, election::runRound);
        rulesThread.repeat(() -> RuleBook.INTERVAL, book::read);
        rulesThread.repeat(() -> PURGE, this::purge);
        healthThread.repeat(() -> HeartbeatTable.INTERVAL, health::exchangeHeartbeats);
        events.repeat(() -> NOTIFY_INTERVAL, this::notifyLeadershipChange);
        copyThread.repeat(() -> RuleBook.INTERVAL, this::copyRules);
    }

    private void copyRules() {
        if (book.isKnown()) {
            copy.write(book.rules());
        }
    }

    /** Reloads the rules from the backend. The future completes after the listener has received any changes. */
    private CompletableFuture<Boolean> readRules() {
        return CompletableFuture.supplyAsync(book::readAsHolder, rulesThread)
                .thenApplyAsync(Function.identity(), events);
    }

    private void purge() {
        if (holdsLease()) {
            book.purge();
        }
    }

    private void notifyLeadershipChange() {
        boolean leading = isLeading();
        if (leading != seenLeading) {
            seenLeading = leading;
            listener.leadershipChanged(leading);
        }
    }

    private boolean holdsLease() {
        return lease.isValidAt(moments.now().nanos());
    }

    private boolean isForced() {
        return forced && election.isElectionUnavailable();
    }

    @Override
    public boolean isLeading() {
        return !closed.get() && (holdsLease() || isForced());
    }

    @Override
    public Rules rules() {
        return book.rules();
    }

    @Override
    public CompletionStage<CommandResult> submit(RuleCommand command) {
        return closed.get() ? CompletableFuture.completedFuture(new CommandResult.NoLeader()) : book.submit(command);
    }

    @Override
    public GroupStatus status() {
        boolean leading = isLeading();
        boolean proven = holdsLease();
        Election.View view = election.view();
        boolean healthy = !closed.get() && view.isFreshAt(moments.now().nanos());
        boolean isForced = isForced();
        String leader = isForced && leading ? self.serviceId() : leader(view, healthy, proven);
        return new GroupStatus(
                self.serviceId(),
                proven ? "Leader" : healthy ? "Healthy" : "Unhealthy",
                leader,
                leader == null ? null : GroupMember.addressOf(leader),
                leading,
                healthy,
                isForced,
                health.services());
    }

    @Override
    public List<String> warnings() {
        List<String> all = new ArrayList<>(Group.super.warnings());
        if (isForced() && !book.isKnown()) {
            all.add("This node has no copy of the rules, so it allows apps that are throttled");
        }
        return all;
    }

    @Override
    public List<Member> members() {
        return health.members(status().leader());
    }

    /**
     * Returns the leader's name, or null if there is no leader. There is none if the lease row still names this node,
     * but the lease has expired on this node's clock.
     */
    private @Nullable String leader(Election.View view, boolean healthy, boolean proven) {
        String holder = healthy ? view.holder() : null;
        return self.serviceId().equals(holder) && !proven ? null : holder;
    }

    /**
     * Releases the leader lease, and waits up to two seconds for another node to take it; the nodes poll the lease
     * twice a second. Does not wait if there is no other healthy node.
     */
    @Override
    public void handOver() {
        if (isForced() || closed.get() || !handedOver.compareAndSet(false, true)) {
            return;
        }
        long untilNanos = moments.now().nanos() + HAND_OVER.toNanos();
        boolean led = holdsLease();
        lease.endForGood();
        boolean isReleased = CompletableFuture.supplyAsync(election::withdraw, leaseThread)
                .completeOnTimeout(false, HAND_OVER.toMillis(), TimeUnit.MILLISECONDS)
                .join();
        try {
            while (led && isReleased && isAwaitingSuccessor() && moments.now().nanos() < untilNanos) {
                Thread.sleep(HAND_OVER_POLL);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private boolean isAwaitingSuccessor() {
        String leader = status().leader();
        boolean isAlone = health.services().healthy().stream().allMatch(self.serviceId()::equals);
        return !isAlone && !closed.get() && (leader == null || leader.equals(self.serviceId()));
    }

    /** Leaves the group. A command in flight that may have been committed ends with an unknown outcome. */
    @Override
    public void close() {
        if (!closed.compareAndSet(false, true)) {
            return;
        }
        lease.endForGood();
        try {
            CompletableFuture.allOf(
                            CompletableFuture.supplyAsync(election::withdraw, leaseThread),
                            CompletableFuture.runAsync(health::leave, healthThread))
                    .completeOnTimeout(null, CLOSE.toMillis(), TimeUnit.MILLISECONDS)
                    .join();
        } finally {
            stop();
            events.execute(this::notifyLeadershipChange);
            events.close(CLOSE);
        }
    }

    /** Stops this node's connections and threads without releasing the lease, as if the process had been killed. */
    void stop() {
        List.of(leaseLink, rulesLink, healthLink).forEach(BackendConnection::close);
        List.of(leaseThread, rulesThread, healthThread, copyThread).forEach(thread -> thread.close(Duration.ZERO));
    }
}
