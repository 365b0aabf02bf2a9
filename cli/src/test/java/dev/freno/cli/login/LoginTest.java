package dev.freno.cli.login;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LoginTest {
    @TempDir
    private Path home;

    private DatabaseUrl complete(String url, Map<String, String> environment) {
        return new Login(environment, home, "me").complete(DatabaseUrl.parse(url));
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
        assertThat(url.options())
                .isEqualTo(Map.of("sslmode", "verify-full", "options", "-c search_path=shop -c DateStyle=ISO,\\ DMY"));
        assertThat(complete("postgresql://db2:5432/other", variables)).hasToString("postgresql://me@db2:5432/other");
        assertThat(complete("postgresql://", Map.of())).hasToString("postgresql://me@localhost:5432/me");
    }

    @Test
    void postgres_whenAVariableCannotBeHonoured_namesIt() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> complete("postgresql://db1/shop", Map.of("PGREQUIREPEER", "postgres")))
                .withMessageContaining("PGREQUIREPEER");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> complete("postgresql:///shop", Map.of("PGHOST", "/run/postgresql")))
                .withMessageContaining("socket /run/postgresql");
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
        assertThat(complete("postgresql://db1/shop?sslmode=require", Map.of()).options())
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
        assertThat(url.options()).isEqualTo(Map.of("initSql", "SET sql_mode = ''"));
    }

    @Test
    void mySql_withoutADatabase_asksForOne() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> complete("mysql://job@db1", Map.of()))
                .withMessageContaining("names no database");
    }

    @Test
    void mySql_whenTheOptionFileNamesASocket_asksForTheHost() throws IOException {
        Files.writeString(home.resolve(".my.cnf"), "[client]\nsocket = /tmp/my.sock");
        assertThat(complete("mysql://localhost/shop", Map.of())).hasToString("mysql://me@localhost:3306/shop");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> complete("mysql:///shop", Map.of()))
                .withMessageContaining("write localhost into the address");
    }
}
