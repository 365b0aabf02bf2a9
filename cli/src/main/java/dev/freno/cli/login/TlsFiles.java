package dev.freno.cli.login;

import dev.freno.cli.login.DatabaseUrl.DatabaseProduct;
import dev.freno.server.config.PemFiles;
import dev.freno.server.config.PemFiles.PemException;
import dev.freno.server.config.TlsSettings;
import dev.freno.server.net.LoginTls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.mariadb.jdbc.client.tls.MariaDbX509DeferredIdentityTrustManager;
import org.mariadb.jdbc.client.tls.MariaDbX509TrustingManager;

/**
 * Loads the CA certificates, revocation lists and client certificate that the address of a single server names. The
 * files are read for each login, so a renewed certificate needs no restart.
 */
record TlsFiles(DatabaseUrl url) {
    /** The value of libpq's {@code sslrootcert} that selects the operating system's trusted CA certificates. */
    static final String SYSTEM_AUTHORITIES = "system";

    /** The TLS versions that Java has turned on, oldest first. */
    private static final List<String> PROTOCOLS = List.of("TLSv1.2", "TLSv1.3");

    private static final List<String> MYSQL_AUTHORITIES = List.of("serverSslCert", "sslcapath", "trustStore");

    static boolean hasCaCertificate(DatabaseUrl mySql) {
        return MYSQL_AUTHORITIES.stream().anyMatch(name -> !mySql.setting(name).isEmpty());
    }

    /** Whether a MySQL address turns TLS on, or names a file or version that only matters with TLS. */
    static boolean hasMySqlTlsSetting(DatabaseUrl mySql) {
        return hasCaCertificate(mySql)
                || Stream.of("ssl", "mysqlcert", "keyStore", "sslcrl", "sslcrldir", "tls-version")
                        .anyMatch(name -> !mySql.setting(name).isEmpty());
    }

    /** Returns the name of the connection setting that holds the passphrase of the client certificate's key. */
    static String passphraseSetting(DatabaseProduct kind) {
        return kind == DatabaseProduct.MYSQL ? "mysqlkeypassword" : "sslpassword";
    }

    private boolean isMySql() {
        return url.kind() == DatabaseProduct.MYSQL;
    }

    /** @throws IOException naming the file or the option that cannot be used */
    LoginTls load() throws IOException {
        if (url.tlsMode() == TlsSettings.Mode.DISABLED) {
            return LoginTls.DISABLED;
        }
        return new LoginTls(
                url.tlsMode(),
                url.isTlsOptional(),
                checksCertificate() ? loadTrustManager() : new MariaDbX509TrustingManager(),
                loadClientCertificate(),
                restrictedProtocols(),
                !url.setting("sslsni").equals("0"));
    }

    /** Whether the server's certificate is checked. libpq checks it in any mode if the CA file exists. */
    boolean checksCertificate() {
        Path file = caFile();
        return url.tlsMode().verifiesCertificates() || (!isMySql() && file != null && Files.exists(file));
    }

    /** Returns the PEM file with the trusted CA certificates; null if the database address names none. */
    @Nullable Path caFile() {
        String file = url.setting(isMySql() ? "serverSslCert" : "sslrootcert");
        return file.isEmpty() || file.equals(SYSTEM_AUTHORITIES) ? null : toPath(file);
    }

    /** Converts a file name to a path, without the prefix {@code file:} that JDBC URLs use. */
    private static Path toPath(String file) {
        return Path.of(file.replaceFirst("^file:", ""));
    }

    /** Returns the TLS versions that the address permits; empty if it permits all that Java has. */
    List<String> restrictedProtocols() throws IOException {
        String listed = url.setting("tls-version");
        String oldest = url.setting("ssl_min_protocol_version");
        String newest = url.setting("ssl_max_protocol_version");
        List<String> permitted = PROTOCOLS.stream()
                .filter(version ->
                        listed.isEmpty() || Stream.of(listed.split("[,;\\s]+")).anyMatch(version::equalsIgnoreCase))
                .filter(version -> version.compareToIgnoreCase(oldest) >= 0)
                .filter(version -> newest.isEmpty() || version.compareToIgnoreCase(newest) <= 0)
                .toList();
        if (permitted.isEmpty()) {
            throw new IOException(
                    (isMySql() ? "tls-version permits" : "ssl_min_protocol_version and ssl_max_protocol_version permit")
                            + " neither TLSv1.2 nor TLSv1.3, which are the versions that freno has");
        }
        return permitted.equals(PROTOCOLS) ? List.of() : permitted;
    }

    private TrustManager loadTrustManager() throws IOException {
        try {
            List<Certificate> authorities = loadAuthorities();
            List<Path> revocationLists = listFiles(url.setting("sslcrl"), url.setting("sslcrldir"), "r");
            if (!authorities.isEmpty()) {
                return CertificateAuthorities.createTrustManager(authorities, revocationLists);
            }
            if (!isMySql() && !url.setting("sslrootcert").equals(SYSTEM_AUTHORITIES)) {
                throw new IOException("the server's certificate cannot be checked without ~/.postgresql/root.crt."
                        + " Name the authority's file with sslrootcert=FILE, or use sslrootcert=system");
            }
            if (url.setting("fallbackToSystemTrustStore").equals("false")) {
                throw new IOException("fallbackToSystemTrustStore=false needs an authority: name it with ssl-ca=FILE");
            }
            if (!revocationLists.isEmpty()) {
                return CertificateAuthorities.createTrustManager(
                        List.of(PemFiles.defaultTrustManager().getAcceptedIssuers()), revocationLists);
            }
            // MariaDB 11.4 can also authenticate its self-signed certificate through the account's password.
            return isMySql()
                    ? new MariaDbX509DeferredIdentityTrustManager(PemFiles.defaultTrustManager())
                    : PemFiles.defaultTrustManager();
        } catch (GeneralSecurityException | PemException unusable) {
            throw new IOException(unusable.getMessage(), unusable);
        }
    }

    private List<Certificate> loadAuthorities() throws IOException, GeneralSecurityException, PemException {
        List<Certificate> authorities = new ArrayList<>();
        if (!url.setting("trustStore").isEmpty()) {
            KeyStore store = loadKeyStore(url.setting("trustStore"), url.setting("trustStorePassword"));
            for (String alias : Collections.list(store.aliases())) {
                Stream.ofNullable(store.getCertificate(alias)).forEach(authorities::add);
            }
            if (authorities.isEmpty()) {
                throw new IOException(url.setting("trustStore") + " holds no certificate, or needs trustStorePassword");
            }
            return authorities;
        }
        Path caFile = caFile();
        for (Path file : listFiles(caFile == null ? "" : caFile.toString(), url.setting("sslcapath"), "")) {
            authorities.addAll(PemFiles.readCertificates(file));
        }
        return authorities;
    }

    /**
     * Returns a file, and the files of a directory that {@code openssl rehash} has named, as OpenSSL reads them:
     * 5ed36f99.0 for a certificate, and 5ed36f99.r0 for a revocation list. Either name can be empty.
     */
    private static List<Path> listFiles(String file, String directory, String suffixLetter) throws IOException {
        List<Path> files = new ArrayList<>();
        if (!file.isEmpty()) {
            files.add(toPath(file));
        }
        if (directory.isEmpty()) {
            return files;
        }
        if (Files.isDirectory(Path.of(directory))) {
            try (Stream<Path> listed = Files.list(Path.of(directory))) {
                listed.filter(entry -> entry.toString().matches(".*/\\p{XDigit}{8}\\." + suffixLetter + "\\d+"))
                        .forEach(files::add);
            }
        }
        if (files.isEmpty()) {
            throw new IOException(
                    directory + " has no " + (suffixLetter.isEmpty() ? "certificates" : "revocation lists")
                            + " that openssl rehash has linked");
        }
        return files;
    }

    boolean hasClientCertificate() {
        return !certificateFile().isEmpty() || !keyStoreFile().isEmpty();
    }

    /** Returns the client certificate's file, or empty. Like libpq, freno logs in without one if the file is missing. */
    private String certificateFile() {
        if (isMySql()) {
            return url.setting("mysqlcert");
        }
        String file = url.setting("sslcert");
        return !url.setting("sslcertmode").equals("disable") && Files.exists(toPath(file)) ? file : "";
    }

    private String keyFile() {
        return url.setting("sslcertmode").equals("disable") ? "" : url.setting(isMySql() ? "mysqlkey" : "sslkey");
    }

    /** Returns the key store with the client certificate, or empty. As in PostgreSQL's driver, the key may be one. */
    private String keyStoreFile() {
        return keyFile().matches("(?i).*\\.(p12|pfx)") ? keyFile() : url.setting("keyStore");
    }

    private @Nullable KeyManager loadClientCertificate() throws IOException {
        String passphrase = url.setting(passphraseSetting(url.kind()));
        if (!keyStoreFile().isEmpty()) {
            String password = url.setting("keyStore").isEmpty() ? passphrase : url.setting("keyStorePassword");
            String entryPassword = url.setting("keyPassword");
            return ClientCertificate.fromKeyStore(
                    loadKeyStore(keyStoreFile(), password),
                    entryPassword.isEmpty() ? password : entryPassword,
                    keyStoreFile());
        }
        String certificate = certificateFile();
        if (certificate.isEmpty()) {
            return null;
        }
        // One PEM file can hold both the certificate and its key.
        return ClientCertificate.fromFiles(
                toPath(certificate), toPath(keyFile().isEmpty() ? certificate : keyFile()), passphrase);
    }

    private static KeyStore loadKeyStore(String file, String password) throws IOException {
        try {
            return KeyStore.getInstance(toPath(file).toFile(), password.toCharArray());
        } catch (GeneralSecurityException | IOException | IllegalArgumentException unusable) {
            throw new IOException("cannot read the key store " + file + ": " + unusable.getMessage(), unusable);
        }
    }
}
