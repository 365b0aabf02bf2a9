package dev.freno.server.access;

import at.favre.lib.crypto.bcrypt.BCrypt;
import at.favre.lib.crypto.bcrypt.BCrypt.Version;
import at.favre.lib.crypto.bcrypt.LongPasswordStrategies;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Locale;
import java.util.random.RandomGenerator;

/**
 * Hashes passwords and tokens. Passwords use the deliberately slow bcrypt, like {@code htpasswd -B} and Prometheus.
 * Tokens are long and random, so the fast SHA-256 is enough for them.
 */
public final class Credentials {
    /** The prefix of every token, by which people and secret scanners can recognize a leaked token. */
    public static final String TOKEN_PREFIX = "freno_";

    /** The bcrypt cost of new password hashes. Verifying a password then takes about 150 ms. */
    static final int COST = 10;

    private static final int TOKEN_BYTES = 32;

    /** Truncates passwords to bcrypt's maximum length, as other bcrypt implementations do. */
    private static final BCrypt.Verifyer VERIFIER =
            BCrypt.verifyer(Version.VERSION_2Y, LongPasswordStrategies.truncate(Version.VERSION_2Y));

    private Credentials() {}

    /**
     * Returns the bcrypt hash of a password, for the configuration.
     *
     * @throws IllegalArgumentException if the password is empty, or longer than bcrypt's limit
     */
    public static String hashPassword(char[] password) {
        return BCrypt.with(Version.VERSION_2Y).hashToString(COST, password);
    }

    /** Verifies a password against a bcrypt hash, which takes from 100 ms to seconds. */
    static boolean passwordMatches(String password, String hash) {
        return VERIFIER.verify(password.getBytes(StandardCharsets.UTF_8), hash.getBytes(StandardCharsets.US_ASCII))
                .verified;
    }

    /** Returns the cost of a well-formed bcrypt hash, such as 10 for {@code $2y$10$…}. Each step doubles the time. */
    static int bcryptCost(String hash) {
        return Integer.parseInt(hash, 4, 6, 10);
    }

    /** Returns a bcrypt hash that matches no password, but takes as long to verify as a real hash of this cost. */
    static String dummyBcryptHash(int cost) {
        return String.format(Locale.ROOT, "$2y$%02d$%s", cost, ".".repeat(53));
    }

    /**
     * Generates a token. The configuration stores only its hash, so its owner sees the token once.
     *
     * @param random must be cryptographically secure
     */
    public static String newToken(RandomGenerator random) {
        byte[] bytes = new byte[TOKEN_BYTES];
        random.nextBytes(bytes);
        return TOKEN_PREFIX + Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }

    public static String hashToken(String token) {
        try {
            byte[] hash = MessageDigest.getInstance("SHA-256").digest(token.getBytes(StandardCharsets.UTF_8));
            return HexFormat.of().formatHex(hash);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("each JDK has SHA-256", e);
        }
    }
}
