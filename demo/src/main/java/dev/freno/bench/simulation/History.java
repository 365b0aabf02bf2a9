package dev.freno.bench.simulation;

import dev.freno.server.net.HttpFetcher;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One run of the simulation, with one store. It has one or two rounds of incidents, each of 5 to 20 seconds. Before the
 * first round and after each round, the store is healthy for six seconds, and in the sixth second every check must be
 * allowed.
 */
final class History {
    private static final List<Supplier<Dialect>> DIALECTS =
            List.of(MySqlDialect::new, MariaDbDialect::new, PostgresDialect::new);
    private static final long SECOND = 1_000_000_000;

    private final EventLog events = new EventLog();
    private final Scheduler scheduler = new Scheduler();
    private final World world;
    private final SimulatedNode node;
    private final Incidents incidents;
    private final Oracle oracle;
    private int roundsLeft;

    /**
     * The outcome of one simulation run.
     *
     * @param wrong a description of freno's first wrong answer; null if there was none
     * @param refusals how often freno correctly refused a check because of replication lag
     */
    record Result(@Nullable String wrong, int refusals, NeedlessRefusals needless, EventLog events) {}

    private History(long worldSeed, long nodeSeed, double strictness, HttpFetcher fetcher) {
        SplittableRandom worldRandom = new SplittableRandom(worldSeed);
        Dialect dialect = DIALECTS.get(worldRandom.nextInt(DIALECTS.size())).get();
        world = new World(dialect, scheduler, events, worldRandom);
        HostDiscovery discovery = new HostDiscovery(world);
        SimulatedNode.Settings settings = SimulatedNode.Settings.random(world);
        world.log("the threshold is " + settings.threshold() + " s, and the lag is measured " + settings.lag());
        node = new SimulatedNode(world, discovery, settings, new SplittableRandom(nodeSeed).split(), fetcher);
        incidents = new Incidents(world, discovery, node);
        oracle = new Oracle(world, discovery, node, strictness);
        roundsLeft = 1 + world.chance(2);
        scheduler.beforeEach(oracle::verify);
        sendChecks();
        scheduler.after(Oracle.RECOVERY_NANOS, this::startHealthySecond);
    }

    /**
     * Performs one simulation run, until its end or until freno's first wrong answer.
     *
     * @param worldSeed determines the servers, the configuration and the incidents
     * @param nodeSeed determines the latencies of probes, and the node's own random choices
     * @param strictness the share of the threshold above which a lag must cause a refusal; 1 is what freno promises
     */
    static Result run(long worldSeed, long nodeSeed, double strictness, HttpFetcher fetcher) {
        History history = new History(worldSeed, nodeSeed, strictness, fetcher);
        String wrong;
        try {
            history.scheduler.run();
            wrong = history.oracle.wrong();
        } catch (RuntimeException | Error bug) {
            StringWriter trace = new StringWriter();
            bug.printStackTrace(new PrintWriter(trace));
            wrong = trace.toString();
        }
        return new Result(wrong, history.oracle.refusals(), history.oracle.needless(), history.events);
    }

    /** Sends a job's check every 150 ms on average, throughout the simulation run. */
    private void sendChecks() {
        oracle.sendCheck();
        scheduler.after((1 + world.chance(300)) * World.MILLI, this::sendChecks);
    }

    private void startHealthySecond() {
        oracle.startDemandingPermission();
        for (int left = world.chance(3); left > 0; left--) {
            scheduler.after(world.chance(500) * World.MILLI, incidents::startHarmlessEvent);
        }
        scheduler.after(SECOND, this::startRound);
    }

    private void startRound() {
        oracle.stopDemandingPermission();
        if (roundsLeft == 0) {
            node.close();
            scheduler.end();
            return;
        }
        roundsLeft--;
        world.isRepaired = false;
        incidents.endMaintenance();
        long length = (5 + world.chance(15)) * SECOND;
        for (long at = 0; at < length; at += (50 + world.chance(world.chance(2) == 0 ? 500 : 5_000)) * World.MILLI) {
            scheduler.after(at, incidents::startIncident);
        }
        scheduler.after(length, () -> {
            incidents.repair();
            scheduler.after(Oracle.RECOVERY_NANOS, this::startHealthySecond);
        });
    }
}
