package dev.freno.cli;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Generates logins to PostgreSQL. Each option goes into the address, a variable or a service file, and may occur twice.
 * The names are those of libpq's {@code PQconndefaults}.
 */
record PostgresLoginGenerator(LoginTestCertificates certificates, List<Integer> ports, List<Path> clients) {
    /** Reports the server's port, the account, and the TLS version or "none". */
    static final String SESSION_QUERY = "SELECT inet_server_port() || ' ' || current_user || ' ' ||"
            + " coalesce(version, 'none') FROM pg_stat_ssl WHERE pid = pg_backend_pid()";

    private static final String PRIVATE = "rw-------";
    private static final String READABLE = "rw-r--r--";

    void generate(GeneratedLogin login) throws IOException {
        // These defaults keep every login on the test's own servers.
        login.environment.put("PGHOST", "127.0.0.1");
        login.environment.put("PGPORT", "" + login.anyIn(ports));
        login.environment.put("PGSYSCONFDIR", login.home.toString());
        login.environment.put("PGDATABASE", "postgres");
        String user = login.anyOf("scram", "scram", "md5", "clear", "trusted", "tlsonly", "plainonly", "certified");
        List<String> options = new ArrayList<>(List.of("user=" + user));
        addPassword(login, options);
        for (int i = login.upTo(4); i > 0; i--) {
            options.addAll(List.of(anyOption(login).split(" ")));
        }
        writeDefaultFiles(login, user);
        List<String> inAddress = new ArrayList<>(List.of("connect_timeout=60"));
        StringBuilder service = new StringBuilder();
        for (String option : options) {
            String[] parts = option.split("=", 2);
            switch (login.upTo(2)) {
                case 0 -> inAddress.add(option);
                case 1 -> login.environment.put("PG" + parts[0].replace("_", "").toUpperCase(Locale.ROOT), parts[1]);
                default ->
                    service.append(login.chance(3) ? option.replaceFirst("=", " ") : option)
                            .append('\n');
            }
        }
        if (!service.isEmpty()) {
            String name = login.anyOf(".pg_service.conf", "pg_service.conf");
            login.write(name, PRIVATE, "[other]\nsslmode=disable\n[s]\n" + service + "[s]\nsslmode=disable\n");
            login.environment.put("PGSERVICE", "s");
        }
        login.address = login.chance(50) ? String.join(" ", inAddress) : "postgresql://?" + String.join("&", inAddress);
        for (Path psql : clients) {
            login.clientCommands.add(List.of(psql.toString(), "-XwAt", "-c", SESSION_QUERY, "-d", login.address));
        }
    }

    private void addPassword(GeneratedLogin login, List<String> options) throws IOException {
        if (login.chance(60)) {
            options.add("password=secret");
        } else {
            String port = login.chance(75) ? "*" : "" + login.anyIn(ports);
            login.write(".pgpass", login.chance(90) ? PRIVATE : READABLE, "*:" + port + ":*:*:secret\n");
        }
    }

    private void writeDefaultFiles(GeneratedLogin login, String user) throws IOException {
        if (login.chance(45)) {
            login.copy(
                    ".postgresql/root.crt", READABLE, certificates.file(login.anyOf("ca.pem", "ca.pem", "other.pem")));
        }
        if (login.chance(15)) {
            login.copy(".postgresql/root.crl", READABLE, certificates.file(login.anyOf("revoked.crl", "empty.crl")));
        }
        if (user.equals("certified") || login.chance(10)) {
            login.copy(".postgresql/postgresql.crt", READABLE, certificates.file("certified.pem"));
            login.copy(
                    ".postgresql/postgresql.key",
                    login.chance(85) ? PRIVATE : READABLE,
                    certificates.file("certified.key"));
        }
    }

    private String anyOption(GeneratedLogin login) {
        if (login.chance(30)) {
            return "sslmode=" + login.anyOf("disable", "allow", "prefer", "require", "verify-ca", "verify-full");
        }
        return login.anyOf(
                "sslmode=verify-full sslrootcert=" + certificates.file("ca.pem"),
                "sslrootcert=" + certificates.file(login.anyOf("ca.pem", "other.pem", "missing.pem")),
                "sslrootcert=" + login.anyOf("system", "" + certificates.file("ca.pem")),
                "sslcrl=" + certificates.file(login.anyOf("revoked.crl", "empty.crl", "other.crl")),
                "sslcrldir=" + certificates.file(login.anyOf("revoked.crl.d", "empty.crl.d")),
                "sslcertmode=" + login.anyOf("disable", "allow", "require"),
                "ssl_min_protocol_version=" + login.anyOf("TLSv1.2", "TLSv1.3"),
                "ssl_max_protocol_version=" + login.anyOf("TLSv1.2", "TLSv1.3"),
                "require_auth=" + login.anyOf("scram-sha-256", "md5,scram-sha-256", "none", "password"),
                "require_auth=" + login.anyOf("!password", "!none", "!md5,!password", "!oauth", "md5,!none"),
                "channel_binding=" + login.anyOf("require", "prefer", "disable"),
                "sslnegotiation=" + login.anyOf("postgres", "direct"),
                "requiressl=" + login.anyOf("0", "1"),
                "host=localhost hostaddr=127.0.0.1",
                "port=" + login.anyIn(ports),
                "host=127.0.0.1,127.0.0.1 port=" + login.anyIn(ports) + "," + login.anyIn(ports),
                login.anyOf("sslsni=0", "sslcompression=1", "gssencmode=disable", "gssencmode=require"),
                login.anyOf(
                        "min_protocol_version=3.2", "max_protocol_version=3.0", "gssdelegation=0", "requirepeer=me"),
                login.anyOf("sslmode=verify", "sslrootca=/ca.pem", "channel_binding=on"));
    }
}
