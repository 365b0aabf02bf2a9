package dev.freno.cli.login;

import dev.freno.cli.login.DatabaseUrl.DatabaseProduct;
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
 * Loads the CA certificates and the client certificate that a database address names. The job and the node that watches
 * the replicas both use this class, so a certificate that works for one of them works for the other.
 */
final class TlsFiles {
    /** The value of libpq's {@code sslrootcert} that selects the operating system's trusted CA certificates. */
    static final String SYSTEM_AUTHORITIES = "system";

    /**
     * The TLS settings, with their names for PostgreSQL and MySQL. They are passed in the JDBC driver's options,
     * because the drivers instantiate their TLS plugins by name.
     */
    private enum TlsSetting {
        /**
         * How the server's certificate is verified: "none", "strict", or "mariadb", with which MariaDB may also
         * authenticate a self-signed certificate through the account's password.
         */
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

        TlsSetting(String inPostgres, String inMySql) {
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

    /** Reads the TLS settings back from the JDBC driver's options, into which {@link #addToDriverOptions} has copied them. */
    static TlsFiles of(Properties options) {
        return new TlsFiles(options);
    }

    /** Returns the TLS settings of an address, which must name a single server. */
    static TlsFiles of(DatabaseUrl url) {
        Properties options = new Properties();
        boolean isMySql = url.kind() == DatabaseProduct.MYSQL;
        for (TlsSetting setting : TlsSetting.values()) {
            options.setProperty(setting.driverOption(), url.setting(isMySql ? setting.inMySql : setting.inPostgres));
        }
        options.setProperty(
                TlsSetting.CHECK.driverOption(),
                !url.tlsMode().verifiesCertificates() ? "none" : isMySql ? "mariadb" : "strict");
        if (!isMySql && !Files.exists(Path.of(url.setting("sslcert")))) {
            // Like libpq, log in without a client certificate if its file is missing.
            options.remove(TlsSetting.CERTIFICATE.driverOption());
        }
        return new TlsFiles(options);
    }

    static boolean hasCaCertificate(Map<String, String> mySqlSettings) {
        return Stream.of(TlsSetting.AUTHORITIES, TlsSetting.AUTHORITY_DIRECTORY, TlsSetting.TRUST_STORE)
                .anyMatch(setting ->
                        !mySqlSettings.getOrDefault(setting.inMySql, "").isEmpty());
    }

    /** Returns the name of the connection setting that holds the passphrase of the client certificate's key. */
    static String passphraseSetting(DatabaseProduct kind) {
        return kind == DatabaseProduct.MYSQL ? TlsSetting.KEY_PASSWORD.inMySql : TlsSetting.KEY_PASSWORD.inPostgres;
    }

    void addToDriverOptions(Properties driverOptions) {
        driverOptions.putAll(options);
    }

    private String settingValue(TlsSetting setting) {
        return options.getProperty(setting.driverOption(), "");
    }

    /** Returns the PEM file with the trusted CA certificates; null if the database address names none. */
    @Nullable Path caFile() {
        String file = settingValue(TlsSetting.AUTHORITIES);
        return file.isEmpty() || file.equals(SYSTEM_AUTHORITIES) ? null : toPath(file);
    }

    /** Converts a file name to a path, without the prefix {@code file:} that JDBC URLs use. */
    private static Path toPath(String file) {
        return Path.of(file.replaceFirst("^file:", ""));
    }

    /** Returns a new trust manager, which verifies the server's certificate for a single connection. */
    TrustManager trustManager() throws IOException {
        if (settingValue(TlsSetting.CHECK).equals("none")) {
            return new MariaDbX509TrustingManager();
        }
        try {
            if (!settingValue(TlsSetting.TRUST_STORE).isEmpty()) {
                return trustManager(loadKeyStore(
                        settingValue(TlsSetting.TRUST_STORE), settingValue(TlsSetting.TRUST_STORE_PASSWORD)));
            }
            List<Path> files = caFiles();
            if (!files.isEmpty()) {
                KeyStore authorities = KeyStore.getInstance(KeyStore.getDefaultType());
                authorities.load(null, null);
                for (Path file : files) {
                    for (Certificate authority : PemFiles.readCertificates(file)) {
                        authorities.setCertificateEntry("authority" + authorities.size(), authority);
                    }
                }
                return trustManager(authorities);
            }
        } catch (GeneralSecurityException | PemException unusable) {
            throw new IOException(unusable.getMessage(), unusable);
        }
        if (settingValue(TlsSetting.CHECK).equals("mariadb")) {
            return new MariaDbX509EphemeralTrustingManager(PemFiles.defaultTrustManager());
        }
        if (!settingValue(TlsSetting.AUTHORITIES).equals(SYSTEM_AUTHORITIES)) {
            throw new IOException("the server's certificate cannot be checked without ~/.postgresql/root.crt."
                    + " Name the authority's file with sslrootcert=FILE, or use sslrootcert=system");
        }
        return PemFiles.defaultTrustManager();
    }

    private static X509TrustManager trustManager(KeyStore authorities) throws GeneralSecurityException {
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(authorities);
        return (X509TrustManager) factory.getTrustManagers()[0];
    }

    /**
     * Returns the files with CA certificates. As in OpenSSL, {@code ssl-capath} contributes only the files that {@code
     * openssl rehash} has named, such as 5ed36f99.0.
     */
    private List<Path> caFiles() throws IOException {
        List<Path> files = new ArrayList<>(Stream.ofNullable(caFile()).toList());
        String directory = settingValue(TlsSetting.AUTHORITY_DIRECTORY);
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
        return !settingValue(TlsSetting.CERTIFICATE).isEmpty()
                || !keyStoreFile().isEmpty();
    }

    /**
     * Returns the key store with the client certificate, or empty. As in PostgreSQL's driver, {@code sslkey} may name
     * one.
     */
    private String keyStoreFile() {
        return settingValue(TlsSetting.KEY).matches("(?i).*\\.(p12|pfx)")
                ? settingValue(TlsSetting.KEY)
                : settingValue(TlsSetting.KEY_STORE);
    }

    /**
     * Returns the key manager that presents the client certificate; null if the database address names no certificate.
     */
    @Nullable KeyManager clientKeyManager() throws IOException {
        if (!keyStoreFile().isEmpty()) {
            String password = settingValue(TlsSetting.KEY_STORE).isEmpty()
                    ? settingValue(TlsSetting.KEY_PASSWORD)
                    : settingValue(TlsSetting.KEY_STORE_PASSWORD);
            String entryPassword = settingValue(TlsSetting.KEY_STORE_ENTRY_PASSWORD);
            return ClientCertificate.fromKeyStore(
                    loadKeyStore(keyStoreFile(), password),
                    entryPassword.isEmpty() ? password : entryPassword,
                    keyStoreFile());
        }
        String certificate = settingValue(TlsSetting.CERTIFICATE);
        if (certificate.isEmpty()) {
            return null;
        }
        // One PEM file can hold both the certificate and its key.
        String key = settingValue(TlsSetting.KEY).isEmpty() ? certificate : settingValue(TlsSetting.KEY);
        return ClientCertificate.fromFiles(toPath(certificate), toPath(key), settingValue(TlsSetting.KEY_PASSWORD));
    }

    private static KeyStore loadKeyStore(String file, String password) throws IOException {
        try {
            return KeyStore.getInstance(toPath(file).toFile(), password.toCharArray());
        } catch (GeneralSecurityException | IOException | IllegalArgumentException unusable) {
            throw new IOException("cannot read the key store " + file + ": " + unusable.getMessage(), unusable);
        }
    }
}
