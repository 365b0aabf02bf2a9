package dev.freno.server.group;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.freno.server.config.GroupSecret;
import dev.freno.server.config.PemFiles;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;
import javax.net.ssl.X509KeyManager;

/**
 * Creates the self-signed TLS certificate and key that a node generates at each start. The subject is the node's name.
 * The issuer field holds one tag for each group secret: an HMAC of the name and the public key, which only a holder of
 * that secret can compute. The certificate never expires; changing the secret revokes it.
 *
 * <p>The certificate must contain the name because raft does not verify the recipient of a message. Otherwise a man in
 * the middle could route all of a leader's connections to one follower, which would then count as a majority.
 */
public final class NodeCertificate {
    // The ASN.1 tags and DER length constants that are needed to encode a certificate.
    private static final int INTEGER = 0x02;
    private static final int BIT_STRING = 0x03;
    private static final int UTF8_STRING = 0x0c;
    private static final int GENERALIZED_TIME = 0x18;
    private static final int SEQUENCE = 0x30;
    private static final int SET = 0x31;
    private static final int SHORT_LENGTH = 0x80;
    private static final int BYTE = 0x100;
    private static final byte[] COMMON_NAME = HexFormat.of().parseHex("0603550403");
    private static final byte[] ECDSA_WITH_SHA256 = HexFormat.of().parseHex("300a06082a8648ce3d040302");
    private static final byte[] WHOLE_BYTES = new byte[1];
    private static final byte[] SERIAL = {1};
    private static final Pattern NAME = Pattern.compile("CN=([^,+\\\\]+)");

    private NodeCertificate() {}

    /**
     * Generates a P-256 key pair and a self-signed certificate. Takes about 0.1 s in a freshly started JVM.
     *
     * @param name the raft address of this node, as {@code host:port}
     * @param secrets the group secrets; at least one
     */
    public static X509KeyManager create(String name, List<GroupSecret> secrets) {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(new ECGenParameterSpec("secp256r1"));
            KeyPair pair = generator.generateKeyPair();
            byte[] publicKey = pair.getPublic().getEncoded();
            byte[] content = encodeDerElement(
                    SEQUENCE,
                    encodeDerElement(INTEGER, SERIAL),
                    ECDSA_WITH_SHA256,
                    encodeDistinguishedName(computeGroupSecretHmacs(name, publicKey, secrets)),
                    encodeDerElement(SEQUENCE, encodeTime("20000101000000Z"), encodeTime("99991231235959Z")),
                    encodeDistinguishedName(List.of(name)),
                    publicKey);
            Signature signature = Signature.getInstance("SHA256withECDSA");
            signature.initSign(pair.getPrivate());
            signature.update(content);
            byte[] signed = encodeDerElement(BIT_STRING, WHOLE_BYTES, signature.sign());
            byte[] certificate = encodeDerElement(SEQUENCE, content, ECDSA_WITH_SHA256, signed);
            return PemFiles.createKeyManager(
                    pair.getPrivate(),
                    CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(certificate)));
        } catch (GeneralSecurityException | IOException missing) {
            throw new IllegalStateException("this Java cannot make a certificate with a P-256 key", missing);
        }
    }

    private static List<String> computeGroupSecretHmacs(String name, byte[] publicKey, List<GroupSecret> secrets) {
        return secrets.stream()
                .map(secret -> new GroupSigningKey(secret, GroupSigningKey.KeyPurpose.RAFT_CERTIFICATE))
                .map(key -> key.sign(name.getBytes(UTF_8), publicKey))
                .toList();
    }

    private static byte[] encodeDistinguishedName(List<String> names) {
        byte[][] all = names.stream()
                .map(name -> encodeDerElement(UTF8_STRING, name.getBytes(UTF_8)))
                .map(text -> encodeDerElement(SET, encodeDerElement(SEQUENCE, COMMON_NAME, text)))
                .toArray(byte[][]::new);
        return encodeDerElement(SEQUENCE, all);
    }

    private static byte[] encodeTime(String text) {
        return encodeDerElement(GENERALIZED_TIME, text.getBytes(US_ASCII));
    }
    /** Encodes one DER element: the tag, the length, and the concatenated contents. */
    private static byte[] encodeDerElement(int tag, byte[]... contents) {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (byte[] content : contents) {
            all.writeBytes(content);
        }
        ByteArrayOutputStream element = new ByteArrayOutputStream();
        element.write(tag);
        if (all.size() >= SHORT_LENGTH * BYTE) {
            throw new IllegalArgumentException("too long for a certificate: " + all.size());
        }
        if (all.size() >= BYTE) {
            element.write(SHORT_LENGTH | 2);
            element.write(all.size() / BYTE);
        } else if (all.size() >= SHORT_LENGTH) {
            element.write(SHORT_LENGTH | 1);
        }
        element.write(all.size() % BYTE);
        element.writeBytes(all.toByteArray());
        return element.toByteArray();
    }

    /** Returns the node name in the certificate's subject, or an empty string unless it has exactly one common name. */
    static String subjectName(X509Certificate certificate) {
        List<String> names =
                parseCommonNames(certificate.getSubjectX500Principal().getName());
        return names.size() == 1 ? names.getFirst() : "";
    }

    /** Returns whether the certificate was created by a holder of the group secret from which the key is derived. */
    static boolean wasCreatedWithSecret(X509Certificate certificate, GroupSigningKey key) {
        byte[] name = subjectName(certificate).getBytes(UTF_8);
        byte[] publicKey = certificate.getPublicKey().getEncoded();
        return parseCommonNames(certificate.getIssuerX500Principal().getName()).stream()
                .anyMatch(tag -> key.isValidSignature(tag, name, publicKey));
    }

    private static List<String> parseCommonNames(String distinguished) {
        return NAME.matcher(distinguished)
                .results()
                .map(found -> found.group(1))
                .toList();
    }
}
