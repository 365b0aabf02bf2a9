package dev.freno.server.group;

import dev.freno.server.config.GroupSecret;
import dev.freno.server.group.GroupSigningKey.KeyPurpose;
import io.vertx.core.buffer.Buffer;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Signs and verifies HTTP messages between freno nodes with the shared group secret. A signature proves that a request
 * comes from a member, or that a response is a member's reply to exactly that request. During secret rotation there are
 * two secrets: messages are signed with both, and either signature is accepted.
 *
 * <p>The value of the signature header is called a proof, and is printable ASCII. A request's proof is its
 * {@link TimestampAndNonce} followed by one signature per secret; a response's proof is only the signatures. An attacker who lacks
 * the secret cannot predict a request's proof, and so cannot record a matching response in advance.
 *
 * <p>Thread-safe.
 */
public final class NodeMessageSigner {
    /** The HTTP header that carries the signatures of a request or response between nodes. */
    public static final String HEADER = "x-freno-proof";

    /** The request header with the name of the forwarding node. */
    public static final String FORWARDED_BY = "x-freno-forwarded-by";

    /** The request header with the identity of the client whose request is forwarded. */
    public static final String CALLER = "x-freno-caller";

    private static final int NONCE_PREFIX_BYTES = 12;
    private static final String SEPARATOR = " ";

    private final List<GroupSigningKey> requestKeys;
    private final List<GroupSigningKey> responseKeys;
    private final String noncePrefix;
    private long count;

    /**
     * The signed fields of an HTTP request that one node forwards to another.
     *
     * @param to the group's name for the receiving node
     * @param by the name of the forwarding node
     * @param forwardedFor the address of the original client, as reported by the client and by proxies
     * @param caller the identity of the original client
     */
    public record RequestFields(
            String to, String by, String forwardedFor, String caller, String method, String target) {
        byte[][] signedFields(String stamp) {
            return Stream.of(stamp, to, by, forwardedFor, caller, method, target)
                    .map(text -> text.getBytes(StandardCharsets.UTF_8))
                    .toArray(byte[][]::new);
        }
    }

    /**
     * The signed fields of an HTTP response from one node to another. Callers must not modify the body.
     *
     * @param contentType the {@code Content-Type} header, or an empty string
     * @param leading the leader as reported by the responding node
     * @param body the response body as transmitted; empty for HEAD
     */
    public record ResponseFields(int status, String contentType, String leading, Buffer body) {
        byte[][] signedFields(RequestFields request, String proof) {
            return new byte[][] {
                proof.getBytes(StandardCharsets.UTF_8),
                request.method().getBytes(StandardCharsets.UTF_8),
                request.target().getBytes(StandardCharsets.UTF_8),
                ByteBuffer.allocate(Integer.BYTES).putInt(status).array(),
                contentType.getBytes(StandardCharsets.UTF_8),
                leading.getBytes(StandardCharsets.UTF_8),
                body.getBytes()
            };
        }
    }

    /**
     * The signing time and unique nonce of a forwarded request, used to detect replays.
     *
     * @param epochMillis the signing time on the sender's clock
     * @param nonce the nonce, without spaces
     */
    public record TimestampAndNonce(long epochMillis, String nonce) {
        private static final char COLON = ':';

        /**
         * Parses the signing time and nonce of a forwarded request. Call this only after verifying the signature,
         * because the format is not validated.
         */
        static TimestampAndNonce parse(String text) {
            int end = text.indexOf(COLON);
            return new TimestampAndNonce(Long.parseLong(text, 0, end, 10), text.substring(end + 1));
        }

        @Override
        public String toString() {
            return epochMillis + String.valueOf(COLON) + nonce;
        }
    }

    /** Creates a signer and verifier for the given group secrets. The list must not be empty. */
    public NodeMessageSigner(List<GroupSecret> secrets) {
        requestKeys = deriveKeys(secrets, KeyPurpose.HTTP_REQUEST);
        responseKeys = deriveKeys(secrets, KeyPurpose.HTTP_ANSWER);
        byte[] random = new byte[NONCE_PREFIX_BYTES];
        new SecureRandom().nextBytes(random);
        noncePrefix = Base64.getUrlEncoder().withoutPadding().encodeToString(random);
    }

    private static List<GroupSigningKey> deriveKeys(List<GroupSecret> secrets, KeyPurpose purpose) {
        return secrets.stream()
                .map(secret -> new GroupSigningKey(secret, purpose))
                .toList();
    }

    /**
     * Signs a request to another node, and returns the value of its signature header. Each call returns a different
     * value, because the value contains a new nonce.
     */
    public synchronized String signRequest(RequestFields request, long epochMillis) {
        String stamp = new TimestampAndNonce(epochMillis, noncePrefix + '.' + count++).toString();
        return stamp + SEPARATOR + sign(requestKeys, request.signedFields(stamp));
    }

    /**
     * Verifies the signature header of a forwarded request. Returns the request's signing time and nonce, or null if
     * the signature is invalid.
     */
    public synchronized @Nullable TimestampAndNonce verifyRequest(RequestFields request, String proof) {
        int end = proof.indexOf(SEPARATOR);
        if (end < 0) {
            return null;
        }
        String stamp = proof.substring(0, end);
        return hasValidSignature(requestKeys, proof.substring(end + 1), request.signedFields(stamp))
                ? TimestampAndNonce.parse(stamp)
                : null;
    }

    /**
     * Signs the response to a forwarded request.
     *
     * @param proof the request's proof header as received, valid or not
     */
    public synchronized String signResponse(ResponseFields answer, RequestFields request, String proof) {
        return sign(responseKeys, answer.signedFields(request, proof));
    }

    /**
     * Returns whether a node that holds the group secret signed this response for exactly this request.
     *
     * @param proof the request's proof header as sent
     */
    public synchronized boolean isValidResponse(
            String signatures, ResponseFields answer, RequestFields request, String proof) {
        return hasValidSignature(responseKeys, signatures, answer.signedFields(request, proof));
    }

    private static String sign(List<GroupSigningKey> keys, byte[][] parts) {
        StringBuilder signatures = new StringBuilder();
        for (GroupSigningKey key : keys) {
            signatures.append(signatures.isEmpty() ? "" : SEPARATOR).append(key.sign(parts));
        }
        return signatures.toString();
    }

    private static boolean hasValidSignature(List<GroupSigningKey> keys, String signatures, byte[][] parts) {
        String[] given = signatures.split(SEPARATOR, -1);
        if (given.length > 2) {
            return false;
        }
        for (GroupSigningKey key : keys) {
            for (String signature : given) {
                if (key.isValidSignature(signature, parts)) {
                    return true;
                }
            }
        }
        return false;
    }
}
