package dev.freno.cli.login;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.freno.core.store.InstanceKey;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DatabaseUrlTest {
    /** Returns the settings of an address without its server, database and account. */
    static Map<String, String> optionsOf(DatabaseUrl url) {
        Map<String, String> options = new HashMap<>(url.settings());
        options.keySet().removeAll(Set.of("host", "port", "socket", "dbname", "user", "password", "passfile"));
        return options;
    }

    @ParameterizedTest
    @CsvSource({
        "mysql://job@db1/shop, MYSQL, db1, 3306",
        "mariadb://db1:3307/shop, MYSQL, db1, 3307",
        "postgres://job:p%40ss@db_1/shop, POSTGRESQL, db_1, 5432",
        "postgresql:///shop, POSTGRESQL, localhost, 5432",
        "postgresql://[::1]:5433/shop, POSTGRESQL, ::1, 5433",
        "postgresql+psycopg2://db1/shop, POSTGRESQL, db1, 5432",
        "postgis://db1/shop, POSTGRESQL, db1, 5432",
        "jdbc:postgresql://db1/shop, POSTGRESQL, db1, 5432",
        "mysql2://db1/shop?reconnect=true&pool=5, MYSQL, db1, 3306"
    })
    void commonUrlFormsYieldProductHostPortAndDatabase(
            String text, DatabaseUrl.DatabaseProduct kind, String host, int port) {
        DatabaseUrl url = DatabaseUrl.parse(text);
        assertThat(url.kind()).isEqualTo(kind);
        assertThat(url.server()).isEqualTo(new InstanceKey(host, port));
        assertThat(url.database()).isEqualTo("shop");
    }

    @Test
    void userPasswordAndOptionsAreDecodedFromTheUrl() {
        DatabaseUrl url =
                DatabaseUrl.parse("postgresql://a%3Ab:p%40s+s@db1/shop?sslmode=verify-full&sslrootcert=/ca.pem");
        assertThat(url.user()).isEqualTo("a:b");
        assertThat(url.password()).isEqualTo("p@s+s");
        assertThat(optionsOf(url)).isEqualTo(Map.of("sslmode", "verify-full", "sslrootcert", "/ca.pem"));
        assertThat(url.toString()).doesNotContain("p@s");
    }

    /**
     * Regression: the host option was ignored, so the job deleted rows on localhost, or on the host before the question
     * mark.
     */
    @ParameterizedTest
    @CsvSource({
        "postgresql:///shop?host=db1, db1:5432",
        "postgresql://job@db0:5431/shop?host=db1&port=5433, db1:5433",
        "postgresql://db0/?host=::1&dbname=shop, [::1]:5432"
    })
    void hostAndPortOptionsOverrideTheServerOfTheUrl(String text, String server) {
        DatabaseUrl url = DatabaseUrl.parse(text);
        assertThat(url.server()).hasToString(server);
        assertThat(url.database()).isEqualTo("shop");
    }

    @Test
    void urlCanListSeveralServers() {
        assertThat(DatabaseUrl.parse("postgresql://db1:5433,db2/shop").servers())
                .containsExactly(new InstanceKey("db1", 5433), new InstanceKey("db2", 5432));
        assertThat(DatabaseUrl.parse("postgresql://db1,db2:5433/shop?target_session_attrs=read-write")
                        .servers())
                .containsExactly(new InstanceKey("db1", 5432), new InstanceKey("db2", 5433));
        assertThat(DatabaseUrl.parse("postgresql:///shop?host=db1,db2&port=5433")
                        .servers())
                .containsExactly(new InstanceKey("db1", 5433), new InstanceKey("db2", 5433));
    }

    /**
     * Regression: the schema option was ignored, so the job deleted from the table of the same name in another schema.
     */
    @ParameterizedTest
    @CsvSource({
        "?schema=My Shop, currentSchema, '\"My Shop\"'",
        "?search_path=shop, currentSchema, shop",
        "?options=-c%20search_path%3Dshop, options, -c search_path=shop",
        "?connect_timeout=3&connection_limit=1, connectTimeout, 3"
    })
    void urlOptionsOfOtherProgramsAreTranslated(String options, String name, String value) {
        assertThat(optionsOf(DatabaseUrl.parse("postgresql://db1/shop" + options)))
                .isEqualTo(Map.of(name, value));
    }

    /** Regression: options that the driver does not have were silently ignored. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "postgresql://db1/shop?serach_path=shop",
                "postgresql://db1/shop?requirepeer=postgres",
                "postgresql://db1/shop?target_session_attrs=standby",
                "postgresql://db1/shop?PGHOST=db2",
                "mysql://db1/shop?schema=other"
            })
    void unsupportedUrlOptionIsRejectedByName(String text) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> DatabaseUrl.parse(text))
                .withMessageContaining(
                        "cannot do what " + text.replaceAll(".*\\?|=.*", "") + " in the address asks for");
    }

    @ParameterizedTest
    @CsvSource({
        "postgresql:///shop?host=/run/pg, /run/pg/.s.PGSQL.5432",
        "postgresql://%2Frun%2Fpg:5433/shop, /run/pg/.s.PGSQL.5433",
        "host=/run/pg port=5433 dbname=shop, /run/pg/.s.PGSQL.5433",
        "mysql:///shop?socket=/run/my.sock, /run/my.sock",
        "mysql+pymysql://job@localhost/shop?unix_socket=/run/my.sock, /run/my.sock",
        "jdbc:mariadb://localhost/shop?localSocket=/run/my.sock, /run/my.sock",
        "mysql://job@%2Frun%2Fmy.sock/shop, /run/my.sock"
    })
    void socketIsUsedOnlyForThePrimary(String text, Path socket) {
        DatabaseUrl url = DatabaseUrl.parse(text);
        assertThat(url.forServer(url.server()).socket()).isEqualTo(socket);
        assertThat(url.forServer(new InstanceKey("localhost", 7)).socket()).isNull();
    }

    @Test
    void libpqKeywordValueStringIsParsed() {
        DatabaseUrl url = DatabaseUrl.parse(
                "host=db0 host = db1  port=5433 dbname='my shop' user=job password='it\\'s' options=-cgeqo=off");
        assertThat(url).hasToString("postgresql://job@db1:5433/my shop");
        assertThat(url.password()).isEqualTo("it's");
        assertThat(optionsOf(url)).isEqualTo(Map.of("options", "-cgeqo=off"));
    }

    /** The driver took the seconds for milliseconds. */
    @Test
    void mySqlConnectTimeoutIsInSeconds() {
        assertThat(optionsOf(DatabaseUrl.parse("mysql://db1/shop?connect_timeout=3")))
                .isEqualTo(Map.of("connectTimeout", "3000"));
    }

    /** Regression: the probes logged in to the replicas with another account, so the job waited forever. */
    @Test
    void userAndPasswordCanBeGivenAsUrlOptions() {
        DatabaseUrl url = DatabaseUrl.parse("postgresql://db1/shop?user=job&password=p%40s&sslmode=require");
        assertThat(url.user()).isEqualTo("job");
        assertThat(url.password()).isEqualTo("p@s");
        assertThat(optionsOf(url)).isEqualTo(Map.of("sslmode", "require"));
    }

    /** Regression: the driver ignored the mysql client's {@code ssl-mode}, so the session was not encrypted. */
    @Test
    void mySqlSslModesAreTranslatedForTheDriver() {
        assertThat(optionsOf(DatabaseUrl.parse("mysql://db1/shop?ssl-mode=REQUIRED")))
                .isEqualTo(Map.of("sslMode", "trust"));
        assertThat(optionsOf(DatabaseUrl.parse("mysql://db1/shop?ssl-mode=PREFERRED")))
                .isEqualTo(Map.of("sslMode", TlsModes.PREFER));
    }

    @ParameterizedTest
    @CsvSource({
        "postgresql://job:a#b?c@db1/shop, a#b?c",
        "postgresql://job:a%40b%2Fc@db1:5433/shop, a@b/c",
        "postgresql://job:a@db1:5433/shop@old, a",
        "postgresql://db1:5433/shop?user=job@example.com&password=a@b/c, a@b/c",
        "postgresql://job:a@db1/shop?application_name=me@host:1, a",
    })
    void reservedCharactersAreAcceptedWhereTheyAreUnambiguous(String text, String password) {
        assertThat(DatabaseUrl.parse(text).password()).isEqualTo(password);
    }

    /** Messages about wrong addresses had the password in them. */
    @ParameterizedTest
    @CsvSource({
        "db1, no address such as",
        "oracle://db1/shop, is no database that freno knows",
        "mysql://job:sec/secret@db1/shop, percent-encoding",
        "mysql://job:a#b/secret@db1, percent-encoding",
        "mysql://job:12/secret@db1/shop, percent-encoding",
        "postgresql://job:a#b@secret@db1/shop, percent-encoding",
        "postgresql://job:a@secret/b@db1:5433, percent-encoding",
        "postgresql://job@example.com:secret@db1/shop, percent-encoding",
        "mysql://job:secret, no address such as",
        "jdbc:mysql:shop?password=secret, no address such as",
        "mysql://job:%secret@db1/shop, write % as %25",
        "host=db1 password=my secret, no address such as",
        "host=db1 password='secret, no address such as",
        "host=db1 port=secret, is not a number",
        "host=@abstract, abstract socket",
        "mysql://db1/shop?socket=/run/my.sock, both a host and a socket",
        "mysql://db1/shop?ssl-mode=REQUIERD, is no TLS mode",
    })
    void invalidUrlIsExplainedWithoutPrintingItsPassword(String text, String problem) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> DatabaseUrl.parse(text))
                .withMessageContaining(problem)
                .satisfies(wrong -> assertThat(wrong.getMessage()).doesNotContain("secret"));
    }
}
