package dev.freno.server.group;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.config.GroupSecret;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLEngine;

/**
 * Trusts node certificates that were created with one of the configured group secrets. On outgoing connections, the
 * name in the certificate must also match the dialled address. Validity dates are ignored. Thread-safe.
 */
public final class SharedSecretTrustManager extends SslEngineTrustManager {
    private final List<GroupSecret> secrets;

    /** Creates a trust manager that accepts any of the given group secrets. The list must not be empty. */
    public SharedSecretTrustManager(List<GroupSecret> secrets) {
        this.secrets = List.copyOf(secrets);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        verifyMemberCertificate(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        String name = verifyMemberCertificate(chain);
        String dialledAddress = engine.getPeerHost() + ":" + engine.getPeerPort();
        if (!isSameAddress(name, dialledAddress)) {
            throw new CertificateException("the node that answers at " + dialledAddress + " is " + name
                    + " by its certificate: the name in RaftBind there and in RaftNodes here must be the same");
        }
    }

    /** Compares two {@code host:port} addresses, allowing for an IPv6 address without brackets. */
    private static boolean isSameAddress(String name, String dialledAddress) {
        try {
            return name.equalsIgnoreCase(dialledAddress) || name.equalsIgnoreCase(withIpv6Brackets(dialledAddress));
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    private static String withIpv6Brackets(String address) {
        int colon = address.lastIndexOf(':');
        return new InstanceKey(address.substring(0, colon), Integer.parseInt(address.substring(colon + 1))).toString();
    }

    private String verifyMemberCertificate(X509Certificate[] chain) throws CertificateException {
        X509Certificate presented = chain[0];
        for (GroupSecret secret : secrets) {
            if (NodeCertificate.wasCreatedWithSecret(
                    presented, new GroupSigningKey(secret, GroupSigningKey.KeyPurpose.RAFT_CERTIFICATE))) {
                return NodeCertificate.subjectName(presented);
            }
        }
        throw new CertificateException("the other side has another GroupSecret than this node, or none");
    }
}
