package dev.freno.server.access;

import dev.freno.core.time.Moments;
import dev.freno.server.config.AccessLevel;
import dev.freno.server.config.AccessSettings;
import dev.freno.server.config.AccessSettings.User;
import dev.freno.server.events.Event;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Authenticates clients and determines their access level, using the latest access settings. Thread-safe. */
public final class AccessControl implements AutoCloseable {
    private static final String BASIC = "Basic ";
    private static final String BEARER = "Bearer ";

    private final PasswordLogins passwords;
    private final String localToken = Credentials.newToken(new SecureRandom());
    private volatile Identities identities;

    public sealed interface LoginResult {
        record Known(Caller caller) implements LoginResult {}

        record Wrong() implements LoginResult {}

        /** The password was not verified, because the client's address has had too many failed logins. */
        record Limited() implements LoginResult {}

        /** The password was not verified, because too many other logins are waiting for verification. */
        record Busy() implements LoginResult {}
    }

    /** The credentials that a client sends: a user name and a password, or a token, whose name is optional. */
    private record Login(@Nullable String name, String secret) {
        /** Reads the value of an {@code Authorization} header (RFC 7617, RFC 6750); null for anything else. */
        static @Nullable Login parse(String authorization) {
            if (authorization.regionMatches(true, 0, BEARER, 0, BEARER.length())) {
                return new Login(null, authorization.substring(BEARER.length()).strip());
            }
            if (!authorization.regionMatches(true, 0, BASIC, 0, BASIC.length())) {
                return null;
            }
            try {
                byte[] pair = Base64.getDecoder()
                        .decode(authorization.substring(BASIC.length()).strip());
                String text = new String(pair, StandardCharsets.UTF_8);
                int colon = text.indexOf(':');
                return colon < 0 ? null : new Login(text.substring(0, colon), text.substring(colon + 1));
            } catch (IllegalArgumentException e) {
                return null;
            }
        }

        @Override
        public String toString() {
            return "Login[" + name + "]";
        }
    }

    public AccessControl(AccessSettings settings, Moments moments) {
        this.identities = new Identities(settings, localToken);
        this.passwords = new PasswordLogins(() -> moments.now().nanos());
    }

    /** Switches to new access settings. Clients are authenticated against the new settings from now on. */
    public void apply(AccessSettings settings) {
        identities = new Identities(settings, localToken);
        passwords.keep(settings.users().keySet());
    }

    /**
     * Returns the token that commands on this machine read from the state directory (see {@link LocalAccess}). The
     * token grants at least the access level {@code observe}, until this node stops.
     */
    public String localToken() {
        return localToken;
    }

    public Identities identities() {
        return identities;
    }

    /**
     * Returns the {@code Authorization} header, or null if the header is to be ignored. Without configured users and
     * tokens, every header is ignored except one with the {@link #localToken}.
     */
    public @Nullable String relevant(@Nullable String authorization) {
        return authorization == null || identities.hasLogins() || known(authorization) != null ? authorization : null;
    }

    /** Returns the user name in an {@code Authorization} header, or null if the header has none. */
    public static @Nullable String nameIn(String authorization) {
        Login login = Login.parse(authorization);
        return login == null ? null : login.name;
    }

    /**
     * Authenticates without blocking, which works for a token and for a password that was verified earlier.
     *
     * @param authorization the value of the {@code Authorization} header
     * @return null if the credentials are wrong, or need the slow verification of {@link #judge}
     */
    public @Nullable Caller known(String authorization) {
        Login login = Login.parse(authorization);
        return login == null ? null : known(login, identities);
    }

    private @Nullable Caller known(Login login, Identities now) {
        Caller owner = now.token(login.name, login.secret);
        User user = login.name == null ? null : now.users.get(login.name);
        if (owner != null || login.name == null || user == null) {
            return owner;
        }
        return passwords.isKnown(login.name, login.secret, user) ? now.caller(login.name, user) : null;
    }

    /**
     * Authenticates a client, running bcrypt on a background thread if necessary.
     *
     * @param address the client's IP address, for limiting failed logins
     * @return a future that completes on any thread, and fails only because of a bug
     */
    public CompletableFuture<LoginResult> judge(String authorization, String address) {
        Identities now = identities;
        Login login = Login.parse(authorization);
        Caller known = login == null ? null : known(login, now);
        if (known != null) {
            return CompletableFuture.completedFuture(new LoginResult.Known(known));
        }
        if (login == null || login.name == null) {
            return CompletableFuture.completedFuture(new LoginResult.Wrong());
        }
        String name = login.name;
        User user = now.users.get(name);
        String hash = user == null ? now.decoy : user.hash().reveal();
        return passwords.check(name, login.secret, hash, address).thenApply(outcome -> switch (outcome) {
            case RIGHT -> user == null ? new LoginResult.Wrong() : new LoginResult.Known(now.caller(name, user));
            case WRONG -> new LoginResult.Wrong();
            case TOO_MANY_TRIES -> new LoginResult.Limited();
            case BUSY -> new LoginResult.Busy();
        });
    }

    /** Returns an event that lists the added, changed and removed logins, or null if no login has changed. */
    public static Event.@Nullable AccessChanged changes(AccessSettings before, AccessSettings after) {
        Map<String, Object> old = byName(before);
        Map<String, Object> now = byName(after);
        return old.equals(now)
                ? null
                : new Event.AccessChanged(
                        names(now, name -> !old.containsKey(name)),
                        names(now, name -> old.containsKey(name) && !Objects.equals(now.get(name), old.get(name))),
                        names(old, name -> !now.containsKey(name)));
    }

    /** Indexes all logins by name. A client certificate may share its name with a user, so their entries are merged. */
    private static Map<String, Object> byName(AccessSettings access) {
        Map<String, Object> all = new HashMap<>(access.users());
        all.putAll(access.tokens());
        access.certificates().forEach((name, level) -> all.merge(name, level, List::of));
        all.put("everybody", access.anonymous());
        return all;
    }

    private static List<String> names(Map<String, Object> of, Predicate<String> which) {
        return of.keySet().stream().filter(which).sorted().toList();
    }

    @Override
    public void close() {
        passwords.close();
    }

    /**
     * The configured logins and their access levels. No login gets a lower level than anonymous clients.
     *
     * <p>Immutable. A reload creates a new instance, so a caller can detect that a cached access decision is outdated.
     */
    public static final class Identities {
        private final Caller anonymous;
        private final Map<String, User> users;
        private final Map<String, Caller> tokens = new HashMap<>();
        private final Map<String, AccessLevel> certificates;
        private final boolean logins;

        /**
         * A bcrypt hash that matches no password. Unknown user names are verified against it, so that response times do
         * not reveal which names exist.
         */
        private final String decoy;

        private Identities(AccessSettings settings, String localToken) {
            this.anonymous = Caller.anonymous(settings.anonymous());
            this.users = settings.users();
            this.certificates = settings.certificates();
            this.logins = settings.hasLogins();
            this.decoy = Credentials.decoy(users.values().stream()
                    .mapToInt(user -> Credentials.cost(user.hash().reveal()))
                    .max()
                    .orElse(Credentials.COST));
            settings.tokens()
                    .forEach((name, token) -> tokens.put(token.sha256(), caller(name, token.level(), token.apps())));
            AccessLevel local = caller(null, AccessLevel.OBSERVE, Set.of()).level();
            tokens.put(Credentials.hashToken(localToken), new Caller(null, local, Set.of(), Caller.Source.LOCAL_TOKEN));
        }

        private Caller caller(@Nullable String name, AccessLevel level, Set<String> apps) {
            return new Caller(name, anonymous.may(level) ? anonymous.level() : level, apps);
        }

        private Caller caller(String name, User user) {
            return caller(name, user.level(), Set.of());
        }

        public Caller anonymous() {
            return anonymous;
        }

        /**
         * Returns true if any user or token is configured. Otherwise, the credentials that clients send are ignored.
         */
        public boolean hasLogins() {
            return logins;
        }

        /**
         * Identifies a client without a login by its TLS certificate, or returns the anonymous caller.
         *
         * @param certificate returns the common name of the verified client certificate, or ""; called only if
         *     {@code client_certificates} is configured
         */
        public Caller certified(Supplier<String> certificate) {
            String name = certificates.isEmpty() ? "" : certificate.get();
            AccessLevel level = certificates.get(name);
            return level == null ? anonymous : caller(name, level, Set.of());
        }

        /** Returns the owner of a token, or null if the token is unknown or was sent with a name other than its own. */
        private @Nullable Caller token(@Nullable String name, String secret) {
            Caller owner = tokens.get(Credentials.hashToken(secret));
            return owner != null && (name == null || name.equals(owner.name())) ? owner : null;
        }
    }
}
