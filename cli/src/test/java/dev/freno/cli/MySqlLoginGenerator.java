package dev.freno.cli;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Generates logins to MySQL and MariaDB. Each option goes into one of the clients' groups, an included file or the
 * address, which the clients get as their command line. The names are those of {@code --help}.
 *
 * @param loginPathFiles files of {@code mysql_config_editor}, each of which names one of the ports
 * @param publicKey the RSA key of the MySQL servers
 */
record MySqlLoginGenerator(
        LoginTestCertificates certificates,
        List<Integer> ports,
        List<Path> clients,
        List<Path> loginPathFiles,
        Path publicKey) {
    static final String OPTION_FILE = "job.cnf";

    /** The second statement reports the TLS version, which is empty without TLS. */
    static final List<String> SESSION_QUERIES = List.of(
            "SELECT CONCAT(@@port, ' ', SUBSTRING_INDEX(CURRENT_USER(), '@', 1))", "SHOW STATUS LIKE 'Ssl_version'");

    void generate(GeneratedLogin login) throws IOException {
        // These defaults keep every login on the test's own servers.
        login.environment.put("MYSQL_HOST", "127.0.0.1");
        login.environment.put("MYSQL_TCP_PORT", "" + login.anyIn(ports));
        login.environment.put("MYSQL_UNIX_PORT", "" + login.home.resolve("no.sock"));
        login.environment.put("MYSQL_PWD", login.chance(80) ? "secret" : "wrong");
        if (login.chance(30)) {
            login.environment.put("MYSQL_GROUP_SUFFIX", "_job");
        }
        if (login.chance(6)) {
            login.copy(".mylogin.cnf", "rw-------", login.anyIn(loginPathFiles));
        }
        StringBuilder file = new StringBuilder("[client]\nuser=" + login.anyOf("job", "job", "job", "tlsonly") + "\n");
        file.append(login.chance(70) ? "password=secret\n" : "");
        // Most files are written for one of the two clients.
        boolean isForMariaDb = login.chance(50);
        List<String> inAddress = new ArrayList<>();
        for (int i = login.upTo(4); i > 0; i--) {
            String option = anyOption(login, login.chance(90) == isForMariaDb);
            if (login.chance(15) && option.matches("(ssl-(ca|mode|crl)|tls-version|port)=\\S+")) {
                inAddress.add(option);
                continue;
            }
            String group = login.anyOf(
                    "client", "client", "client", "mysql", "mysql", "client-mariadb", "client_job", "mysqld");
            String lines = "[" + group + "]\n" + anySpelling(login, option) + "\n";
            file.append(login.chance(15) ? "!include " + login.write(i + ".cnf", "rw-------", lines) + "\n" : lines);
        }
        Path optionFile = login.write(OPTION_FILE, "rw-------", file.toString());
        login.address = "mysql:///shop?" + String.join("&", inAddress) + "&protocol=tcp&connect_timeout=60";
        for (Path client : clients) {
            List<String> command = new ArrayList<>(List.of(client.toString(), "--defaults-file=" + optionFile));
            inAddress.forEach(option -> command.add("--" + option));
            command.addAll(List.of("--protocol=tcp", "-NB", "-e", String.join(";", SESSION_QUERIES), "shop"));
            login.clientCommands.add(command);
        }
    }

    private static String anySpelling(GeneratedLogin login, String option) {
        String[] parts = option.split("=", 2);
        String name = login.chance(15) ? parts[0].replace('-', '_') : parts[0];
        return (login.chance(15) ? "loose-" : "")
                + name
                + (parts.length == 1 ? "" : login.anyOf("=", " = ") + parts[1]);
    }

    private String anyOption(GeneratedLogin login, boolean isOfMariaDb) {
        if (login.chance(4)) {
            login.hasMisspeltOption = true;
            return login.anyOf(
                    "ssl-cafile=" + certificates.file("other.pem"), "sslmode=VERIFY_IDENTITY", "require-tls");
        }
        if (login.chance(40)) {
            return isOfMariaDb
                    ? login.anyOf(
                            "ssl",
                            "skip-ssl",
                            "skip-ssl",
                            "ssl=0",
                            "ssl-verify-server-cert",
                            "ssl-verify-server-cert=off",
                            "disable-ssl-verify-server-cert",
                            "ssl-verify")
                    : login.anyOf(
                            "ssl-mode=" + login.anyOf("DISABLED", "PREFERRED", "REQUIRED"),
                            "ssl-mode=" + login.anyOf("DISABLED", "VERIFY_CA", "VERIFY_IDENTITY"),
                            login.anyOf(
                                    "get-server-public-key",
                                    "server-public-key-path=" + publicKey,
                                    "server-public-key-path=" + certificates.file("other-rsa.pem")));
        }
        return login.anyOf(
                "ssl-ca=" + certificates.file("ca.pem"),
                "ssl-ca=" + certificates.file("ca.pem"),
                "ssl-ca=" + certificates.file(login.anyOf("other.pem", "other.pem", "missing.pem")),
                "ssl-capath=" + certificates.file(login.anyOf("ca.pem.d", "other.pem.d")),
                "ssl-crl=" + certificates.file(login.anyOf("revoked.crl", "empty.crl")),
                "ssl-cert=" + certificates.file("certified.pem") + "\nssl-key=" + certificates.file("certified.key"),
                "tls-version=" + login.anyOf("TLSv1.2", "TLSv1.3", "TLSv1.2,TLSv1.3"),
                "port=" + login.anyIn(ports),
                "host=localhost",
                login.anyOf(
                        "ssl-cipher=AES128-SHA",
                        "default-character-set=utf8mb4",
                        "no-auto-rehash",
                        "enable-cleartext-plugin"));
    }
}
