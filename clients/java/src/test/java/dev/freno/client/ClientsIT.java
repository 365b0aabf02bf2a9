package dev.freno.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.ChildProcess;
import dev.freno.lab.Program;
import dev.freno.lab.ProgramCondition;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.logging.Logger;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the cases of {@code clients/cases.md} against the client of every language. All clients must behave alike. */
@Tag("slow")
class ClientsIT {
    private static final Path CLIENTS = Path.of("../../clients");
    private static final Path JOBS = Path.of("src/test/resources/jobs");
    private static final Duration LIMIT = Duration.ofSeconds(40);
    private static final Duration FIRST_BUILD = Duration.ofMinutes(5);

    /** The number of jobs that run concurrently. Most of them are idle, waiting for the mock server. */
    private static final int AT_A_TIME = 12;

    /** The first port of the mock servers, one for each concurrent job. With 0, the mock servers use any free ports. */
    private static final int FIRST_PORT = Integer.getInteger("freno.mock.port", 0);

    /** A client under test: its source file, the job that uses it, and the program that runs the job. */
    enum Client {
        /** Runs in the JVM of this test. */
        JAVA("", "", List.of()),
        SHELL("shell/freno-wait", "job.sh", List.of(Program.CURL), "sh", "job.sh"),
        PYTHON("python/freno.py", "job.py", List.of(Program.PYTHON), "python3", "job.py"),
        RUBY("ruby/freno.rb", "job.rb", List.of(Program.RUBY), "ruby", "job.rb"),
        NODE("node/freno.mjs", "job.mjs", List.of(Program.NODE), "node", "job.mjs"),
        GO("go/freno.go", "job.go", List.of(Program.GO), "./job"),
        PT_ARCHIVER("../packaging/pt-archiver/Freno.pm", "job.pl", List.of(Program.PT_ARCHIVER), "perl", "job.pl");

        private final String file;
        private final String job;
        private final List<Program> programs;
        private final List<String> command;

        Client(String file, String job, List<Program> programs, String... command) {
            this.file = file;
            this.job = job;
            this.programs = programs;
            this.command = List.of(command);
        }
    }

    record Run(Client client, ClientCase played) {
        @Override
        public String toString() {
            return client + ", " + played;
        }
    }

    private static final Map<Run, Future<List<String>>> RUNS = new LinkedHashMap<>();
    private static final ExecutorService SLOTS = Executors.newFixedThreadPool(AT_A_TIME);
    /** Java jobs run one at a time, because the proxy selector is global to the JVM. */
    private static final ExecutorService JAVA = Executors.newSingleThreadExecutor();

    private static final ProxySelector PROXIES = ProxySelector.getDefault();
    private static final BlockingQueue<MockFreno> MOCKS = new LinkedBlockingQueue<>();

    @TempDir
    private static Path directory;

    @BeforeAll
    static void start() throws IOException, InterruptedException {
        for (int i = 0; i <= AT_A_TIME; i++) {
            MOCKS.add(new MockFreno(FIRST_PORT == 0 ? 0 : FIRST_PORT + i));
        }
        // On a busy machine, loading the classes of the first request takes longer than the client waits for an answer.
        runCase(new Run(Client.JAVA, ClientCase.readAllCases().get(0)));
        for (Client client : Client.values()) {
            boolean isInstalled = Program.describeMissing(client.programs).isEmpty();
            if (isInstalled && client != Client.JAVA) {
                copy(CLIENTS.resolve(client.file));
                copy(JOBS.resolve(client.job));
            }
            if (isInstalled && client == Client.GO) {
                build();
            }
            for (ClientCase played : ClientCase.readAllCases()) {
                Run run = new Run(client, played);
                ExecutorService slots = client == Client.JAVA ? JAVA : SLOTS;
                RUNS.put(run, isInstalled ? slots.submit(() -> runCaseAgainIfUnanswered(run)) : null);
            }
        }
    }

    private static void copy(Path file) throws IOException {
        Files.copy(file, directory.resolve(file.getFileName()));
    }

    private static void build() throws IOException {
        Path client = Files.createDirectory(directory.resolve("freno"));
        Files.move(directory.resolve("freno.go"), client.resolve("freno.go"));
        Files.copy(JOBS.resolve("mock.go"), client.resolve("mock.go"));
        Files.writeString(directory.resolve("go.mod"), "module job\n\ngo 1.19\n");
        List<String> command = List.of("/usr/bin/env", "--chdir=" + directory, "CGO_ENABLED=0", "go", "build");
        try (ChildProcess go = ChildProcess.start(command, directory.resolve("go.log"))) {
            assertThat(go.awaitSuccessfulExit(FIRST_BUILD)).as(go::logTail).isTrue();
        }
    }

    @AfterAll
    static void stop() throws IOException {
        SLOTS.shutdownNow();
        JAVA.shutdownNow();
        ProxySelector.setDefault(PROXIES);
        for (MockFreno mock : MOCKS) {
            mock.close();
        }
    }

    /** On a busy machine, the mock can answer later than a client waits. That client has then met another case. */
    private static List<String> runCaseAgainIfUnanswered(Run run) throws IOException, InterruptedException {
        List<String> differences = runCase(run);
        boolean wasUnanswered = differences.toString().contains("no freno node answers");
        return wasUnanswered && !run.played.scriptsAnOutage() ? runCase(run) : differences;
    }

    /** Runs one case with one client, and returns the differences from the expected behaviour. */
    private static List<String> runCase(Run run) throws IOException, InterruptedException {
        MockFreno mock = MOCKS.take();
        try {
            mock.beginCase(run.played.initialResponse());
            StringBuffer text = new StringBuffer();
            Optional<Boolean> writes = run.client == Client.JAVA
                    ? playInJava(run.played, mock.port(), text)
                    : runCaseAsProcess(run, mock.port(), text);
            int questions = mock.questions.size();
            String job = writes.map(may -> may ? mock.hasAllowedWrite() ? "waits" : "goes on" : "ends")
                    .orElse("hangs");
            List<String> differences = run.played.findDifferences(job, mock, text.toString());
            if (!differences.isEmpty()) {
                differences.add("after " + questions + " questions it had said: " + text);
            }
            return differences;
        } finally {
            MOCKS.add(mock);
        }
    }

    /** Runs the job as a child process. Returns whether the job got permission to write, or empty if it did not end. */
    private static Optional<Boolean> runCaseAsProcess(Run run, int port, StringBuffer text) throws IOException {
        Map<String, String> environment = new HashMap<>(run.played.environment());
        environment.put("APP", run.played.app());
        environment.put("STORE", run.played.store());
        environment.put("MOCK", "" + port);
        // The JVM encodes the environment of a child process in its own locale.
        Path variables = Files.createTempFile(directory, "job", ".env");
        Files.write(
                variables,
                environment.entrySet().stream()
                        .map(each -> "export " + each.getKey() + "='"
                                + each.getValue().replace("'", "'\\''") + "'")
                        .toList());
        List<String> command = new ArrayList<>(List.of("/usr/bin/env", "-i", "PATH=" + System.getenv("PATH")));
        command.addAll(List.of("HOME=" + directory, "/bin/sh", "-c", "cd \"$0\" && . \"$1\" && shift && exec \"$@\""));
        command.addAll(List.of(directory.toString(), variables.toString()));
        command.addAll(run.client.command);
        try (ChildProcess job = ChildProcess.start(command, Path.of(variables + ".log"))) {
            boolean writes = job.awaitSuccessfulExit(LIMIT);
            boolean hasEnded = !job.isAlive();
            text.append(job.logTail());
            return hasEnded ? Optional.of(writes) : Optional.empty();
        }
    }

    private static Optional<Boolean> playInJava(ClientCase played, int port, StringBuffer text)
            throws InterruptedException {
        // A JVM-wide proxy routes every server name to the mock, even if the client replaces its HttpClient.
        ProxySelector.setDefault(ProxySelector.of(new InetSocketAddress("127.0.0.1", port)));
        ThrottleListener listener = new ThrottleListener() {
            @Override
            public void refused(Answer answer) {
                text.append(answer).append('\n');
            }

            @Override
            public void failed(Answer answer) {
                text.append(answer).append('\n');
            }
        };
        Logger logger = Logger.getLogger(Freno.class.getPackageName());
        logger.setFilter(line -> {
            text.append(line.getMessage().startsWith("freno: ") ? line.getMessage() : "");
            return true;
        });
        try {
            Freno.of(played.environment())
                    .withListener(listener)
                    .throttler(played.app(), played.store())
                    .withLongestWait(LIMIT)
                    .awaitPermission();
            return Optional.of(true);
        } catch (NotPermittedException | IllegalArgumentException e) {
            text.append(e.getMessage());
            return Optional.of(false);
        } finally {
            logger.setFilter(null);
        }
    }

    private static List<Run> runs() {
        return List.copyOf(RUNS.keySet());
    }

    @ParameterizedTest
    @MethodSource("runs")
    void everyClientBehavesAsTheCaseTableSpecifies(Run run) throws InterruptedException, ExecutionException {
        ProgramCondition.assumeInstalled(run.client().programs);
        assertThat(RUNS.get(run).get()).as(run.toString()).isEmpty();
    }

    /** The versions inside the clients' source files are checked through the {@code User-Agent} header of each case. */
    @ParameterizedTest
    @ValueSource(strings = {"../../package.json", "../../clients/node/package.json", "../../docs/clients.md"})
    void clientPackagesHaveTheProjectVersion(String file) throws IOException {
        String version = UserAgent.TEXT.replaceAll("^.*/(.*) .*$", "$1");
        assertThat(Files.readString(Path.of(file)))
                .as("packaging/set-version changes it")
                .containsPattern("version(\": \"|>)" + Pattern.quote(version) + "[\"<]");
    }

    /** Fails if a client is added to the repository but not to {@link Client}. */
    @Test
    void everyClientDirectoryIsCoveredByThisTest() throws IOException {
        try (Stream<Path> files = Files.list(CLIENTS)) {
            // The Maven modules are the Java client, which runs in this JVM, and its Spring Boot starter.
            assertThat(files.filter(Files::isDirectory)
                            .filter(directory -> !Files.exists(directory.resolve("pom.xml")))
                            .map(directory -> directory.getFileName() + "/"))
                    .allSatisfy(language ->
                            assertThat(Client.values()).anyMatch(client -> client.file.startsWith(language)));
        }
    }
}
