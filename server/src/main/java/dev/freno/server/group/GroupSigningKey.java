package dev.freno.server.group;

import dev.freno.server.config.GroupSecret;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Base64;
import javax.crypto.KDF;
import javax.crypto.Mac;
import javax.crypto.SecretKey;
import javax.crypto.spec.HKDFParameterSpec;

/**
 * An HMAC-SHA256 key for one purpose, derived from the {@code GroupSecret} with HKDF. It creates and verifies
 * signatures.
 *
 * <p>Not thread-safe.
 */
public final class GroupSigningKey {
    private static final String MAC = "HmacSHA256";
    private static final byte[] SALT = "freno group secret 1".getBytes(StandardCharsets.US_ASCII);

    private final Mac mac;

    /**
     * The kinds of data that nodes sign. Each kind has its own key, so that the signature of a request, for example, is
     * never valid for a response.
     */
    public enum KeyPurpose {
        RAFT_CERTIFICATE,
        /** An HTTP request that one node forwards to another. */
        HTTP_REQUEST,
        HTTP_ANSWER
    }

    public GroupSigningKey(GroupSecret secret, KeyPurpose purpose) {
        try {
            SecretKey key = KDF.getInstance("HKDF-SHA256")
                    .deriveKey(
                            MAC,
                            HKDFParameterSpec.ofExtract()
                                    .addIKM(secret.bytes())
                                    .addSalt(SALT)
                                    .thenExpand(
                                            purpose.name().getBytes(StandardCharsets.US_ASCII), GroupSecret.LENGTH));
            mac = Mac.getInstance(MAC);
            mac.init(key);
        } catch (GeneralSecurityException missing) {
            throw new IllegalStateException("this Java has no HKDF or HMAC with SHA-256", missing);
        }
    }

    /**
     * Returns the HMAC of the given byte arrays, as 43 characters of base64url. Each array is prefixed with its length,
     * so that ("ab", "c") and ("a", "bc") have different signatures.
     */
    public String sign(byte[]... parts) {
        for (byte[] part : parts) {
            mac.update(ByteBuffer.allocate(Integer.BYTES).putInt(part.length).array());
            mac.update(part);
        }
        return Base64.getUrlEncoder().withoutPadding().encodeToString(mac.doFinal());
    }

    /** Verifies the signature of the given byte arrays. The comparison takes constant time, against timing attacks. */
    public boolean isValidSignature(String signature, byte[]... parts) {
        return MessageDigest.isEqual(
                sign(parts).getBytes(StandardCharsets.US_ASCII), signature.getBytes(StandardCharsets.UTF_8));
    }
}
