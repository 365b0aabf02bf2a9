package dev.freno.server.group;

import dev.freno.server.config.HttpServerTls;
import dev.freno.server.config.PemFiles;
import dev.freno.server.config.PemFiles.PemException;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.net.KeyCertOptions;
import io.vertx.core.net.TrustOptions;
import java.net.Socket;
import java.nio.file.Path;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** TLS options for HTTP requests to other freno nodes, which are assumed to have the same TLS setup as this node. */
public final class NodeTls {
    private NodeTls() {}

    /**
     * Returns the HTTP client options for requests to other nodes whose responses can allow a job to write, such as
     * forwarded checks. The other node must therefore be authenticated, by its certificate or by its signature.
     *
     * @param localTls this node's TLS settings for HTTP; null for plain HTTP
     * @param responsesAreSigned whether responses are signed with the group secret; if so, any server certificate is accepted
     */
    public static HttpClientOptions authenticatedClientOptions(
            @Nullable HttpServerTls localTls, boolean responsesAreSigned) {
        if (localTls == null) {
            return new HttpClientOptions();
        }
        return responsesAreSigned
                ? trustAllClientOptions(localTls).setSsl(true)
                : withClientCertificate(localTls)
                        .setSsl(true)
                        .setVerifyHost(true)
                        .setTrustOptions(TrustOptions.wrap(new PeerHttpsTrustManager(localTls.certificate())));
    }

    /**
     * Returns HTTP client options that accept any server certificate. Use them only if a forged response could at worst
     * stop jobs, but never allow a write. TLS is used only for {@code https} URLs.
     */
    public static HttpClientOptions trustAllClientOptions(@Nullable HttpServerTls localTls) {
        return withClientCertificate(localTls).setTrustAll(true).setVerifyHost(false);
    }

    /**
     * Adds this node's certificate as client certificate, if the nodes are configured to request client certificates.
     */
    private static HttpClientOptions withClientCertificate(@Nullable HttpServerTls localTls) {
        HttpClientOptions options = new HttpClientOptions();
        return localTls == null || localTls.clients() == HttpServerTls.ClientAuthMode.NO_CERTIFICATE
                ? options
                : options.setKeyCertOptions(
                        KeyCertOptions.wrap(new ReloadingKeyManager(localTls.certificate(), localTls.key())));
    }

    /**
     * Presents this node's TLS certificate to other nodes. The certificate and key files are reread at each handshake;
     * while they are unusable, their last valid content applies.
     */
    public static final class ReloadingKeyManager extends X509ExtendedKeyManager {
        private static final Logger LOG = LoggerFactory.getLogger(ReloadingKeyManager.class);

        private final Path certificate;
        private final Path key;
        private volatile @Nullable X509ExtendedKeyManager lastValid;
        /**
         * The last logged error about the certificate files, so that the same error is not logged at every handshake.
         */
        private volatile String lastLoggedError = "";

        public ReloadingKeyManager(Path certificate, Path key) {
            this.certificate = certificate;
            this.key = key;
        }

        @Override
        public @Nullable String chooseEngineClientAlias(
                String[] types, Principal @Nullable [] issuers, @Nullable SSLEngine engine) {
            X509ExtendedKeyManager keys = reloadKeys();
            return keys == null ? null : keys.chooseEngineClientAlias(types, null, engine);
        }

        @Override
        public @Nullable String chooseEngineServerAlias(
                String type, Principal @Nullable [] issuers, @Nullable SSLEngine engine) {
            X509ExtendedKeyManager keys = reloadKeys();
            return keys == null ? null : keys.chooseEngineServerAlias(type, null, engine);
        }

        private @Nullable X509ExtendedKeyManager reloadKeys() {
            try {
                lastValid = (X509ExtendedKeyManager) PemFiles.createKeyManager(certificate, key);
            } catch (PemException unusable) {
                String why = String.valueOf(unusable.getMessage());
                if (!why.equals(lastLoggedError)) {
                    lastLoggedError = why;
                    LOG.warn("{}: this node keeps using its previous certificate until that is fixed", why);
                }
            }
            return lastValid;
        }

        @Override
        public X509Certificate @Nullable [] getCertificateChain(String alias) {
            X509ExtendedKeyManager keys = lastValid;
            return keys == null ? null : keys.getCertificateChain(alias);
        }

        @Override
        public @Nullable PrivateKey getPrivateKey(String alias) {
            X509ExtendedKeyManager keys = lastValid;
            return keys == null ? null : keys.getPrivateKey(alias);
        }

        @Override
        public @Nullable String chooseClientAlias(
                String[] types, Principal @Nullable [] issuers, @Nullable Socket socket) {
            return null;
        }

        @Override
        public String @Nullable [] getClientAliases(String type, Principal @Nullable [] issuers) {
            return null;
        }

        @Override
        public @Nullable String chooseServerAlias(
                String type, Principal @Nullable [] issuers, @Nullable Socket socket) {
            return null;
        }

        @Override
        public String @Nullable [] getServerAliases(String type, Principal @Nullable [] issuers) {
            return null;
        }
    }
}
