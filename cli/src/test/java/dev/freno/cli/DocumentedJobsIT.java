package dev.freno.cli;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.ChildProcess;
import dev.freno.lab.DatabaseAccount;
import dev.freno.lab.FreePorts;
import dev.freno.lab.MariaDbTestServer;
import dev.freno.lab.Program;
import dev.freno.lab.ProgramCondition;
import dev.freno.lab.SharedTestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs the example jobs of the README, {@code docs/clients.md} and {@code docs/tools.md} in situations where they may write and where
 * they must not. All jobs run side by side, and each test looks at one.
 */
@Tag("slow")
class DocumentedJobsIT {
    private static final int CHUNKS = 3;
    private static final String ARCHIVER = "pt-archiver --source";

    /** Some seventy programs start at once. */
    private static final Duration SOON = NodeUnderTest.SOON;

    /**
     * Jobs that request the retry delay of two stores and then wait for a few seconds, with their expected output. They
     * cover two regressions: the Python client mistook the job's own alarm for a request timeout and kept waiting, and
     * the shell client waited for an unknown store if another store existed.
     */
    private static final Map<Job, List<String>> QUEUES = Map.of(
            new Job("python", """
                    import signal
                    from freno import Permission

                    def end(*_):
                        raise TimeoutError("the job's own limit")

                    for store in ("behind", "fine"):
                        print(Permission("queue", store).retry_after())
                    signal.signal(signal.SIGALRM, end)
                    signal.alarm(1)
                    try:
                        Permission("queue", "behind").wait()
                    except TimeoutError as error:
                        print(error)
                    Permission("queue", "behind", longest_wait=5).wait()
                    """),
            List.of("17", "None", "the job's own limit"),
            new Job("ruby", """
                    require_relative "freno"

                    %w[behind fine].each { |store| p Freno::Permission.new("queue", store).retry_after }
                    Freno::Permission.new("queue", "behind", longest_wait: 5).wait
                    """),
            List.of("17", "nil"),
            new Job("js", """
                    import { Permission } from "./freno.mjs";

                    for (const store of ["behind", "fine"]) console.log(await new Permission("queue", store).retryAfter());
                    await new Permission("queue", "behind", { longestWait: 5 }).wait();
                    """),
            List.of("17", "null"),
            new Job("go", """
                    for _, store := range []string{"behind", "fine"} {
                    	fmt.Println(freno.NewPermission("queue", store).RetryAfter(ctx))
                    }
                    ctx, cancel := context.WithTimeout(ctx, 5e9)
                    defer cancel()
                    log.Fatal(freno.NewPermission("queue", "behind").Wait(ctx))
                    """),
            List.of("17s <nil>", "0s <nil>"),
            new Job("sh", """
                    FRENO_LONGEST_WAIT=5
                    . ./freno-wait
                    freno_wait queue fine
                    freno_wait queue nosuch
                    echo "$freno_is_final"
                    freno_wait queue behind
                    """),
            List.of("yes"));

    private static final List<Run> RUNS = new ArrayList<>();
    private static final Map<Run, ChildProcess> STARTED = new HashMap<>();

    @TempDir
    private static Path directory;

    private static ClientScriptRunner jobs;
    private static ClientScriptRunner jobsWithLongTimeouts;
    private static CommandNode node;
    private static MisbehavingServer notFreno;

    record Job(String language, String text) {
        boolean isArchiver() {
            return text.contains(ARCHIVER);
        }

        boolean isCommand() {
            return text.contains("freno wait");
        }

        @Override
        public String toString() {
            return isArchiver() ? "pt-archiver" : isCommand() ? "freno wait" : language;
        }
    }

    /** The server's behaviour and the store's state that a job encounters. */
    enum Situation {
        ALLOWED(""),
        BEHIND("127.0.0.1:\\d+"),
        HELD("backups are late"),
        REDIRECTED("answers (with status )?302"),
        ALWAYS_200("answers (with status )?200"),
        HALF_AN_ANSWER("no freno node answers at|answers 200"),
        WRONG_PORT("no freno node answers at"),
        WRONG_STORE("there is no such store"),
        NO_LOGIN("log in with a user or token that has the access level ask"),
        /** Regression: a job waited forever if freno was too busy for its first login. */
        WRONG_LOGIN("wrong password"),
        /** Regression: a job that was suspended during a check wrote hours later, based on the outdated response. */
        SUSPENDED("Threshold exceeded"),
        /** The server allows writes, then reports an unknown store, then reports lag, and then allows writes again. */
        CHANGING(""),
        /** The server's refusal includes a retry delay. */
        QUEUE("");

        private final Pattern says;

        /** The argument is a pattern for the message that a refused job must log. */
        Situation(String says) {
            this.says = Pattern.compile(says);
        }

        String url(int run) {
            return switch (this) {
                // The first node in the list is down.
                case ALLOWED -> "http://localhost:" + FreePorts.allocate() + "," + node.url();
                case HELD -> CommandNode.shared().url();
                case REDIRECTED -> notFreno.loginRedirectUrl();
                case ALWAYS_200 -> notFreno.bogusOkResponseUrl();
                case HALF_AN_ANSWER -> notFreno.truncatedResponseUrl();
                case WRONG_PORT -> "http://localhost:" + FreePorts.allocate();
                case WRONG_LOGIN -> notFreno.overloadedThenUnauthorizedUrl("" + run);
                case SUSPENDED -> notFreno.suspendingJobUrl("" + run);
                case CHANGING -> notFreno.changingResponsesUrl("" + run);
                case QUEUE -> notFreno.retryAfterUrl();
                case BEHIND, WRONG_STORE, NO_LOGIN -> node.url();
            };
        }

        /** Returns the store name that replaces the one in the documented job. */
        String store() {
            return switch (this) {
                case BEHIND -> "main2";
                case WRONG_STORE -> "nosuch";
                default -> "main1";
            };
        }

        /** Whether the refusal is permanent, so that the job must fail instead of waiting. */
        boolean isHopeless() {
            return this == WRONG_STORE || this == NO_LOGIN || this == WRONG_LOGIN;
        }
    }

    record Run(int number, Job job, Situation situation) {
        String name() {
            return "job" + number;
        }

        @Override
        public String toString() {
            return job + ", " + situation;
        }
    }

    @BeforeAll
    static void start() throws IOException {
        node = CommandNode.start("none");
        notFreno = new MisbehavingServer();
        jobs = new ClientScriptRunner(directory);
        jobsWithLongTimeouts =
                ClientScriptRunner.withLongTimeouts(Files.createDirectory(directory.resolve("long-timeouts")));
        CommandNode.shared().runAsOperator("throttle", "archiver", "--reason", "backups are late");
        List<Job> documented = documented();
        assertThat(documented).as("the jobs of the manual").anyMatch(Job::isArchiver);
        for (Job job : documented) {
            for (Situation situation : Situation.values()) {
                boolean fits =
                        switch (situation) {
                            case QUEUE -> false;
                            case CHANGING -> !job.isArchiver() && !job.isCommand();
                            case SUSPENDED -> !job.isCommand(); // "freno wait" has exited before the script continues
                            default -> true;
                        };
                if (fits) {
                    start(job, situation);
                }
            }
        }
        for (Job job : QUEUES.keySet()) {
            start(job, Situation.QUEUE);
        }
    }

    private static List<Job> documented() throws IOException {
        return DocumentedCommandsIT.blocks().stream()
                .filter(block -> List.of("README.md", "clients.md", "tools.md").contains(block.page()))
                .map(block -> new Job(block.language(), block.text()))
                .filter(job -> job.text.contains("delete chunk") || job.isArchiver())
                .distinct()
                .toList();
    }

    /** The tests of two situations compare a job's whole output, which a single response timeout would change. */
    private static ClientScriptRunner chooseRunner(Run run) {
        return run.situation == Situation.CHANGING || run.situation == Situation.QUEUE ? jobsWithLongTimeouts : jobs;
    }

    private static void start(Job job, Situation situation) throws IOException {
        Run run = new Run(RUNS.size(), job, situation);
        RUNS.add(run);
        if (Program.describeMissing(ClientScriptRunner.programsFor(job.language))
                .isEmpty()) {
            String url = situation.url(run.number);
            String token = situation == Situation.NO_LOGIN || situation == Situation.HELD
                    ? ""
                    : Files.readString(node.tokenFile()).strip();
            String text = job.text.replace("main1", situation.store());
            ClientScriptRunner runner = chooseRunner(run);
            ChildProcess program = runner.start(
                    run.name(),
                    job.language,
                    job.isArchiver() ? withTable(text, run.name(), url) : text,
                    // The token as read from a Windows file. An error about the invalid header would reveal it.
                    List.of("FRENO_URL=" + url, "FRENO_TOKEN=" + token + "\r", "FRENO_APP=archiver"));
            STARTED.put(run, program);
            notFreno.registerProcessToSuspend("" + run.number, program);
        }
    }

    /** Adapts the documented pt-archiver command to its own table in the test database. */
    private static String withTable(String text, String database, String url) {
        MariaDbTestServer server = SharedTestCluster.cluster().primary();
        DatabaseAccount user = SharedTestCluster.cluster().rootUser();
        server.execute("create database " + database);
        server.execute("create table " + database + ".orders (id int primary key, created datetime not null)");
        server.execute(
                "insert into %1$s.orders select seq, '2020-01-01' from %1$s.seq_1_to_%2$d".formatted(database, CHUNKS));
        String login = "h=%s,P=%d,u=%s,p=%s".formatted(server.host(), server.port(), user.name(), user.password());
        return text.replace("http://freno.example.com:9777", url)
                .replace("/usr/share/freno", FrenoProcess.PROJECT + "/packaging")
                .replace("h=db1,D=shop", login + ",D=" + database)
                .replace(ARCHIVER, "exec " + ARCHIVER);
    }

    @AfterAll
    static void stop() {
        STARTED.values().forEach(ChildProcess::close);
        for (Run run : RUNS) {
            SharedTestCluster.cluster().primary().execute("drop database if exists " + run.name());
        }
        CommandNode.shared().runAsOperator("unthrottle", "archiver");
        notFreno.close();
        node.stop();
    }

    private static List<Run> allowed() {
        return runs(Situation.ALLOWED);
    }

    private static List<Run> refused() {
        return RUNS.stream()
                .filter(run -> !run.situation.says.pattern().isEmpty())
                .toList();
    }

    private static List<Run> changing() {
        return runs(Situation.CHANGING);
    }

    private static List<Run> queues() {
        return runs(Situation.QUEUE);
    }

    private static List<Run> runs(Situation situation) {
        return RUNS.stream().filter(run -> run.situation == situation).toList();
    }

    private static ChildProcess started(Run run) {
        ProgramCondition.assumeInstalled(ClientScriptRunner.programsFor(run.job.language));
        return Objects.requireNonNull(STARTED.get(run));
    }

    private static long written(Run run) throws IOException {
        return run.job.isArchiver()
                ? CHUNKS
                        - SharedTestCluster.cluster()
                                .primary()
                                .queryLong("select count(*) from " + run.name() + ".orders")
                : chooseRunner(run).readOutputLines(run.name()).stream()
                        .filter(line -> line.startsWith("delete chunk"))
                        .count();
    }

    @ParameterizedTest
    @MethodSource("allowed")
    void documentedJobWritesAllChunksWhenPermitted(Run run) throws IOException {
        ChildProcess job = started(run);
        assertThat(job.awaitSuccessfulExit(SOON)).as(job::logTail).isTrue();
        assertThat(written(run)).isEqualTo(CHUNKS);
    }

    /**
     * Regression: behind a redirecting proxy, the documented jobs deleted rows while the store refused writes. With a
     * wrong port they waited without any message, and pt-archiver could not be terminated.
     */
    @ParameterizedTest
    @MethodSource("refused")
    void refusedJobLogsTheReasonAndCanBeTerminated(Run run) throws IOException {
        ChildProcess job = started(run);
        eventually(
                "it says why",
                SOON,
                job::logTail,
                log -> run.situation.says.matcher(log).find());
        // Terminating a shell script leaves its child process "freno wait" running.
        List<ProcessHandle> commands = ProcessHandle.of(job.pid()).stream()
                .flatMap(ProcessHandle::descendants)
                .toList();
        if (!run.situation.isHopeless()) {
            assertThat(job.isAlive()).as(job::logTail).isTrue();
            job.sendSignal("TERM");
        }
        eventually("it ends", SOON, () -> !job.isAlive());
        commands.forEach(ProcessHandle::destroy);
        assertThat(written(run)).as(job::logTail).isZero();
    }

    @ParameterizedTest
    @MethodSource("changing")
    void waitingJobLogsEachNewReasonOnce(Run run) throws IOException {
        ChildProcess job = started(run);
        assertThat(job.awaitSuccessfulExit(SOON)).as(job::logTail).isTrue();
        assertThat(job.logTail().lines().map(line -> line.replaceFirst(".*freno: ", "")))
                .containsExactly(
                        "archiver must wait on main1: there is no such store",
                        "archiver must wait on main1: Threshold exceeded (r1)",
                        "archiver resumes on main1");
        assertThat(written(run)).isEqualTo(CHUNKS);
    }

    @ParameterizedTest
    @MethodSource("queues")
    void queueJobGetsARetryDelayAndGivesUpAfterItsLongestWait(Run run) throws IOException {
        ChildProcess job = started(run);
        eventually("it gives up", SOON, () -> !job.isAlive());
        assertThat(job.logTail()).contains("queue must wait on behind: Threshold exceeded (r1)");
        assertThat(chooseRunner(run).readOutputLines(run.name())).isEqualTo(QUEUES.get(run.job));
    }
}
