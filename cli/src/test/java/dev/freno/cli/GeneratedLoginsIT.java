package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import dev.freno.change.sql.Sql;
import dev.freno.cli.login.Database;
import dev.freno.cli.login.DatabaseUrl;
import dev.freno.cli.login.LoginResolver;
import dev.freno.lab.DatabaseServer;
import dev.freno.lab.Eventually;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.MySqlServer;
import dev.freno.lab.NeedsProgram;
import dev.freno.lab.PostgresCluster;
import dev.freno.lab.Program;
import dev.freno.lab.TestClusterConfig;
import dev.freno.server.stores.probe.ServerException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Generates addresses, variables and files, and logs in with freno and with the real {@code psql}, {@code mysql} and
 * {@code mariadb}. Unless it prints a warning, freno must never log in where a client refuses, to another server, as
 * another account, or with an older TLS version or none. A probe must get in exactly where a job does.
 *
 * <p>{@code -Dlogins.seed=N} generates other logins, and {@code -Dlogins.count=N} sets the number for each test.
 */
@Tag("mysql")
@Tag("slow")
@NeedsProgram(Program.OPENSSL)
class GeneratedLoginsIT {
    private static final long SEED = Long.getLong("logins.seed", 1);
    private static final int COUNT = Integer.getInteger("logins.count", 100);
    private static final Path MYSQL_ROOT = Path.of(System.getProperty("mysql.root", "/"));
    private static final List<String> TLS_OLDEST_FIRST = List.of("none", "TLSv1.2", "TLSv1.3");

    private static LoginTestCertificates certificates;

    @TempDir
    private Path directory;

    private final Map<Verdict, List<String>> loginsByVerdict = new TreeMap<>();

    private enum Verdict {
        BOTH_LOG_IN,
        BOTH_REFUSE,
        /** freno logs in with a warning. */
        WARNED,
        /** freno names an option that it cannot honour, before it connects. */
        REFUSED_BY_NAME,
        /** Every client logs in, and freno's login fails. */
        STRICTER,
        /** The files mix the options of mysql and mariadb, so neither client reads them. */
        NO_CLIENT,
        LESS_PROTECTED
    }

    /** @param session the port, the account and the TLS version; empty if the login failed */
    private record Outcome(List<String> session, String output) {
        boolean isLoggedIn() {
            return !session.isEmpty();
        }

        boolean lacksAnOption() {
            return output.lines()
                    .filter(line -> !line.contains("loose"))
                    .anyMatch(line -> line.matches(".*unknown (option|variable).*"));
        }

        boolean failedForLackOfTls() {
            return output.contains("Access denied for user 'tlsonly'") || output.contains("requires secure connection");
        }

        boolean hasSameServerAndAccount(Outcome other) {
            return session.subList(0, 2).equals(other.session.subList(0, 2));
        }

        int tlsRank() {
            return TLS_OLDEST_FIRST.indexOf(session.get(2));
        }
    }

    @BeforeAll
    static void createCertificates(@TempDir Path certificateDirectory) {
        certificates = LoginTestCertificates.create(certificateDirectory);
    }

    @Test
    void noLoginToPostgresIsLessProtectedThanThatOfPsql() throws Exception {
        Path psql = Path.of(System.getProperty("postgresql.home", "/usr/lib/postgresql"), "18/bin/psql");
        assumeThat(psql).isExecutable();
        TestClusterConfig plain = TestClusterConfig.ofReplicas(0).withVersion(18);
        try (PostgresCluster withoutTls = PostgresCluster.start(plain);
                PostgresCluster withTls = PostgresCluster.start(plain.withTls());
                PostgresCluster withOldTls =
                        PostgresCluster.start(plain.withTls().withSetting("ssl_max_protocol_version", "TLSv1.2"))) {
            List<Integer> ports = new ArrayList<>();
            for (PostgresCluster cluster : List.of(withoutTls, withTls, withOldTls)) {
                createPostgresAccounts(cluster);
                ports.add(cluster.primary().port());
            }
            ports.add(withTls.primary().port());
            PostgresLoginGenerator generator = new PostgresLoginGenerator(certificates, ports, List.of(psql));
            for (int i = 0; i < COUNT; i++) {
                GeneratedLogin login = newLogin(i);
                generator.generate(login);
                compare(login, () -> {});
            }
        }
        assertNoneIsLessProtected();
    }

    private static void createPostgresAccounts(PostgresCluster cluster) throws IOException {
        DatabaseServer server = cluster.primary();
        for (String role : List.of("scram", "clear", "trusted", "tlsonly", "plainonly", "certified")) {
            server.execute("create role " + role + " login password 'secret'");
        }
        server.execute("set password_encryption = md5", "create role md5 login password 'secret'");
        Path data = Path.of(server.queryText("show data_directory"));
        Files.writeString(data.resolve("pg_hba.conf"), """
                host all md5 127.0.0.1/32 md5
                host all clear 127.0.0.1/32 password
                host all trusted 127.0.0.1/32 trust
                hostssl all certified 127.0.0.1/32 cert
                hostnossl all tlsonly,certified 127.0.0.1/32 reject
                hostssl all plainonly 127.0.0.1/32 reject
                host all all 127.0.0.1/32 scram-sha-256
                """);
        Files.write(data.resolve("server.crt"), Files.readAllBytes(certificates.file("server.pem")));
        Files.write(data.resolve("server.key"), Files.readAllBytes(certificates.file("server.key")));
        Files.copy(certificates.file("ca.pem"), data.resolve("ca.crt"));
        cluster.primary().alterSystemSetting("ssl_ca_file", "ca.crt");
        Eventually.eventually(
                "PostgreSQL has read its files again",
                () -> server.queryText("show ssl_ca_file").equals("ca.crt"));
    }

    @Test
    @NeedsProgram(Program.MARIADB_CLIENT)
    void noLoginToMySqlOrMariaDbIsLessProtectedThanThatOfEitherClient() throws Exception {
        Path mysql = MYSQL_ROOT.resolve("bin/mysql");
        assumeThat(mysql).isExecutable();
        String ca = "" + certificates.file("ca.pem");
        String certificate = "" + certificates.file("server.pem");
        String key = "" + certificates.file("server.key");
        TestClusterConfig oldTls = TestClusterConfig.ofReplicas(0)
                .withTls()
                .withSetting("ssl-ca", ca)
                .withSetting("ssl-cert", certificate)
                .withSetting("ssl-key", key)
                .withSetting("tls-version", "TLSv1.2");
        try (MariaDbCluster plainMariaDb = MariaDbCluster.start(TestClusterConfig.ofReplicas(0));
                MariaDbCluster mariaDb = MariaDbCluster.start(oldTls);
                MySqlServer mySql = MySqlServer.start(
                        MYSQL_ROOT, 1, "--ssl-ca=" + ca, "--ssl-cert=" + certificate, "--ssl-key=" + key)) {
            List<Integer> ports = new ArrayList<>();
            List<Path> loginPathFiles = new ArrayList<>();
            for (DatabaseServer server : List.of(plainMariaDb.primary(), mariaDb.primary(), mySql)) {
                server.execute(
                        "create database shop",
                        "create user job identified by 'secret'",
                        "create user tlsonly identified by 'secret' require ssl",
                        "grant all on shop.* to job, tlsonly");
                ports.add(server.port());
                loginPathFiles.add(writeLoginPathFile(server.port()));
            }
            ports.addAll(List.of(mariaDb.primary().port(), mySql.port()));
            MySqlLoginGenerator generator = new MySqlLoginGenerator(
                    certificates,
                    ports,
                    List.of(mysql, Path.of(Program.MARIADB_CLIENT.path())),
                    loginPathFiles,
                    Path.of(mySql.queryText("select @@datadir"), "public_key.pem"));
            for (int i = 0; i < COUNT; i++) {
                GeneratedLogin login = newLogin(i);
                generator.generate(login);
                // Make each login the first one of caching_sha2_password, for which the password itself is sent.
                compare(login, () -> mySql.execute("flush local privileges"));
            }
        }
        assertNoneIsLessProtected();
    }

    private Path writeLoginPathFile(int port) throws IOException, InterruptedException {
        Path file = directory.resolve("login-path-" + port);
        run(
                List.of(MYSQL_ROOT.resolve("bin/mysql_config_editor").toString(), "set", "--port=" + port),
                Map.of("MYSQL_TEST_LOGIN_FILE", file.toString()));
        assertThat(file).isNotEmptyFile();
        return file;
    }

    private GeneratedLogin newLogin(int number) throws IOException {
        return new GeneratedLogin(
                directory.resolve("home" + number),
                new Random(new SplittableRandom(SEED * 1_000_003 + number).nextLong()));
    }

    private void compare(GeneratedLogin login, Runnable beforeEachLogin) throws IOException, InterruptedException {
        List<Outcome> clients = new ArrayList<>();
        for (List<String> command : login.clientCommands) {
            beforeEachLogin.run();
            clients.add(run(command, login.environment));
        }
        DatabaseUrl url;
        try {
            url = resolveAddress(login);
        } catch (IllegalArgumentException refused) {
            record(Verdict.REFUSED_BY_NAME, login, new Outcome(List.of(), "" + refused.getMessage()), clients);
            return;
        }
        Outcome freno = logInAsJobAndProbe(url, login, beforeEachLogin);
        List<Outcome> references =
                clients.stream().filter(client -> !client.lacksAnOption()).toList();
        references = references.isEmpty() && login.hasMisspeltOption ? clients : references;
        record(judge(freno, !url.warnings().isEmpty(), references), login, freno, clients);
    }

    private static Verdict judge(Outcome freno, boolean hasWarning, List<Outcome> clients) {
        if (clients.isEmpty()) {
            return Verdict.NO_CLIENT;
        }
        if (!freno.isLoggedIn()) {
            return clients.stream().allMatch(Outcome::isLoggedIn) ? Verdict.STRICTER : Verdict.BOTH_REFUSE;
        }
        // A client that has TLS turned off fails where the login needs TLS. An encrypted session is not weaker than
        // that.
        boolean isAsProtected = clients.stream()
                .filter(client -> !(client.failedForLackOfTls() && freno.tlsRank() > 0))
                .allMatch(client -> client.isLoggedIn()
                        && freno.hasSameServerAndAccount(client)
                        && freno.tlsRank() >= client.tlsRank());
        return isAsProtected ? Verdict.BOTH_LOG_IN : hasWarning ? Verdict.WARNED : Verdict.LESS_PROTECTED;
    }

    /** Resolves the address from {@code DATABASE_URL}, which may contain a password. */
    private static DatabaseUrl resolveAddress(GeneratedLogin login) {
        Map<String, String> environment = new TreeMap<>(login.environment);
        environment.put("DATABASE_URL", login.address);
        Path optionFile = login.home.resolve(MySqlLoginGenerator.OPTION_FILE);
        LoginResolver.SystemPaths system = new LoginResolver.SystemPaths(
                List.of(), List.of(login.home.resolve("no.sock")), List.of(login.home), login.home);
        return new LoginResolver(
                        environment,
                        login.home,
                        LoginFixture.SYSTEM_USER,
                        system,
                        Files.exists(optionFile) ? optionFile : null)
                .resolveAddress("");
    }

    private static Outcome logInAsJobAndProbe(DatabaseUrl url, GeneratedLogin login, Runnable beforeEachLogin) {
        Database database;
        Outcome job;
        try {
            beforeEachLogin.run();
            database = new Database(url).verifyLogin();
            try (Connection session = database.connect()) {
                job = new Outcome(describeSession(session, url), String.join(" ", url.warnings()));
            }
        } catch (SQLException refused) {
            database = new Database(url);
            job = new Outcome(List.of(), "" + refused.getMessage());
        }
        beforeEachLogin.run();
        boolean isProbeLoggedIn = true;
        try {
            LoginFixture.openProbeSession(database).close();
        } catch (ServerException refused) {
            isProbeLoggedIn = false;
        }
        assertThat(isProbeLoggedIn)
                .as("the probe logs in as the job does: %s%n%s", job, login)
                .isEqualTo(job.isLoggedIn());
        return job;
    }

    private static List<String> describeSession(Connection session, DatabaseUrl url) throws SQLException {
        if (url.kind() == DatabaseUrl.DatabaseProduct.POSTGRESQL) {
            return parseSession(Sql.queryString(session, PostgresLoginGenerator.SESSION_QUERY));
        }
        return parseSession(Sql.queryString(session, MySqlLoginGenerator.SESSION_QUERIES.getFirst()) + " "
                + Sql.queryLastColumn(session, MySqlLoginGenerator.SESSION_QUERIES.getLast()));
    }

    private static List<String> parseSession(String output) {
        return Stream.concat(
                        Stream.of(output.replaceAll("Ssl_version|WARNING: .*", "")
                                .strip()
                                .split("\\s+")),
                        Stream.of("none"))
                .limit(3)
                .toList();
    }

    private Outcome run(List<String> command, Map<String, String> environment)
            throws IOException, InterruptedException {
        Path errors = directory.resolve("errors");
        ProcessBuilder builder = new ProcessBuilder(command).redirectError(errors.toFile());
        builder.environment().clear();
        builder.environment().putAll(environment);
        Process client = builder.start();
        client.getOutputStream().close();
        String output = new String(client.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new Outcome(
                client.waitFor() == 0 ? parseSession(output) : List.of(),
                Files.readString(errors).strip());
    }

    private void record(Verdict verdict, GeneratedLogin login, Outcome freno, List<Outcome> clients) {
        loginsByVerdict
                .computeIfAbsent(verdict, _ -> new ArrayList<>())
                .add("\n" + verdict + " " + login + "\n  freno: " + freno + "\n  clients: " + clients);
    }

    /** Also requires that a good part of the logins work, because a freno that refuses everything is never weaker. */
    private void assertNoneIsLessProtected() {
        loginsByVerdict.forEach((verdict, logins) -> System.out.println(logins.size() + " logins: " + verdict));
        loginsByVerdict.values().forEach(logins -> logins.forEach(System.out::println));
        assertThat(loginsByVerdict.getOrDefault(Verdict.LESS_PROTECTED, List.of()))
                .isEmpty();
        assertThat(loginsByVerdict.get(Verdict.BOTH_LOG_IN)).hasSizeGreaterThan(COUNT / 4);
        assertThat(loginsByVerdict.getOrDefault(Verdict.STRICTER, List.of())).hasSizeLessThan(COUNT / 10);
    }
}
