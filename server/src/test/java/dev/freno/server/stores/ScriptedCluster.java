package dev.freno.server.stores;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import dev.freno.core.check.Verdict;
import dev.freno.core.position.Position;
import dev.freno.core.reading.Cause;
import dev.freno.core.reading.FailureKind;
import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.RuleCommand;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.rules.Rules;
import dev.freno.server.net.Retry;
import dev.freno.server.sources.StoreInventory.InventoryState;
import dev.freno.server.stores.mysql.GtidSet;
import dev.freno.server.stores.mysql.MariaDbPosition;
import dev.freno.server.stores.probe.ServerException;
import dev.freno.server.stores.probe.ServerSettings;
import dev.freno.server.stores.report.StoreReport;
import dev.freno.server.stores.topology.Diagnosis;
import dev.freno.server.stores.topology.ServerState.Source;
import dev.freno.server.stores.topology.Situation;
import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * MySQL or MariaDB servers that replicate to each other, and a freno that watches them, all in stepped time. A test is
 * a runbook: it runs an operator's statements on the servers, and says what freno must answer. The threshold is 1 s.
 */
final class ScriptedCluster implements AutoCloseable {
    /** The time within which freno must have noticed a change. */
    private static final int SETTLE_MILLIS = 2_500;

    /** How long an expected answer must last. It spans several heartbeats, with which answers once alternated. */
    private static final int OBSERVE_MILLIS = 3_500;

    private static final int STEP_MILLIS = 50;

    enum Flavor {
        MYSQL,
        MARIADB,
        /** MariaDB's default: a replica's binary log has only the transactions that were written on the replica. */
        MARIADB_WITHOUT_LOG_SLAVE_UPDATES
    }

    /** What happens to freno where the runbook calls {@link #interruptFreno}. */
    enum Interruption {
        NONE,
        RESTART,
        /** Another node becomes the leader. It has probed the servers all along, but only once a second. */
        NEW_LEADER
    }

    /** One run of a runbook. An idle primary is written to only where the runbook says so. */
    record Variant(Flavor flavor, boolean isBusy, Interruption interruption) {}

    private record Transaction(String serverId, long number, boolean isFiltered) {}

    private final Variant variant;
    private final SteppedStore.Setup setup = new SteppedStore.Setup();
    private final List<Db> servers = new ArrayList<>();
    private List<Db> listed = List.of();
    private Rules rules = Rules.NONE;
    private @Nullable SteppedStore freno;
    private boolean isLeader;
    private long millis;

    /** The server to which the applications write; null during a switchover. */
    private @Nullable Db written;

    /** One server, with the statements that operators run on it. */
    final class Db extends ScriptedServer {
        private final List<Transaction> binlog = new ArrayList<>();
        private final Map<String, Long> executed = new LinkedHashMap<>();
        private @Nullable Transaction lastReplicated;
        private @Nullable Db source;
        private int readOffset;
        private boolean isChannelRunning;
        private boolean isChannelReset;
        private boolean isApplierStalled;
        private boolean hasHeartbeat;
        private boolean filtersTables;
        private boolean isUp = true;
        private boolean hasChanged = true;

        private Db(int number) {
            super(number);
            id = variant.flavor() == Flavor.MYSQL ? "uuid-" + number : String.valueOf(number);
            machine = "machine" + number;
            isReadOnly = true;
        }

        Db changeSource(Db newSource) {
            source = newSource;
            readOffset = 0;
            isChannelReset = false;
            return startReplica();
        }

        Db startReplica() {
            isChannelRunning = true;
            return this;
        }

        Db stopReplica() {
            isChannelRunning = false;
            return this;
        }

        /** {@code RESET REPLICA} without {@code ALL} keeps the address of the source. */
        Db resetReplica() {
            isChannelReset = true;
            return stopReplica();
        }

        Db resetReplicaAll() {
            source = null;
            return this;
        }

        Db resetBinaryLogsAndGtids() {
            binlog.clear();
            executed.clear();
            hasChanged = true;
            lastReplicated = null;
            return this;
        }

        Db setReadOnly(boolean on) {
            isReadOnly = on;
            written = (on && this == written) ? null : written;
            return this;
        }

        /** Switches {@code read_only} off, and directs the applications here. */
        Db takeWrites() {
            written = setReadOnly(false);
            return this;
        }

        /** Writes one transaction, even with {@code read_only} on, as an administrator can. */
        Db write() {
            return write(false);
        }

        /** Writes to a database that a relay with {@link #filterTables} leaves out. */
        Db writeToFilteredDatabase() {
            return write(true);
        }

        private Db write(boolean isFiltered) {
            long previous = variant.flavor() == Flavor.MYSQL
                    ? executed.getOrDefault(id, 0L)
                    : executed.values().stream().max(Long::compare).orElse(0L);
            binlog.add(new Transaction(id, previous + 1, isFiltered));
            executed.put(id, previous + 1);
            hasChanged = true;
            return this;
        }

        /** Runs pt-heartbeat on the server, which writes once a second. */
        Db startHeartbeat() {
            hasHeartbeat = true;
            return this;
        }

        Db filterTables() {
            filtersTables = true;
            return this;
        }

        Db stallApplier(boolean on) {
            isApplierStalled = on;
            return this;
        }

        Db shutDown() {
            return goDown(failure(FailureKind.CONNECT, Retry.SOON));
        }

        Db switchOffMachine() {
            return goDown(ServerException.unreachable(new SocketTimeoutException("Connect timed out")));
        }

        private Db goDown(ServerException how) {
            isUp = false;
            refuses = breaks = how;
            written = this == written ? null : written;
            return this;
        }

        Db start() {
            isUp = true;
            refuses = breaks = null;
            answersWithErrors = false;
            return this;
        }

        private void step() {
            if (isUp && ((hasHeartbeat && millis % 1_000 == 100L * address.port()) || isWrittenNow())) {
                write();
            }
            boolean isReceiving = isUp && isChannelRunning && source != null && source.isUp;
            while (source != null && isReceiving && !isApplierStalled && readOffset < source.binlog.size()) {
                apply(source.binlog.get(readOffset++));
            }
            sources = source == null
                    ? List.of()
                    : List.of(
                            new Source(source.address, isChannelReset ? "" : source.id, !isChannelReset, isReceiving));
            hasNoNumber =
                    source == null ? FailureKind.NOT_A_REPLICA : isReceiving ? null : FailureKind.REPLICATION_BROKEN;
            if (hasChanged) {
                position = variant.flavor() == Flavor.MYSQL ? gtidExecuted() : mariaDbApplied();
                logged = variant.flavor() == Flavor.MYSQL ? position : mariaDbLogged();
                hasChanged = false;
            }
        }

        private boolean isWrittenNow() {
            return this == written && variant.isBusy() && millis % 200 == 0;
        }

        private void apply(Transaction transaction) {
            if (transaction.number() > executed.getOrDefault(transaction.serverId(), 0L)) {
                executed.put(transaction.serverId(), transaction.number());
                lastReplicated = transaction;
                hasChanged = true;
                // MySQL logs an empty transaction instead of a filtered one.
                boolean isOmitted = filtersTables && transaction.isFiltered() && variant.flavor() != Flavor.MYSQL;
                if (!isOmitted && variant.flavor() != Flavor.MARIADB_WITHOUT_LOG_SLAVE_UPDATES) {
                    binlog.add(transaction);
                }
            }
        }

        private Position gtidExecuted() {
            return GtidSet.ofMySql(
                    executed.entrySet().stream()
                            .map(server -> server.getKey() + ":1-" + server.getValue())
                            .collect(Collectors.joining(",")),
                    false);
        }

        private Position mariaDbApplied() {
            MariaDbPosition applied = MariaDbPosition.of(gtid(lastReplicated) + ";" + binlogState(), false);
            return filtersTables ? applied.relaying(binlogState()) : applied;
        }

        private Position mariaDbLogged() {
            return MariaDbPosition.of(gtid(binlog.isEmpty() ? null : binlog.getLast()) + ";" + binlogState(), false);
        }

        private String binlogState() {
            LinkedHashMap<String, Transaction> lastOfEachServer = new LinkedHashMap<>();
            binlog.forEach(transaction -> lastOfEachServer.putLast(transaction.serverId(), transaction));
            return lastOfEachServer.values().stream().map(Db::gtid).collect(Collectors.joining(","));
        }

        private static String gtid(@Nullable Transaction transaction) {
            return transaction == null ? "" : "0-" + transaction.serverId() + "-" + transaction.number();
        }
    }

    ScriptedCluster(Variant variant) {
        this.variant = variant;
        this.isLeader = variant.interruption() != Interruption.NEW_LEADER;
        setup.lag = ServerSettings.Lag.BY_POSITION_IF_POSSIBLE;
    }

    /** Adds a read-only server without data. */
    Db addServer() {
        Db server = new Db(servers.size() + 1);
        servers.add(server);
        return server;
    }

    Db[] allServers() {
        return servers.toArray(Db[]::new);
    }

    /** Starts freno with these hosts, and expects that it allows writes. */
    void watch(Db... hosts) {
        listed = List.of(hosts);
        startFreno();
        expectAllowed();
    }

    private void startFreno() {
        close();
        // Twice, so that a transaction passes through a relay.
        servers.forEach(Db::step);
        servers.forEach(Db::step);
        SteppedStore started = setup.store();
        servers.forEach(started::has);
        started.store.leadershipChanged(isLeader);
        started.store.rulesChanged(rules);
        started.lists(listed.toArray(Db[]::new));
        freno = started;
    }

    /**
     * Restarts freno or changes the leader, if the variant says so. Before that, only a leader's answers are checked.
     */
    void interruptFreno() {
        switch (variant.interruption()) {
            case NONE -> {}
            case RESTART -> startFreno();
            case NEW_LEADER -> {
                isLeader = true;
                freno().store.leadershipChanged(true);
            }
        }
    }

    boolean isRestarted() {
        return variant.interruption() == Interruption.RESTART;
    }

    /** Sets {@code Primary}, and reloads the configuration. */
    void configurePrimary(Db primary) {
        setup.primary = primary.address;
        SteppedStore before = freno;
        if (before != null) {
            SteppedStore reloaded = setup.store();
            reloaded.now = before.now;
            reloaded.store.begin(before.store);
            before.close();
            servers.forEach(reloaded::has);
            reloaded.store.leadershipChanged(isLeader);
            reloaded.store.rulesChanged(rules);
            freno = reloaded.lists(listed.toArray(Db[]::new));
        }
    }

    void skipHost(Db server) {
        apply(new RuleCommand.SkipHost(server.address.toString(), Expiry.NEVER, RuleOrigin.at(0)));
    }

    void recoverHost(Db server) {
        apply(new RuleCommand.RecoverHost(server.address.toString(), RuleOrigin.at(0)));
    }

    private void apply(RuleCommand command) {
        rules = rules.apply(command).rules();
        freno().store.rulesChanged(rules);
    }

    void pass(int duration) {
        pass(duration, () -> {});
    }

    private void pass(int duration, Runnable afterEachStep) {
        for (long until = millis + duration; millis < until; ) {
            millis += STEP_MILLIS;
            servers.forEach(Db::step);
            freno().now += (STEP_MILLIS - 1) * SteppedStore.MILLI;
            freno().tick();
            if (isLeader) {
                afterEachStep.run();
            }
        }
    }

    /** Expects that freno soon allows writes, and then goes on allowing them. */
    void expectAllowed() {
        pass(SETTLE_MILLIS);
        pass(OBSERVE_MILLIS, () -> {
            if (!freno().allows()) {
                fail("a write is refused: " + describe());
            }
        });
    }

    void expectAllowed(Situation situation) {
        expectAllowed();
        expectSituation(situation);
    }

    /** Expects that freno refuses each check once the threshold has passed. */
    void expectRefused() {
        pass(1_300);
        expectStillRefused();
    }

    void expectRefused(Situation situation) {
        expectRefused();
        expectSituation(situation);
    }

    /** Expects that freno refuses each check from this instant on. */
    void expectStillRefused() {
        pass(OBSERVE_MILLIS, () -> {
            if (freno().allows()) {
                fail("a write is allowed: " + describe());
            }
        });
    }

    /** Expects that each check is refused with the same text, which names both servers and gives no other advice. */
    void expectTwoPossiblePrimaries(Situation situation, Db one, Db other) {
        expectRefused(situation);
        pass(OBSERVE_MILLIS, () -> {
            if (cause() != Cause.TWO_POSSIBLE_PRIMARIES) {
                fail("freno does not offer the choice: " + describe());
            }
        });
        if (isLeader) {
            assertThat(diagnosis().detail()).contains("cannot tell", one.address.toString(), other.address.toString());
        }
    }

    /** Expects that each check is refused because of this server, and that no other server is called a primary. */
    void expectRefusedBecauseOf(Db server, Db primary) {
        expectRefused();
        pass(OBSERVE_MILLIS, () -> {
            boolean isBlamed = freno().check(null) instanceof Verdict.Measured measured
                    && !measured.allows()
                    && server.address.equals(measured.decisive().host());
            if (!isBlamed || !freno().store.roles().primaries().keySet().equals(Set.of(primary.address))) {
                fail("freno does not blame " + server.address + ": " + describe());
            }
        });
    }

    void expectSituation(Situation situation) {
        if (isLeader) {
            assertThat(diagnosis().situation()).as(this::describe).isEqualTo(situation);
        }
    }

    private @Nullable Cause cause() {
        return freno().check(null) instanceof Verdict.Measured measured && !measured.allows()
                ? report().cause(measured.decisive())
                : null;
    }

    private Diagnosis diagnosis() {
        return Objects.requireNonNull(report().diagnosis());
    }

    private StoreReport report() {
        return freno().store.report(new InventoryState("static", listed.size(), 0L, null, null));
    }

    private String describe() {
        return "after " + millis + " ms, " + freno().check(null).reason() + ", " + diagnosis() + ", "
                + freno().store.roles().primariesOf() + ", "
                + freno().live.hosts(0).stream()
                        .map(host -> host.host() + " " + host.status() + " " + host.reading())
                        .toList();
    }

    private SteppedStore freno() {
        return Objects.requireNonNull(freno, "freno runs");
    }

    @Override
    public void close() {
        if (freno != null) {
            freno.close();
        }
    }
}
