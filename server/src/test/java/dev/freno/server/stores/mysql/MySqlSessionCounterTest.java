package dev.freno.server.stores.mysql;

import static dev.freno.server.stores.mysql.ScriptedMySqlServer.number;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.reading.MetricReading;
import dev.freno.core.time.Moment;
import dev.freno.server.config.Secret;
import dev.freno.server.config.TlsSettings;
import dev.freno.server.stores.mysql.ScriptedMySqlServer.Answer;
import dev.freno.server.stores.probe.DatabaseSession;
import dev.freno.server.stores.probe.ProbeResult.ActiveSessions;
import dev.freno.server.stores.probe.ServerException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Counts sessions in states that are hard to produce on a real server. {@code PrimarySessionsContract} has the others. */
class MySqlSessionCounterTest {
    private static final List<String> COLUMNS = List.of("Id", "User", "Host", "db", "Command", "Time", "State", "Info");
    private static final Answer EMOJI_ERROR =
            new Answer.Refusal(3854, "HY000", "Cannot convert string from utf8mb4 to utf8mb3");
    private static final Answer DENIED = new Answer.Refusal(1227, "42000", "Access denied; you need PROCESS");

    private final List<List<@Nullable String>> processList = new CopyOnWriteArrayList<>();

    /** The answers by a part of their query. */
    private final Map<String, Answer> answers = new ConcurrentHashMap<>(Map.of(
            "user()", number("freno@10.0.0.1"),
            "innodb_cmp", number("5"),
            "innodb_trx", number("0"),
            "row_lock", number("0"),
            "event_scheduler", number("OFF"),
            "information_schema.processlist", EMOJI_ERROR));

    private ScriptedMySqlServer server;
    private DatabaseSession session;

    @BeforeEach
    void connect() throws ServerException {
        addSessions(1, "freno", "Query", 0, "init", "show processlist");
        server = ScriptedMySqlServer.of("9.6.0", this::answer);
        session = new MySqlSettings(
                        "freno",
                        new Secret("secret"),
                        "",
                        TlsSettings.DISABLED,
                        null,
                        List.of(MetricQuery.BuiltInQuery.BUSY))
                .newConnector(Duration.ofSeconds(30), ProbedStore.MOMENTS)
                .connect(server.key());
    }

    @AfterEach
    void close() {
        session.close();
        server.close();
    }

    private Answer answer(String sql) {
        return sql.equals("show processlist")
                ? new Answer.Rows(COLUMNS, new ArrayList<>(processList))
                : answers.entrySet().stream()
                        .filter(answer -> sql.contains(answer.getKey()))
                        .map(Map.Entry::getValue)
                        .findFirst()
                        .orElse(ScriptedMySqlServer.SYNTAX_ERROR);
    }

    private void addSessions(int count, String user, String command, int seconds, String state, @Nullable String sql) {
        List<@Nullable String> row =
                Arrays.asList("7", user, "app1.example:50000", "shop", command, Integer.toString(seconds), state, sql);
        processList.addAll(Collections.nCopies(count, row));
    }

    private void setThreadStatus(String threadsRunning, String slavesRunning) {
        answers.put(
                "Threads_running",
                new Answer.Rows(
                        List.of("Variable_name", "Value"),
                        List.of(List.of("Slaves_running", slavesRunning), List.of("Threads_running", threadsRunning))));
    }

    private void assertBusy(double sessions) throws ServerException {
        assertThat(session.readMetric(0, 0)).isEqualTo(MetricReading.ofMeasurement(sessions, 0));
    }

    /** Regression: on MySQL 9.6, an emoji in any statement failed the count and the metric. */
    @Test
    void countsNeedNoTableWithTheTextsOfStatements() throws ServerException {
        answers.put("innodb_trx", EMOJI_ERROR);
        addSessions(3, "shop", "Query", 0, "update", "insert into comments values ('\uD83D\uDC4D')");

        assertThat(session.countActiveSessions()).isEqualTo(new ActiveSessions(3, false, 4));
        assertBusy(3);
        assertBusy(3);
        assertThat(server.queries())
                .filteredOn(sql -> sql.contains("innodb_trx"))
                .hasSize(1);
    }

    /** A query that kept timing out was sent again before each count, and on each new connection. */
    @Test
    void cpuQueryIsLeftOutAfterAFailureAlsoOnTheNextConnection() throws ServerException {
        AtomicLong nowNanos = new AtomicLong();
        var connector = new MySqlSettings("freno", new Secret("secret"), "", TlsSettings.DISABLED, null, List.of())
                .newConnector(Duration.ofSeconds(30), () -> new Moment(nowNanos.get(), 0));
        answers.put("Threads_running", new Answer.Refusal(1969, "70100", "max_statement_time exceeded"));
        List<Integer> sentSeconds = new ArrayList<>();
        for (int second = 0; second < 40; second += 5) {
            nowNanos.set(Duration.ofSeconds(second).toNanos());
            try (DatabaseSession next = connector.connect(server.key())) {
                if (next.runCpuQuery().wasSent()) {
                    sentSeconds.add(second);
                }
            }
        }
        assertThat(sentSeconds).containsExactly(0, 5, 15, 35);
    }

    @Test
    void processListMayBeLargerThanOtherAnswers() throws ServerException {
        addSessions(MySqlSettings.MAX_ANSWER_BYTES / 40, "shop", "Sleep", 60, "", null);
        addSessions(2, "shop", "Execute", 0, "executing", "select * from orders");

        assertThat(session.countActiveSessions()).isEqualTo(new ActiveSessions(2, false, 13_110));
    }

    @Test
    void emptyProcessListIsNotTakenForAnIdleServer() throws ServerException {
        processList.clear();
        setThreadStatus("31", "0");

        assertThat(session.countActiveSessions()).isEqualTo(new ActiveSessions(30, true));
        assertThat(session.readMetric(0, 0))
                .isInstanceOfSatisfying(
                        MetricReading.Failure.class,
                        failure -> assertThat(failure.detail()).contains("performance_schema_show_processlist = OFF"));
    }

    @Test
    void tableReplacesAProcessListThatLacksTheOwnSession() throws ServerException {
        processList.clear();
        addSessions(3, "shop", "Query", 0, "executing", "select * from orders");
        answers.put("information_schema.processlist", new Answer.Rows(COLUMNS, List.copyOf(processList)));
        processList.removeLast();

        assertThat(session.countActiveSessions()).isEqualTo(new ActiveSessions(3, false, 3));
        assertBusy(3);
    }

    /** Regression: each probe read {@code innodb_trx}, which InnoDB then never refreshed for any user. */
    @ParameterizedTest
    @CsvSource({"3, 3, 2", "7, 7, 0", "18446744073709551615, 0, 5", "40, 1, 4"})
    void busyMetricSubtractsRowLockWaitsWithoutPollingInnodbTrx(String statusVariable, String trueWaits, double busy)
            throws ServerException {
        addSessions(5, "shop", "Query", 0, "updating", "update stock set n = 1");
        answers.put("row_lock", number(statusVariable));
        answers.put("innodb_trx", number(trueWaits));

        for (int probe = 0; probe < 3; probe++) {
            assertBusy(busy);
        }
        assertThat(server.queries())
                .filteredOn(sql -> sql.contains("innodb_trx"))
                .hasSize(1);
    }

    @ParameterizedTest
    @CsvSource({"User lock, 4, 1", "User lock, 5, 0", "Waiting for table metadata lock, 60, 1"})
    void lockWaitsAreNeverBusy(String state, int seconds, int active) throws ServerException {
        addSessions(1, "shop", "Query", seconds, state, "select 1");

        assertThat(session.countActiveSessions()).isEqualTo(new ActiveSessions(active, false, 2));
        assertBusy(0);
    }

    @ParameterizedTest
    @CsvSource({"Writing to net", "Reading from net", "Sending to client", "Receiving from client"})
    void onlyAYoungStatementCountsWhileItUsesItsSocket(String state) throws ServerException {
        addSessions(1, "shop", "Query", 0, state, "select * from orders");
        addSessions(2, "shop", "Query", 1, state, "select * from orders");

        assertThat(session.countActiveSessions()).isEqualTo(new ActiveSessions(1, false, 4));
    }

    /** Regression: eight idle parallel appliers filled a capacity of 8. */
    @ParameterizedTest
    @CsvSource({"0, 4", "1, 14", "2, 16"})
    void coarseCountLeavesOutTheReplicationThreadsOfMariaDb(String channels, String threads) throws ServerException {
        answers.put("innodb_cmp", DENIED);
        answers.put("slave_parallel_threads", number("8"));
        setThreadStatus(threads, channels);

        assertThat(session.countActiveSessions()).isEqualTo(new ActiveSessions(3, true));
    }
}
