package dev.freno.cli.login;

import dev.freno.server.net.DriverSockets;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.Properties;
import java.util.Set;
import javax.net.ssl.HandshakeCompletedListener;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import org.postgresql.ssl.LibPQFactory;

/**
 * Sockets for PostgreSQL's driver, with which a session has the time zone and the style of dates that {@code psql} has.
 * The driver sends those of this machine with its login, and they would hide the settings of the role, the database and
 * the server. Only the server knows these, so its own programs do not send any.
 */
final class OwnSession {
    private static final Set<String> OF_THE_DRIVER = Set.of("DateStyle", "TimeZone");

    private OwnSession() {}

    /** Makes a driver's connections use these sockets. */
    static void use(Properties options) {
        options.setProperty("socketFactory", Plain.class.getName());
        options.setProperty("sslfactory", Encrypted.class.getName());
    }

    /** Passes on what the driver writes, without its settings in the message that begins a session. */
    static final class Startup extends OutputStream {
        private static final int HEADER = 8;
        private static final int VERSION_AT = 5;
        private static final int VERSION = 3;

        private final OutputStream server;
        private final ByteArrayOutputStream message = new ByteArrayOutputStream();
        private boolean isOver;

        Startup(OutputStream server) {
            this.server = server;
        }

        @Override
        public void write(int letter) throws IOException {
            write(new byte[] {(byte) letter}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int count) throws IOException {
            // The messages before a session begin with their length. TLS, which can follow one of them, never begins
            // with a 0.
            isOver |= message.size() == 0 && count > 0 && bytes[offset] != 0;
            (isOver ? server : message).write(bytes, offset, count);
        }

        @Override
        public void flush() throws IOException {
            if (message.size() > 0) {
                byte[] written = message.toByteArray();
                isOver = written[VERSION_AT] == VERSION; // else it asks for encryption
                server.write(isOver ? withoutSettings(written) : written);
                message.reset();
            }
            server.flush();
        }

        private static byte[] withoutSettings(byte[] message) {
            String[] texts =
                    new String(message, HEADER, message.length - HEADER, StandardCharsets.UTF_8).split("\0", -1);
            StringBuilder kept = new StringBuilder();
            for (int i = 0; !texts[i].isEmpty(); i += 2) {
                if (!OF_THE_DRIVER.contains(texts[i])) {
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

    /** The driver knows it by its name. */
    public static final class Plain extends DriverSockets {
        @Override
        public Socket createSocket() {
            return new Socket() {
                @Override
                public OutputStream getOutputStream() throws IOException {
                    return new Startup(super.getOutputStream());
                }
            };
        }
    }

    /** Encrypts as the driver does. It knows this by its name, too. */
    public static final class Encrypted extends LibPQFactory {
        public Encrypted(Properties options) throws SQLException {
            super(options);
        }

        @Override
        public Socket createSocket(Socket plain, String host, int port, boolean closes) throws IOException {
            return new EncryptedSocket((SSLSocket) super.createSocket(plain, host, port, closes));
        }
    }

    /** What the driver asks of an encrypted socket. */
    private static final class EncryptedSocket extends SSLSocket {
        private final SSLSocket socket;

        EncryptedSocket(SSLSocket socket) {
            this.socket = socket;
        }

        @Override
        public OutputStream getOutputStream() throws IOException {
            return new Startup(socket.getOutputStream());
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
