package dev.freno.cli.login;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.freno.cli.login.DatabaseUrl.Transport;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.config.TlsSettings;
import dev.freno.server.net.ServerLogin;
import dev.freno.server.net.ServerLogin.ClearTextPassword;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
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
    void postgresLoginComesFromTheEnvironmentAndPgpass() throws IOException {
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
    void mySqlLoginComesFromTheEnvironmentAndMyCnf() throws IOException {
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

    /**
     * Regression: freno read only the variables for the account. It ignored PGOPTIONS, and so changed another table
     * than psql would.
     */
    @Test
    void postgresLoginHonoursTheEnvironmentVariablesOfPsql() {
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
        assertThat(DatabaseUrlTest.optionsOf(url))
                .isEqualTo(Map.of("sslmode", "verify-full", "options", "-c search_path=shop -c DateStyle=ISO,\\ DMY"));
        assertThat(complete("postgresql://db2:5432/other", variables)).hasToString("postgresql://me@db2:5432/other");
        assertThat(complete("postgresql://", Map.of())).hasToString("postgresql://me@localhost:5432/me");
    }

    @Test
    void pgRequirePeerIsRejectedByName() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> complete("postgresql://db1/shop", Map.of("PGREQUIREPEER", "postgres")))
                .withMessageContaining("PGREQUIREPEER");
    }

    @Test
    void serviceIsLookedUpInPgServiceConf() throws IOException {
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

    /** libpq verifies the server's certificate if root.crt exists, and sends a client certificate if one exists. */
    @Test
    void postgresLoginUsesTheDefaultTlsFilesOfLibpq() throws IOException {
        Path folder = Files.createDirectory(home.resolve(".postgresql"));
        Path authority = Files.createFile(folder.resolve("root.crt"));
        Path key = Files.createFile(folder.resolve("postgresql.key"));
        assertThat(DatabaseUrlTest.optionsOf(complete("postgresql://db1/shop?sslmode=require", Map.of())))
                .isEqualTo(
                        Map.of("sslmode", "verify-ca", "sslrootcert", authority.toString(), "sslkey", key.toString()));
    }

    /** Regression: the job could not log in with an option file that works for the mariadb client. */
    @Test
    void optionFileIsParsedAsTheMariaDbClientParsesIt() throws IOException {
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
        assertThat(DatabaseUrlTest.optionsOf(url)).isEqualTo(Map.of("initSql", "SET sql_mode = ''"));
    }

    @Test
    void mySqlUrlWithoutADatabaseIsRejected() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> complete("mysql://job@db1", Map.of()))
                .withMessageContaining("names no database");
    }

    @Test
    void pgVariablesSufficeWithoutTheDatabaseFlag() {
        assertThat(login(home, Map.of("PGHOST", "db1", "PGDATABASE", "shop")).resolveAddress(""))
                .hasToString("postgresql://me@db1:5432/shop");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> login(home, Map.of()).resolveAddress(""))
                .withMessageContaining("--database is missing");
    }

    @Test
    void serviceIsFoundInTheSystemWideServiceFile() throws IOException {
        Files.writeString(home.resolve("pg_service.conf"), "[shop]\nhost=db1\ndbname=shop");
        assertThat(login(home, Map.of()).resolveAddress("service=shop user=job"))
                .hasToString("postgresql://job@db1:5432/shop");
    }

    @ParameterizedTest
    @ValueSource(strings = {"host=db1 password=secret", "mysql://job:secret@db1/shop"})
    void passwordOnTheCommandLineIsRejected(String argument) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> login(home, Map.of()).resolveAddress(argument))
                .withMessageContaining("can see a password in a command line")
                .withMessageNotContaining("secret");
    }

    @Test
    void errorForABareDatabaseNameListsTheSocketsThatWereTried() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> login(home, Map.of()).resolveAddress("shop"))
                .withMessageContainingAll(
                        "no server answers", home + "/.s.PGSQL.5432", home + "/first.sock", "mysql://job@db1/shop");
    }

    @Test
    void eachPostgresServerGetsItsOwnPasswordFromPgpass() throws IOException {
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
    void replicaAccountComesFromItsOptionGroupOrTheReplicaFlag() throws IOException {
        DatabaseUrl url = ReplicaFlag.addReplicaLogins(
                withOptions("mysql://db1/shop", "user=job password=a [freno-replica] user=watcher password=b"),
                List.of("other:p%40ss@db3"));
        assertThat(accountAt(url, "db1")).isEqualTo("job/a");
        assertThat(accountAt(url, "db2")).isEqualTo("watcher/b");
        assertThat(accountAt(url, "db3")).isEqualTo("other/p@ss");
    }

    /** Regression: [Client] was ignored: freno logged in as root. */
    @ParameterizedTest
    @CsvSource({"UTF-8, false", "UTF-8, true", "UTF-16LE, true", "UTF-16BE, true"})
    void optionFileIsReadWithAnyByteOrderMarkAndLetterCase(Charset encoding, boolean hasByteOrderMark)
            throws IOException {
        String text = (hasByteOrderMark ? "\ufeff" : "") + "[Client] # für den Shop\r\nUser=jürgen\r\npass=off\r\n";
        Files.writeString(home.resolve(".my.cnf"), text, encoding);
        assertThat(account("mysql://db1/shop", Map.of())).isEqualTo("jürgen/off");
    }

    @Test
    void optionFileInAnotherEncodingIsRefusedWithItsLine() throws IOException {
        Files.writeString(home.resolve(".my.cnf"), "[client]\nuser=jürgen\n", StandardCharsets.ISO_8859_1);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> account("mysql://db1/shop", Map.of()))
                .withMessageContaining(".my.cnf is not in UTF-8, in line 2");
    }

    /** Regression: a comment in Latin-1, even in the server's own my.cnf, made freno refuse every login. */
    @Test
    void commentsInLoginFilesMayHaveAnyEncoding() throws IOException {
        Files.writeString(
                home.resolve(".my.cnf"),
                "# für den Shop\n[client]\n ; Größe\nuser=job\npassword='a#b' # geändert\n",
                StandardCharsets.ISO_8859_1);
        Files.writeString(
                home.resolve(".pg_service.conf"), "[shop]\n # für den Shop\nuser=job\n", StandardCharsets.ISO_8859_1);
        Path passwords =
                Files.writeString(home.resolve(".pgpass"), "# geändert\n*:*:*:job:c#d\n", StandardCharsets.ISO_8859_1);
        Files.setPosixFilePermissions(passwords, PosixFilePermissions.fromString("rw-------"));

        assertThat(account("mysql://db1/shop", Map.of())).isEqualTo("job/a#b");
        assertThat(account("postgresql://db1/shop", Map.of("PGSERVICE", "shop")))
                .isEqualTo("job/c#d");
    }

    @Test
    void optionFileIncludesAreAppliedInOrder() throws IOException {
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
    void defaultsFileReplacesAllOtherOptionFiles() throws IOException {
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
    void worldWritableOptionFileIsIgnored() throws IOException {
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
        "ssl-ca=/ca.pem disable-ssl-verify-server-cert, VERIFY_CA, false",
        "ssl-ca=/ca.pem loose-ssl-mode=verify_identity, VERIFY_FULL, false",
        "ssl-ca=/ca.pem ssl-mode=PREFERRED, REQUIRED, true",
        "ssl-ca=/ca.pem skip-ssl, VERIFY_CA, false",
        "ssl=0, REQUIRED, true",
        "ssl-mode=DISABLED, DISABLED, false"
    })
    void tlsModeFollowsTheOptionsAsInTheMySqlClient(String options, TlsSettings.Mode mode, boolean isOptional)
            throws IOException {
        DatabaseUrl url = withOptions("mysql://db1/shop", options);
        assertThat(url.tlsMode()).isEqualTo(mode);
        assertThat(url.isTlsOptional()).isEqualTo(isOptional);
    }

    @ParameterizedTest
    @ValueSource(strings = {"ssl-cipher", "ssl-fp", "ssl-cafile", "sslmode", "tls-sni-servername", "dns-srv-name"})
    void unsupportedTlsVerificationOptionIsRejected(String option) {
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
    void mySqlSocketIsUsedOnlyForTheLocalMachine(String address, String options, Transport route, String socket)
            throws IOException {
        Files.createFile(home.resolve("second.sock"));
        DatabaseUrl url = withOptions(address, options);
        assertThat(url.transport()).isEqualTo(route);
        assertThat(url.setting("socket").replaceFirst(".*/", "")).isEqualTo(socket);
    }

    @ParameterizedTest
    @CsvSource({
        "'', skip-ssl [mysql] ssl-ca=/ca.pem ssl-verify-server-cert, VERIFY_FULL",
        "'', skip-ssl ssl-capath=/ca, VERIFY_CA",
        "'', ssl-ca=/ca.pem [client-mariadb] skip-ssl, VERIFY_CA",
        "'', ssl-ca=/ca.pem [client-mariadb] ssl-ca=, VERIFY_CA",
        "'', ssl-ca=/ca.pem loose-skip-ssl, VERIFY_CA",
        "'', ssl-ca=/ca.pem loose-ssl-mode=DISABLED, VERIFY_CA",
        "'', ssl-mode=REQUIRED [client-mariadb] ssl-verify-server-cert, VERIFY_FULL",
        "'', [client-mariadb] ssl-mode=VERIFY_IDENTITY, VERIFY_FULL",
        "'', ssl-verify skip-ssl, VERIFY_FULL",
        "'', skip-ssl skip-ssl=0, REQUIRED",
        "?ssl-ca=/ca.pem, skip-ssl, VERIFY_CA",
        "?ssl=1, ssl-verify-server-cert, VERIFY_FULL",
        "?ssl=1&ssl-ca=/ca.pem, user=job, VERIFY_CA",
        "?sslMode=VERIFY_IDENTITY&useSSL=false, user=job, VERIFY_FULL",
        "?ssl-mode=DISABLED&ssl-mode=REQUIRED, user=job, REQUIRED",
        "?ssl-mode=DISABLED, ssl-ca=/ca.pem, DISABLED"
    })
    void theLastTlsOptionCountsAndTheStricterOfTheTwoClientsWins(String query, String options, TlsSettings.Mode mode)
            throws IOException {
        DatabaseUrl url = withOptions("mysql://db1/shop" + query, options);
        assertThat(url.tlsMode()).isEqualTo(mode);
        assertThat(url.isTlsOptional()).isFalse();
    }

    @Test
    void anAuthorityForReplicasIsCheckedEvenIfThePrimaryHasNoTls() throws IOException {
        InstanceKey replica = new InstanceKey("db2", 3306);
        assertThat(withOptions("mysql://db1/shop", "ssl-mode=DISABLED [freno-replica] ssl-ca=/ca.pem")
                        .forServer(replica)
                        .tlsMode())
                .isEqualTo(TlsSettings.Mode.VERIFY_CA);
        assertThat(withOptions("mysql://db1/shop", "ssl-verify-server-cert [freno-replica] ssl-ca=/ca.pem")
                        .forServer(replica)
                        .tlsMode())
                .isEqualTo(TlsSettings.Mode.VERIFY_FULL);
    }

    @ParameterizedTest
    @CsvSource({
        "ssl-ca=/a.pem [client-mariadb] ssl-ca=/b.pem, ssl-ca differs for mysql",
        "verify-server, or write loose-verify-server",
        "ssl-verify-server-cert=yes, must be ON or OFF",
        "loose-ssl-cafile=/ca.pem, ssl-cafile in",
        "ssl-fips-mode=STRICT, ssl-fips-mode in",
        "[client ssl-ca=/ca.pem, has no ]"
    })
    void anOptionFileThatFrenoCannotHonourIsRefusedByName(String options, String message) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> withOptions("mysql://db1/shop", options))
                .withMessageContaining(message);
    }

    @Test
    void aSocketTimeoutThatIsNotANumberIsRefusedByName() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> complete("jdbc:mariadb://db1/shop?socketTimeout=30s", Map.of()))
                .withMessageContainingAll("socketTimeout", "does not understand");
    }

    @Test
    void anOptionOutsideOfAGroupIsRefused() throws IOException {
        Files.writeString(home.resolve(".my.cnf"), "ssl-ca=/ca.pem\n[client]\nuser=job");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> complete("mysql://db1/shop", Map.of()))
                .withMessageContaining("line 1 of");
    }

    @Test
    void theOptionsOfTheInteractiveClientCauseNoWarning() throws IOException {
        assertThat(withOptions(
                                "mysql://db1/shop",
                                "default-character-set=utf8mb4 no-auto-rehash skip-column-names"
                                        + " max_allowed_packet=1G connect_timeout=2 safe-updates pager=less ssl-fips-mode=OFF")
                        .warnings())
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "?sslmode=disable&sslmode=verify-full, VERIFY_FULL",
        "?sslmode=verify-full&ssl=false, VERIFY_FULL",
        "?sslmode=disable&ssl=true, VERIFY_FULL",
        "?sslmode=REQUIRE&sslrootcert=/ca.pem, VERIFY_CA",
        "?sslmode=disable&requiressl=1, REQUIRED"
    })
    void theLastTlsModeOfAPostgresAddressCounts(String query, TlsSettings.Mode mode) {
        DatabaseUrl url = complete("postgresql://db1/shop" + query, Map.of());
        assertThat(url.tlsMode()).isEqualTo(mode);
        assertThat(url.isTlsOptional()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({
        "PGSSLCERTMODE, require",
        "PGPORT, '5432,5433'",
        "PGGSSENCMODE, require",
        "PGMINPROTOCOLVERSION, 3.2",
        "PGSSLMINPROTOCOLVERSION, 1.3",
        "PGCHANNELBINDING, required",
        "PGSSLNEGOTIATION, direct",
        "PGREQUIREAUTH, oauth",
        "PGREQUIREAUTH, '!none,!password,!md5,!gss,!sspi,!scram-sha-256'"
    })
    void aPostgresVariableThatFrenoCannotHonourIsRefusedByName(String variable, String value) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> complete("postgresql://db1/shop", Map.of(variable, value)))
                .withMessageContaining(variable);
    }

    @Test
    void aServiceEndsAtTheNextSectionAndHasOnlyAssignments() throws IOException {
        Path file = Files.writeString(home.resolve(".pg_service.conf"), "[s]\nhost=db1\n[s]\nsslmode=disable");
        assertThat(complete("service=s", Map.of("PGSSLMODE", "require")).tlsMode())
                .isEqualTo(TlsSettings.Mode.REQUIRED);
        Files.writeString(file, "[s]\nhost=db1\nsslmode verify-full");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> complete("service=s", Map.of()))
                .withMessageContaining("line 3 of " + file);
    }

    @Test
    void aPasswordFileThatOthersCanReadWorksWithAWarning() throws IOException {
        Path file = Files.writeString(home.resolve(".pgpass"), "*:*:*:*:secret");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
        DatabaseUrl url = complete("postgresql://db1/shop", Map.of());
        assertThat(url.password()).isEqualTo("secret");
        assertThat(url.warnings()).singleElement().asString().contains("chmod 600 " + file);
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
        assertThat(complete("postgresql://db1/shop", Map.of()).warnings()).isEmpty();
    }

    @Test
    void aSecondHostOfTheAddressDoesNotGetThePasswordOfTheFirst() throws IOException {
        Files.writeString(home.resolve(".pgpass"), "db1:*:*:job:first");
        DatabaseUrl url = complete("postgresql://job@db1,db2/shop", Map.of());
        assertThat(url.splitIntoSingleHostUrls()).map(DatabaseUrl::password).containsExactly("first", "");
        assertThat(accountAt(url, "db2")).isEqualTo("job/");
    }

    @Test
    void aRotatedMySqlPasswordIsUsedForTheNextLogin() throws IOException {
        DatabaseUrl url = withOptions("mysql:///shop", "host=db1 user=job password=a [freno-replica] password=b");
        withOptions("mysql:///shop", "host=db1 user=job2 password=c [freno-replica] password=d");
        assertThat(accountAt(url, "db1")).isEqualTo("job2/c");
        assertThat(accountAt(url, "db2")).isEqualTo("job2/d");
        assertThat(accountAt(url.withSetting("password", "typed"), "db1")).isEqualTo("job/typed");
        withOptions("mysql:///shop", "host=db9 user=job password=ofAnotherServer");
        assertThat(accountAt(url, "db1")).isEqualTo("job/a");
    }

    @Test
    void aRotatedPostgresPasswordIsUsedForTheNextLogin() throws IOException {
        Path passwords = Files.writeString(home.resolve(".pgpass"), "db1:*:*:job:old");
        Path services = Files.writeString(home.resolve(".pg_service.conf"), "[s]\nhost=db1\nuser=job\npassword=old");
        List<DatabaseUrl> urls =
                List.of(complete("postgresql://job@db1/shop", Map.of()), complete("service=s", Map.of()));
        for (Path file : List.of(passwords, services)) {
            Files.writeString(file, Files.readString(file).replace("old", "new"));
        }
        for (DatabaseUrl url : urls) {
            assertThat(accountAt(url, "db1")).isEqualTo("job/new");
            assertThat(accountAt(url, "standby")).isEqualTo("job/new");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "postgresql://db1/shop?require_auth=scram-sha-256, require_auth",
        "postgresql://db1/shop?channel_binding=require, channel_binding",
        "postgresql://db1/shop?sslmode=verify-ca&sslrootcert=/ca.pem&sslcrl=/ca.crl, sslcrl",
        "postgresql://db1/shop?ssl_min_protocol_version=TLSv1.3, TLS versions",
        "mysql://db1/shop?ssl-capath=/ca, ssl-capath",
        "mysql://db1/shop?server-public-key-path=/key.pem, server-public-key-path"
    })
    void aGeneratedConfigurationNeverLosesAProtection(String address, String protection) {
        assertThatIOException()
                .isThrownBy(new Database(complete(address, Map.of()))::detectTlsSettings)
                .withMessageContainingAll("Nothing was written", protection);
    }

    @Test
    void aClearTextPasswordAndTheServersRsaKeyNeedTheOptionsOfMySql() throws IOException {
        ServerLogin byDefault = CommandSessions.buildLogin(withOptions("mysql://db1/shop", "user=job"));
        assertThat(byDefault.clearText()).isEqualTo(ClearTextPassword.ONLY_TO_PROTECTED_MARIADB);
        assertThat(byDefault.driverOptions()).isEmpty();
        ServerLogin permissive = CommandSessions.buildLogin(
                withOptions("mysql://db1/shop", "enable-cleartext-plugin get-server-public-key"));
        assertThat(permissive.clearText()).isEqualTo(ClearTextPassword.ALLOWED);
        assertThat(permissive.driverOptions()).isEqualTo(Map.of("allowPublicKeyRetrieval", "true"));
    }

    @Test
    void aDefaultSocketThatAnotherUserCreatedInAPublicDirectoryIsRefused() throws IOException {
        Path socket = Files.createFile(home.resolve("first.sock"));
        if (Files.getOwner(socket).getName().equals("root")) {
            Files.setAttribute(socket, "unix:uid", 54321);
        }
        assertThat(complete("mysql:///shop", Map.of()).socket()).isEqualTo(socket);
        Files.setPosixFilePermissions(home, PosixFilePermissions.fromString("rwxrwxrwx"));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> complete("mysql:///shop", Map.of()))
                .withMessageContaining("any user can create a socket there");
        assertThat(complete("mysql:///shop?socket=" + socket, Map.of()).socket())
                .isEqualTo(socket);
    }
}
