package dev.freno.bench.simulation;

import dev.freno.core.check.CheckInputs;
import dev.freno.core.check.CheckRequest;
import dev.freno.core.check.CheckVerdict;
import dev.freno.core.check.Decision;
import dev.freno.core.check.StoreState;
import dev.freno.core.reading.MetricReading;
import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.Pause;
import dev.freno.core.rules.RuleCommand;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.rules.Rules;
import dev.freno.core.rules.SkippedHost;
import dev.freno.core.store.HostIgnoreRules;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.MetricSpec.ProbeTarget;
import dev.freno.core.store.MetricUnitKind;
import dev.freno.core.store.StoreKey;
import dev.freno.core.store.StoreSpec;
import dev.freno.core.time.Moment;
import dev.freno.core.time.TimeSource;
import dev.freno.server.config.StoreConfig;
import dev.freno.server.config.StoreConfig.ProbeSettings;
import dev.freno.server.events.Event;
import dev.freno.server.group.CommandResult;
import dev.freno.server.group.Group;
import dev.freno.server.group.GroupStatus;
import dev.freno.server.group.MemberStatus;
import dev.freno.server.net.fetch.HttpFetcher;
import dev.freno.server.sources.HostInventory;
import dev.freno.server.stores.NodeGroupEventDispatcher;
import dev.freno.server.stores.RunningStores;
import dev.freno.server.stores.check.Checker;
import dev.freno.server.stores.check.LiveStore;
import dev.freno.server.stores.check.StoreRegistry;
import dev.freno.server.stores.probe.HttpCheckCounters;
import dev.freno.server.stores.probe.ProbeObserver;
import dev.freno.server.stores.probe.ServerSettings.LagMethod;
import dev.freno.server.stores.report.StoreListener;
import dev.freno.server.stores.report.StoreReport;
import dev.freno.server.stores.schedule.IdleStoreSettings;
import dev.freno.server.stores.schedule.ProbeBudget;
import dev.freno.server.stores.services.StoreServices;
import dev.freno.server.workers.BackgroundWorker;
import java.net.InetAddress;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.DoubleFunction;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A freno node with one store, for the simulation. It runs the real code, except for its threads, its clock and its
 * network.
 */
final class SimulatedFrenoNode implements AutoCloseable {
    static final String NAME = "main";

    private final SimulatedCluster world;
    private final SimulatedInventory discovery;
    private final DoubleFunction<StoreConfig> storeWithThreshold;
    private final IdleStoreSettings dormancy;
    private final RandomGenerator random;
    private final HttpFetcher fetcher;
    private final TimeSource moments;
    private final StoreKey key;
    private final CheckRequest request;
    private final long freshnessNanos;
    private final Set<InstanceKey> skipped = new LinkedHashSet<>();
    private double configuredThreshold;
    private boolean isLeading = true;
    private Rules rules = Rules.NONE;
    private InMemoryState process;

    /** Whether the simulated jobs currently send checks to this freno node. */
    boolean receivesChecks = true;

    /** The randomly chosen configuration of the simulated store. */
    record StoreSettings(double threshold, LagMethod lag, ProbeSettings probe, IdleStoreSettings dormancy) {
        static final double SMALLEST_THRESHOLD = 0.2;

        static StoreSettings random(SimulatedCluster world) {
            // A third of the stores become dormant: half by their own key, and half as one of a large node's stores.
            int dormancy = world.randomInt(6);
            boolean sleeps = dormancy == 0;
            boolean isOneOfMany = dormancy == 1;
            return new StoreSettings(
                    randomThreshold(world),
                    world.randomInt(2) == 0 ? LagMethod.BY_POSITION : LagMethod.BY_POSITION_IF_POSSIBLE,
                    new ProbeSettings(
                            Duration.ofMillis(20 + world.randomInt(80)),
                            Duration.ofMillis(500),
                            Duration.ZERO,
                            Duration.ofSeconds(1),
                            Duration.ofSeconds(sleeps ? 3 : 0)),
                    new IdleStoreSettings(
                            Duration.ofSeconds(2), IdleStoreSettings.WAKE_LIMIT, isOneOfMany ? 0 : 1, false));
        }

        StoreConfig toStoreConfig(
                SimulatedCluster world, SimulatedInventory discovery, RandomGenerator random, double newThreshold) {
            long freshnessNanos = probe.defaultMaxReadingAge(true).toNanos();
            MetricSpec metric = new MetricSpec(
                    "lag", newThreshold, freshnessNanos, MetricUnitKind.AGE, false, ProbeTarget.REPLICAS);
            return new StoreConfig(
                    new StoreSpec(new StoreKey(world.dialect.storeType(), NAME), List.of(metric), HostIgnoreRules.NONE),
                    new SimulatedNetwork(world, random, lag, probe.deadline()),
                    probe,
                    discovery.settings(),
                    List.of(),
                    null);
        }

        static double randomThreshold(SimulatedCluster world) {
            return (1_000 * SMALLEST_THRESHOLD + world.randomInt(2_000)) / 1_000;
        }
    }

    /** The in-memory state of the freno node, which a simulated restart discards. */
    private final class InMemoryState {
        final StoreRegistry stores = new StoreRegistry(Set.of(key.type()), List.of());
        final NodeGroupEventDispatcher group = new NodeGroupEventDispatcher(SimulatedFrenoNode.this::logEvent, moments);
        final Checker checker = new Checker(stores, new SingleNodeGroup(), moments, random);
        final HostInventory inventory;
        final RunningStores running;

        /** Completes when the probe results arrive that a pending check is waiting for; null if no check is pending. */
        @Nullable CompletableFuture<Void> awaitedReadings;

        /**
         * The store's state at the simulation's last refused check, kept to avoid repeating the check while the state
         * is unchanged; null if the last check was not refused.
         */
        @Nullable StoreState refusedState;

        boolean wasLeading;

        InMemoryState() {
            SimulatedExecutor storeThread = new SimulatedExecutor(world.scheduler, false);
            inventory = new HostInventory(
                    SimulatedFrenoNode.this::logEvent,
                    moments,
                    random,
                    discovery.openSavedHosts(moments),
                    () -> rules,
                    new BackgroundWorker("inventory", moments, new SimulatedExecutor(world.scheduler, false)),
                    new SimulatedExecutor(world.scheduler, true));
            running = new RunningStores(new RunningStores.StoreDependencies(
                    stores,
                    inventory,
                    source -> discovery.startDiscovery(source, () -> rules, moments),
                    group,
                    new StoreServices(
                            new SimulatedProbeThreads(moments),
                            new ProbeBudget(dormancy),
                            ProbeObserver.NONE,
                            new NoOpHostCheckObserver(),
                            fetcher,
                            storeThread,
                            moments,
                            random,
                            Duration.ofSeconds(1),
                            store -> StoreListener.combine(List.of()),
                            SimulatedFrenoNode.this::logEvent),
                    storeThread,
                    () -> {}));
            group.setCallbacks(() -> {}, inventory::refreshHostsNow, () -> rules);
            group.rulesChanged(rules);
            group.leadershipChanged(isLeading);
            discovery.provideSavedStandbys(running, () -> rules, moments);
            running.start(List.of(storeConfig()));
            inventory.start();
        }
    }

    /**
     * @param random the generator for all randomness that depends on freno's code. It is separate from the generator of
     *     the incidents, so that a seed produces the same incidents after the code has changed
     */
    SimulatedFrenoNode(
            SimulatedCluster world,
            SimulatedInventory discovery,
            StoreSettings settings,
            RandomGenerator random,
            HttpFetcher fetcher) {
        this(
                world,
                discovery,
                threshold -> settings.toStoreConfig(world, discovery, random, threshold),
                settings.threshold(),
                settings.dormancy(),
                random,
                fetcher);
    }

    /** @param storeWithThreshold returns the store's configuration, at each start and reload */
    SimulatedFrenoNode(
            SimulatedCluster world,
            SimulatedInventory discovery,
            DoubleFunction<StoreConfig> storeWithThreshold,
            double threshold,
            IdleStoreSettings dormancy,
            RandomGenerator random,
            HttpFetcher fetcher) {
        this.world = world;
        this.discovery = discovery;
        this.storeWithThreshold = storeWithThreshold;
        this.dormancy = dormancy;
        this.random = random;
        this.fetcher = fetcher;
        this.moments =
                () -> new Moment(world.scheduler.nowNanos(), world.scheduler.nowNanos() / SimulatedCluster.MILLI);
        this.key = new StoreKey(world.dialect.storeType(), NAME);
        this.request = CheckRequest.forWriteCheck("job", key.type(), NAME);
        this.configuredThreshold = threshold;
        this.freshnessNanos = storeConfig().spec().metrics().getFirst().freshnessNanos();
        this.process = new InMemoryState();
    }

    private StoreConfig storeConfig() {
        return storeWithThreshold.apply(configuredThreshold);
    }

    private void logEvent(Event event) {
        world.events.addFrenoNodeEvent(world.scheduler.nowNanos(), event::text);
    }

    /**
     * Returns for how long a reading stays valid, which is also how long freno waits for the first reading of a new
     * host.
     */
    long maxMetricAgeNanos() {
        return freshnessNanos;
    }

    StoreKey storeKey() {
        return key;
    }

    /** Returns the checker of the node's present process, which a restart replaces. */
    Checker checker() {
        return process.checker;
    }

    void reload(double threshold) {
        configuredThreshold = threshold;
        var _ = process.running.reloadStores(List.of(storeConfig()));
    }

    void restart() {
        close();
        discovery.onNodeRestart();
        process = new InMemoryState();
    }

    boolean isLeader() {
        return isLeading;
    }

    /**
     * Makes the freno node the leader or a follower. As in a real node, checks see the change at once, and the stores
     * are notified a moment later.
     */
    void setLeader(boolean leads) {
        isLeading = leads;
        world.scheduler.scheduleNodeTask(
                random.nextInt(50) * SimulatedCluster.MILLI, false, () -> process.group.leadershipChanged(isLeading));
    }

    void skipHost(InstanceKey host) {
        skipped.add(host);
        applyRuleCommand(new RuleCommand.SkipHost(host.toString(), Expiry.NEVER, ruleOrigin()));
    }

    void forgetHost(InstanceKey host) {
        applyRuleCommand(
                new RuleCommand.SkipHost(SkippedHost.toForgetCommand(host.toString()), Expiry.NEVER, ruleOrigin()));
    }

    void recoverHost(InstanceKey host) {
        skipped.remove(host);
        applyRuleCommand(new RuleCommand.RecoverHost(host.toString(), ruleOrigin()));
    }

    /** Pauses all apps except the given one, and except the app whose plain checks the oracle of the lag verifies. */
    void pauseAppsExcept(String app) {
        applyRuleCommand(
                new RuleCommand.PauseApps(new Pause(null, List.of(request.app(), app), Expiry.NEVER, ruleOrigin())));
    }

    void unpauseApps() {
        applyRuleCommand(new RuleCommand.UnpauseApps(null, ruleOrigin()));
    }

    void recoverAllHosts() {
        List.copyOf(skipped).forEach(this::recoverHost);
    }

    private RuleOrigin ruleOrigin() {
        return RuleOrigin.ofTimestampOnly(moments.now().epochMillis());
    }

    private void applyRuleCommand(RuleCommand command) {
        rules = rules.applyCommand(command).rules();
        process.group.rulesChanged(rules);
    }

    boolean hasSkippedHosts() {
        return !skipped.isEmpty();
    }

    boolean isHostSkipped(InstanceKey host) {
        return skipped.contains(host);
    }

    /**
     * Returns the lag threshold that checks use now. After a reload, that is the old threshold until the new store is
     * ready.
     */
    double currentThreshold() {
        LiveStore served = process.stores.findStore(key);
        return served == null
                ? configuredThreshold
                : served.state().spec().metrics().getFirst().threshold();
    }

    /**
     * Sends a check like {@link #check}. To save time, returns null instead if the previous check was refused and the
     * store's state is unchanged, because that check would be refused again.
     */
    @Nullable CheckVerdict checkUnlessRefusalIsCached() {
        LiveStore served = process.stores.findStore(key);
        StoreState state = served == null ? null : served.state();
        if (state != null && state.equals(process.refusedState) && isLeading == process.wasLeading) {
            return null;
        }
        CheckVerdict verdict = check();
        process.refusedState = verdict == null || verdict.isAllowed() ? null : state;
        process.wasLeading = isLeading;
        return verdict;
    }

    /** Returns freno's answer to a check at this instant; null while the check waits for newer readings. */
    @Nullable CheckVerdict check() {
        if (process.awaitedReadings == null && process.checker.demandRecorder().needsNewReadings(request)) {
            process.awaitedReadings =
                    process.checker.demandRecorder().awaitNewReadings(request).toCompletableFuture();
        }
        if (process.awaitedReadings != null && !process.awaitedReadings.isDone()) {
            return null;
        }
        process.awaitedReadings = null;
        return process.checker.check(request);
    }

    /** Returns whether a read check with this threshold passes on the present readings. Triggers no probe. */
    boolean allowsRead(double threshold) {
        LiveStore served = process.stores.findStore(key);
        if (served == null) {
            return false;
        }
        CheckRequest read =
                new CheckRequest("job", key.type(), NAME, threshold, false, false, CheckRequest.CheckOrigin.CLIENT);
        CheckInputs inputs = new CheckInputs(isLeading, true, served.state(), false, true, rules, moments.now());
        return Decision.decide(read, inputs, random).isAllowed();
    }

    /** Returns whether freno has fallen back to {@code Seconds_Behind_Source}, because it cannot probe the primary. */
    boolean usesLagReportedByReplicas() {
        StoreReport report = process.running.report(key);
        return report != null
                && report.hosts().getFirst().stream()
                        .anyMatch(host -> host.reading() instanceof MetricReading.Value value && value.mayJump());
    }

    /** Returns the status and the latest reading of each host, to be printed after a wrong answer. */
    List<String> describeHosts() {
        StoreReport report = process.running.report(key);
        return report == null
                ? List.of()
                : report.hosts().getFirst().stream()
                        .map(host -> host.host() + " " + host.status() + " " + host.reading())
                        .toList();
    }

    @Override
    public void close() {
        process.running.close();
        process.inventory.close();
    }

    /** Runs the probe loops in simulated time. */
    private final class SimulatedProbeThreads extends ManualProbeScheduler {
        SimulatedProbeThreads(TimeSource moments) {
            super(moments);
        }

        @Override
        void registerLoop(ManualProbeLoop loop) {
            world.scheduler.addRepeatingTask(new SimulationScheduler.RepeatingTask() {
                @Override
                public long dueNanos() {
                    return loop.dueNanos();
                }

                @Override
                public boolean runStep() {
                    return SimulatedLogins.withLatency().call(loop::runStep);
                }
            });
        }

        @Override
        protected void startLogin(String name, Runnable login) {
            world.scheduler.scheduleNodeTask(
                    0, true, () -> SimulatedLogins.withLatency().run(login));
        }

        @Override
        List<InetAddress> lookUpAddresses(String name) {
            if (name.startsWith(SceneServers.NETWORK)) {
                return List.of(InetAddress.ofLiteral(name));
            }
            SimulatedServer server = world.addresses.get(new InstanceKey(name, SimulatedServer.PORT));
            return server == null ? List.of() : List.of(server.machine);
        }
    }

    /** A group of one freno node, in which the simulation decides whether that node is the leader. */
    private final class SingleNodeGroup implements Group {
        @Override
        public boolean isLeader() {
            return isLeading;
        }

        @Override
        public Rules rules() {
            return rules;
        }

        @Override
        public CompletionStage<CommandResult> submitCommand(RuleCommand command) {
            throw new UnsupportedOperationException();
        }

        @Override
        public GroupStatus status() {
            throw new UnsupportedOperationException();
        }

        @Override
        public List<MemberStatus> members() {
            return List.of();
        }

        @Override
        public void handOverLeadership() {}

        @Override
        public void close() {}
    }

    /** An observer that counts nothing, because the simulated store has no HTTP checks of hosts. */
    private static final class NoOpHostCheckObserver implements HttpCheckCounters {
        @Override
        public void countAnswered(int status) {}

        @Override
        public void countFailed() {}

        @Override
        public void countSkipped(int hosts) {}
    }
}
