package dev.freno.server.http.routes;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import dev.freno.core.time.TimeSource;
import dev.freno.server.events.Event.RequestSender;
import io.netty.util.NetUtil;
import java.time.Duration;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the rate at which one client can add rules, such as throttles, once {@link #MIN_RULES_TO_LIMIT} rules exist: a burst of
 * {@link #BURST_SIZE} rules, and then one per {@link #REFILL_INTERVAL}. Changing or removing a rule is not limited. A client is
 * identified by its login, or else by its address; for IPv6 by its /64 network, because one host can use any address in
 * that network.
 *
 * <p>Thread-safe.
 */
final class RuleRateLimit {
    /** Adding rules is rate-limited only once this many rules exist. Until then, scripts may add rules at any speed. */
    static final int MIN_RULES_TO_LIMIT = 1_000;

    /** How many rules a client may add in a burst. A legitimate script may throttle several hundred apps. */
    static final int BURST_SIZE = 500;

    static final Duration REFILL_INTERVAL = Duration.ofSeconds(2);

    /** A forwarding node gets this multiple of a client's rate, because it forwards the commands of several clients. */
    private static final int NODE_RATE_FACTOR = 4;

    private static final int MAX_CLIENTS = 10_000;
    private static final int NETWORK_BYTES = 8;
    private static final long FULL_REFILL_NANOS =
            REFILL_INTERVAL.multipliedBy(BURST_SIZE).toNanos();

    private final TimeSource moments;

    /** For each client, the time in nanoseconds at which the client may again add a full burst of rules. */
    private final Cache<String, AtomicLong> refilledAtByClient;

    RuleRateLimit(TimeSource moments) {
        this.moments = moments;
        this.refilledAtByClient = Caffeine.newBuilder()
                .maximumSize(MAX_CLIENTS)
                .expireAfterAccess(Duration.ofNanos(FULL_REFILL_NANOS))
                .ticker(() -> moments.now().nanos())
                .executor(Runnable::run)
                .build();
    }

    /**
     * Returns whether a client may add another rule, and if so charges it to the client's allowance.
     *
     * @param isNode whether the sender claims to be a forwarding node, in a group without a secret to verify that
     */
    boolean tryAcquire(RequestSender sender, boolean isNode) {
        long now = moments.now().nanos();
        long cost = REFILL_INTERVAL.toNanos() / (isNode ? NODE_RATE_FACTOR : 1);
        AtomicLong refilledAt =
                refilledAtByClient.get(clientKey(sender) + (isNode ? " node" : ""), name -> new AtomicLong(now));
        while (true) {
            long previous = refilledAt.get();
            long next = Math.max(previous - now, 0) + cost;
            if (next > FULL_REFILL_NANOS) {
                return false;
            }
            if (refilledAt.compareAndSet(previous, now + next)) {
                return true;
            }
        }
    }

    private static String clientKey(RequestSender sender) {
        if (sender.who() != null) {
            return "user " + sender.who();
        }
        byte[] address = NetUtil.createByteArrayFromIpAddressString(sender.client());
        return address == null || address.length <= NETWORK_BYTES
                ? sender.client()
                : HexFormat.of().formatHex(Arrays.copyOf(address, NETWORK_BYTES));
    }
}
