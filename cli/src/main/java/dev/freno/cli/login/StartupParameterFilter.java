package dev.freno.cli.login;

import dev.freno.server.net.DatabaseSocket;
import dev.freno.server.net.PostgresSessions;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import javax.net.ssl.HandshakeCompletedListener;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;

/**
 * Sockets for PostgreSQL's driver that give a session the {@code TimeZone} and {@code DateStyle} that {@code psql}
 * gets. The driver puts this machine's values into its startup message, and they would override the settings of the
 * role, the database and the server. These sockets remove the two values from that message.
 */
final class StartupParameterFilter implements PostgresSessions.SocketSource<DatabaseSocket> {
    private static final Set<String> REMOVED_PARAMETERS = Set.of("DateStyle", "TimeZone");

    @Override
    public DatabaseSocket createSocket(boolean requestsTls) {
        return new DatabaseSocket() {
            @Override
            public OutputStream getOutputStream() throws IOException {
                return new FilteringOutputStream(super.getOutputStream());
            }
        };
    }

    @Override
    public SSLSocket wrapTlsSocket(SSLSocket socket) {
        return new FilteringTlsSocket(socket);
    }

    /** Forwards the driver's output to PostgreSQL, but removes TimeZone and DateStyle from the startup message. */
    static final class FilteringOutputStream extends OutputStream {
        private static final int HEADER = 8;
        private static final int VERSION_AT = 5;
        private static final int VERSION = 3;

        private final OutputStream server;
        private final ByteArrayOutputStream message = new ByteArrayOutputStream();
        private boolean isPastStartup;

        FilteringOutputStream(OutputStream server) {
            this.server = server;
        }

        @Override
        public void write(int value) throws IOException {
            write(new byte[] {(byte) value}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int count) throws IOException {
            // Buffer only an SSLRequest or the startup message. Both begin with the byte 0, unlike a TLS record.
            isPastStartup |= message.size() == 0 && count > 0 && bytes[offset] != 0;
            (isPastStartup ? server : message).write(bytes, offset, count);
        }

        @Override
        public void flush() throws IOException {
            if (message.size() > 0) {
                byte[] written = message.toByteArray();
                // The startup message has the protocol version 3. An SSLRequest does not, and is sent unchanged.
                isPastStartup = written[VERSION_AT] == VERSION;
                server.write(isPastStartup ? removeTimeZoneAndDateStyle(written) : written);
                message.reset();
            }
            server.flush();
        }

        private static byte[] removeTimeZoneAndDateStyle(byte[] message) {
            String[] texts =
                    new String(message, HEADER, message.length - HEADER, StandardCharsets.UTF_8).split("\0", -1);
            StringBuilder kept = new StringBuilder();
            for (int i = 0; !texts[i].isEmpty(); i += 2) {
                if (!REMOVED_PARAMETERS.contains(texts[i])) {
                    kept.append(texts[i]).append('\0').append(texts[i + 1]).append('\0');
                }
            }
            byte[] settings = kept.append('\0').toString().getBytes(StandardCharsets.UTF_8);
            return ByteBuffer.allocate(HEADER + settings.length)
                    .putInt(HEADER + settings.length)
                    .put(message, Integer.BYTES, Integer.BYTES)
                    .put(settings)
                    .array();
        }

        @Override
        public void close() throws IOException {
            server.close();
        }
    }

    /** Wraps a TLS socket, to remove TimeZone and DateStyle from the startup message before it is encrypted. */
    private static final class FilteringTlsSocket extends SSLSocket {
        private final SSLSocket socket;

        FilteringTlsSocket(SSLSocket socket) {
            this.socket = socket;
        }

        @Override
        public OutputStream getOutputStream() throws IOException {
            return new FilteringOutputStream(socket.getOutputStream());
        }

        @Override
        public InputStream getInputStream() throws IOException {
            return socket.getInputStream();
        }

        @Override
        public void close() throws IOException {
            socket.close();
        }

        @Override
        public boolean isClosed() {
            return socket.isClosed();
        }

        @Override
        public void setSoTimeout(int millis) throws SocketException {
            socket.setSoTimeout(millis);
        }

        @Override
        public int getSoTimeout() throws SocketException {
            return socket.getSoTimeout();
        }

        @Override
        public void setTcpNoDelay(boolean on) throws SocketException {
            socket.setTcpNoDelay(on);
        }

        @Override
        public boolean getTcpNoDelay() throws SocketException {
            return socket.getTcpNoDelay();
        }

        @Override
        public void setKeepAlive(boolean on) throws SocketException {
            socket.setKeepAlive(on);
        }

        @Override
        public boolean getKeepAlive() throws SocketException {
            return socket.getKeepAlive();
        }

        @Override
        public int getSendBufferSize() throws SocketException {
            return socket.getSendBufferSize();
        }

        @Override
        public int getReceiveBufferSize() throws SocketException {
            return socket.getReceiveBufferSize();
        }

        @Override
        public void startHandshake() throws IOException {
            socket.startHandshake();
        }

        @Override
        public SSLSession getSession() {
            return socket.getSession();
        }

        @Override
        public String getApplicationProtocol() {
            return socket.getApplicationProtocol();
        }

        @Override
        public SSLParameters getSSLParameters() {
            return socket.getSSLParameters();
        }

        @Override
        public void setSSLParameters(SSLParameters parameters) {
            socket.setSSLParameters(parameters);
        }

        @Override
        public void setUseClientMode(boolean on) {
            socket.setUseClientMode(on);
        }

        @Override
        public boolean getUseClientMode() {
            return socket.getUseClientMode();
        }

        @Override
        public String[] getSupportedCipherSuites() {
            return socket.getSupportedCipherSuites();
        }

        @Override
        public String[] getEnabledCipherSuites() {
            return socket.getEnabledCipherSuites();
        }

        @Override
        public void setEnabledCipherSuites(String[] suites) {
            socket.setEnabledCipherSuites(suites);
        }

        @Override
        public String[] getSupportedProtocols() {
            return socket.getSupportedProtocols();
        }

        @Override
        public String[] getEnabledProtocols() {
            return socket.getEnabledProtocols();
        }

        @Override
        public void setEnabledProtocols(String[] protocols) {
            socket.setEnabledProtocols(protocols);
        }

        @Override
        public void addHandshakeCompletedListener(HandshakeCompletedListener listener) {
            socket.addHandshakeCompletedListener(listener);
        }

        @Override
        public void removeHandshakeCompletedListener(HandshakeCompletedListener listener) {
            socket.removeHandshakeCompletedListener(listener);
        }

        @Override
        public void setEnableSessionCreation(boolean on) {
            socket.setEnableSessionCreation(on);
        }

        @Override
        public boolean getEnableSessionCreation() {
            return socket.getEnableSessionCreation();
        }

        @Override
        public void setNeedClientAuth(boolean on) {
            socket.setNeedClientAuth(on);
        }

        @Override
        public boolean getNeedClientAuth() {
            return socket.getNeedClientAuth();
        }

        @Override
        public void setWantClientAuth(boolean on) {
            socket.setWantClientAuth(on);
        }

        @Override
        public boolean getWantClientAuth() {
            return socket.getWantClientAuth();
        }
    }
}
