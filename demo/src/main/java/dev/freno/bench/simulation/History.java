package dev.freno.bench.simulation;

import dev.freno.server.net.HttpFetcher;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** One run of a simulated store, which its seed decides: troubles, and a while in which all is well, once or more. */
final class History {
    private static final List<Supplier<Dialect>> DIALECTS =
            List.of(MySqlDialect::new, MariaDbDialect::new, PostgresDialect::new);
    private static final long SECOND = 1_000_000_000;

    private final EventLog story = new EventLog();
    private final Scheduler turns = new Scheduler();
    private final SplittableRandom random;
    private final World world;
    private final SimulatedNode node;
    private final Incidents troubles;
    private final Oracle oracle;
    private int rounds;

    /**
     * What has come of it.
     *
     * @param wrong what the node has answered wrongly; null for nothing
     * @param refusals how often a job had to be refused, and was
     * @param needless for how long jobs were refused although all was well
     */
    record Result(@Nullable String wrong, int refusals, NeedlessRefusals needless, EventLog story) {}

    private History(long seed, double strictness, HttpFetcher fetcher) {
        random = new SplittableRandom(seed);
        Dialect dialect = DIALECTS.get(random.nextInt(DIALECTS.size())).get();
        int size = 2 + random.nextInt(3);
        world = new World(dialect, size, isAmbiguous(seed), turns, story, random);
        HostDiscovery names = new HostDiscovery(world);
        SimulatedNode.Settings settings = SimulatedNode.Settings.of(random);
        world.tell(dialect + " with " + size + " servers, threshold " + settings.threshold() + " s");
        node = new SimulatedNode(world, names, settings, fetcher);
        troubles = new Incidents(world, names, node);
        oracle = new Oracle(world, names, node, strictness);
        rounds = 1 + random.nextInt(2);
        turns.beforeEach(oracle::look);
        ask();
        turns.in(Oracle.HEALED_NANOS, this::beWell);
    }

    /** Others stay as they were played before there were such histories, so that their seeds still repeat them. */
    private static boolean isAmbiguous(long seed) {
        return seed % 5 == 2;
    }

    /** @param strictness the share of the threshold that is demanded */
    static Result run(long seed, double strictness, HttpFetcher fetcher) {
        History history = new History(seed, strictness, fetcher);
        String wrong;
        try {
            history.turns.run();
            wrong = history.oracle.wrong();
        } catch (RuntimeException | Error bug) {
            StringWriter trace = new StringWriter();
            bug.printStackTrace(new PrintWriter(trace));
            wrong = trace.toString();
        }
        return new Result(wrong, history.oracle.refusals(), history.oracle.needless(), history.story);
    }

    /** Some job asks now and then, whatever happens. */
    private void ask() {
        oracle.ask();
        turns.in((1 + random.nextInt(300)) * World.MILLI, this::ask);
    }

    /** All has been well for long enough, and is so for a moment longer. */
    private void beWell() {
        oracle.expectPermission();
        int harmless = random.nextInt(3);
        for (int i = 0; i < harmless; i++) {
            turns.in(random.nextInt(500) * World.MILLI, troubles::happenHarmlessly);
        }
        turns.in(SECOND, this::beInTrouble);
    }

    private void beInTrouble() {
        oracle.expectTrouble();
        if (rounds == 0) {
            node.close();
            turns.end();
            return;
        }
        rounds--;
        world.isCalm = false;
        long length = (5 + random.nextInt(15)) * SECOND;
        for (long at = 0; at < length; at += (50 + random.nextInt(random.nextBoolean() ? 500 : 5_000)) * World.MILLI) {
            turns.in(at, troubles::happen);
        }
        turns.in(length, () -> {
            troubles.end();
            turns.in(Oracle.HEALED_NANOS, this::beWell);
        });
    }
}
