package dev.freno.cli.login;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.freno.cli.login.DatabaseUrl.DatabaseProduct;
import dev.freno.cli.login.LoginOptions.KnownOption;
import dev.freno.cli.login.LoginOptions.Use;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** {@code docs/logins.md} lists each login option as honoured, ignored or refused. */
class LoginsPageTest {
    private static final Path PAGE = Path.of("..", "docs", "logins.md");
    private static final String BEGIN = "<!-- begin: rendered by LoginsPageTest -->\n";
    private static final String END = "<!-- end -->";

    /** The options of libpq 18, mysql 8.4 and mariadb 11 that are missing from {@link LoginOptions} on purpose. */
    private static final Map<DatabaseProduct, String> REFUSED_OF_CLIENTS =
            Map.of(DatabaseProduct.POSTGRESQL, """
                    gssdelegation=1 gssencmode=require min_protocol_version=3.2 oauth_client_id oauth_client_secret
                    oauth_issuer oauth_scope replication requirepeer scram_client_key scram_server_key sslcertmode=require
                    sslkeylogfile target_session_attrs=prefer-standby target_session_attrs=read-only
                    target_session_attrs=standby""", DatabaseProduct.MYSQL, """
                    authentication-oci-client-config-profile dns-srv-name init-command-add network-namespace
                    oci-config-file password2 password3 plugin-authentication-webauthn-client-preserve-privacy
                    register-factor ssl-cipher ssl-fips-mode=on ssl-fp ssl-fplist tls-ciphersuites tls-sni-servername""");

    private static List<String> refusedOfClients(DatabaseProduct kind) {
        return List.of(REFUSED_OF_CLIENTS.getOrDefault(kind, "").split("\\s+"));
    }

    private static List<String> refusedOfDriver(DatabaseProduct kind) throws SQLException {
        String url = kind == DatabaseProduct.MYSQL ? "jdbc:mariadb://localhost/" : "jdbc:postgresql://localhost/";
        List<String> known = LoginOptions.of(kind).all().stream()
                .map(option -> LoginOptions.normalize(option.name().replaceFirst("=.*", "")))
                .toList();
        return Stream.of(DriverManager.getDriver(url).getPropertyInfo(url, new Properties()))
                .map(property -> property.name)
                .filter(name -> !known.contains(LoginOptions.normalize(name)) && !name.equals("replication"))
                .toList();
    }

    private static String names(DatabaseProduct kind, Predicate<KnownOption> filter) {
        return format(LoginOptions.of(kind).all().stream().filter(filter).map(KnownOption::name));
    }

    private static String format(Stream<String> names) {
        return names.sorted(String.CASE_INSENSITIVE_ORDER).collect(Collectors.joining("`, `", "`", "`"));
    }

    private static String renderTable(DatabaseProduct kind, Stream<String> variables) throws SQLException {
        return """

                ### %s

                | freno | options |
                |---|---|
                | honours for all connections | %s |
                | honours for the job's sessions | %s |
                | ignores as harmless | %s |
                | refuses | %s, and every unknown option |
                | reads these variables | %s |
                | honours for all connections, from the URLs of drivers | %s |
                | refuses in the URLs of drivers | %s |
                """.formatted(
                        kind == DatabaseProduct.MYSQL ? "Options of mysql and mariadb" : "Options of psql",
                        names(kind, option -> option.isOfClient() && protectsLogins(option)),
                        names(kind, option -> option.isOfClient() && option.use() == Use.JOB_SESSION),
                        names(kind, option -> option.isOfClient() && option.use() == Use.HARMLESS),
                        format(refusedOfClients(kind).stream()),
                        format(variables),
                        names(kind, option -> !option.isOfClient() && protectsLogins(option)),
                        format(refusedOfDriver(kind).stream()));
    }

    private static boolean protectsLogins(KnownOption option) {
        return option.use() == Use.OWN || option.use() == Use.EVERY_LOGIN;
    }

    @Test
    void thePageListsTheOptionsOfTheCode() throws IOException, SQLException {
        String tables = renderTable(DatabaseProduct.POSTGRESQL, PostgresDefaults.VARIABLES.stream())
                + renderTable(
                        DatabaseProduct.MYSQL,
                        Stream.concat(
                                MySqlDefaults.VARIABLES.stream().map(Map.Entry::getKey),
                                Stream.of(MySqlDefaults.CLEAR_TEXT_VARIABLE)));
        String page = Files.readString(PAGE);
        int from = page.indexOf(BEGIN) + BEGIN.length();
        String expected = page.substring(0, from) + tables + "\n" + page.substring(page.indexOf(END, from));
        Path written = Path.of("target", "golden", "logins.md");
        Files.createDirectories(written.getParent());
        Files.writeString(written, expected);

        assertThat(page).as("docs/logins.md, against cli/" + written).isEqualTo(expected);
    }

    @ParameterizedTest
    @EnumSource
    void eachOptionThatThePageCallsRefusedIsRefusedByName(DatabaseProduct kind) throws SQLException {
        for (String option : Stream.concat(refusedOfClients(kind).stream(), refusedOfDriver(kind).stream())
                .toList()) {
            String address = kind.storeType() + "://db1/shop?" + (option.contains("=") ? option : option + "=x");
            assertThatIllegalArgumentException()
                    .as(option)
                    .isThrownBy(() -> DatabaseUrl.parse(address))
                    .withMessageContaining(option.replaceFirst("=.*", "") + " in the address");
        }
    }
}
