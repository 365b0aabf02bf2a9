package dev.freno.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.LabCertificates;
import dev.freno.server.config.PemFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CertificateExpiryMonitorTest {
    /**
     * Regression: a node's certificate expired unnoticed. Jobs waited, while {@code freno status} reported that all
     * stores accept writes.
     */
    @Test
    void warningNamesFileAndDateFromTwoWeeksBeforeExpiry(@TempDir Path directory) throws Exception {
        Path certificate = LabCertificates.create(directory).serverCertificate();
        Instant end = PemFiles.earliestExpiry(certificate);
        String day = end.toString().substring(0, 10);

        assertThat(CertificateExpiryMonitor.expiryWarning(certificate, end.minus(Duration.ofDays(15)), "jobs wait"))
                .isNull();
        assertThat(CertificateExpiryMonitor.expiryWarning(certificate, end.minus(Duration.ofDays(13)), "jobs wait"))
                .isEqualTo("The certificate " + certificate + " expires on " + day + ". After that, jobs wait");
        assertThat(CertificateExpiryMonitor.expiryWarning(certificate, end.plus(Duration.ofDays(1)), "jobs wait"))
                .isEqualTo("The certificate " + certificate + " expired on " + day + ", so jobs wait");
    }
}
