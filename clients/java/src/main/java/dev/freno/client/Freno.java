package dev.freno.client;

import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * The freno client, which checks whether apps may write to stores. Create one instance for your program and share it:
 *
 * <pre>{@code
 * Freno freno = Freno.at("http://freno.example.com:9777");
 * Throttler throttler = freno.throttler("archiver", "mysql/main1");
 * }</pre>
 *
 * <p>You choose the app names. The app {@code archiver:orders} is a part of {@code archiver}, so the rules for
 * {@code archiver} also apply to it. A store is identified by type and name, such as {@code mysql/main1} or
 * {@code postgresql/orders}.
 *
 * <p>While freno does not respond, writes are refused, unless you set {@link #withFailOpenAfter}.
 *
 * <p>Immutable and thread-safe. The client needs no closing: the threads of the JDK's HTTP client end when the client
 * is no longer referenced.
 */
public final class Freno {
    /** The maximum number of distinct checks that are cached so that threads can share the responses. */
    private static final int MAX_SHARED_CHECKS = 1000;

    private static final double ANY_VALUE = 1e9;

    private final ClientSettings settings;
    private final Map<CheckRequest, StoreChecks> sharedChecks = new LinkedHashMap<>(16, 0.75f, true) {
        @Override
        protected boolean removeEldestEntry(Map.Entry<CheckRequest, StoreChecks> eldest) {
            return size() > MAX_SHARED_CHECKS;
        }
    };
    private @Nullable CheckTransport transport;

    private Freno(ClientSettings settings) {
        this.settings = settings;
    }

    /**
     * Creates a client for the nodes of one freno group, or for a load balancer in front of the nodes. Any node can
     * handle checks. With several addresses, the client tries another address when a node does not respond.
     *
     * @param addresses one or more URLs, such as {@code http://freno.example.com:9777}. With {@code off} alone, as in
     *     tests, all checks are allowed without a node
     */
    public static Freno at(String... addresses) {
        return new Freno(ClientSettings.of(List.of(addresses)));
    }

    /**
     * Creates a client from the environment variables that freno's clients for other languages also use.
     * {@code FRENO_URL} holds the comma-separated node addresses, by default {@code http://localhost:9777}.
     * {@code FRENO_TOKEN} holds the token, if freno requires a login.
     */
    public static Freno fromEnvironment() {
        return of(System.getenv());
    }

    static Freno of(Map<String, String> environment) {
        String[] addresses = Arrays.stream(
                        environment.getOrDefault("FRENO_URL", "").split(","))
                .filter(address -> !address.isBlank())
                .toArray(String[]::new);
        Freno freno = addresses.length == 0 ? at("http://localhost:9777") : at(addresses);
        String token = environment.getOrDefault("FRENO_TOKEN", "");
        return token.isBlank() ? freno : freno.withToken(token);
    }

    /** Creates a client for a freno node in the same process, or a test double. Login, TLS and timeout are ignored. */
    public static Freno in(CheckService node) {
        return new Freno(ClientSettings.of(node));
    }

    /** Returns a client that logs in with a bearer token. Whitespace and line breaks in the token are removed. */
    public Freno withToken(String token) {
        // Keep only printable ASCII, because the JDK's error about an invalid header would reveal the token.
        return new Freno(settings.withLogin("Bearer " + token.replaceAll("[^!-~]", "")));
    }

    /** Returns a client that logs in with a user name and password (HTTP basic authentication). */
    public Freno withUser(String name, String password) {
        return new Freno(settings.withLogin(ClientSettings.basicAuthHeader(name + ":" + password)));
    }

    /** Returns a client that uses this TLS context's trust store and client certificate for {@code https} addresses. */
    public Freno withTls(SSLContext context) {
        return new Freno(settings.withTls(context));
    }

    /** Returns a client that waits this long for a node's response before trying another node. The default is 2 s. */
    public Freno withTimeout(Duration time) {
        if (time.isNegative() || time.isZero()) {
            throw new IllegalArgumentException("the timeout must be positive: " + time);
        }
        return new Freno(settings.withTimeout(time));
    }

    /**
     * Returns a client that fails open: once freno has not responded for this long, apps may write until freno responds
     * again. By default, apps wait instead. A refusal counts as a response, but a "no leader" error does not.
     */
    public Freno withFailOpenAfter(Duration time) {
        if (time.isNegative()) {
            throw new IllegalArgumentException("the time before failing open must not be negative: " + time);
        }
        return new Freno(settings.withFailOpenAfter(time));
    }

    /** Returns a client that also notifies this listener of refusals, waits and outages. */
    public Freno withListener(ThrottleListener listener) {
        return new Freno(settings.withListener(listener));
    }

    /**
     * Creates a throttler for a job that writes in chunks.
     *
     * @param app the name of the job
     * @param stores the stores that the job writes to, such as {@code mysql/main1}. All of them must allow each write
     */
    public Throttler throttler(String app, String... stores) {
        return new Throttler(this, app, List.of(stores));
    }

    /** Returns whether the app may write to the store now. To wait for permission, use {@link #throttler} instead. */
    public boolean isWritable(String app, String store) {
        return check(app, store).isWritable();
    }

    /**
     * Checks whether the app may write to the store now, and returns the result with its reason. Returns within
     * seconds, even if freno does not respond.
     */
    public Answer check(String app, String store) {
        return checkBlocking(CheckRequest.forWrite(app, store, false));
    }

    /** Checks asynchronously whether the app may write to the store. An outage yields an answer, not an exception. */
    public CompletableFuture<Answer> checkAsync(String app, String store) {
        return getOrCreateChecks(CheckRequest.forWrite(app, store, false)).checkPlainly();
    }

    /**
     * Checks whether the store's metric value, such as its replication lag in seconds, is at most the given threshold.
     * Intended for jobs that read from replicas.
     */
    public Answer checkRead(String app, String store, double threshold) {
        return checkBlocking(CheckRequest.forRead(app, store, threshold));
    }

    /**
     * Returns the value of the store's first metric, usually the replication lag in seconds, or empty if freno does not
     * report a value to this app.
     */
    public OptionalDouble lag(String app, String store) {
        return checkRead(app, store, ANY_VALUE).firstMetricValue();
    }

    /**
     * Returns whether a freno node responds at one of the addresses, for use in an application's health check. Returns
     * within seconds.
     */
    public boolean isReachable() {
        return transport().isReachable();
    }

    private Answer checkBlocking(CheckRequest checkRequest) {
        CompletableFuture<Answer> answer = getOrCreateChecks(checkRequest).checkPlainly();
        try {
            return answer.get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Answer.noResponse(checkRequest, "interrupted", false);
        } catch (ExecutionException e) {
            throw new IllegalStateException("a defect of freno's client", e.getCause());
        }
    }

    synchronized StoreChecks getOrCreateChecks(CheckRequest checkRequest) {
        return sharedChecks.computeIfAbsent(checkRequest, key -> new StoreChecks(key, transport()));
    }

    ThrottleListeners listeners() {
        return new ThrottleListeners(settings.listeners());
    }

    private synchronized CheckTransport transport() {
        if (transport == null) {
            CheckService local = settings.local();
            if (local != null) {
                transport = new InProcessTransport(local, listeners());
            } else {
                transport = settings.isOff() ? new OffTransport() : new HttpTransport(settings);
            }
        }
        return transport;
    }

    /** Returns the addresses of the freno nodes, without credentials. */
    @Override
    public String toString() {
        return settings.toString();
    }
}
