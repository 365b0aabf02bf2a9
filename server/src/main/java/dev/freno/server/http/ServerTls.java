package dev.freno.server.http;

import dev.freno.server.config.ConfigLoader.FileFingerprint;
import dev.freno.server.config.HttpServerTls;
import dev.freno.server.config.PemFiles;
import dev.freno.server.config.PemFiles.PemException;
import io.vertx.core.http.ClientAuth;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.net.KeyCertOptions;
import io.vertx.core.net.ServerSSLOptions;
import io.vertx.core.net.TrustOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads the node's TLS certificate and the CA for client certificates, and reloads them when their files change.
 * Thread-safe; reading the files blocks.
 */
final class ServerTls {
    /**
     * How often the TLS certificate files are polled for changes. A changed file is loaded only after it has stayed the
     * same for one more interval, so that a half-written file is not used.
     */
    static final Duration POLL_INTERVAL = Duration.ofSeconds(2);

    private static final Logger LOG = LoggerFactory.getLogger(ServerTls.class);
    private static final String TLS_1_2 = "TLSv1.2";
    private static final String TLS_1_3 = "TLSv1.3";

    private final HttpServerTls settings;
    private final List<Path> files;
    private final ServerSSLOptions initialOptions;
    private Map<Path, FileFingerprint> polledStamps;
    private Map<Path, FileFingerprint> loadedStamps;

    /** Reads the certificate, the private key and the client CA from their files. */
    ServerTls(HttpServerTls settings) throws PemException {
        this.settings = settings;
        this.files = Stream.of(settings.certificate(), settings.key(), settings.clientCa())
                .filter(Objects::nonNull)
                .toList();
        this.loadedStamps = FileFingerprint.of(files);
        this.polledStamps = loadedStamps;
        this.initialOptions = loadOptions();
    }

    /** Enables TLS in the options of a server that has not started yet. */
    HttpServerOptions enableTls(HttpServerOptions server) {
        return server.setSsl(true)
                .setUseAlpn(true)
                .setEnabledSecureTransportProtocols(initialOptions.getEnabledSecureTransportProtocols())
                .setKeyCertOptions(initialOptions.getKeyCertOptions())
                .setTrustOptions(initialOptions.getTrustOptions())
                .setClientAuth(initialOptions.getClientAuth());
    }

    private ServerSSLOptions loadOptions() throws PemException {
        return new ServerSSLOptions()
                .setUseAlpn(true)
                .setEnabledSecureTransportProtocols(
                        switch (settings.version()) {
                            case TLS12 -> Set.of(TLS_1_2, TLS_1_3);
                            case TLS13 -> Set.of(TLS_1_3);
                        })
                .setKeyCertOptions(
                        KeyCertOptions.wrap(PemFiles.createKeyManager(settings.certificate(), settings.key())))
                .setTrustOptions(loadTrustOptions())
                .setClientAuth(
                        switch (settings.clients()) {
                            case NO_CERTIFICATE -> ClientAuth.NONE;
                            case MAY_SHOW_ONE -> ClientAuth.REQUEST;
                            case MUST_SHOW_ONE -> ClientAuth.REQUIRED;
                        });
    }

    private @Nullable TrustOptions loadTrustOptions() throws PemException {
        Path authorities = settings.clientCa();
        return authorities == null ? null : TrustOptions.wrap(PemFiles.createTrustManager(authorities));
    }

    /**
     * Reloads the certificate files if they have changed. Returns the TLS options for new connections, or null if the
     * files are unchanged or invalid.
     */
    synchronized @Nullable ServerSSLOptions reloadIfChanged() {
        Map<Path, FileFingerprint> before = polledStamps;
        polledStamps = FileFingerprint.of(files);
        if (!polledStamps.equals(before) || polledStamps.equals(loadedStamps)) {
            return null;
        }
        loadedStamps = polledStamps;
        try {
            ServerSSLOptions changed = loadOptions();
            LOG.info("loaded the changed certificate in {}", settings.certificate());
            return changed;
        } catch (PemException e) {
            LOG.error("the previous certificate stays in use, because the new one cannot be used: {}", e.getMessage());
            return null;
        }
    }
}
