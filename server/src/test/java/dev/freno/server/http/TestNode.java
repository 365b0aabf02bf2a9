package dev.freno.server.http;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.TimeSource;
import dev.freno.lab.Eventually;
import dev.freno.server.Features;
import dev.freno.server.access.AccessControl;
import dev.freno.server.config.AccessSettings;
import dev.freno.server.config.ConfigFixture;
import dev.freno.server.config.ConfigLoader.ConfigStatus;
import dev.freno.server.config.FeatureSettings;
import dev.freno.server.config.GroupSecret;
import dev.freno.server.config.GroupSettings;
import dev.freno.server.config.NodeConfig;
import dev.freno.server.config.NodeConfig.BrowserProtection;
import dev.freno.server.config.NodeConfig.WebSettings;
import dev.freno.server.config.TrustedProxies;
import dev.freno.server.counters.CollectedMetrics;
import dev.freno.server.counters.NodeCounters;
import dev.freno.server.events.Event;
import dev.freno.server.events.EventBus;
import dev.freno.server.features.FeatureContext;
import dev.freno.server.features.RunningFeatures;
import dev.freno.server.group.Group;
import dev.freno.server.http.RawHttpClient.Response;
import dev.freno.server.http.check.FastCheckTransport;
import dev.freno.server.http.wire.NodeComponents;
import dev.freno.server.stores.check.Checker;
import dev.freno.server.stores.check.StoreRegistry;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxBuilder;
import io.vertx.core.VertxOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The HTTP side of a node on a free loopback port, over stores fed by hand, a group in memory and a clock that stands.
 */
public final class TestNode implements AutoCloseable {
    /** As where nothing is configured. */
    private static final List<FeatureSettings> FEATURES =
            ConfigFixture.minimalConfig().features();

    public final List<Event> publishedEvents = new CopyOnWriteArrayList<>();
    public final ManualMoments moments = new ManualMoments();
    public final TestStores stores = new TestStores();
    public final FakeGroup group = new FakeGroup();
    public final StoreRegistry served = stores.stores();
    public final NodeCounters counters;
    private final RunningFeatures features = new RunningFeatures();
    private final Checker checker;
    public volatile ConfigStatus configuration = ConfigStatus.atStartup(List.of());
    public final AccessControl access = new AccessControl(AccessSettings.DEFAULT, moments);
    public final Vertx vertx;
    public final HttpApi api;
    public final int port;

    /** What few tests need otherwise. */
    private record Settings(List<GroupSecret> secrets, WebSettings web, BrowserProtection browsers) {
        public static final Settings DEFAULT = of(List.of());

        public static Settings of(List<GroupSecret> secrets) {
            return new Settings(secrets, WebSettings.DEFAULT, BrowserProtection.DEFAULT);
        }
    }

    public TestNode() {
        this(HttpLimits.DEFAULT, 60);
    }

    /** What happened, in words. */
    public List<String> events() {
        return publishedEvents.stream().map(Event::text).toList();
    }

    public TestNode(HttpLimits limits, long defaultTtlMinutes) {
        this(limits, defaultTtlMinutes, NodeConfig.FollowerRequestMode.REFUSE);
    }

    /** A node that asks its leader for its clients. It knows none yet. */
    public static TestNode follower(GroupSecret... secrets) {
        TestNode node = withSecrets(secrets);
        node.group.leading = false;
        node.group.leader = null;
        return node;
    }

    public TestNode(HttpLimits limits, long defaultTtlMinutes, NodeConfig.FollowerRequestMode requests) {
        this(limits, defaultTtlMinutes, requests, null, null);
    }

    /** A node of a group with these secrets; it leads. */
    public static TestNode withSecrets(GroupSecret... secrets) {
        return withWebSettings(WebSettings.DEFAULT, secrets);
    }

    /** A node that guards itself against other web sites. */
    public static TestNode withBrowserSettings(BrowserProtection browsers) {
        return new TestNode(
                HttpLimits.DEFAULT,
                60,
                NodeConfig.FollowerRequestMode.REFUSE,
                null,
                null,
                true,
                new Settings(List.of(), WebSettings.DEFAULT, browsers));
    }

    /** A node that listens like this, of a group with these secrets. */
    public static TestNode withWebSettings(WebSettings web, GroupSecret... secrets) {
        return new TestNode(
                HttpLimits.DEFAULT,
                60,
                NodeConfig.FollowerRequestMode.FORWARD,
                null,
                null,
                true,
                new Settings(List.of(secrets), web, BrowserProtection.DEFAULT));
    }

    /** A node whose connections are Vert.x' alone. */
    public static TestNode withoutFastChecks() {
        return new TestNode(
                HttpLimits.DEFAULT, 60, NodeConfig.FollowerRequestMode.REFUSE, null, null, false, Settings.DEFAULT);
    }

    /** A node of a real group, with a real clock for all but its stores: their readings stay fresh. */
    public TestNode(
            HttpLimits limits,
            long defaultTtlMinutes,
            NodeConfig.FollowerRequestMode requests,
            @Nullable Group realGroup,
            @Nullable TimeSource realMoments,
            GroupSecret... secrets) {
        this(limits, defaultTtlMinutes, requests, realGroup, realMoments, true, Settings.of(List.of(secrets)));
    }

    private TestNode(
            HttpLimits limits,
            long defaultTtlMinutes,
            NodeConfig.FollowerRequestMode requests,
            @Nullable Group realGroup,
            @Nullable TimeSource realMoments,
            boolean fastChecks,
            Settings settings) {
        VertxBuilder builder = Vertx.builder()
                .with(new VertxOptions().setPreferNativeTransport(true).setEventLoopPoolSize(2));
        vertx = (fastChecks ? builder.withTransport(FastCheckTransport.createNativeOrNio()) : builder).build();
        RandomGenerator chance = () -> 1L << 62;
        Group followed = realGroup == null ? group : realGroup;
        TimeSource clock = realMoments == null ? moments : realMoments;
        checker = new Checker(served, followed, moments, chance);
        counters = new NodeCounters(served, checker, followed, moments);
        stores.feedFreshReadings(moments.now());
        EventBus events = new EventBus("127.0.0.1:10008", clock);
        NodeComponents parts = new NodeComponents(
                config(defaultTtlMinutes, requests, settings),
                access,
                "node-1.example",
                checker,
                served,
                followed,
                counters,
                stores::report,
                event -> {
                    publishedEvents.add(event);
                    events.publish(event);
                },
                () -> configuration,
                followed::warnings,
                clock);
        api = new HttpApi(vertx, parts, limits);
        FeatureContext node = new FeatureContext(
                "127.0.0.1:10008", parts, api, vertx, List::of, events, features::addMetrics, Features.ALL);
        features.setFeatures(
                Features.ALL.stream().map(type -> type.createFeature(node)).toList());
        features.addRoutes(api.routes());
        events.setListener(features);
        port = await(api.start(0, 2));
    }

    public static NodeConfig config(NodeConfig.FollowerRequestMode requests) {
        return config(60, requests, Settings.DEFAULT);
    }

    private static NodeConfig config(
            long defaultTtlMinutes, NodeConfig.FollowerRequestMode requests, Settings settings) {
        return new NodeConfig(
                0,
                null,
                settings.web(),
                settings.browsers(),
                AccessSettings.DEFAULT,
                TrustedProxies.NONE,
                new NodeConfig.NodeIdentity("dc1", "test", "dc1:test", ""),
                new GroupSettings.Raft(
                        "127.0.0.1:10008",
                        List.of("127.0.0.1:10008"),
                        Path.of("unused"),
                        false,
                        null,
                        settings.secrets(),
                        false),
                List.of(),
                new NodeConfig.FollowerSettings(Duration.ofSeconds(1), requests),
                Duration.ofMinutes(defaultTtlMinutes),
                null,
                Duration.ofDays(2),
                FEATURES,
                Map.of());
    }

    /** As the group tells when rules or leadership have changed. */
    public void checksChanged() {
        checker.waitingCheckCounts().reevaluateWaitingChecks();
    }

    public InstanceKey address() {
        return new InstanceKey("127.0.0.1", port);
    }

    /** Asks in the background. */
    public CompletableFuture<Response> requestAsync(String method, String target) {
        CompletableFuture<Response> response = new CompletableFuture<>();
        Thread.ofVirtual().start(() -> {
            try {
                response.complete(request(method, target));
            } catch (IOException e) {
                response.completeExceptionally(e);
            }
        });
        return response.orTimeout(60, TimeUnit.SECONDS);
    }

    /** Waits until so many requests are on their way to the leader, or wait for one. */
    public void awaitPending(int count) {
        Eventually.eventually(
                "pending",
                Eventually.DEFAULT_TIMEOUT,
                () -> metricValue("freno_forwarded_pending"),
                now -> now == count);
    }

    /** What is counted, by name and labels, such as {@code freno_http_answers_total.200}. */
    public long metricValue(String key) {
        return metricValues().getOrDefault(key, 0).longValue();
    }

    /** How many checks wait. */
    public int waitingCheckCount() {
        return checker.waitingCheckCounts().count();
    }

    public SortedMap<String, Number> metricValues() {
        SortedMap<String, Number> numbers = new TreeMap<>(CollectedMetrics.collect(counters::writeMetrics));
        counters.checkCounters().writeMetrics(numbers);
        return numbers;
    }

    public Response get(String target, String... headers) throws IOException {
        return RawHttpClient.exchange(port, "GET", target, headers);
    }

    public Response head(String target) throws IOException {
        return RawHttpClient.exchange(port, "HEAD", target);
    }

    /** Sends a body of JSON. */
    public Response sendJson(String method, String target, String json) throws IOException {
        try (RawHttpClient client = new RawHttpClient(port)) {
            client.send(method + " " + target + " HTTP/1.1\r\nHost: freno\r\nContent-Type: application/json\r\n"
                    + "Content-Length: " + json.length() + "\r\n\r\n" + json);
            return client.receive(false);
        }
    }

    public Response request(String method, String target) throws IOException {
        return RawHttpClient.exchange(port, method, target);
    }

    public static <T> T await(Future<T> future) {
        return future.toCompletionStage()
                .toCompletableFuture()
                .orTimeout(60, TimeUnit.SECONDS)
                .join();
    }

    /** As a node does that ends. */
    public Future<Void> stop() {
        features.stop();
        return api.close();
    }

    @Override
    public void close() {
        await(stop());
        features.close();
        counters.close();
        await(vertx.close());
    }
}
