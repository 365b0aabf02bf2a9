package dev.freno.server.access;

import static org.assertj.core.api.Assertions.assertThat;

import at.favre.lib.crypto.bcrypt.BCrypt;
import at.favre.lib.crypto.bcrypt.BCrypt.Version;
import dev.freno.core.time.Moment;
import dev.freno.server.access.AccessControl.LoginResult;
import dev.freno.server.access.PasswordVerifier.FailedLoginLimiter;
import dev.freno.server.config.AccessLevel;
import dev.freno.server.config.AccessSettings;
import dev.freno.server.config.AccessSettings.User;
import dev.freno.server.config.Secret;
import dev.freno.server.events.Event;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class AccessControlTest {
    private static final int CHEAP = 4;
    private static final LoginResult WRONG = new LoginResult.WrongCredentials();
    private static final LoginResult LIMITED = new LoginResult.RateLimited();

    private long nanos;
    private int guesses;
    private final AccessControl access =
            new AccessControl(alice("right", Version.VERSION_2A), () -> new Moment(nanos, 0));

    @AfterEach
    void close() {
        access.close();
    }

    private static AccessSettings alice(String password, Version version) {
        String hash = BCrypt.with(version).hashToString(CHEAP, password.toCharArray());
        Map<String, User> users = Map.of("alice", new User(new Secret(hash), AccessLevel.OPERATE));
        return new AccessSettings(AccessLevel.ASK, users, Map.of(), Map.of("ops", AccessLevel.OBSERVE), null);
    }

    private static String basic(String name, String password) {
        byte[] pair = (name + ":" + password).getBytes(StandardCharsets.UTF_8);
        return "basic " + Base64.getEncoder().encodeToString(pair);
    }

    private LoginResult login(String name, String password, String address) {
        return access.authenticate(basic(name, password), address)
                .orTimeout(60, TimeUnit.SECONDS)
                .join();
    }

    private void guess(int times, String name, String address) {
        for (int i = 0; i < times; i++) {
            assertThat(login(name, "guess" + ++guesses, address)).isEqualTo(WRONG);
        }
    }

    @Test
    void verifiedPasswordIsCachedForLaterLogins() {
        assertThat(access.authenticateWithoutBlocking(basic("alice", "right"))).isNull();
        Caller alice = new Caller("alice", AccessLevel.OPERATE);
        assertThat(login("alice", "right", "10.0.0.1")).isEqualTo(new LoginResult.Authenticated(alice));
        assertThat(access.authenticateWithoutBlocking(basic("alice", "right"))).isEqualTo(alice);
        assertThat(access.authenticateWithoutBlocking(basic("alice", "wrong"))).isNull();
    }

    @Test
    void changingAPasswordInvalidatesTheCachedOldOne() {
        for (Version version : new Version[] {Version.VERSION_2B, Version.VERSION_2Y}) {
            login("alice", "right", "10.0.0.1");
            access.applySettings(alice("new", version));
            assertThat(access.authenticateWithoutBlocking(basic("alice", "right")))
                    .isNull();
            assertThat(login("alice", "right", "10.0.0.1")).isEqualTo(WRONG);
            assertThat(login("alice", "new", "10.0.0.1")).isInstanceOf(LoginResult.Authenticated.class);
        }
    }

    @Test
    void addressWithTooManyFailedLoginsIsBlockedForTenMinutes() {
        guess(FailedLoginLimiter.PER_ADDRESS, "somebody", "10.0.0.1");
        assertThat(login("alice", "right", "10.0.0.1")).isEqualTo(LIMITED);
        assertThat(login("alice", "right", "10.0.0.2")).isInstanceOf(LoginResult.Authenticated.class);
        assertThat(login("alice", "right", "10.0.0.1")).isInstanceOf(LoginResult.Authenticated.class);
        assertThat(login("alice", "guess", "10.0.0.1")).isEqualTo(LIMITED);
        nanos += FailedLoginLimiter.WINDOW.plus(Duration.ofSeconds(1)).toNanos();
        assertThat(login("alice", "guess", "10.0.0.1")).isEqualTo(WRONG);
    }

    /** Otherwise a job that keeps sending an old password would lock out every client that shares its address. */
    @Test
    void repeatedWrongPasswordCountsAsOneFailedLogin() {
        for (int i = 0; i < 2 * FailedLoginLimiter.PER_ADDRESS; i++) {
            assertThat(login("alice", "old", "10.0.0.1")).isEqualTo(WRONG);
        }
        assertThat(login("alice", "right", "10.0.0.1")).isInstanceOf(LoginResult.Authenticated.class);
    }

    /** An attacker with many addresses gets few guesses, and cannot lock out a user who has not logged in yet. */
    @Test
    void userNameGuessedFromManyAddressesStillAllowsEachAddressAFewAttempts() {
        for (int i = 0; i < FailedLoginLimiter.PER_NAME / FailedLoginLimiter.PER_ADDRESS; i++) {
            guess(FailedLoginLimiter.PER_ADDRESS, "alice", "10.0.1." + i);
        }
        guess(FailedLoginLimiter.PER_ADDRESS_FOR_ATTACKED_NAME, "alice", "10.0.0.1");
        assertThat(login("alice", "guess", "10.0.0.1")).isEqualTo(LIMITED);
        guess(FailedLoginLimiter.PER_ADDRESS_FOR_ATTACKED_NAME - 1, "alice", "10.0.0.2");
        assertThat(login("alice", "right", "10.0.0.2")).isInstanceOf(LoginResult.Authenticated.class);
    }

    @Test
    void loginLimiterCountsAnIpv6NetworkAsOneAddress() {
        guess(FailedLoginLimiter.PER_ADDRESS, "alice", "2001:db8::1");
        assertThat(login("alice", "guess", "2001:db8::2")).isEqualTo(LIMITED);
        assertThat(login("alice", "guess", "2001:db8:0:1::1")).isEqualTo(WRONG);
    }

    @Test
    void authenticatedCallerNeverHasFewerRightsThanAnonymousCallers() {
        assertThat(access.configuredLogins()
                        .authenticateByCertificate(() -> "ops")
                        .hasAccessLevel(AccessLevel.OBSERVE))
                .isTrue();
        assertThat(access.configuredLogins().authenticateByCertificate(() -> "other"))
                .isEqualTo(Caller.anonymous(AccessLevel.ASK));
        access.applySettings(
                new AccessSettings(AccessLevel.OPERATE, Map.of(), Map.of(), Map.of("ops", AccessLevel.OBSERVE), null));
        assertThat(access.configuredLogins().authenticateByCertificate(() -> "ops"))
                .isEqualTo(new Caller("ops", AccessLevel.OPERATE));
    }

    @Test
    void callerRestrictedToAnAppMayAlsoUseItsColonSeparatedSubApps() {
        Caller bound = new Caller("job", AccessLevel.ASK, Set.of("Archiver", "batch:users"));
        assertThat(bound.mayUseAppName("archiver")).isTrue();
        assertThat(bound.mayUseAppName("archiver:x:y")).isTrue();
        assertThat(bound.mayUseAppName("batch:users:x")).isTrue();
        assertThat(bound.mayUseAppName("batch")).isFalse();
        assertThat(bound.mayUseAppName("archiver2")).isFalse();
        assertThat(bound.mayUseAppName("")).isFalse();
    }

    @Test
    void accessChangeEventListsAddedChangedAndRemovedLogins() {
        User user = new User(new Secret("$2y$"), AccessLevel.OPERATE);
        AccessSettings before = new AccessSettings(
                AccessLevel.OPERATE,
                Map.of("ann", user, "bob", user),
                Map.of("job", token(AccessLevel.ASK)),
                Map.of(),
                null);
        AccessSettings after = new AccessSettings(
                AccessLevel.ASK,
                Map.of("ann", user),
                Map.of("job", token(AccessLevel.OPERATE)),
                Map.of("ann", AccessLevel.ASK, "eve", AccessLevel.ASK),
                null);
        assertThat(AccessControl.describeChanges(before, after))
                .isEqualTo(new Event.AccessChanged(List.of("eve"), List.of("ann", "everybody", "job"), List.of("bob")));
        assertThat(AccessControl.describeChanges(before, before)).isNull();
    }

    private static AccessSettings.Token token(AccessLevel level) {
        return new AccessSettings.Token("00", level, Set.of());
    }
}
