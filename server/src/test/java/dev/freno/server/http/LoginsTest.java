package dev.freno.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import at.favre.lib.crypto.bcrypt.BCrypt;
import dev.freno.server.access.Credentials;
import dev.freno.server.config.AccessLevel;
import dev.freno.server.config.AccessSettings;
import dev.freno.server.config.Secret;
import dev.freno.server.http.RawHttpClient.Response;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests authentication and access levels over HTTP. */
class LoginsTest {
    private static final int CHEAP = 4;
    private static final String TOKEN = Credentials.newToken(new Random(1));
    private static final String BEARER = "Authorization: Bearer " + TOKEN;
    private static final String CHECK = "/check/archiver/mysql/ok";

    private final TestNode node = new TestNode();

    @AfterEach
    void close() {
        node.close();
    }

    private int status(String target, String... headers) throws IOException {
        return node.get(target, headers).status();
    }

    private void everybodyMay(AccessLevel level) {
        node.access.applySettings(AccessSettings.withAnonymousLevel(level));
    }

    private static AccessSettings settings(
            AccessLevel anonymous, AccessLevel alice, AccessLevel token, String... apps) {
        String hash = BCrypt.withDefaults().hashToString(CHEAP, "secret".toCharArray());
        return new AccessSettings(
                anonymous,
                Map.of("alice", new AccessSettings.User(new Secret(hash), alice)),
                Map.of("job", new AccessSettings.Token(Credentials.hashToken(TOKEN), token, Set.of(apps))),
                Map.of(),
                null);
    }

    private static String basic(String name, String password) {
        byte[] pair = (name + ":" + password).getBytes(StandardCharsets.UTF_8);
        return "Authorization: Basic " + Base64.getEncoder().encodeToString(pair);
    }

    @Test
    void anonymousClientHasFullAccessByDefault() throws IOException {
        assertThat(status("/check/app/mysql/ok")).isEqualTo(200);
        assertThat(status("/stores")).isEqualTo(200);
        assertThat(status("/throttle-app/x")).isEqualTo(200);
        assertThat(status("/throttle-app/x", basic("who", "ever"))).isEqualTo(200);
        assertThat(status("/nothing")).isEqualTo(404);
    }

    @Test
    void anonymousAskLevelAllowsChecksButNotReportsOrCommands() throws IOException {
        everybodyMay(AccessLevel.ASK);
        assertThat(status(CHECK)).isEqualTo(200);
        assertThat(status("/lb-check")).isEqualTo(200);
        assertThat(status("/metrics-health")).isEqualTo(200);
        assertThat(status("/stores")).isEqualTo(401);
        assertThat(status("/throttle-app/x")).isEqualTo(401);
        assertThat(node.group.rules().throttles()).isEmpty();
        assertThat(node.publishedEventTexts())
                .singleElement()
                .asString()
                .contains("GET /throttle-app/x", "127.0.0.1", "refused");
    }

    @Test
    void livenessRoutesNeverRequireALogin() throws IOException {
        everybodyMay(AccessLevel.OPEN);
        assertThat(status(CHECK)).isEqualTo(401);
        assertThat(status("/lb-check")).isEqualTo(200);
        assertThat(status("/leader-check")).isEqualTo(200);
    }

    /** Regression: root on the node's own machine needed a login to see the node's status. */
    @Test
    void localCliTokenGrantsReadOnlyAccess() throws IOException {
        String local = "Authorization: Bearer " + node.access.tokenForLocalCli();
        assertThat(status("/stores", local)).isEqualTo(200);
        for (AccessSettings settings : List.of(
                AccessSettings.withAnonymousLevel(AccessLevel.OPEN),
                settings(AccessLevel.OPEN, AccessLevel.OPERATE, AccessLevel.OPERATE))) {
            node.access.applySettings(settings);
            assertThat(status("/stores", local)).isEqualTo(200);
            assertThat(status(CHECK, local)).isEqualTo(200);
            assertThat(status("/throttle-app/x", local)).isEqualTo(401);
            assertThat(status("/stores", local + "x")).isEqualTo(401);
        }
    }

    /** Regression: a user name with a line break could forge log lines. */
    @Test
    void refusedLoginEventContainsNoTokenOrLineBreak() throws IOException {
        node.access.applySettings(settings(AccessLevel.ASK, AccessLevel.OBSERVE, AccessLevel.ASK));
        status("/stores", basic("a\nINFO all is well", "wrong"));
        status("/stores", basic(TOKEN + "x", ""));
        assertThat(node.publishedEventTexts())
                .containsExactly(
                        "a login by a?INFO all is well from 127.0.0.1 is refused: wrong name, password or token",
                        "a login by freno_… from 127.0.0.1 is refused: wrong name, password or token");
    }

    @Test
    void refusedCommandsAndLoginsArePublishedAsEvents() throws IOException {
        node.access.applySettings(settings(AccessLevel.ASK, AccessLevel.OBSERVE, AccessLevel.ASK));
        status("/stores");
        status("/throttle-app/x?reason=y");
        status("/stores", basic("alice", "wrong"));
        status("/throttle-app/x", basic("alice", "secret"));
        assertThat(node.publishedEventTexts())
                .containsExactly(
                        "GET /throttle-app/x?reason=y from 127.0.0.1 is refused: log in with a user or token that has the access level operate",
                        "a login by alice from 127.0.0.1 is refused: wrong name, password or token",
                        "GET /throttle-app/x by alice from 127.0.0.1 is refused: 'alice' may not operate");
    }

    /**
     * Regression: the audit log omitted the owner of a token, and recorded the unverified user name that a client with
     * a certificate sent.
     */
    @Test
    void refusedCommandEventNamesOnlyAnAuthenticatedCaller() throws IOException {
        node.access.applySettings(settings(AccessLevel.ASK, AccessLevel.OBSERVE, AccessLevel.ASK));
        status("/throttle-app/x", BEARER);
        everybodyMay(AccessLevel.ASK);
        status("/throttle-app/x", basic("alice", "made up"));
        assertThat(node.publishedEventTexts())
                .containsExactly(
                        "GET /throttle-app/x by job from 127.0.0.1 is refused: 'job' may not operate",
                        "GET /throttle-app/x from 127.0.0.1 is refused: log in with a user or token that has the access level operate");
    }

    @Test
    void anonymousClientCannotDiscoverWhichRoutesExist() throws IOException {
        everybodyMay(AccessLevel.ASK);
        for (String method : new String[] {"GET", "HEAD", "OPTIONS", "PUT"}) {
            assertThat(node.request(method, "/nothing").status()).isEqualTo(401);
            assertThat(node.request(method, "/stores").status()).isEqualTo(401);
        }
    }

    @Test
    void unauthorizedResponseExplainsHowToLogIn() throws IOException {
        everybodyMay(AccessLevel.ASK);
        Response refused = node.get("/rules");
        assertThat(refused.header("www-authenticate")).isNotEmpty();
        assertThat(refused.body())
                .isEqualTo(
                        "{\"StatusCode\":401,\"Message\":\"log in with a user or token that has the access level observe\"}\n");
    }

    @Test
    void loggedInUserHasTheConfiguredAccessLevel() throws IOException {
        node.access.applySettings(settings(AccessLevel.ASK, AccessLevel.OBSERVE, AccessLevel.ASK));
        assertThat(status("/rules", basic("alice", "secret"))).isEqualTo(200);
        assertThat(status(CHECK, basic("alice", "secret"))).isEqualTo(200);
        Response refused = node.get("/throttle-app/x", basic("alice", "secret"));
        assertThat(refused.status()).isEqualTo(403);
        assertThat(refused.body()).contains("'alice' may not operate");
    }

    @Test
    void ruleRecordsTheUserWhoSetIt() throws IOException {
        node.access.applySettings(settings(AccessLevel.ASK, AccessLevel.OPERATE, AccessLevel.ASK));
        assertThat(status("/throttle-app/x", basic("alice", "secret"))).isEqualTo(200);
        assertThat(node.get("/rules", basic("alice", "secret")).body()).contains("\"By\":\"alice\"");
    }

    @Test
    void wrongLoginIsRefusedEvenWhereAnonymousAccessIsAllowed() throws IOException {
        node.access.applySettings(settings(AccessLevel.OPERATE, AccessLevel.OPERATE, AccessLevel.ASK));
        for (String login : new String[] {
            basic("alice", "wrong"),
            basic("bob", "secret"),
            basic("job", "secret"),
            basic("alice", TOKEN),
            "Authorization: Bearer " + TOKEN + "x",
            "Authorization: Bearer",
            "Authorization: Basic !",
            "Authorization: Digest username=alice",
            "Authorization: "
        }) {
            assertThat(status(CHECK, login)).as(login).isEqualTo(401);
            assertThat(status("/rules", login)).as(login).isEqualTo(401);
        }
        assertThat(status("/lb-check", basic("alice", "wrong"))).isEqualTo(200);
        assertThat(node.publishedEventTexts()).anyMatch(event -> event.contains("login by alice"));
    }

    @Test
    void tokenIsAcceptedAsABasicAuthPassword() throws IOException {
        node.access.applySettings(settings(AccessLevel.OPEN, AccessLevel.OPERATE, AccessLevel.ASK));
        assertThat(status(CHECK, BEARER)).isEqualTo(200);
        assertThat(status(CHECK, basic("job", TOKEN))).isEqualTo(200);
        assertThat(status("/rules", BEARER)).isEqualTo(403);
    }

    @Test
    void tokenRestrictedToOneAppCannotActForOtherApps() throws IOException {
        node.access.applySettings(settings(AccessLevel.ASK, AccessLevel.OPERATE, AccessLevel.OPERATE, "archiver"));
        assertThat(status(CHECK, BEARER)).isEqualTo(200);
        assertThat(status("/check/Archiver:users/mysql/ok", BEARER)).isEqualTo(200);
        assertThat(status("/throttle-app/archiver", BEARER)).isEqualTo(200);
        for (String target : new String[] {
            "/check/archiver2/mysql/ok",
            "/check//mysql/ok",
            "/throttle-app/all",
            "/unthrottle-app/x",
            "/skip-host/h",
            "/pause"
        }) {
            assertThat(status(target, BEARER)).as(target).isEqualTo(403);
        }
        assertThat(status("/rules", BEARER)).isEqualTo(200);
    }

    /** The fast path caches the access decision for each connection, and new settings must invalidate that cache. */
    @Test
    void changedAccessSettingsApplyToTheNextCheckOfAnOpenConnection() throws IOException {
        String ask = "HEAD " + CHECK + " HTTP/1.1\r\nHost: freno\r\n" + BEARER + "\r\n\r\n";
        AccessSettings closed = settings(AccessLevel.OPEN, AccessLevel.OPERATE, AccessLevel.ASK);
        node.access.applySettings(closed);
        try (RawHttpClient client = new RawHttpClient(node.port)) {
            assertThat(client.send(ask).readResponse(true).status()).isEqualTo(200);
            assertThat(client.send(ask).readResponse(true).status()).isEqualTo(200);
            everybodyMay(AccessLevel.OPEN);
            assertThat(client.send(ask).readResponse(true).status()).isEqualTo(401);
            node.access.applySettings(closed);
            assertThat(client.send(ask).readResponse(true).status()).isEqualTo(200);
        }
    }

    /** A guessing client gets 429, while a user whose password was verified earlier is unaffected. */
    @Test
    void passwordGuessingIsRateLimitedWithoutLockingOutTheUser() throws IOException {
        node.access.applySettings(settings(AccessLevel.OPEN, AccessLevel.OPERATE, AccessLevel.ASK));
        assertThat(status(CHECK, basic("alice", "secret"))).isEqualTo(200);
        int refused = 0;
        for (int guess = 0; guess < 30; guess++) {
            refused += status(CHECK, basic("alice", "guess" + guess)) == 429 ? 1 : 0;
        }
        assertThat(refused).isEqualTo(10);
        assertThat(status(CHECK, basic("alice", "secret"))).isEqualTo(200);
    }

    @Test
    void manyConcurrentLoginsOfOneUserAreNotRateLimited() {
        node.access.applySettings(settings(AccessLevel.OPEN, AccessLevel.OPERATE, AccessLevel.ASK));
        assertThat(IntStream.range(0, 60)
                        .mapToObj(i -> CompletableFuture.supplyAsync(() -> {
                            try {
                                return status("/rules", basic("alice", "secret"));
                            } catch (IOException e) {
                                return 0;
                            }
                        }))
                        .toList()
                        .stream()
                        .map(CompletableFuture::join))
                .containsOnly(200);
    }
}
