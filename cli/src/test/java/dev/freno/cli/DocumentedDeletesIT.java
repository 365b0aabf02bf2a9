package dev.freno.cli;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.freno.lab.ChildProcess;
import dev.freno.lab.DatabaseAccount;
import dev.freno.lab.MariaDbTestServer;
import dev.freno.lab.SharedTestCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the jobs of {@code docs/clients.md}, with the drivers that Debian has. */
@Execution(ExecutionMode.CONCURRENT)
class DocumentedDeletesIT {
    private static final String DEBIAN_PYTHON = "PYTHONPATH=/usr/lib/python3/dist-packages";
    private static final int ROWS = 1500;

    /** For each language, a command that tests whether the database driver is installed. */
    private static final Map<String, List<String>> DRIVERS = Map.of(
            "python", List.of("/usr/bin/env", DEBIAN_PYTHON, "python3", "-c", "import pymysql; print('here')"),
            "ruby", List.of("ruby", "-e", "require 'mysql2'; puts 'here'"),
            "sh", List.of("sh", "-c", "command -v mariadb && echo here"));

    private final CommandNode node = CommandNode.shared();
    private final MariaDbTestServer server = SharedTestCluster.cluster().primary();

    /**
     * Regression: the documented jobs kept a transaction open while they waited, which blocked an ALTER TABLE. They
     * also failed if the server had closed their connection during the wait.
     */
    @ParameterizedTest
    @ValueSource(strings = {"python", "ruby", "sh"})
    void documentedDeleteJobWaitsOutsideATransactionAndSurvivesALostConnection(String language, @TempDir Path directory)
            throws IOException {
        try (ChildProcess driver = ChildProcess.start(DRIVERS.get(language), directory.resolve("driver"))) {
            assumeTrue(
                    driver.awaitSuccessfulExit(NodeUnderTest.SOON)
                            && driver.logTail().contains("here"),
                    "the database driver for " + language
                            + " is not installed; on Debian: apt-get install python3-pymysql ruby-mysql2 mariadb-client");
        }
        String name = "deletes_" + language;
        server.execute("create database " + name);
        server.execute("create table " + name + ".orders (id int primary key, created date not null, key (created))");
        server.execute(
                "insert into %1$s.orders select seq, '2020-01-01' from %1$s.seq_1_to_%2$d".formatted(name, ROWS));
        node.runAsOperator("throttle", name);
        try (ChildProcess job = new ClientScriptRunner(directory)
                .start("job", language, job(language, name), List.of("FRENO_URL=" + node.url(), DEBIAN_PYTHON))) {
            eventually("it waits", NodeUnderTest.SOON, job::logTail, log -> log.contains("must wait on main1"));

            server.execute("update " + name + ".orders set created = '2030-01-01' where id <= 300");
            server.execute("alter table " + name + ".orders wait 10 comment 'changed during the wait'");
            long connection = server.queryLong(
                    "select coalesce(max(id), 0) from information_schema.processlist where db = '" + name + "'");
            if (connection > 0) {
                server.execute("kill " + connection);
            }
            node.runAsOperator("unthrottle", name);

            assertThat(job.awaitSuccessfulExit(NodeUnderTest.SOON))
                    .as(job::logTail)
                    .isTrue();
            assertThat(server.queryLong("select count(*) from " + name + ".orders"))
                    .as(job::logTail)
                    .isEqualTo(300);
        } finally {
            server.execute("drop database " + name);
        }
    }

    /** Returns the documented job, adapted to the test database. */
    private String job(String language, String name) throws IOException {
        DatabaseAccount user = SharedTestCluster.cluster().rootUser();
        String text = DocumentedCommandsIT.blocks().stream()
                .filter(block ->
                        block.page().equals("clients.md") && block.language().equals(language))
                .map(DocumentedCommandsIT.Block::text)
                .filter(lines -> lines.contains("LIMIT 500"))
                .findFirst()
                .orElseThrow();
        String login = "mariadb -h%s -P%d -u%s -p%s -N %s"
                .formatted(server.host(), server.port(), user.name(), user.password(), name);
        return text.replaceAll("host(=|: )\"db1\"", "host$1\"" + server.host() + "\", port$1" + server.port())
                .replaceAll("(user\\w*(?:=|: ))\"archiver\"", "$1\"" + user.name() + "\"")
                .replaceAll("\"secret\"", Matcher.quoteReplacement("\"" + user.password() + "\""))
                .replace("\"shop\"", "\"" + name + "\"")
                .replace("mariadb -N shop", login)
                .replace("archiver", name);
    }
}
