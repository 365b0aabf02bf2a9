package dev.freno.server.access;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class CredentialsTest {
    /** A bcrypt hash from the examples of Prometheus, created with {@code htpasswd -B}. */
    private static final String OF_PROMETHEUS = "$2y$12$1DpfPeqF9HzHJt.EWswy1exHluGfbhnn3yXhR7Xes6m3WJqFg0Wby";

    @Test
    void passwordIsVerifiedAgainstABcryptHashFromAnotherProgram() {
        assertThat(Credentials.passwordMatches("alice123", OF_PROMETHEUS)).isTrue();
        assertThat(Credentials.passwordMatches("alice124", OF_PROMETHEUS)).isFalse();
    }

    @Test
    void emptyOrVeryLongWrongPasswordIsRejectedWithoutAnException() {
        assertThat(Credentials.passwordMatches("", OF_PROMETHEUS)).isFalse();
        assertThat(Credentials.passwordMatches("ü".repeat(4000), OF_PROMETHEUS)).isFalse();
    }

    @Test
    void passwordHashIsSaltedAndMatchesThePassword() {
        String hash = Credentials.hashPassword("schlüssel".toCharArray());
        assertThat(hash).startsWith("$2y$10$").isNotEqualTo(Credentials.hashPassword("schlüssel".toCharArray()));
        assertThat(Credentials.passwordMatches("schlüssel", hash)).isTrue();
    }
}
