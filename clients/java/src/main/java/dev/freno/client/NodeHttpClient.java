package dev.freno.client;

import java.net.ConnectException;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;

/**
 * Sends a request to any of the IP addresses of a node's host name, because the JDK's HTTP client connects only to the
 * first. If no connection opens, the same request goes to the next address. After any other failure, the node may have
 * received the request, so only later requests go to the next address. Thread-safe.
 */
final class NodeHttpClient {
    /** Runs DNS lookups, which can block for longer than a check's timeout. Idle threads end after a minute. */
    private static final Executor DNS_EXECUTOR = Executors.newCachedThreadPool(task -> {
        Thread thread = new Thread(task, "freno-dns");
        thread.setDaemon(true);
        return thread;
    });

    private final ClientSettings settings;
    private final HttpClient http;

    /** The clients for HTTPS requests to an IP address, by the host name that each verifies. */
    private final Map<String, HttpClient> httpsByHostName = new ConcurrentHashMap<>();

    NodeHttpClient(ClientSettings settings) {
        this.settings = settings;
        HttpClient.Builder builder = newBuilder();
        this.http = (settings.tls() == null ? builder : builder.sslContext(settings.tls())).build();
    }

    private HttpClient.Builder newBuilder() {
        // Use HTTP/1.1, because an HTTP/2 upgrade adds headers for the server to process and saves no connections.
        return HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .connectTimeout(settings.timeout().dividedBy(2).plusMillis(1));
    }

    /**
     * Sends a check. Cancelling the future aborts the request.
     *
     * @param node the node's URL
     * @param failures the number of failed requests to the node, which selects the address to try first
     */
    CompletableFuture<HttpResponse<String>> send(URI node, AtomicInteger failures, CheckRequest check, Duration wait) {
        Exchange exchange = new Exchange(node, failures, check, wait);
        if (exchange.firstAttempt == 0) {
            exchange.sendTo(node, 0);
        } else {
            exchange.resolveAndSend(exchange.firstAttempt, null);
        }
        return exchange.response;
    }

    /** One request, with its attempts to connect. Attempt number N uses address number N, modulo the addresses. */
    private final class Exchange {
        final CompletableFuture<HttpResponse<String>> response = new CompletableFuture<>();
        final int firstAttempt;
        private final URI node;
        private final AtomicInteger failures;
        private final CheckRequest check;
        private final Duration wait;

        Exchange(URI node, AtomicInteger failures, CheckRequest check, Duration wait) {
            this.node = node;
            this.failures = failures;
            this.check = check;
            this.wait = wait;
            this.firstAttempt = failures.get();
        }

        void resolveAndSend(int attempt, @Nullable Throwable previousFailure) {
            DNS_EXECUTOR.execute(() -> {
                try {
                    sendToAddress(resolveUrls(node), attempt, previousFailure);
                } catch (RuntimeException failure) {
                    response.completeExceptionally(failure);
                }
            });
        }

        private void sendToAddress(List<URI> urls, int attempt, @Nullable Throwable previousFailure) {
            if (previousFailure != null && attempt - firstAttempt >= urls.size()) {
                response.completeExceptionally(previousFailure);
            } else if (!response.isDone()) {
                // Later requests begin with this address.
                failures.compareAndSet(attempt - 1, attempt);
                sendTo(urls.get(Math.floorMod(attempt, urls.size())), attempt);
            }
        }

        void sendTo(URI url, int attempt) {
            CompletableFuture<HttpResponse<String>> sent = sendRequest(node, url, check.toUri(url, wait));
            var unused = response.whenComplete((received, failure) -> sent.cancel(true));
            var ignored = sent.whenComplete((received, failure) -> {
                if (failure == null) {
                    response.complete(received);
                } else if (isConnectFailure(failure)) {
                    resolveAndSend(attempt + 1, failure);
                } else {
                    response.completeExceptionally(failure);
                }
            });
        }
    }

    private static boolean isConnectFailure(Throwable thrown) {
        Throwable failure = thrown instanceof CompletionException ? thrown.getCause() : thrown;
        return failure instanceof ConnectException || failure instanceof HttpConnectTimeoutException;
    }

    private CompletableFuture<HttpResponse<String>> sendRequest(URI node, URI url, URI target) {
        HttpRequest.Builder request = HttpRequest.newBuilder(target).header("User-Agent", UserAgent.TEXT);
        String login = settings.login();
        if (login != null) {
            request.header("Authorization", login);
        }
        boolean isByAddress = !url.equals(node);
        if (isByAddress && canSetHostHeader()) {
            request.header("Host", node.getRawAuthority());
        }
        HttpClient client = isByAddress && isHttps(node)
                ? httpsByHostName.computeIfAbsent(node.getHost(), this::newHttpsClient)
                : http;
        try {
            return client.sendAsync(request.build(), response -> new SizeLimitedBodySubscriber());
        } catch (RejectedExecutionException stopped) {
            // Report a stopped HTTP client as a failed future, as newer JDKs do.
            return CompletableFuture.failedFuture(stopped);
        }
    }

    private HttpClient newHttpsClient(String hostName) {
        SSLParameters parameters = http.sslParameters();
        parameters.setServerNames(List.of(new SNIHostName(hostName.replaceFirst("\\.$", ""))));
        return newBuilder()
                .sslContext(new FixedPeerSslContext(http.sslContext(), hostName))
                .sslParameters(parameters)
                .build();
    }

    /**
     * Returns a URL for each address of the node, blocking on DNS. HTTPS needs the Host header, because the proxy that
     * ends TLS usually selects the service by that header.
     */
    private static List<URI> resolveUrls(URI node) {
        try {
            return isHttps(node) && !canSetHostHeader()
                    ? List.of(node)
                    : urlsOf(node, InetAddress.getAllByName(node.getHost()));
        } catch (UnknownHostException e) {
            return List.of(node);
        }
    }

    /** Returns a URL for each address. For the first address, the URL keeps the host name. */
    static List<URI> urlsOf(URI node, InetAddress[] addresses) {
        List<URI> urls = new ArrayList<>(List.of(node));
        for (int index = 1; index < addresses.length; index++) {
            String host = addresses[index].getHostAddress();
            urls.add(URI.create(node.getScheme() + "://" + (host.contains(":") ? "[" + host + "]" : host)
                    + (node.getPort() < 0 ? "" : ":" + node.getPort()) + node.getRawPath()));
        }
        return urls;
    }

    private static boolean isHttps(URI node) {
        return !node.getScheme().equals("http");
    }

    /** Whether the JVM runs with {@code -Djdk.httpclient.allowRestrictedHeaders=host}, which a library must not set. */
    private static boolean canSetHostHeader() {
        try {
            HttpRequest.newBuilder().header("Host", "freno");
            return true;
        } catch (IllegalArgumentException restricted) {
            return false;
        }
    }
}
