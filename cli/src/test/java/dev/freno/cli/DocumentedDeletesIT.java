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
import java.util.regex.Matcher;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs the delete loops in {@code examples/recipes}, with the drivers that Debian has. */
@Execution(ExecutionMode.CONCURRENT)
@Tag("slow")
class DocumentedDeletesIT {
    private static final String DEBIAN_PYTHON = "PYTHONPATH=/usr/lib/python3/dist-packages";
    private static final int ROWS = 1500;

    /**
     * A delete loop.
     *
     * @param recipe the name of the job's file
     * @param imports code that fails unless the job's libraries are installed
     * @param setup what an application of the job's framework would provide
     */
    private record Example(String name, String language, String recipe, String imports, String setup) {
        @Override
        public String toString() {
            return name;
        }
    }

    private static List<Example> examples() {
        return List.of(
                new Example("sh", "sh", "delete_loop.sh", "command -v mariadb", ""),
                new Example("rails", "ruby", "delete_loop_rails.rb", "require 'mysql2'; require 'active_record'", """
    ActiveRecord::Base.establish_connection(
      adapter: "mysql2", host: "db1", username: "archiver", password: "secret", database: "shop")
    class Order < ActiveRecord::Base; end
    """),
                new Example("django", "python", "delete_loop_django.py", "import pymysql, django.conf", """
    pymysql.install_as_MySQLdb()
    login = dict(host="db1", user="archiver", password="secret")
    django.conf.settings.configure(
        DATABASES={"default": {"ENGINE": "django.db.backends.mysql", "NAME": "shop", "OPTIONS": login}})
    django.setup()
    from django.db import models
    class Order(models.Model):
        created = models.DateField()
        class Meta:
            app_label = db_table = "orders"
    import sys, types
    sys.modules["store.models"] = types.SimpleNamespace(Order=Order)
    Order.objects.count()  # Opens the connection that the test ends.
    """));
    }

    private final CommandNode node = CommandNode.shared();
    private final MariaDbTestServer server = SharedTestCluster.cluster().primary();

    /**
     * Regression: the documented jobs kept a transaction open while they waited, which blocked an ALTER TABLE. They
     * also failed if the server had closed their connection during the wait.
     */
    @ParameterizedTest
    @MethodSource("examples")
    void documentedDeleteJobWaitsOutsideATransactionAndSurvivesALostConnection(Example example, @TempDir Path directory)
            throws IOException {
        String language = example.language();
        List<String> importLibraries = List.of(
                "/usr/bin/env",
                DEBIAN_PYTHON,
                language.equals("python") ? "python3" : language,
                language.equals("ruby") ? "-e" : "-c",
                example.imports());
        try (ChildProcess libraries = ChildProcess.start(importLibraries, directory.resolve("libraries"))) {
            assumeTrue(
                    libraries.awaitSuccessfulExit(NodeUnderTest.SOON),
                    "the libraries for " + example + " are not installed; on Debian: apt-get install"
                            + " python3-pymysql python3-django ruby-mysql2 ruby-activerecord mariadb-client");
        }
        String name = "deletes_" + example;
        server.execute("create database " + name);
        server.execute("create table " + name + ".orders (id int primary key, created date not null, key (created))");
        server.execute(
                "insert into %1$s.orders select seq, '2020-01-01' from %1$s.seq_1_to_%2$d".formatted(name, ROWS));
        node.runAsOperator("throttle", name);
        try (ChildProcess job = new ClientScriptRunner(directory)
                .start("job", language, job(example, name), List.of("FRENO_URL=" + node.url(), DEBIAN_PYTHON))) {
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
    private String job(Example example, String name) throws IOException {
        DatabaseAccount user = SharedTestCluster.cluster().rootUser();
        String recipe = Recipes.read(example.recipe());
        String text = example.setup().isEmpty() ? recipe : example.imports() + "\n" + example.setup() + recipe;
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
