package dev.freno.server.group;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.server.GoldenBinaryFiles;
import dev.freno.server.config.GroupSecret;
import io.vertx.core.buffer.Buffer;
import java.io.ByteArrayInputStream;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.List;
import org.junit.jupiter.api.Test;

class NodeMessageSignerTest {
    private static final NodeMessageSigner.RequestFields REQUEST =
            new NodeMessageSigner.RequestFields("to:1", "by:1", "10.0.0.1", "ASK", "GET", "/check");
    private static final NodeMessageSigner.ResponseFields ANSWER =
            new NodeMessageSigner.ResponseFields(200, "text/plain", "to:1", Buffer.buffer("OK"));

    private final NodeMessageSigner node =
            new NodeMessageSigner(List.of(new GroupSecret(new byte[GroupSecret.LENGTH])));

    @Test
    void signingTheSameRequestTwiceGivesDifferentSignatures() {
        assertThat(node.signRequest(REQUEST, 1)).isNotEqualTo(node.signRequest(REQUEST, 1));
    }

    @Test
    void malformedRequestSignatureIsRejected() {
        String proof = node.signRequest(REQUEST, 17);
        assertThat(node.verifyRequest(REQUEST, proof)).extracting("epochMillis").isEqualTo(17L);
        for (String wrong : List.of(
                "",
                " ",
                "  ",
                ":",
                "17:x",
                proof.substring(1),
                proof + "x",
                proof + " a b",
                "x " + proof,
                "\u20ac \u00e4")) {
            assertThat(node.verifyRequest(REQUEST, wrong)).describedAs(wrong).isNull();
        }
    }

    @Test
    void requestSignatureIsNotAcceptedAsAResponseSignature() {
        String proof = node.signRequest(REQUEST, 17);
        assertThat(node.isValidResponse(node.signResponse(ANSWER, REQUEST, proof), ANSWER, REQUEST, proof))
                .isTrue();
        assertThat(node.isValidResponse(proof.substring(proof.indexOf(' ') + 1), ANSWER, REQUEST, proof))
                .isFalse();
    }

    /**
     * The expected signatures were computed by another program. All 1.x versions must sign alike, or forwarding between
     * them would fail.
     */
    @Test
    void signaturesAreCompatibleWithTheFirstRelease() {
        String proof = "17:run.0 S3A4CnwsPRa2wxguS-mKn0zYAN-Yj0XEE3B15nvvihU";
        assertThat(node.verifyRequest(REQUEST, proof)).isEqualTo(new NodeMessageSigner.TimestampAndNonce(17, "run.0"));
        assertThat(node.signResponse(ANSWER, REQUEST, proof)).isEqualTo("xiOOD5XxV_IX8SiYTbZbLxFmRvFKZ2igb-HNjsVtR3I");
    }

    @Test
    void nodeCertificateOfTheFirstReleaseIsTrusted() throws Exception {
        GroupSecret secret = new GroupSecret(new byte[GroupSecret.LENGTH]);
        byte[] golden = GoldenBinaryFiles.read(
                "group/certificate-v1",
                NodeCertificate.create("n1.example:10008", List.of(secret))
                        .getCertificateChain("node")[0]
                        .getEncoded());
        X509Certificate certificate = (X509Certificate)
                CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(golden));

        assertThat(NodeCertificate.subjectName(certificate)).isEqualTo("n1.example:10008");
        assertThat(NodeCertificate.wasCreatedWithSecret(
                        certificate, new GroupSigningKey(secret, GroupSigningKey.KeyPurpose.RAFT_CERTIFICATE)))
                .isTrue();
    }
}
