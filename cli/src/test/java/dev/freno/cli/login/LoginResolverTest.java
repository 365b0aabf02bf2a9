package dev.freno.cli.login;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.freno.cli.login.DatabaseUrl.Transport;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.config.TlsSettings;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class LoginResolverTest {
    @TempDir
    private Path home;

    /** Has the system's files and default sockets in the home directory, so that no test depends on the machine. */
    static LoginResolver login(Path home, Map<String, String> environment) {
        LoginResolver.SystemPaths system = new LoginResolver.SystemPaths(
                List.of(home.resolve("system.cnf")),
                List.of(home.resolve("first.sock"), home.resolve("second.sock")),
                List.of(home),
                home);
        return new LoginResolver(environment, home, "me", system, null);
    }

    private DatabaseUrl complete(String url, Map<String, String> environment) {
        return login(home, environment).fillInDefaults(DatabaseUrl.parse(url));
    }

    private DatabaseUrl withOptions(String url, String options) throws IOException {
        Files.writeString(home.resolve(".my.cnf"), "[client]\n" + options.replace(" ", "\n"));
        return complete(url, Map.of());
    }

    private String account(String url, Map<String, String> environment) {
        DatabaseUrl complete = complete(url, environment);
        return complete.user() + "/" + complete.password();
    }

    @Test
    void postgres_isReadFromTheEnvironmentAndThePasswordFile() throws IOException {
        Files.writeString(home.resolve(".pgpass"), """
                # a comment
                db2:*:*:job:other
                db1:5432:shop:job:from\\:file
                *:*:*:*:any:what follows is ignored
                """);
        assertThat(account("postgresql://job@db1/shop", Map.of())).isEqualTo("job/from:file");
        assertThat(account("postgresql://db1/shop", Map.of())).isEqualTo("me/any");
        assertThat(account("postgresql://db1/shop", Map.of("PGUSER", "job", "PGPASSWORD", "given")))
                .isEqualTo("job/given");
        assertThat(account("postgresql://job:own@db1/shop", Map.of("PGPASSWORD", "given")))
                .isEqualTo("job/own");
        Path other = Files.writeString(home.resolve("other"), "db1:5432:shop:job:elsewhere");
        assertThat(account("postgresql://job@db1/shop", Map.of("PGPASSFILE", other.toString())))
                .isEqualTo("job/elsewhere");
    }

    @Test
    void mySql_isReadFromTheEnvironmentAndTheOptionFile() throws IOException {
        assertThat(account("mysql://db1/shop", Map.of())).isEqualTo("me/");
        assertThat(account("mysql://other@db1/shop", Map.of("MYSQL_PWD", "given")))
                .isEqualTo("other/given");
        Files.writeString(home.resolve(".my.cnf"), """
                [mysqld]
                user = mysql
                [client]
                user=job
                password = "with blank "
                """);
        assertThat(account("mysql://db1/shop", Map.of())).isEqualTo("job/with blank ");
    }

    /** Only variables for the account had an effect. With PGOPTIONS, another table was changed than psql shows. */
    @Test
    void postgres_obeysTheVariablesOfPsql() {
        Map<String, String> variables = Map.of(
                "PGHOST",
                "db1",
                "PGPORT",
                "5433",
                "PGDATABASE",
                "shop",
                "PGSSLMODE",
                "verify-full",
                "PGOPTIONS",
                "-c search_path=shop",
                "PGDATESTYLE",
                "ISO, DMY");
        DatabaseUrl url = complete("postgresql://", variables);
        assertThat(url).hasToString("postgresql://me@db1:5433/shop");
        assertThat(url.driverOptions())
                .isEqualTo(Map.of("sslmode", "verify-full", "options", "-c search_path=shop -c DateStyle=ISO,\\ DMY"));
        assertThat(complete("postgresql://db2:5432/other", variables)).hasToString("postgresql://me@db2:5432/other");
        assertThat(complete("postgresql://", Map.of())).hasToString("postgresql://me@localhost:5432/me");
    }

    @Test
    void postgres_whenAVariableCannotBeHonoured_namesIt() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> complete("postgresql://db1/shop", Map.of("PGREQUIREPEER", "postgres")))
                .withMessageContaining("PGREQUIREPEER");
    }

    @Test
    void postgres_findsAService() throws IOException {
        Files.writeString(home.resolve(".pg_service.conf"), """
                [test]
                host=db9
                [shop]
                # a comment
                host=db1
                dbname=shop
                """);
        assertThat(complete("postgresql://job@?service=shop", Map.of("PGHOST", "db2")))
                .hasToString("postgresql://job@db1:5432/shop");
        assertThat(complete("postgresql://job@", Map.of("PGSERVICE", "test", "PGDATABASE", "shop")))
                .hasToString("postgresql://job@db9:5432/shop");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> complete("postgresql://job@", Map.of("PGSERVICE", "other")))
                .withMessageContaining("no service 'other'");
    }

    /** libpq looks at the certificate if it finds an authority, and shows its own certificate if there is one. */
    @Test
    void postgres_usesTheFilesForTls() throws IOException {
        Path folder = Files.createDirectory(home.resolve(".postgresql"));
        Path authority = Files.createFile(folder.resolve("root.crt"));
        Path key = Files.createFile(folder.resolve("postgresql.key"));
        assertThat(complete("postgresql://db1/shop?sslmode=require", Map.of()).driverOptions())
                .isEqualTo(
                        Map.of("sslmode", "verify-ca", "sslrootcert", authority.toString(), "sslkey", key.toString()));
    }

    /** The job could not log in where mariadb can. */
    @Test
    void mySql_readsTheOptionFileAsMariaDbDoes() throws IOException {
        Files.writeString(home.resolve(".my.cnf"), """
                [mariadb]
                user = server
                [client-server]
                ; a comment
                user = job   # the account
                password = 'a#b\\\\c\\sd'
                host = db1
                init_command = SET sql_mode = ''
                [mariadb-client]
                port = 3307
                pager = less
                """);
        DatabaseUrl url = complete("mysql:///shop", Map.of("MYSQL_PWD", "other", "MYSQL_HOST", "db2"));
        assertThat(url).hasToString("mysql://job@db1:3307/shop");
        assertThat(url.password()).isEqualTo("a#b\\c d");
        assertThat(url.driverOptions()).isEqualTo(Map.of("initSql", "SET sql_mode = ''"));
    }

    @Test
    void mySql_withoutADatabase_asksForOne() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> complete("mysql://job@db1", Map.of()))
                .withMessageContaining("names no database");
    }

    @Test
    void find_withOnlyVariablesOfPsql_usesThem() {
        assertThat(login(home, Map.of("PGHOST", "db1", "PGDATABASE", "shop")).resolveAddress(""))
                .hasToString("postgresql://me@db1:5432/shop");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> login(home, Map.of()).resolveAddress(""))
                .withMessageContaining("--database is missing");
    }

    @Test
    void find_ofAServiceInTheSystemsFile_usesIt() throws IOException {
        Files.writeString(home.resolve("pg_service.conf"), "[shop]\nhost=db1\ndbname=shop");
        assertThat(login(home, Map.of()).resolveAddress("service=shop user=job"))
                .hasToString("postgresql://job@db1:5432/shop");
    }

    @ParameterizedTest
    @ValueSource(strings = {"host=db1 password=secret", "mysql://job:secret@db1/shop"})
    void find_withAPasswordInTheCommandLine_refuses(String argument) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> login(home, Map.of()).resolveAddress(argument))
                .withMessageContaining("can see a password in a command line")
                .withMessageNotContaining("secret");
    }

    @Test
    void find_ofANameWithoutAServer_namesBothSockets() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> login(home, Map.of()).resolveAddress("shop"))
                .withMessageContainingAll(
                        "no server answers", home + "/.s.PGSQL.5432", home + "/first.sock", "mysql://job@db1/shop");
    }

    @Test
    void postgres_takesEachServersPasswordFromTheFile() throws IOException {
        Files.writeString(
                home.resolve(".pgpass"), "localhost:*:*:job:first\ndb2:*:*:job:second\ndb3:*:*:watcher:third");
        DatabaseUrl url =
                ReplicaFlag.addReplicaLogins(complete("user=job dbname=shop", Map.of()), List.of("watcher@db3"));
        assertThat(url.password()).isEqualTo("first");
        assertThat(accountAt(url, "db2")).isEqualTo("job/second");
        assertThat(accountAt(url, "db3")).isEqualTo("watcher/third");
        assertThat(accountAt(url, "db4")).isEqualTo("job/first");
    }

    private static String accountAt(DatabaseUrl primary, String host) {
        DatabaseUrl replica =
                primary.forServer(new InstanceKey(host, primary.kind().defaultPort()));
        return replica.user() + "/" + replica.password();
    }

    @Test
    void mySql_takesTheAccountForReplicasFromTheirGroupAndTheFlag() throws IOException {
        DatabaseUrl url = ReplicaFlag.addReplicaLogins(
                withOptions("mysql://db1/shop", "user=job password=a [freno-replica] user=watcher password=b"),
                List.of("other:p%40ss@db3"));
        assertThat(accountAt(url, "db1")).isEqualTo("job/a");
        assertThat(accountAt(url, "db2")).isEqualTo("watcher/b");
        assertThat(accountAt(url, "db3")).isEqualTo("other/p@ss");
    }

    /** A Latin-1 letter in a comment ended in a stack trace, and [Client] was ignored: freno logged in as root. */
    @ParameterizedTest
    @CsvSource({"ISO-8859-1, false", "UTF-8, false", "UTF-8, true", "UTF-16LE, true", "UTF-16BE, true"})
    void mySql_readsAnyEncodingAndLetterCase(Charset encoding, boolean hasByteOrderMark) throws IOException {
        String text = (hasByteOrderMark ? "\ufeff" : "") + "[Client] # für den Shop\r\nUser=jürgen\r\npass=off\r\n";
        Files.writeString(home.resolve(".my.cnf"), text, encoding);
        assertThat(account("mysql://db1/shop", Map.of())).isEqualTo("jürgen/off");
    }

    @Test
    void mySql_followsIncludesInTheirOrder() throws IOException {
        Path directory = Files.createDirectory(home.resolve("conf.d"));
        Files.writeString(home.resolve("system.cnf"), "[client]\nhost=db1\nuser=system\n!includedir " + directory);
        Files.writeString(directory.resolve("1.cnf"), "[client]\nport=1\npassword=first");
        Files.writeString(directory.resolve("2.cnf"), "[client]\nport=2");
        Files.writeString(directory.resolve("3.cnf.old"), "[client]\nport=3");
        Path ownFile = home.resolve(".my.cnf");
        Path included =
                Files.writeString(home.resolve("more"), "[client]\npassword=last\n[mysqld]\n!include " + ownFile);
        Files.writeString(ownFile, "[client]\n!include " + included + "\n!include " + home + "/missing\nuser=job");
        DatabaseUrl url = complete("mysql:///shop", Map.of());
        assertThat(url).hasToString("mysql://job@db1:2/shop");
        assertThat(url.password()).isEqualTo("last");
    }

    @Test
    void mySql_withADefaultsFile_readsNoOtherFile() throws IOException {
        Files.writeString(home.resolve(".my.cnf"), "[client]\npassword=other");
        Files.writeString(home.resolve("job.cnf"), "[client]\nhost=db1\nuser=job\n[mysql]\ndatabase=shop");
        LoginResolver login = login(home, Map.of()).withDefaultsFile("~/job.cnf");
        assertThat(login.resolveAddress("")).hasToString("mysql://job@db1:3306/shop");
        assertThat(login.resolveAddress("blog")).hasToString("mysql://job@db1:3306/blog");
        assertThat(login.resolveAddress("blog").password()).isEmpty();
        assertThatIllegalArgumentException()
                .isThrownBy(() -> login.withDefaultsFile("~/missing").resolveAddress("shop"))
                .withMessageContaining("missing is not a readable file");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> login.resolveAddress("postgresql://db1/shop"))
                .withMessageContaining("--defaults-file is for MySQL");
    }

    @Test
    void mySql_ignoresAFileThatEverybodyCanWrite() throws IOException {
        Path file = Files.writeString(home.resolve(".my.cnf"), "[client]\nuser=job");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-rw-rw-"));
        assertThat(account("mysql://db1/shop", Map.of())).isEqualTo("me/");
    }

    /** Sessions were not encrypted without a mode, even with ssl-ca. */
    @ParameterizedTest
    @CsvSource({
        "user=job, REQUIRED, true",
        "ssl, REQUIRED, false",
        "ssl-ca=/ca.pem, VERIFY_CA, false",
        "ssl ssl-ca=/ca.pem, VERIFY_CA, false",
        "ssl-ca=/ca.pem ssl-verify-server-cert, VERIFY_FULL, false",
        "ssl-ca=/ca.pem disable-ssl-verify-server-cert, REQUIRED, false",
        "ssl-ca=/ca.pem loose-ssl-mode=verify_identity, VERIFY_FULL, false",
        "ssl-ca=/ca.pem ssl-mode=PREFERRED, REQUIRED, true",
        "ssl-ca=/ca.pem skip-ssl, DISABLED, false",
        "ssl=0, DISABLED, false"
    })
    void mySql_usesTlsAsMysqlDoes(String options, TlsSettings.Mode mode, boolean isOptional) throws IOException {
        DatabaseUrl url = withOptions("mysql://db1/shop", options);
        assertThat(url.tlsMode()).isEqualTo(mode);
        assertThat(url.isTlsOptional()).isEqualTo(isOptional);
    }

    @ParameterizedTest
    @ValueSource(strings = {"ssl-crl", "ssl-fp"})
    void mySql_withACheckThatFrenoLacks_refuses(String option) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> withOptions("mysql://db1/shop", option + "=x"))
                .withMessageContaining(option + " in " + home);
    }

    @ParameterizedTest
    @CsvSource({
        "mysql:///shop, user=job, SOCKET_THEN_TCP, second.sock",
        "mysql://localhost/shop, socket=/run/own.sock, SOCKET_THEN_TCP, own.sock",
        "mysql://localhost:3307/shop, user=job, TCP_THEN_SOCKET, second.sock",
        "mysql:///shop?socket=/run/own.sock, host=db1 protocol=tcp, SOCKET, own.sock",
        "mysql://localhost/shop, protocol=TCP, TCP, ''",
        "mysql://127.0.0.1/shop, socket=/run/own.sock, TCP, ''",
        "mysql:///shop, socket=/run/own.sock host=db1, TCP, ''"
    })
    void mySql_usesTheSocketOnlyForThisMachine(String address, String options, Transport route, String socket)
            throws IOException {
        Files.createFile(home.resolve("second.sock"));
        DatabaseUrl url = withOptions(address, options);
        assertThat(url.transport()).isEqualTo(route);
        assertThat(url.setting("socket").replaceFirst(".*/", "")).isEqualTo(socket);
    }
}
