package dev.freno.cli.login;

import dev.freno.cli.login.DatabaseUrl.Kind;
import dev.freno.core.store.InstanceKey;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The values of {@code --replica}: {@code [USER[:PASSWORD]@]HOST[:PORT]}. */
public final class ReplicaFlag {
    private ReplicaFlag() {}

    /**
     * The server that a value names.
     *
     * @throws IllegalArgumentException if the host or the port is wrong; the message has no password
     */
    public static InstanceKey server(String value, Kind kind) {
        if (value.matches("(?s)[\\w:+]+://.*")) {
            throw new IllegalArgumentException("--replica takes no URL: write HOST, HOST:PORT or USER@HOST:PORT");
        }
        return InstanceKey.parse(value.substring(value.lastIndexOf('@') + 1), kind.port());
    }

    /** The primary's address, with the account that each value names for its replica. */
    public static DatabaseUrl addAccounts(DatabaseUrl primary, List<String> values) {
        DatabaseUrl url = primary;
        for (String value : values) {
            url = url.withReplicaLogin(server(value, url.kind()).toString(), account(value));
        }
        return url;
    }

    /** A warning for the user if a value has a password. */
    public static Optional<String> passwordWarning(List<String> values, Kind kind) {
        if (values.stream().noneMatch(value -> account(value).containsKey("password"))) {
            return Optional.empty();
        }
        return Optional.of("Warning: everybody on this machine can see the password in --replica. Put it into "
                + passwordPlace(kind));
    }

    /** A sentence, without its full stop, for a replica that has refused the login. */
    public static String adviseOtherAccount(InstanceKey replica, Kind kind) {
        return "To use another account there, add --replica USER@" + replica + ", with the password in "
                + passwordPlace(kind);
    }

    private static String passwordPlace(Kind kind) {
        return kind == Kind.MYSQL ? "the group [" + MySqlDefaults.REPLICA_GROUP + "] of ~/.my.cnf" : "~/.pgpass";
    }

    private static Map<String, String> account(String value) {
        Map<String, String> account = new HashMap<>();
        int end = value.lastIndexOf('@');
        if (end > 0) {
            String[] parts = value.substring(0, end).split(":", 2);
            account.put("user", AddressParser.decode(parts[0]));
            if (parts.length == 2) {
                account.put("password", AddressParser.decode(parts[1]));
            }
        }
        return account;
    }
}
