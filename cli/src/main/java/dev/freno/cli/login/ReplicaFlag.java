package dev.freno.cli.login;

import dev.freno.cli.login.DatabaseUrl.DatabaseProduct;
import dev.freno.core.store.InstanceKey;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Parses the values of {@code --replica}, which have the form {@code [USER[:PASSWORD]@]HOST[:PORT]}. */
public final class ReplicaFlag {
    private ReplicaFlag() {}

    /**
     * Returns the host and port in a value of {@code --replica}.
     *
     * @throws IllegalArgumentException if the host or the port is wrong; the message has no password
     */
    public static InstanceKey parseServer(String value, DatabaseProduct kind) {
        if (value.matches("(?s)[\\w:+]+://.*")) {
            throw new IllegalArgumentException("--replica takes no URL: write HOST, HOST:PORT or USER@HOST:PORT");
        }
        return InstanceKey.parse(value.substring(value.lastIndexOf('@') + 1), kind.defaultPort());
    }

    /**
     * Adds the accounts from values such as {@code --replica monitor@db2} to the primary's address, for use on those
     * replicas.
     */
    public static DatabaseUrl addReplicaLogins(DatabaseUrl primary, List<String> values) {
        DatabaseUrl url = primary;
        for (String value : values) {
            url = url.withReplicaLogin(parseServer(value, url.kind()).toString(), parseAccount(value));
        }
        return url;
    }

    /**
     * Returns a warning if a value of {@code --replica} contains a password, which other users can see with {@code ps}.
     */
    public static Optional<String> passwordWarning(List<String> values, DatabaseProduct kind) {
        if (values.stream().noneMatch(value -> parseAccount(value).containsKey("password"))) {
            return Optional.empty();
        }
        return Optional.of("Warning: everybody on this machine can see the password in --replica. Put it into "
                + passwordFileName(kind));
    }

    /** Returns advice on using another account on a replica that refused the login, without a final full stop. */
    public static String suggestSeparateReplicaLogin(InstanceKey replica, DatabaseProduct kind) {
        return "To use another account there, add --replica USER@" + replica + ", with the password in "
                + passwordFileName(kind);
    }

    private static String passwordFileName(DatabaseProduct kind) {
        return kind == DatabaseProduct.MYSQL
                ? "the group [" + MySqlDefaults.REPLICA_GROUP + "] of ~/.my.cnf"
                : "~/.pgpass";
    }

    private static Map<String, String> parseAccount(String value) {
        Map<String, String> account = new HashMap<>();
        int end = value.lastIndexOf('@');
        if (end > 0) {
            String[] parts = value.substring(0, end).split(":", 2);
            account.put("user", AddressParser.urlDecode(parts[0]));
            if (parts.length == 2) {
                account.put("password", AddressParser.urlDecode(parts[1]));
            }
        }
        return account;
    }
}
