package dev.freno.client;

import java.security.KeyManagementException;
import java.security.SecureRandom;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLContextSpi;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLServerSocketFactory;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;

/**
 * A TLS context that verifies certificates against one host name, although the URL of the request has an IP address.
 * Setting only the SNI name is not enough: the JDK would then also accept a certificate for the IP address.
 */
final class FixedPeerSslContext extends SSLContext {
    FixedPeerSslContext(SSLContext tls, String hostName) {
        super(new FixedPeerSpi(tls, hostName), tls.getProvider(), tls.getProtocol());
    }

    private static final class FixedPeerSpi extends SSLContextSpi {
        private final SSLContext tls;
        private final String hostName;

        FixedPeerSpi(SSLContext tls, String hostName) {
            this.tls = tls;
            this.hostName = hostName;
        }

        @Override
        protected SSLEngine engineCreateSSLEngine(String address, int port) {
            return tls.createSSLEngine(hostName, port);
        }

        @Override
        protected SSLEngine engineCreateSSLEngine() {
            return tls.createSSLEngine(hostName, -1);
        }

        @Override
        protected SSLParameters engineGetDefaultSSLParameters() {
            return tls.getDefaultSSLParameters();
        }

        @Override
        protected SSLParameters engineGetSupportedSSLParameters() {
            return tls.getSupportedSSLParameters();
        }

        @Override
        protected SSLSessionContext engineGetClientSessionContext() {
            return tls.getClientSessionContext();
        }

        @Override
        protected SSLSessionContext engineGetServerSessionContext() {
            return tls.getServerSessionContext();
        }

        @Override
        protected void engineInit(KeyManager[] keys, TrustManager[] trust, SecureRandom random)
                throws KeyManagementException {
            throw new KeyManagementException("already initialized");
        }

        @Override
        protected SSLSocketFactory engineGetSocketFactory() {
            throw new UnsupportedOperationException("the JDK's HTTP client uses only engines");
        }

        @Override
        protected SSLServerSocketFactory engineGetServerSocketFactory() {
            throw new UnsupportedOperationException("the JDK's HTTP client uses only engines");
        }
    }
}
