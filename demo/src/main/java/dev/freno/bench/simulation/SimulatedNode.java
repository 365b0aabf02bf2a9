package dev.freno.bench.simulation;

import dev.freno.core.check.CheckRequest;
import dev.freno.core.check.StoreState;
import dev.freno.core.check.Verdict;
import dev.freno.core.reading.Reading;
import dev.freno.core.rules.RuleCommand;
import dev.freno.core.rules.Rules;
import dev.freno.core.store.IgnoreRules;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.Measure;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.MetricSpec.Ask;
import dev.freno.core.store.StoreKey;
import dev.freno.core.store.StoreSpec;
import dev.freno.core.time.Moment;
import dev.freno.core.time.Moments;
import dev.freno.server.config.SourceSettings;
import dev.freno.server.config.StoreConfig;
import dev.freno.server.config.StoreConfig.ProbeSettings;
import dev.freno.server.events.Event;
import dev.freno.server.group.CommandResult;
import dev.freno.server.group.Group;
import dev.freno.server.group.GroupStatus;
import dev.freno.server.group.Member;
import dev.freno.server.net.HttpFetcher;
import dev.freno.server.net.Worker;
import dev.freno.server.sources.Inventory;
import dev.freno.server.stores.GroupToStores;
import dev.freno.server.stores.RunningStore;
import dev.freno.server.stores.RunningStores;
import dev.freno.server.stores.check.Checker;
import dev.freno.server.stores.check.Dormancy;
import dev.freno.server.stores.check.LiveStore;
import dev.freno.server.stores.check.Stores;
import dev.freno.server.stores.probe.HostCheckObserver;
import dev.freno.server.stores.probe.ProbeObserver;
import dev.freno.server.stores.probe.ServerSettings.Lag;
import dev.freno.server.stores.probe.SteppedThreads;
import dev.freno.server.stores.report.StoreListener;
import dev.freno.server.stores.report.StoreReport;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** A node of freno with one store: the real one, but for its threads, its clock and its network. */
final class SimulatedNode implements AutoCloseable {
    private static final String NAME = "main";
    private static final long MILLIS = 1_000_000;

    private final World world;
    private final Settings settings;
    private final StoreKey key;
    private final Stores stores;
    private final GroupToStores group;
    private final Checker checker;
    private final RunningStores running;
    private final Inventory inventory;
    private final CheckRequest request;
    private double threshold;
    private boolean isLeading = true;
    private Rules rules = Rules.NONE;
    /** For what the last check waits; null for nothing. */
    private @Nullable CompletableFuture<Void> awaited;

    /** The state for which the last check was refused; null if it was not. */
    private @Nullable StoreState refused;

    private boolean wasLeading;

    /** Whether any job asks about the store. */
    boolean isAsked = true;

    /** How the store is configured. */
    record Settings(double threshold, Lag lag, ProbeSettings probe, Dormancy dormancy) {
        static Settings of(RandomGenerator random) {
            boolean sleeps = random.nextInt(3) == 0;
            return new Settings(
                    threshold(random),
                    random.nextBoolean() ? Lag.BY_POSITION : Lag.BY_POSITION_IF_POSSIBLE,
                    new ProbeSettings(
                            Duration.ofMillis(20 + random.nextInt(80)),
                            Duration.ofMillis(500),
                            Duration.ZERO,
                            Duration.ofSeconds(1),
                            Duration.ofSeconds(sleeps ? 3 : 0)),
                    new Dormancy(Duration.ofSeconds(2), Dormancy.WAKE_LIMIT, false));
        }

        static double threshold(RandomGenerator random) {
            return (200 + random.nextInt(2_000)) / 1_000.0;
        }
    }

    SimulatedNode(World world, HostDiscovery names, Settings settings, HttpFetcher fetcher) {
        this.world = world;
        this.settings = settings;
        this.threshold = settings.threshold();
        this.key = new StoreKey(world.dialect.type(), NAME);
        this.request = CheckRequest.write("job", key.type(), NAME);
        this.stores = new Stores(Set.of(key.type()), List.of());
        Moments moments = () -> new Moment(world.turns.nowNanos(), world.turns.nowNanos() / MILLIS);
        this.group = new GroupToStores(this::tell, moments);
        this.checker = new Checker(stores, new OneNode(), moments, world.random);
        NodeThreads thread = new NodeThreads(world.turns, false);
        this.inventory = new Inventory(
                this::tell,
                moments,
                world.random,
                new Worker("inventory", moments, new NodeThreads(world.turns, false)),
                new NodeThreads(world.turns, true));
        this.running = new RunningStores(new RunningStores.Parts(
                stores,
                settings.dormancy(),
                inventory,
                source -> names,
                group,
                new RunningStore.Parts(
                        new Threads(moments),
                        ProbeObserver.NONE,
                        new Uncounted(),
                        fetcher,
                        thread,
                        moments,
                        world.random,
                        Duration.ofSeconds(1),
                        store -> StoreListener.all(List.of()),
                        this::tell),
                thread,
                () -> {}));
        group.connect(() -> {}, inventory::refreshNow, () -> rules);
        group.leadershipChanged(true);
        running.start(List.of(configuration()));
        inventory.start();
    }

    private StoreConfig configuration() {
        MetricSpec lag = new MetricSpec(
                "lag", threshold, settings.probe().defaultFreshness(true).toNanos(), Measure.AGE, false, Ask.REPLICAS);
        return new StoreConfig(
                new StoreSpec(key, List.of(lag), IgnoreRules.NONE),
                new Connections(world, settings.lag(), settings.probe().deadline()),
                settings.probe(),
                new SourceSettings.Static(List.of()),
                List.of(),
                null);
    }

    private void tell(Event event) {
        world.story.tell(world.turns.nowNanos(), () -> "               the node: " + event.text());
    }

    /** For how long a host that has joined is waited for. */
    long joinNanos() {
        return settings.probe().defaultFreshness(true).toNanos();
    }

    void reload(double latest) {
        threshold = latest;
        var _ = running.replace(List.of(configuration()));
    }

    /** The group may know of it before the stores do. */
    void lead(boolean leads) {
        isLeading = leads;
        world.turns.inNode(world.random.nextInt(50) * MILLIS, false, () -> group.leadershipChanged(isLeading));
    }

    void apply(RuleCommand command) {
        rules = rules.apply(command).rules();
        group.rulesChanged(rules);
    }

    boolean isSkipped(InstanceKey server) {
        return rules.isSkipped(server, NAME, world.turns.nowNanos() / MILLIS);
    }

    /** The threshold by which checks are answered now. */
    double threshold() {
        LiveStore served = stores.find(key);
        return served == null
                ? threshold
                : served.state().spec().metrics().getFirst().threshold();
    }

    /** The same, and null also if the last answer was a refusal, and nothing has changed but the time: a refusal stays one then. */
    @Nullable Verdict checkAgain() {
        LiveStore served = stores.find(key);
        StoreState state = served == null ? null : served.state();
        if (state != null && state.equals(refused) && isLeading == wasLeading) {
            return null;
        }
        Verdict verdict = check();
        refused = verdict == null || verdict.allows() ? null : state;
        wasLeading = isLeading;
        return verdict;
    }

    /** What a job is answered that asks now; null while its check waits for newer readings. */
    @Nullable Verdict check() {
        CompletableFuture<Void> last = awaited;
        if (last == null && checker.needsNewReadings(request)) {
            last = checker.newReadings(request).toCompletableFuture();
            awaited = last;
        }
        if (last != null && !last.isDone()) {
            return null;
        }
        awaited = null;
        return checker.check(request);
    }

    /** Whether the primary cannot be asked, so that the replicas' own word counts. */
    boolean believesReplicas() {
        StoreReport report = running.report(key);
        return report != null
                && report.hosts().getFirst().stream()
                        .anyMatch(host -> host.reading() instanceof Reading.Value value && value.mayJump());
    }

    /** What it knows of each server, in words. */
    List<String> knowledge() {
        StoreReport report = running.report(key);
        return report == null
                ? List.of()
                : report.hosts().getFirst().stream()
                        .map(host -> host.host() + " " + host.status() + " " + host.reading())
                        .toList();
    }

    @Override
    public void close() {
        running.close();
        inventory.close();
    }

    /** Asks servers in simulated time. */
    private final class Threads extends SteppedThreads {
        Threads(Moments moments) {
            super(moments);
        }

        @Override
        protected void begin(Loop loop) {
            world.turns.repeat(new Scheduler.Loop() {
                @Override
                public long dueNanos() {
                    return loop.dueNanos();
                }

                @Override
                public boolean step() {
                    return loop.step();
                }
            });
        }

        @Override
        protected List<InetAddress> find(String name) {
            Database server = world.addresses.get(new InstanceKey(name, Database.PORT));
            return server == null ? List.of() : List.of(server.place);
        }
    }

    /** The group of a node, in which the simulation decides whether the node leads. */
    private final class OneNode implements Group {
        @Override
        public boolean isLeading() {
            return isLeading;
        }

        @Override
        public Rules rules() {
            return rules;
        }

        @Override
        public CompletionStage<CommandResult> submit(RuleCommand command) {
            throw new UnsupportedOperationException();
        }

        @Override
        public GroupStatus status() {
            throw new UnsupportedOperationException();
        }

        @Override
        public List<Member> members() {
            return List.of();
        }

        @Override
        public void handOver() {}

        @Override
        public void close() {}
    }

    /** There are no HTTP checks. */
    private static final class Uncounted implements HostCheckObserver {
        @Override
        public void answered(int status) {}

        @Override
        public void failed() {}

        @Override
        public void skipped(int hosts) {}
    }
}
