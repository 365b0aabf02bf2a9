package dev.freno.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsExchange;
import com.sun.net.httpserver.HttpsServer;
import dev.freno.lab.LabCertificates;
import dev.freno.server.config.PemFiles;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/** A fake node that listens on one loopback address, permits each check, and records the names that requests use. */
public final class NodeAtOneAddress implements AutoCloseable {
    /** A hosts file. The lab's certificate is for localhost and 127.0.0.1, but not for node.test or 127.0.0.9. */
    public static final String HOSTS = "127.0.0.1 localhost\n127.0.0.9 localhost\n127.0.0.9 node.test\n"
            + "127.0.0.1 node.test\n127.0.0.1 six.test\n::1 six.test\n";

    private final HttpServer server;
    private final List<String> requests = new CopyOnWriteArrayList<>();

    private NodeAtOneAddress(HttpServer server) {
        this.server = server;
        server.createContext("/", this::answer);
        server.start();
    }

    public static NodeAtOneAddress http(String address, int port) throws IOException {
        return new NodeAtOneAddress(HttpServer.create(new InetSocketAddress(address, port), 0));
    }

    /** Starts a node with the JVM's default TLS context; see {@link #useLabCertificatesInThisJvm}. */
    public static NodeAtOneAddress https(String address, int port) throws Exception {
        HttpsServer server = HttpsServer.create(new InetSocketAddress(address, port), 0);
        server.setHttpsConfigurator(new HttpsConfigurator(SSLContext.getDefault()));
        return new NodeAtOneAddress(server);
    }

    /** Replaces the default TLS context, so call this method only in a JVM that no other test uses. */
    public static void useLabCertificatesInThisJvm(Path directory) throws Exception {
        LabCertificates files = LabCertificates.create(directory);
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(
                new KeyManager[] {PemFiles.createKeyManager(files.serverCertificate(), files.serverKey())},
                new TrustManager[] {PemFiles.createTrustManager(files.authority())},
                null);
        SSLContext.setDefault(tls);
    }

    private void answer(HttpExchange exchange) throws IOException {
        StringBuilder request = new StringBuilder(
                exchange.getRequestMethod() + " " + exchange.getRequestHeaders().getFirst("Host"));
        if (exchange instanceof HttpsExchange secured) {
            ((ExtendedSSLSession) secured.getSSLSession())
                    .getRequestedServerNames()
                    .forEach(name -> request.append(" SNI ").append(((SNIHostName) name).getAsciiName()));
        }
        requests.add(request.toString());
        byte[] body =
                "{\"StatusCode\":200,\"Value\":0,\"Threshold\":1,\"Message\":\"\",\"Reason\":\"OK\"}".getBytes(UTF_8);
        try (exchange) {
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
        }
    }

    /** Returns the method, the Host header, and the SNI name, if any, of each request. */
    public List<String> requests() {
        return requests;
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
