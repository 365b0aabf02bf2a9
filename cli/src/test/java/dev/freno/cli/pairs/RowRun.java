package dev.freno.cli.pairs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.cli.pairs.Workload.App;
import dev.freno.lab.Eventually;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ToDoubleFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Leads one row through its phases, with or without a capacity, and asserts the four properties. */
final class RowRun {
    private enum Property {
        /** While the primary and the replicas have room, each job keeps most of its speed. */
        ROOM,
        /** No job gets 200 while a replica is too far behind. At the capacity, only workers continue, at the floor. */
        PROTECTION,
        /** Neither a capacity nor the guess stops a worker, which may hold the application's lock. */
        NO_DEADLOCK,
        /** Checks and reports agree, and a set-up that cannot work gets an error with the way out. */
        ONE_TRUTH
    }

    /** Six workers fill this capacity. */
    private static final int CAPACITY = 4;

    /** The probes of the other nodes and the binlog readers, which a coarse count can include. */
    private static final int FURTHER_COARSE_SESSIONS = 3;

    /** Leaves fewer than 40 running threads, also beside a job and its neighbour. */
    private static final int SHORT_QUEUE = 10;

    /** Lets the guess hold a job at the floor. */
    private static final int LONG_QUEUE = 20;

    /** "Most of its speed", as a share of the workers for which the primary has room. */
    private static final double MOST = 0.6;

    /** The floor is a tenth of a worker, but two seconds can contain three chunks of 0.2 s. */
    private static final double MAX_WORKERS_AT_FLOOR = 0.35;

    /** The value of a heartbeat query stays valid for FreshnessMillis, by default less than this time. */
    private static final Duration FRESHNESS = Duration.ofSeconds(2);

    /** On a saturated machine, three new nodes can need two minutes to keep a leader. */
    static final Duration PATIENCE = Duration.ofMinutes(3);

    private static final Pattern ACTIVE_SESSIONS = Pattern.compile("(\\d+) active session");

    private final Row row;
    private final Databases databases;
    private final Processes processes;
    private final Service service;
    private final Workload workload;

    /** 0 if the store has no capacity. */
    private final int capacity;

    private final long startNanos = System.nanoTime();
    private String phase = "start";

    RowRun(Row row, boolean hasCapacity, Databases databases, Processes processes) {
        this.row = row;
        this.databases = databases;
        this.processes = processes;
        this.capacity = hasCapacity ? chooseCapacity() : 0;
        this.service = new Service(row, capacity, databases, processes);
        this.workload = new Workload(row, databases, service, processes);
    }

    private int chooseCapacity() {
        int exact = CAPACITY + row.neighbour().activeSessions;
        return Allowance.COARSE_COUNT.appliesIf(row, hasCoarseCount())
                ? exact + row.neighbour().parkedSessions + FURTHER_COARSE_SESSIONS
                : exact;
    }

    private boolean hasCoarseCount() {
        return row.account() == Row.Account.FEWEST_RIGHTS;
    }

    private boolean guessesBesideMiscountedSessions() {
        return capacity == 0 && hasCoarseCount() && row.neighbour().parkedSessions > 0;
    }

    /** A store without turns has no use for a count, unless the store has a capacity. */
    private boolean countsSessions() {
        return capacity > 0 || row.store() != Row.Store.HEARTBEAT;
    }

    void run() {
        startService();

        phase = "room";
        workload.startJobs();
        workload.apps().forEach(app -> awaitCommit(Property.ROOM, app));
        workload.startParkedSessions(); // only now, so that freno cannot learn them as the usual load
        awaitMostOfTheSpeed();
        if (row.store() == Row.Store.ELECTION && capacity == 0) {
            killLeaderAtFullSpeed();
        }

        phase = "a queue behind a lock";
        int queue = chooseQueueLength();
        workload.startQueue(queue);
        if (capacity > 0) {
            awaitProtectionOfPrimary();
        } else {
            // The chunks that began before the queue end meanwhile, and so cannot pass for later ones.
            awaitSpeeds(Property.NO_DEADLOCK, "each job writes", _ -> Double.MIN_VALUE, _ -> Double.POSITIVE_INFINITY);
        }
        if (countsSessions()) {
            awaitReportsOfQueue(queue);
        }
        awaitNextChunks(Property.NO_DEADLOCK);
        if (row.store() == Row.Store.ELECTION && capacity > 0) {
            killLeaderAtFullCapacity(queue);
        }

        if (row.store() == Row.Store.ALONE) {
            workload.endQueue();
        } else {
            phase = "a stopped replica";
            stopReplicaAndEndQueue();
            awaitReportsOfRefusal();
            databases.resumeReplica();
        }

        phase = "room again";
        awaitMostOfTheSpeed();
        workload.stopJobs();
        awaitReportsOfRoom();
    }

    /** The turns of the running chunks die with the leader. */
    private void killLeaderAtFullSpeed() {
        phase = "an election with room";
        await(Property.ROOM, "a node leads, and is killed", service::killLeader);
        awaitAllowed();
        awaitMostOfTheSpeed();
    }

    /** The new leader finds the capacity full, and must not allow a plain check before its first count of sessions. */
    private void killLeaderAtFullCapacity(int queue) {
        phase = "an election at the capacity";
        await(Property.ROOM, "a node leads, and is killed", service::killLeader);
        AtomicInteger allowedChecks = new AtomicInteger();
        await(Property.PROTECTION, "the new leader refuses a plain check", () -> {
            JsonObject answer = service.checkPlainly();
            allowedChecks.addAndGet(answer.getInteger("StatusCode") == 200 ? 1 : 0);
            assertStatus(answer, 429);
        });
        verify(
                Property.PROTECTION,
                "no plain check got 200 during the election",
                () -> assertThat(allowedChecks).hasValue(0));
        awaitProtectionOfPrimary();
        awaitReportsOfQueue(queue);
        awaitNextChunks(Property.NO_DEADLOCK);
    }

    private int chooseQueueLength() {
        boolean hasThreadLimit =
                capacity == 0 && row.store() == Row.Store.ALONE && !row.server().isPostgres();
        if (Allowance.THREADS_WITHOUT_REPLICA.appliesIf(row, hasThreadLimit)) {
            return SHORT_QUEUE;
        }
        return capacity == 0 ? LONG_QUEUE : capacity + CAPACITY;
    }

    private void startService() {
        if (row.store() == Row.Store.PASSIVE_PRIMARY) {
            startServiceAndSwitchOver();
            return;
        }
        workload.startApplication();
        service.start();
        if (row.store() == Row.Store.HEARTBEAT && hasCoarseCount() && capacity > 0) {
            followAdviceOnMissingRight();
        }
        if (row.store() == Row.Store.MANY) {
            awaitRoundOfDormantStore();
        } else {
            awaitAllowed();
        }
        await(Property.ROOM, "a node leads", service::askFollower);
        if (row.store().hasConfigFile() && capacity > 0) {
            await(Property.ONE_TRUTH, "config check --connect accepts a store that works", () -> {
                Processes.Result result = service.runConfigCheck();
                assertThat(result.isSuccess()).as(result.output()).isTrue();
            });
        }
    }

    /** Sends no check, so that the first check of the store is a job's. */
    private void awaitRoundOfDormantStore() {
        await(Property.ONE_TRUTH, "the page and the metrics show the last round of a dormant store", () -> {
            JsonObject page = service.readPage();
            assertThat(page.getBoolean("Dormant")).isTrue();
            assertThat(page.getString("Reason")).isEqualTo("OK");
            assertThat(service.readMetric("freno_store_refuses")).isZero();
        });
    }

    /** All phases then run on a server that was the passive one when the node started. */
    private void startServiceAndSwitchOver() {
        databases.switchOver(databases.primary(), databases.replica());
        service.start();
        awaitAllowed();
        phase = "switchover";
        databases.switchOver(databases.replica(), databases.primary());
        workload.startApplication();
        awaitAllowed();
    }

    /** An account that may only read the heartbeat cannot find the primary, whose sessions a capacity limits. */
    private void followAdviceOnMissingRight() {
        phase = "a capacity that cannot work";
        await(Property.PROTECTION, "checks fail", () -> assertStatus(service.checkPlainly(), 500));
        await(Property.ONE_TRUTH, "config check --connect fails, and names the missing right", () -> {
            Processes.Result result = service.runConfigCheck();
            assertThat(result.isSuccess()).as(result.output()).isFalse();
            assertThat(result.output()).containsIgnoringCase(databases.rightToMeasureLag());
        });
        awaitReportsOfRefusal();
        databases.grantRightToMeasureLag();
        service.restart();
    }

    private void awaitAllowed() {
        await(Property.ROOM, "a plain check gets 200", () -> assertStatus(service.checkPlainly(), 200));
    }

    private void awaitMostOfTheSpeed() {
        if (Allowance.NEW_STEADY_SESSIONS.appliesIf(row, guessesBesideMiscountedSessions() && row.job().takesTurns)) {
            awaitNextChunks(Property.ROOM);
            return;
        }
        awaitSpeeds(
                Property.ROOM,
                "each job keeps most of its speed",
                app -> MOST * countWorkersWithRoom(app),
                _ -> Double.POSITIVE_INFINITY);
    }

    /** Turns fill the capacity that the application and the jobs with plain checks leave. */
    private int countWorkersWithRoom(App app) {
        if (capacity == 0 || !app.job().takesTurns) {
            return app.job().workers;
        }
        int plainWorkers = workload.apps().stream()
                .filter(other -> !other.job().takesTurns)
                .mapToInt(other -> other.job().workers)
                .sum();
        return Math.min(app.job().workers, CAPACITY - plainWorkers);
    }

    private void awaitProtectionOfPrimary() {
        awaitSpeeds(
                Property.PROTECTION,
                "workers share the floor, and jobs with plain checks stop",
                _ -> 0,
                app -> app.job().takesTurns ? MAX_WORKERS_AT_FLOOR : 0);
        await(Property.PROTECTION, "a plain check gets 429 for the primary's sessions", () -> {
            JsonObject answer = service.checkPlainly();
            assertStatus(answer, 429);
            assertThat(answer.getString("Metric")).as(answer.encode()).isEqualTo("primary/sessions");
        });
    }

    /** Waits until all apps are within their bounds, in workers, during the same two seconds. */
    private void awaitSpeeds(
            Property property, String expectation, ToDoubleFunction<App> lowest, ToDoubleFunction<App> highest) {
        Map<App, SpeedMeter> meters = new LinkedHashMap<>();
        workload.apps().forEach(app -> meters.put(app, new SpeedMeter(databases, app.name())));
        await(property, expectation, () -> {
            Map<App, Double> speeds = new LinkedHashMap<>();
            meters.forEach((app, meter) -> speeds.put(app, meter.pollWorkers()));
            speeds.forEach((app, workers) -> assertThat(workers)
                    .as("the workers of %s that write", app)
                    .isNotNaN()
                    .isBetween(lowest.applyAsDouble(app), highest.applyAsDouble(app)));
        });
    }

    /** Waits for two more commits of each job that the primary's sessions may not stop. */
    private void awaitNextChunks(Property property) {
        for (App app : workload.apps()) {
            if (app.job().takesTurns || capacity == 0) {
                awaitCommit(property, app);
                awaitCommit(property, app);
            }
        }
    }

    private void awaitCommit(Property property, App app) {
        double before = databases.readWorkedSeconds(app.name());
        await(
                property,
                app.name() + " commits another chunk",
                () -> assertThat(databases.readWorkedSeconds(app.name())).isGreaterThan(before));
    }

    /** The queue outlasts the replica's stop, because the floor must not let a worker pass the threshold. */
    private void stopReplicaAndEndQueue() {
        databases.stopReplica();
        long behindAtNanos = System.nanoTime()
                + FRESHNESS.plusSeconds(Service.MAX_LAG_SECONDS).toNanos();
        awaitSpeeds(Property.PROTECTION, "all jobs stop", _ -> 0, _ -> 0);
        Eventually.eventually("a lag above the threshold", () -> System.nanoTime() - behindAtNanos > 0);
        assertAllChecksRefused();
        workload.endQueue();
        assertAllChecksRefused();
    }

    /** Polls for a second. A slow machine cannot cause a 200, so the first 200 fails the row. */
    private void assertAllChecksRefused() {
        long endNanos = System.nanoTime() + Duration.ofSeconds(1).toNanos();
        verify(
                Property.PROTECTION,
                "no check gets 200",
                () -> Eventually.awaitWithInvariant(
                        "the end of the polls", () -> System.nanoTime() - endNanos > 0, () -> {
                            for (JsonObject answer : List.of(service.checkPlainly(), service.askForTurn())) {
                                assertThat(answer.getInteger("StatusCode"))
                                        .as(answer.encode())
                                        .isNotEqualTo(200);
                            }
                        }));
    }

    private void awaitReportsOfRoom() {
        awaitAllowed();
        if (countsSessions() && !hasCoarseCount()) {
            int active = row.neighbour().activeSessions;
            await(
                    Property.ONE_TRUTH,
                    "explain counts only the sessions that are active",
                    () -> assertThat(readActiveSessions(service.explain("observer")))
                            .isBetween(active - 1, active + 1));
        }
        boolean maySeemOverloaded = Allowance.SEEMING_OVERLOAD.appliesIf(row, guessesBesideMiscountedSessions());
        await(Property.ONE_TRUTH, "all reports show that the store accepts writes", () -> {
            assertStatus(service.checkPlainly(), 200);
            assertStatus(service.explain("observer"), 200);
            assertThat(service.readPage().getString("Reason")).as("the page").isEqualTo("OK");
            assertThat(service.readMetric("freno_store_refuses"))
                    .as("freno_store_refuses")
                    .isZero();
            if (!maySeemOverloaded) {
                assertThat(service.readMetric("freno_primary_overloaded"))
                        .as("freno_primary_overloaded")
                        .isNotEqualTo(1);
            }
            assertThat(service.runStatus()).containsPattern("accepts writes|All \\d+ stores accept writes");
        });
    }

    private void awaitReportsOfQueue(int queue) {
        await(Property.ONE_TRUTH, "all reports show the queue", () -> {
            JsonObject explanation = service.explain("observer");
            assertStatus(explanation, capacity > 0 ? 429 : 200);
            assertStatus(service.checkPlainly(), capacity > 0 ? 429 : 200);
            assertThat(readActiveSessions(explanation)).as("explain").isGreaterThanOrEqualTo(queue);
            assertThat(readActiveSessions(service.readPage())).as("the page").isGreaterThanOrEqualTo(queue);
            assertThat(Math.round(service.readMetric("freno_primary_active_sessions")))
                    .as("freno_primary_active_sessions")
                    .isGreaterThanOrEqualTo(queue);
            String status = service.runStatus();
            Matcher sessions = ACTIVE_SESSIONS.matcher(status);
            assertThat(sessions.find() ? Integer.parseInt(sessions.group(1)) : 0)
                    .as(status)
                    .isGreaterThanOrEqualTo(queue);
        });
    }

    private void awaitReportsOfRefusal() {
        await(Property.ONE_TRUTH, "all reports show that the store refuses writes", () -> {
            JsonObject answer = service.checkPlainly();
            assertThat(answer.getInteger("StatusCode")).as(answer.encode()).isIn(429, 500);
            assertStatus(service.explain("observer"), answer.getInteger("StatusCode"));
            assertThat(service.readPage().getString("Reason")).as("the page").isEqualTo(answer.getString("Reason"));
            assertThat(service.readMetric("freno_store_refuses"))
                    .as("freno_store_refuses")
                    .isOne();
            assertThat(service.runStatus()).containsPattern("refuses? writes").doesNotContain("accepts writes");
        });
    }

    private static int readActiveSessions(JsonObject report) {
        JsonObject primary = report.getJsonObject("Primary", new JsonObject());
        assertThat(primary.getInteger("ActiveSessions"))
                .as("the active sessions in %s", report)
                .isNotNull();
        return primary.getInteger("ActiveSessions");
    }

    private static void assertStatus(JsonObject answer, int expected) {
        assertThat(answer.getInteger("StatusCode")).as(answer.encode()).isEqualTo(expected);
    }

    /** Repeats the assertion until it passes, or until a process has ended, which {@link #verify} reports. */
    private void await(Property property, String expectation, Eventually.RetriedAssertion assertion) {
        verify(
                property,
                expectation,
                () -> Eventually.eventually(PATIENCE, () -> {
                    if (processes.areAllRunning()) {
                        assertion.run();
                    }
                }));
    }

    /** Runs the assertion, and names the row, the phase and the property in its failure. */
    private void verify(Property property, String expectation, Runnable assertion) {
        String step = "%s, %s a capacity, in the phase \"%s\": %s"
                .formatted(row, capacity > 0 ? "with" : "without", phase, expectation);
        try {
            assertion.run();
            processes.assertAllRun();
        } catch (AssertionError failure) {
            System.out.println("FAILED: " + step + "\n" + failure.getMessage() + "\n" + processes.describeLogs()
                    + "--- explain\n" + explainJob());
            throw new AssertionError(property + " is violated by " + step + "\n" + failure.getMessage(), failure);
        }
        System.out.printf(Locale.ROOT, "%5.1f s  %s%n", (System.nanoTime() - startNanos) / 1e9, step);
    }

    private String explainJob() {
        try {
            return service.explain(Workload.JOB_APP).encode();
        } catch (RuntimeException noAnswer) {
            return noAnswer.toString();
        }
    }
}
