package dev.freno.cli.request;

import dev.freno.cli.command.ConfigFileSupport;
import dev.freno.server.access.LocalLoginFile;
import dev.freno.server.config.ConfigLoader;
import dev.freno.server.config.ConfigLoader.ConfigSources;
import dev.freno.server.config.ConfigLoader.LocalNodeSettings;
import dev.freno.server.config.HttpServerTls;
import dev.freno.server.config.NodeConfig.WebSettings;
import dev.freno.server.config.PemFiles;
import dev.freno.server.config.PemFiles.PemException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.URI;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.function.Consumer;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * The address of the node on this machine. It comes from the file that the node writes into its data directory, or else
 * from the configuration, or else from the default ports. Unreadable files are skipped.
 *
 * @param urls the base URLs to try; at least one
 * @param origin a phrase for error messages that says where the URLs came from
 * @param token the node's local token of level observe; null if this user cannot read it
 * @param web the node's HTTP and TLS settings, as far as they are known
 */
public record LocalNodeAddress(
        List<String> urls, String origin, @Nullable String token, WebSettings web) {
    /**
     * The default URLs: port 9777 is used by the package and {@code freno config init}, 8087 is the default of
     * {@code ListenPort}.
     */
    private static final List<String> USUAL = List.of("http://localhost:9777", "http://localhost:8087");

    /**
     * The subdirectory of {@code /var/lib/freno} in which the installed service keeps its data if {@code RaftDataDir}
     * is not set. Commands also search this subdirectory for the local node's address.
     */
    private static final String STATE_DIRECTORY_IN_HOME = ".local/state/freno";

    public static LocalNodeAddress of(ConfigSources sources) {
        LocalNodeSettings settings = ConfigLoader.loadLocalSettings(sources, ConfigFileSupport.environmentVariables());
        Path directory = settings.dataDirectory();
        LocalLoginFile access = directory == null ? null : readLocalAccessFile(directory);
        if (access != null && isLocalUrl(access.url())) {
            return new LocalNodeAddress(
                    List.of(access.url()), ", where it has last listened", access.token(), settings.web());
        }
        if (settings.file() == null || settings.port() == 0) {
            return atDefaultPorts(
                    settings.unreadable() == null
                            ? "no configuration on this machine names a port"
                            : settings.unreadable().place().source() + " may name another port, and cannot be read");
        }
        String url = settings.web().localUrl(settings.port());
        return isLocalUrl(url)
                ? new LocalNodeAddress(List.of(url), ", which " + settings.file() + " names", null, settings.web())
                : atDefaultPorts(settings.file() + " names " + url + ", which is not on this machine");
    }

    private static @Nullable LocalLoginFile readLocalAccessFile(Path directory) {
        LocalLoginFile access = LocalLoginFile.read(directory);
        return access == null ? LocalLoginFile.read(directory.resolve(STATE_DIRECTORY_IN_HOME)) : access;
    }

    private static LocalNodeAddress atDefaultPorts(String why) {
        return new LocalNodeAddress(USUAL, ": " + why, null, WebSettings.DEFAULT);
    }

    /**
     * Whether the URL points to this machine. A stray configuration file must not send the user's login to another
     * host.
     */
    private static boolean isLocalUrl(String url) {
        try {
            String host = URI.create(url).getHost();
            if (host == null || host.equals("localhost")) {
                return host != null;
            }
            InetAddress address = InetAddress.getByName(host);
            return address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null;
        } catch (IOException | IllegalArgumentException e) {
            return false;
        }
    }

    /** Returns a copy that addresses the local node at another HTTP port. */
    public LocalNodeAddress withPort(int port) {
        return new LocalNodeAddress(List.of(web.localUrl(port)), "", token, web);
    }

    /** Whether this user could read the address and token that the local node has written to its data directory. */
    public boolean hasLocalToken() {
        return token != null;
    }

    /**
     * Creates a client for the local node, without connecting.
     *
     * @param authorization the {@code Authorization} header; null to use the node's local token, if there is one
     */
    public NodeClient createClient(@Nullable String authorization) {
        return createClient(authorization, trustOwnCertificate(web.tls()));
    }

    /** Creates a client for the local node with custom TLS settings, such as those of {@code --ca-file}. */
    NodeClient createClient(@Nullable String authorization, Consumer<HttpsURLConnection> tls) {
        String own = token == null ? null : "Bearer " + token;
        return new NodeClient(urls, authorization == null ? own : authorization, tls, origin);
    }

    /**
     * Trusts the local node's own certificate, without verifying the host name. If the node requires client
     * certificates, the node's certificate is also presented as the client's.
     */
    private static Consumer<HttpsURLConnection> trustOwnCertificate(@Nullable HttpServerTls tls) {
        if (tls == null) {
            return _ -> {};
        }
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            KeyManager[] keys = tls.clientCa() == null
                    ? null
                    : new KeyManager[] {PemFiles.createKeyManager(tls.certificate(), tls.key())};
            context.init(keys, new TrustManager[] {PemFiles.createTrustManager(tls.certificate())}, null);
            return connection -> {
                connection.setSSLSocketFactory(context.getSocketFactory());
                connection.setHostnameVerifier((name, session) -> true);
            };
        } catch (GeneralSecurityException | PemException e) {
            // If the node's certificate cannot be loaded, the client uses the JDK's trusted CA certificates.
            return _ -> {};
        }
    }
}
