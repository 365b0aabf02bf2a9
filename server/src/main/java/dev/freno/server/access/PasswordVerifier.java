package dev.freno.server.access;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Ticker;
import dev.freno.server.config.AccessSettings.User;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Verifies passwords with the deliberately slow bcrypt, on a dedicated thread. A correct password is cached as an HMAC
 * under a key private to this process, so its user is accepted at once, even during a brute-force attack. A wrong
 * password is cached for a while too, so a job that retries an old password costs no CPU and locks nobody out.
 * Thread-safe.
 */
final class PasswordVerifier implements AutoCloseable {
    /** The maximum number of passwords that wait for bcrypt verification. Further logins are refused as busy. */
    static final int MAX_WAITING = 32;

    private static final int MAX_REMEMBERED = 10_000;
    private static final String MAC = "HmacSHA256";
    private static final int KEY_BYTES = 32;

    private final SecretKeySpec key;
    private final FailedLoginLimiter attemptLimiter;

    /** The HMAC of each user's last verified password, by user name. */
    private final Map<String, String> verifiedByUser = new ConcurrentHashMap<>();

    /** The verifications that are in progress or have recently failed, keyed by the HMAC of the credentials. */
    private final Cache<String, CompletableFuture<VerificationResult>> verifications;

    private final ThreadPoolExecutor thread = new ThreadPoolExecutor(
            1,
            1,
            0,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(MAX_WAITING),
            Thread.ofPlatform().daemon().name("freno-logins").factory());

    enum VerificationResult {
        RIGHT,
        WRONG,
        /** The password was not verified, because the client's address has had too many failed logins. */
        TOO_MANY_TRIES,
        /** The password was not verified, because the queue of verifications is full. */
        BUSY
    }

    PasswordVerifier(Ticker ticker) {
        byte[] random = new byte[KEY_BYTES];
        new SecureRandom().nextBytes(random);
        this.key = new SecretKeySpec(random, MAC);
        this.attemptLimiter = new FailedLoginLimiter(ticker);
        this.verifications = newExpiringCache(ticker);
    }

    private static <V> Cache<String, V> newExpiringCache(Ticker ticker) {
        return Caffeine.newBuilder()
                .maximumSize(MAX_REMEMBERED)
                .expireAfterWrite(FailedLoginLimiter.WINDOW)
                .ticker(ticker)
                .executor(Runnable::run)
                .build();
    }

    /** Returns true if this password was verified earlier against the user's current bcrypt hash. */
    boolean isAlreadyVerified(String name, String password, User user) {
        return computeCacheKey(name, password, user.hash().reveal()).equals(verifiedByUser.get(name));
    }

    /**
     * Verifies a password that is not cached as correct.
     *
     * @param hash the user's bcrypt hash, or a decoy hash if the user does not exist
     * @param address the client's IP address
     * @return a future that completes on any thread, and fails only because of a bug
     */
    CompletableFuture<VerificationResult> verify(String name, String password, String hash, String address) {
        String cacheKey = computeCacheKey(name, password, hash);
        CompletableFuture<VerificationResult> outcome = new CompletableFuture<>();
        CompletableFuture<VerificationResult> same = verifications.asMap().putIfAbsent(cacheKey, outcome);
        if (same != null) {
            return same;
        }
        if (!attemptLimiter.tryAcquireLoginAttempt(name, address)) {
            outcome.complete(VerificationResult.TOO_MANY_TRIES);
        } else {
            try {
                outcome.completeAsync(() -> verifyWithBcrypt(name, password, hash, cacheKey), thread);
            } catch (RejectedExecutionException full) {
                outcome.complete(VerificationResult.BUSY);
            }
        }
        return outcome.whenComplete((result, failure) -> {
            if (result != VerificationResult.WRONG) {
                verifications.invalidate(cacheKey);
            }
            if (result == VerificationResult.RIGHT || result == VerificationResult.BUSY) {
                attemptLimiter.decrementFailedLoginCount(name, address);
            }
        });
    }

    private VerificationResult verifyWithBcrypt(String name, String password, String hash, String cacheKey) {
        if (!Credentials.passwordMatches(password, hash)) {
            return VerificationResult.WRONG;
        }
        verifiedByUser.put(name, cacheKey);
        return VerificationResult.RIGHT;
    }

    void evictRemovedUsersFromCache(Set<String> names) {
        verifiedByUser.keySet().retainAll(names);
    }

    /** Returns the cache key for a login: an HMAC of the user name, the password and the bcrypt hash. */
    private String computeCacheKey(String name, String password, String hash) {
        try {
            Mac mac = Mac.getInstance(MAC);
            mac.init(key);
            for (String part : List.of(name, password, hash)) {
                mac.update(part.getBytes(StandardCharsets.UTF_8));
                mac.update((byte) 0);
            }
            return HexFormat.of().formatHex(mac.doFinal());
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("each JDK has " + MAC, e);
        }
    }

    @Override
    public void close() {
        var _ = thread.shutdownNow();
    }

    /**
     * Limits password guessing by counting failed and pending logins. Each IP address has a quota of attempts. Once a
     * user name has had too many failures from all addresses, a much smaller quota applies to that name. The quota
     * never drops to zero, so an attacker at another address cannot lock a user out.
     */
    static final class FailedLoginLimiter {
        static final Duration WINDOW = Duration.ofMinutes(10);
        static final int PER_ADDRESS = 20;
        static final int PER_NAME = 100;
        static final int PER_ADDRESS_FOR_ATTACKED_NAME = 3;

        /** IPv6 clients are counted by their /64 prefix, because one client can use a whole network of addresses. */
        private static final int NETWORK_BYTES = 8;

        private final Cache<String, AtomicInteger> addresses;
        private final Cache<String, AtomicInteger> names;

        FailedLoginLimiter(Ticker ticker) {
            this.addresses = newExpiringCache(ticker);
            this.names = newExpiringCache(ticker);
        }

        /**
         * Counts a login attempt for a user name and an address. Returns false if the address has used up its quota.
         */
        boolean tryAcquireLoginAttempt(String name, String address) {
            AtomicInteger ofAddress = failedLoginCounterFor(addresses, rateLimitKey(address));
            AtomicInteger ofName = failedLoginCounterFor(names, name);
            int maxAttempts = ofName.get() < PER_NAME ? PER_ADDRESS : PER_ADDRESS_FOR_ATTACKED_NAME;
            if (ofAddress.get() >= maxAttempts) {
                return false;
            }
            ofAddress.incrementAndGet();
            ofName.incrementAndGet();
            return true;
        }

        /**
         * Takes a login attempt off the count of failed logins, because its password was correct or was never verified.
         */
        void decrementFailedLoginCount(String name, String address) {
            for (AtomicInteger count : List.of(
                    failedLoginCounterFor(addresses, rateLimitKey(address)), failedLoginCounterFor(names, name))) {
                count.updateAndGet(before -> Math.max(0, before - 1));
            }
        }

        private static AtomicInteger failedLoginCounterFor(Cache<String, AtomicInteger> counters, String key) {
            return counters.get(key, fresh -> new AtomicInteger());
        }

        private static String rateLimitKey(String address) {
            try {
                InetAddress parsed = InetAddress.ofLiteral(address);
                return parsed instanceof Inet6Address
                        ? HexFormat.of().formatHex(Arrays.copyOf(parsed.getAddress(), NETWORK_BYTES))
                        : address;
            } catch (IllegalArgumentException unknown) {
                return address;
            }
        }
    }
}
