package dev.freno.server;

import dev.freno.server.config.HttpServerTls;
import dev.freno.server.config.NodeConfig;
import dev.freno.server.config.NodeGroupSettings;
import dev.freno.server.config.PemFiles;
import dev.freno.server.config.PemFiles.PemException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns before one of the node's TLS certificates expires. Open connections outlive their certificate, so an expiry
 * would otherwise go unnoticed until the next handshake.
 *
 * <p>Thread-safe.
 */
public final class CertificateExpiryMonitor {
    static final Duration CHECK_INTERVAL = Duration.ofHours(1);

    private static final Duration BEFORE_EXPIRY = Duration.ofDays(14);
    private static final Logger LOG = LoggerFactory.getLogger(CertificateExpiryMonitor.class);

    private final NodeConfig config;
    private final Supplier<Instant> clock;
    private volatile List<String> warnings = List.of();

    CertificateExpiryMonitor(NodeConfig config, Supplier<Instant> clock) {
        this.config = config;
        this.clock = clock;
    }

    /** Returns the expiry warnings from the last check of the certificates, as sentences without a full stop. */
    List<String> warnings() {
        return warnings;
    }

    /** Reads the certificate files, and logs each expiry warning that is new. */
    void checkExpiry() {
        List<String> found = findExpiryWarnings(config, clock.get());
        found.stream().filter(warning -> !warnings.contains(warning)).forEach(LOG::warn);
        warnings = found;
    }

    /**
     * Returns a warning, without a full stop, for each configured certificate that has expired or expires within 14
     * days.
     */
    public static List<String> findExpiryWarnings(NodeConfig config, Instant now) {
        List<String> found = new ArrayList<>();
        HttpServerTls web = config.web().tls();
        if (web != null) {
            addWarningIfPresent(
                    found, expiryWarning(web.certificate(), now, "jobs and other clients cannot ask this node"));
        }
        if (config.group() instanceof NodeGroupSettings.Raft raft && raft.tls() != null) {
            addWarningIfPresent(
                    found, expiryWarning(raft.tls().certificate(), now, "nodes cannot connect to each other"));
        }
        return List.copyOf(found);
    }

    private static void addWarningIfPresent(List<String> found, @Nullable String warning) {
        if (warning != null) {
            found.add(warning);
        }
    }

    /** Returns a warning if the certificate has expired or expires within 14 days; otherwise null. */
    static @Nullable String expiryWarning(Path certificate, Instant now, String consequence) {
        try {
            Instant end = PemFiles.earliestExpiry(certificate);
            LocalDate day = LocalDate.ofInstant(end, ZoneOffset.UTC);
            return end.isAfter(now.plus(BEFORE_EXPIRY))
                    ? null
                    : "The certificate " + certificate
                            + (end.isAfter(now)
                                    ? " expires on " + day + ". After that, " + consequence
                                    : " expired on " + day + ", so " + consequence);
        } catch (PemException e) {
            // An unusable certificate file needs no warning here, because the next TLS handshake logs one.
            LOG.debug("{} cannot be used", certificate, e);
            return null;
        }
    }
}
