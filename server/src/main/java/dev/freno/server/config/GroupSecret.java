package dev.freno.server.config;

import java.security.SecureRandom;
import java.util.Base64;
import java.util.HexFormat;

/**
 * The secret of 32 random bytes that all nodes of a group share. {@link #toString} never shows it.
 *
 * @param reveal the secret as 44 characters of base64, which {@link #parse} accepts
 */
public record GroupSecret(String reveal) {
    public static final int LENGTH = 32;

    /** The instructions that error messages give to an operator who has not configured a {@code GroupSecret}. */
    public static final String HOW_TO_ADD =
            "Add \"GroupSecret\": \"${FRENO_GROUP_SECRET}\" on all nodes, and set that variable to what 'freno group"
                    + " secret' prints, the same for all";

    public GroupSecret(byte[] bytes) {
        this(Base64.getEncoder().encodeToString(bytes));
    }

    /**
     * Parses a secret in base64 or hex, as {@code freno group secret} and {@code openssl rand} print it. Whitespace is
     * ignored.
     *
     * @throws IllegalArgumentException if the text is not 32 encoded bytes; the message does not quote the text
     */
    public static GroupSecret parse(String text) {
        String plain = text.replaceAll("\\s", "");
        byte[] bytes;
        try {
            bytes = plain.length() == 2 * LENGTH
                    ? HexFormat.of().parseHex(plain)
                    : Base64.getDecoder().decode(plain);
        } catch (IllegalArgumentException unreadable) {
            bytes = new byte[0];
        }
        if (bytes.length != LENGTH) {
            throw new IllegalArgumentException(
                    "not a secret: 32 random bytes in base64 or hex are needed, as freno group secret prints them");
        }
        return new GroupSecret(bytes);
    }

    public static GroupSecret random() {
        byte[] bytes = new byte[LENGTH];
        new SecureRandom().nextBytes(bytes);
        return new GroupSecret(bytes);
    }

    public byte[] bytes() {
        return Base64.getDecoder().decode(reveal);
    }

    @Override
    public String toString() {
        return "***";
    }
}
