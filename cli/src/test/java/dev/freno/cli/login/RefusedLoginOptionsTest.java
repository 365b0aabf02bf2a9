package dev.freno.cli.login;

import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.freno.cli.login.DatabaseUrl.DatabaseProduct;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** An option of the clients or drivers that freno cannot honour is refused, and the message names it. */
class RefusedLoginOptionsTest {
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

    @ParameterizedTest
    @EnumSource
    void eachOptionThatFrenoCannotHonourIsRefusedByName(DatabaseProduct kind) throws SQLException {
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
