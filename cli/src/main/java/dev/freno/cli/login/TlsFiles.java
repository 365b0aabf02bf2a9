package dev.freno.cli.login;

import dev.freno.cli.login.DatabaseUrl.Kind;
import dev.freno.server.config.PemFiles;
import dev.freno.server.config.PemFiles.PemException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;
import org.mariadb.jdbc.client.tls.MariaDbX509EphemeralTrustingManager;
import org.mariadb.jdbc.client.tls.MariaDbX509TrustingManager;

/**
 * The files for TLS that an address names. The job and the node that watches the replicas both load them here, so a
 * certificate that works for one of them works for the other.
 */
final class TlsFiles {
    /** libpq's value of {@code sslrootcert} for the authorities that the machine trusts. */
    static final String SYSTEM_AUTHORITIES = "system";

    /** The drivers create their TLS plugins by name, so the files travel among the driver's options. */
    private enum Setting {
        /** "none", "strict", or "mariadb" if the server may prove a self-signed certificate with the password. */
        CHECK("", ""),
        AUTHORITIES("sslrootcert", "serverSslCert"),
        AUTHORITY_DIRECTORY("", "sslcapath"),
        TRUST_STORE("", "trustStore"),
        TRUST_STORE_PASSWORD("", "trustStorePassword"),
        CERTIFICATE("sslcert", "mysqlcert"),
        KEY("sslkey", "mysqlkey"),
        KEY_PASSWORD("sslpassword", "mysqlkeypassword"),
        KEY_STORE("", "keyStore"),
        KEY_STORE_PASSWORD("", "keyStorePassword"),
        KEY_STORE_ENTRY_PASSWORD("", "keyPassword");

        private final String inPostgres;
        private final String inMySql;

        Setting(String inPostgres, String inMySql) {
            this.inPostgres = inPostgres;
            this.inMySql = inMySql;
        }

        String driverOption() {
            return "freno.tls." + name();
        }
    }

    private final Properties options;

    private TlsFiles(Properties options) {
        this.options = options;
    }

    /** The files that {@link #addTo} has put among a driver's options. */
    static TlsFiles of(Properties options) {
        return new TlsFiles(options);
    }

    /** The files of an address with one server. */
    static TlsFiles of(DatabaseUrl url) {
        Properties options = new Properties();
        boolean isMySql = url.kind() == Kind.MYSQL;
        for (Setting setting : Setting.values()) {
            options.setProperty(setting.driverOption(), url.setting(isMySql ? setting.inMySql : setting.inPostgres));
        }
        options.setProperty(
                Setting.CHECK.driverOption(),
                !url.tlsMode().verifiesCertificates() ? "none" : isMySql ? "mariadb" : "strict");
        if (!isMySql && !Files.exists(Path.of(url.setting("sslcert")))) {
            options.remove(Setting.CERTIFICATE.driverOption()); // libpq logs in without a certificate then
        }
        return new TlsFiles(options);
    }

    static boolean hasAuthority(Map<String, String> mySqlSettings) {
        return Stream.of(Setting.AUTHORITIES, Setting.AUTHORITY_DIRECTORY, Setting.TRUST_STORE)
                .anyMatch(setting ->
                        !mySqlSettings.getOrDefault(setting.inMySql, "").isEmpty());
    }

    /** The setting of an address that holds the passphrase of the client's key. */
    static String passphraseSetting(Kind kind) {
        return kind == Kind.MYSQL ? Setting.KEY_PASSWORD.inMySql : Setting.KEY_PASSWORD.inPostgres;
    }

    void addTo(Properties driverOptions) {
        driverOptions.putAll(options);
    }

    private String get(Setting setting) {
        return options.getProperty(setting.driverOption(), "");
    }

    /** The PEM file of the trusted authorities; null if the address names none. */
    @Nullable Path authorities() {
        String file = get(Setting.AUTHORITIES);
        return file.isEmpty() || file.equals(SYSTEM_AUTHORITIES) ? null : path(file);
    }

    /** JDBC URLs name their files as {@code file:/…}. */
    private static Path path(String file) {
        return Path.of(file.replaceFirst("^file:", ""));
    }

    /** Checks the server's certificate, for one connection. */
    TrustManager trust() throws IOException {
        if (get(Setting.CHECK).equals("none")) {
            return new MariaDbX509TrustingManager();
        }
        try {
            if (!get(Setting.TRUST_STORE).isEmpty()) {
                return trust(keyStore(get(Setting.TRUST_STORE), get(Setting.TRUST_STORE_PASSWORD)));
            }
            List<Path> files = authorityFiles();
            if (!files.isEmpty()) {
                KeyStore authorities = KeyStore.getInstance(KeyStore.getDefaultType());
                authorities.load(null, null);
                for (Path file : files) {
                    for (Certificate authority : PemFiles.certificates(file)) {
                        authorities.setCertificateEntry("authority" + authorities.size(), authority);
                    }
                }
                return trust(authorities);
            }
        } catch (GeneralSecurityException | PemException unusable) {
            throw new IOException(unusable.getMessage(), unusable);
        }
        if (get(Setting.CHECK).equals("mariadb")) {
            return new MariaDbX509EphemeralTrustingManager(PemFiles.defaultTrustManager());
        }
        if (!get(Setting.AUTHORITIES).equals(SYSTEM_AUTHORITIES)) {
            throw new IOException("the server's certificate cannot be checked without ~/.postgresql/root.crt."
                    + " Name the authority's file with sslrootcert=FILE, or use sslrootcert=system");
        }
        return PemFiles.defaultTrustManager();
    }

    private static X509TrustManager trust(KeyStore authorities) throws GeneralSecurityException {
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(authorities);
        return (X509TrustManager) factory.getTrustManagers()[0];
    }

    /** OpenSSL reads only the files of {@code ssl-capath} that {@code openssl rehash} has named, such as 5ed36f99.0. */
    private List<Path> authorityFiles() throws IOException {
        List<Path> files = new ArrayList<>(Stream.ofNullable(authorities()).toList());
        String directory = get(Setting.AUTHORITY_DIRECTORY);
        if (!directory.isEmpty()) {
            if (Files.isDirectory(Path.of(directory))) {
                try (Stream<Path> listed = Files.list(Path.of(directory))) {
                    listed.filter(file -> file.toString().matches(".*/\\p{XDigit}{8}\\.\\d+"))
                            .forEach(files::add);
                }
            }
            if (files.isEmpty()) {
                throw new IOException(
                        "ssl-capath " + directory + " has no certificates that openssl rehash has linked");
            }
        }
        return files;
    }

    boolean hasClientCertificate() {
        return !get(Setting.CERTIFICATE).isEmpty() || !keyStoreFile().isEmpty();
    }

    /** PostgreSQL's driver takes a PKCS #12 file as {@code sslkey}. */
    private String keyStoreFile() {
        return get(Setting.KEY).matches("(?i).*\\.(p12|pfx)") ? get(Setting.KEY) : get(Setting.KEY_STORE);
    }

    /** Presents the client certificate; null if the address names none. */
    @Nullable KeyManager clientKey() throws IOException {
        if (!keyStoreFile().isEmpty()) {
            String password =
                    get(Setting.KEY_STORE).isEmpty() ? get(Setting.KEY_PASSWORD) : get(Setting.KEY_STORE_PASSWORD);
            String entryPassword = get(Setting.KEY_STORE_ENTRY_PASSWORD);
            return ClientCertificate.fromKeyStore(
                    keyStore(keyStoreFile(), password),
                    entryPassword.isEmpty() ? password : entryPassword,
                    keyStoreFile());
        }
        String certificate = get(Setting.CERTIFICATE);
        if (certificate.isEmpty()) {
            return null;
        }
        // One PEM file can hold both the certificate and its key.
        String key = get(Setting.KEY).isEmpty() ? certificate : get(Setting.KEY);
        return ClientCertificate.fromFiles(path(certificate), path(key), get(Setting.KEY_PASSWORD));
    }

    private static KeyStore keyStore(String file, String password) throws IOException {
        try {
            return KeyStore.getInstance(path(file).toFile(), password.toCharArray());
        } catch (GeneralSecurityException | IOException | IllegalArgumentException unusable) {
            throw new IOException("cannot read the key store " + file + ": " + unusable.getMessage(), unusable);
        }
    }
}
