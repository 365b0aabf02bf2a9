package dev.freno.bench.change;

import dev.freno.bench.change.FaultyNetwork.Fault;
import dev.freno.bench.change.JobCase.Action;
import dev.freno.bench.change.Schema.SpecialFeature;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Executes one test case: runs the job step by step, injects events between the steps, and follows the command's advice
 * when the job stops. Throws a {@link Guarantee.Violation} if the job violates a guarantee.
 */
final class JobCaseRunner implements AutoCloseable {
    private static final int MAX_STEPS = 600;

    /** The maximum number of interruptions per job, so that the job can finish. Concurrent writes are not limited. */
    private static final int MAX_INTERRUPTIONS = 4;

    private static final String INTEGRITY_VIOLATION = "23";

    private final TestDatabaseServer server;
    private final JobCase job;
    private final SeededRandom dice;
    private final RowGenerator rows;
    private final ConcurrentWriteGenerator others;
    private final List<String> story = new ArrayList<>();
    private final Set<InjectedEvent> played = EnumSet.noneOf(InjectedEvent.class);

    private final List<CommandRun> started = new ArrayList<>();
    private final List<CommandRun> running = new ArrayList<>();

    /**
     * Simulated "freno change" processes that have been started, but connect to the database only after all other
     * processes of the test case have ended.
     */
    private final Deque<CommandRun> waiting = new ArrayDeque<>();

    /** The number of rows that all runs of the job have changed, by tenant and table. */
    private final Map<String, Map<String, Long>> totals = new HashMap<>();

    private GuaranteeChecker check;
    private List<String> arguments;
    private long typedNanos = System.nanoTime() - Duration.ofMinutes(1).toNanos();
    private String jobName = "freno change 0123456789ab";
    private int interruptions;
    private boolean othersHaveWritten;
    private Outcome outcome = Outcome.DONE;
    private String refusal = "";
    private Optional<String> keptRowsStatement = Optional.empty();

    /** The ways in which a test job can end without violating a guarantee. */
    enum Outcome {
        /** The job has ended with exit status 0. */
        DONE,
        /**
         * The job has exited with status 1, because freno could not delete some rows, or verify that they still match.
         */
        KEPT_ROWS,
        /** The job has stopped halfway with status 1, because continuing could have lost or duplicated rows. */
        GAVE_UP,
        /** The job was refused with status 1 before it changed a row. */
        REFUSED
    }

    /** One simulated process of {@code freno change}. */
    private final class CommandRun {
        final int number = started.size() + 1;
        final Account account;
        final String tenant;
        final FaultyNetwork network;
        final EngineRun engine;
        final Map<String, Long> ownCounts = new HashMap<>();
        Map<String, Long> totalsAtStart = Map.of();
        int steps;
        boolean diesAtFault;

        CommandRun(Account account, String tenant) {
            this.account = account;
            this.tenant = tenant;
            this.network = new FaultyNetwork(server, account, sessionSettings(tenant));
            this.engine = new EngineRun(arguments, jobName, typedNanos, job.chunkRows(), network);
            started.add(this);
        }
    }

    /** Prepares a test case by creating and filling its tables. */
    JobCaseRunner(TestDatabaseServer server, JobCase job, long seed) throws SQLException {
        this.server = server;
        this.job = job;
        this.arguments = job.command().arguments();
        this.dice = new SeededRandom(~seed);
        this.rows = new RowGenerator(dice.split(), job);
        this.others = new ConcurrentWriteGenerator(dice.split(), rows, job.condition());
        server.jobDatabase().reset(job.schema());
        server.controlDatabase().reset(job.schema());
        this.check = fillTables(server, job, rows);
    }

    private static GuaranteeChecker fillTables(TestDatabaseServer server, JobCase job, RowGenerator rows)
            throws SQLException {
        List<String> inserts = new ArrayList<>(rows.insertOrdersAndItems());
        inserts.add(rows.insertShops());
        server.jobDatabase().execute(inserts);
        server.controlDatabase().execute(inserts);
        server.jobDatabase().analyze();
        return new GuaranteeChecker(job, server);
    }

    Outcome runCase() throws SQLException {
        if (job.events().contains(InjectedEvent.EARLIER_JOB)) {
            runEarlierJob();
        }
        runToEnd(job.events());
        if (outcome == Outcome.DONE && job.events().contains(InjectedEvent.NEXT_NIGHT)) {
            story.add("next night: the tables are filled again");
            played.add(InjectedEvent.NEXT_NIGHT);
            server.jobDatabase().deleteAllRows();
            server.controlDatabase().deleteAllRows();
            check = fillTables(server, job, rows);
            othersHaveWritten = false;
            // Simulate the next run of a nightly job: the same command starts an hour after the first job has ended.
            typedNanos = System.nanoTime() + Duration.ofHours(1).toNanos();
            runToEnd(Set.of());
        }
        return outcome;
    }

    /** Returns the log of the test case's steps and events so far, one per line. */
    List<String> eventLog() {
        return story;
    }

    Set<InjectedEvent> injectedEvents() {
        return played;
    }

    int changedOrderCount() {
        return check.changedOrderCount();
    }

    /** Returns the error message with which freno refused or abandoned the job. */
    String refusalMessage() {
        return refusal;
    }

    private List<String> sessionSettings(String tenant) {
        List<String> settings = new ArrayList<>();
        if (job.schema().quirk() == SpecialFeature.TENANTS_BY_SETTING) {
            settings.add("set app.tenant = '" + tenant + "'");
        }
        if (job.schema().quirk() == SpecialFeature.NARROW_ARCHIVE
                && !job.schema().isPostgres()) {
            settings.add("set sql_mode = ''");
        }
        if (job.reads() == JobCase.ConditionInput.AN_INDEX && job.schema().isPostgres()) {
            settings.add("set enable_seqscan = off"); // Make PostgreSQL use the index, as it would for a large table.
        }
        return settings;
    }

    private void runEarlierJob() throws SQLException {
        Account account = job.account() == Account.OWNER ? Account.COLLEAGUE : Account.OWNER;
        List<String> other = List.of("--update", "shops", "--set", "quota = quota + 0", "--where", "true");
        try (FaultyNetwork network = new FaultyNetwork(server, account, List.of());
                EngineRun earlier = new EngineRun(other, "earlier", typedNanos, RowGenerator.SHOPS, network)) {
            ObservedStep progress = earlier.runNextStep();
            for (int step = 0; progress instanceof ObservedStep.Running && step < MAX_STEPS; step++) {
                progress = earlier.runNextStep();
            }
            if (!(progress instanceof ObservedStep.Finished)) {
                throw Guarantee.TRUE_REPORT.violation("failed without a cause", "the earlier job: " + progress);
            }
        }
        story.add(account.userName() + " has run another job before");
        played.add(InjectedEvent.EARLIER_JOB);
    }

    private void runToEnd(Set<InjectedEvent> events) throws SQLException {
        boolean hasTenants = job.schema().hasTenants();
        running.add(new CommandRun(job.account(), hasTenants ? Account.COLLEAGUE.userName() : ""));
        if (hasTenants) {
            Account second = job.schema().quirk() == SpecialFeature.TENANTS_BY_ROLE ? Account.NEIGHBOUR : job.account();
            waiting.add(new CommandRun(second, Account.NEIGHBOUR.userName()));
        }
        if (events.contains(InjectedEvent.LOSE_CONNECTION) && dice.chanceOneIn(3)) {
            // Schedule the connection loss before the job starts, so that the loss hits the job's preparatory queries
            // or its first write.
            scheduleConnectionLoss(running.getFirst(), false);
        }
        for (int step = 0; !running.isEmpty() || !waiting.isEmpty(); step++) {
            if (step == MAX_STEPS) {
                throw Guarantee.TRUE_REPORT.violation("never ends", story.getLast());
            }
            if (running.isEmpty()) {
                running.add(waiting.remove());
            }
            CommandRun run = dice.pick(running);
            runAndCheckStep(run);
            if (running.contains(run)) {
                injectEvents(events, run);
            }
        }
        checkFinalState();
    }

    private void runAndCheckStep(CommandRun run) throws SQLException {
        Map<String, Long> tenantTotals = totals.computeIfAbsent(run.tenant, _ -> new HashMap<>());
        if (run.steps++ == 0) {
            run.totalsAtStart = Map.copyOf(tenantTotals);
        }
        int faultsBefore = run.network.faultCount();
        ObservedStep progress = run.engine.runNextStep();
        story.add("run " + run.number + ": " + progress);
        GuaranteeChecker.ChangedRows changes = check.checkStep();
        if (!changes.orders().isEmpty()) {
            story.add("  changed the orders "
                    + (job.hasLongKeys() ? changes.orders().size() : changes.orders()));
        }
        for (String table : countedTables()) {
            long count =
                    table.equals("items") ? changes.items() : changes.orders().size();
            run.ownCounts.merge(table, count, Long::sum);
            tenantTotals.merge(table, count, Long::sum);
        }
        switch (progress) {
            case ObservedStep.Running _ -> {
                if (run.diesAtFault && run.network.faultCount() > faultsBefore && run.engine.advisesSameCommand()) {
                    played.add(InjectedEvent.KILL);
                    stopAndResume(run, run.account);
                }
            }
            case ObservedStep.Finished finished -> {
                endRun(run);
                checkReport(run, finished);
            }
            case ObservedStep.Refused(String message, List<String> advice) -> {
                if (!followAdvice(run, advice)) {
                    checkErrorIsJustified(run, message, true);
                }
            }
            case ObservedStep.Failed(String message) -> checkErrorIsJustified(run, message, false);
        }
    }

    private List<String> countedTables() {
        return switch (job.action()) {
            case DELETE, UPDATE -> List.of("orders");
            case MOVE -> List.of("orders", "old_orders");
            case COPY -> List.of("old_orders");
            case DELETE_WITH_ITEMS -> List.of("orders", "items");
        };
    }

    private void injectEvents(Set<InjectedEvent> events, CommandRun run) throws SQLException {
        if (events.contains(InjectedEvent.WRITE) && dice.chanceOneIn(2)) {
            writeFromOtherSession(InjectedEvent.WRITE);
        }
        if (events.contains(InjectedEvent.CHANGE_KEY) && dice.chanceOneIn(3)) {
            writeFromOtherSession(InjectedEvent.CHANGE_KEY);
        }
        List<InjectedEvent> possible =
                events.stream().filter(event -> canInterrupt(event, run)).toList();
        if (possible.isEmpty() || interruptions == MAX_INTERRUPTIONS || !dice.chanceOneIn(3)) {
            return;
        }
        interruptions++;
        InjectedEvent event = dice.pick(possible);
        switch (event) {
            case STOP -> stopAndResume(run, run.account);
            case CHANGE_ROLE -> stopAndResume(run, run.account == Account.OWNER ? Account.COLLEAGUE : Account.OWNER);
            case LOSE_CONNECTION, KILL -> {
                scheduleConnectionLoss(run, event == InjectedEvent.KILL);
                return;
            }
            case SECOND_RUN -> {
                CommandRun second = new CommandRun(run.account, run.tenant);
                story.add("run " + second.number + " is typed");
                (dice.chanceOneIn(3) ? waiting : running).add(second);
            }
            case ALTER_TABLE -> {
                TestDatabase shop = server.jobDatabase();
                story.add(
                        dice.chanceOneIn(2)
                                ? shop.rewriteOrders()
                                : shop.addIndex(dice.fillRandomTemplate("total\ncreated\ncustomer")));
                if (run.engine.advisesSameCommand() && !dice.chanceOneIn(3)) {
                    stopAndResume(run, run.account);
                }
            }
            case RELOAD -> truncateAndReload(run);
            case WRITE, CHANGE_KEY, EARLIER_JOB, NEXT_NIGHT, ADVICE -> throw new IllegalStateException(event.name());
        }
        played.add(event);
    }

    /**
     * Returns whether an event can interrupt this run now. The job is not stopped and resumed if the command has warned
     * that a restart is unsafe.
     */
    private boolean canInterrupt(InjectedEvent event, CommandRun run) {
        return switch (event) {
            case LOSE_CONNECTION, KILL, ALTER_TABLE -> true;
            case STOP, SECOND_RUN -> run.engine.advisesSameCommand();
            case CHANGE_ROLE -> run.engine.advisesSameCommand() && job.account() != Account.GUEST;
            // Reload the table only while rows remain to be changed. After the last chunk, the same command would
            // correctly report that the job is done.
            case RELOAD ->
                run.engine.advisesSameCommand()
                        && running.size() == 1
                        && waiting.isEmpty()
                        && !check.missedOrders(run.tenant).isEmpty();
            case WRITE, CHANGE_KEY, EARLIER_JOB, NEXT_NIGHT, ADVICE -> false;
        };
    }

    /**
     * Executes a few writes of another session. The job takes no step between the writes, so they act like one
     * transaction.
     */
    private void writeFromOtherSession(InjectedEvent event) throws SQLException {
        for (int left = dice.nextIntBetween(1, 3); left > 0; left--) {
            String sql = event == InjectedEvent.WRITE
                    ? others.generateWrite(check.currentSnapshot())
                    : others.generateKeyUpdate(check.currentSnapshot());
            try {
                // Write first to the control database, a copy that the job never changes. If the write violates a
                // foreign key, it fails there, before the job's database is changed.
                server.controlDatabase().execute(List.of(sql));
            } catch (SQLException refused) {
                if (String.valueOf(refused.getSQLState()).startsWith(INTEGRITY_VIOLATION)) {
                    continue;
                }
                throw refused;
            }
            server.jobDatabase().execute(List.of(sql));
            story.add("other session: " + sql);
            played.add(event);
            othersHaveWritten = true;
        }
        check.observeWrites();
    }

    private void scheduleConnectionLoss(CommandRun run, boolean dies) {
        Fault fault = dice.pick(List.of(Fault.values()));
        int statements = dice.nextIntBetween(0, run.steps == 0 ? 30 : 6);
        run.network.scheduleFault(fault, statements);
        run.diesAtFault = dies;
        story.add("run " + run.number + " will " + (dies ? "be killed " : "lose its connection ") + fault
                + (fault == Fault.AFTER_STATEMENT ? " " + (statements + 1) : ""));
    }

    private void truncateAndReload(CommandRun run) throws SQLException {
        endRun(run);
        List<String> inserts = rows.insertOrdersAndItems();
        for (TestDatabase database : List.of(server.jobDatabase(), server.controlDatabase())) {
            database.truncateOrders();
            database.execute(inserts);
        }
        story.add("run " + run.number + " is stopped; orders is truncated and loaded again");
        othersHaveWritten = true;
        check.observeWrites();
        check.expectMatchingRows();
        running.add(new CommandRun(run.account, run.tenant));
    }

    private void stopAndResume(CommandRun run, Account account) throws SQLException {
        endRun(run);
        CommandRun resumed = new CommandRun(account, run.tenant);
        story.add("run " + run.number + " is stopped; " + account.userName() + " types run " + resumed.number);
        waiting.add(resumed);
    }

    private void endRun(CommandRun run) throws SQLException {
        running.remove(run);
        if (run.network.faultCount() > 0) {
            played.add(InjectedEvent.LOSE_CONNECTION);
        }
        run.engine.close();
        run.network.close();
    }

    /**
     * Verifies that freno accepts the command that it suggested. Returns true if the suggested command does the same
     * job, and has been started in place of the refused run.
     */
    private boolean followAdvice(CommandRun refused, List<String> advice) throws SQLException {
        if (advice.isEmpty()) {
            return false;
        }
        endRun(refused);
        try (FaultyNetwork network = new FaultyNetwork(server, refused.account, sessionSettings(refused.tenant));
                EngineRun advised = new EngineRun(advice, jobName, typedNanos, job.chunkRows(), network)) {
            ObservedStep first = advised.runNextStep();
            if (first instanceof ObservedStep.Refused || first instanceof ObservedStep.Failed) {
                throw Guarantee.TRUE_REPORT.violation("advised a command that it refuses", first);
            }
        }
        played.add(InjectedEvent.ADVICE);
        if (!job.command().needsAdvice()) {
            return false;
        }
        arguments = advice;
        running.add(new CommandRun(refused.account, refused.tenant));
        return true;
    }

    /** Verifies that a job had a valid reason to end with an error, and follows the advice in the error message. */
    private void checkErrorIsJustified(CommandRun run, String message, boolean isOwnMessage) throws SQLException {
        endRun(run);
        if (isOwnMessage && played.contains(InjectedEvent.RELOAD) && EngineRun.advisesAnotherName(message)) {
            jobName += "+";
            running.add(new CommandRun(run.account, run.tenant));
            return;
        }
        boolean hasChangedRows = run.ownCounts.values().stream().anyMatch(count -> count > 0);
        if (isOwnMessage
                && !hasChangedRows
                && run.account != job.account()
                && !job.schema().hasTenants()) {
            // freno may refuse to resume under another account, but the original account must then be able to resume.
            waiting.add(new CommandRun(job.account(), run.tenant));
            return;
        }
        boolean isFirstOfTenant = started.stream()
                .noneMatch(other -> other.tenant.equals(run.tenant) && other.engine.wasAccepted() && other != run);
        boolean isCommitUnknown = run.network.faultCount() > 0 && !run.engine.hasCheckpoint();
        if (isOwnMessage && !hasChangedRows && (isFirstOfTenant || check.changedOrderCount() == 0)) {
            outcome = check.changedOrderCount() == 0 ? Outcome.REFUSED : Outcome.GAVE_UP;
        } else if (job.mayFail() || isCommitUnknown) {
            outcome = Outcome.GAVE_UP;
        } else {
            throw Guarantee.TRUE_REPORT.violation("failed without a cause", message);
        }
        refusal = message;
    }

    private void checkReport(CommandRun run, ObservedStep.Finished finished) {
        Set<Integer> missed = check.missedOrders(run.tenant);
        if (finished.keptRows() == 0) {
            GuaranteeChecker.requireNoWrongRows(missed, Guarantee.TRUE_REPORT, "exit status 0, but missed orders");
        } else if (job.mayFail() || (othersHaveWritten && job.mayAffectOwnCondition())) {
            outcome = Outcome.KEPT_ROWS;
            keptRowsStatement = finished.keptRowsStatement().or(() -> keptRowsStatement);
        } else {
            throw Guarantee.TRUE_REPORT.violation("kept rows without a cause", finished.keptRows());
        }
        finished.counts().ifPresent(counts -> countedTables().forEach(table -> checkReportedCount(run, table, counts)));
    }

    /**
     * Verifies a reported row count, which must cover either the whole job, including earlier runs, or only this run.
     */
    private void checkReportedCount(CommandRun run, String table, Map<String, Long> counts) {
        long reported = counts.getOrDefault(table, 0L);
        long total = totals.getOrDefault(run.tenant, Map.of()).getOrDefault(table, 0L);
        List<Long> truthful = new ArrayList<>();
        for (CommandRun first : started) {
            if (first.tenant.equals(run.tenant) && first.steps > 0 && !first.engine.hasResumed()) {
                truthful.add(total - first.totalsAtStart.getOrDefault(table, 0L));
            }
        }
        if (!run.engine.hasResumed()) {
            truthful.add(run.ownCounts.getOrDefault(table, 0L));
        }
        // The reported count may be too low: servers do not count rows deleted by a cascade, and without a checkpoint,
        // a chunk whose commit response was lost is not counted.
        boolean mayBeLower = (job.deletesOrders() && job.schema().follows() == Schema.ForeignKey.CASCADE)
                || (run.network.faultCount() > 0 && !run.engine.hasCheckpoint());
        // The reported count may be too high: when an idempotent update is repeated, the server also counts rows that
        // already have the new values.
        boolean mayBeHigher = job.action() == Action.UPDATE
                && !job.assignments().contains("times + 1")
                && (started.size() > 1 || run.network.faultCount() > 0);
        if (!truthful.contains(reported) && !(mayBeLower && reported <= total) && !mayBeHigher) {
            throw Guarantee.TRUE_REPORT.violation(
                    "reported a wrong count", reported + " rows of " + table + " instead of " + truthful);
        }
    }

    private void checkFinalState() throws SQLException {
        if (outcome == Outcome.DONE) {
            check.checkKeyListIsRemoved();
            if (!othersHaveWritten && job.reads() != JobCase.ConditionInput.CHANCE) {
                check.checkSameResultAsPlainSql();
            }
        }
        if (outcome == Outcome.KEPT_ROWS && !job.mayFail()) {
            String advice = keptRowsStatement.orElseThrow(
                    () -> Guarantee.TRUE_REPORT.violation("kept rows without advice", story.getLast()));
            story.add("as advised: " + advice);
            try {
                server.jobDatabase().execute(EngineRun.splitStatements(advice));
            } catch (SQLException refused) {
                if (!othersHaveWritten || !String.valueOf(refused.getSQLState()).startsWith("23")) {
                    throw refused;
                }
                // freno has left a parent row undeleted, and another session has since inserted a child row for that
                // parent. The foreign key therefore prevents the DELETE.
                return;
            }
            check.checkNoOrderChangedTwice();
            GuaranteeChecker.requireNoWrongRows(
                    check.missedOrders(""), Guarantee.TRUE_REPORT, "missed orders that it did not report");
        }
    }

    @Override
    public void close() throws SQLException {
        for (CommandRun run : started) {
            endRun(run);
        }
    }
}
