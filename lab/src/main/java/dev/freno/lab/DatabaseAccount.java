package dev.freno.lab;

import java.security.SecureRandom;
import java.util.Base64;

/**
 * A database account on the test servers. Immutable.
 *
 * @param name the login name
 * @param password a random password for one cluster, which {@link #toString()} never prints
 */
public record DatabaseAccount(String name, String password) {
    private static final SecureRandom RANDOM = new SecureRandom();

    static {
        // Turn off the MariaDB driver's logging, which would print each statement at DEBUG level, including passwords.
        // The driver reads this system property once, when its first class is loaded.
        if (System.getProperty("mariadb.logging.disable") == null) {
            System.setProperty("mariadb.logging.disable", "true");
        }
    }

    /** Creates an account with the given name and a random password. */
    static DatabaseAccount withRandomPassword(String name) {
        byte[] bytes = new byte[18];
        RANDOM.nextBytes(bytes);
        return new DatabaseAccount(name, Base64.getUrlEncoder().encodeToString(bytes));
    }

    /** Returns the CREATE USER statement for this account, which allows logins from any host. */
    String createUserStatement() {
        return "create user '%s'@'%%' identified by '%s';%n".formatted(name, password);
    }

    @Override
    public String toString() {
        return name;
    }
}
