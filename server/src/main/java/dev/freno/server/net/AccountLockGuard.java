package dev.freno.server.net;

import dev.freno.server.config.Secret;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the logins beside a working connection from locking the account, as MySQL's {@code FAILED_LOGIN_ATTEMPTS 3} does
 * after three wrong passwords in a row.
 *
 * <p>One attempt for each node and store would already be too many. So if the password may be wrong, a login first needs
 * a named lock ({@code GET_LOCK}) on the working connection. After a rejection, that connection keeps the named lock, so
 * the server gets one wrong password in all. An account that cannot be locked needs no named lock. Not thread-safe.
 */
final class AccountLockGuard {
    private static final String TRYING_OLD_PASSWORD = lockName("old password");
    private static final String TRYING_NEW_PASSWORD = lockName("new password");

    /** Makes the other nodes give up the old password, so that they do not try it when this node stops. */
    private static final String OLD_PASSWORD_REJECTED = lockName("rejected");

    private final SqlConnection working;
    private Attempt accepted;
    private Attempt latest;
    private @Nullable Attempt rejected;
    private @Nullable String heldLock;

    private record Attempt(Secret password, MySqlAccountState account) {}

    AccountLockGuard(SqlConnection working, Secret password) {
        this.working = working;
        this.accepted = new Attempt(password, MySqlAccountState.read(working));
        this.latest = accepted;
    }

    private static String lockName(String purpose) {
        return "left(concat('freno " + purpose + " ', current_user()), 64)";
    }

    MySqlAccountState account() {
        return latest.account();
    }

    /** Returns whether a password was rejected, for this node or for another one. */
    boolean hasRejectedPassword() {
        return rejected != null;
    }

    /** Returns whether this password may be tried now. If so, the caller must record the outcome. */
    boolean tryBeginLogin(Secret password) {
        latest = new Attempt(password, MySqlAccountState.read(working));
        if (!latest.account().canBeLocked() && !accepted.account().canBeLocked()) {
            return true;
        }
        boolean isOldPassword = password.equals(accepted.password());
        // A new password gets another attempt after ALTER USER, because the option file may have been changed first.
        if (rejected != null && (isOldPassword ? password.equals(rejected.password()) : latest.equals(rejected))) {
            return false;
        }
        if (latest.equals(accepted)) {
            return true;
        }
        if (isOldPassword && isTrue("is_used_lock(" + OLD_PASSWORD_REJECTED + ") is not null")) {
            rejected = latest;
            return false;
        }
        releaseLock();
        String lock = isOldPassword ? TRYING_OLD_PASSWORD : TRYING_NEW_PASSWORD;
        heldLock = isTrue("get_lock(" + lock + ", 0)") ? lock : null;
        return heldLock != null;
    }

    void recordSuccess() {
        accepted = latest;
        rejected = null;
        releaseLock();
    }

    void recordWrongPassword() {
        rejected = latest;
        if (TRYING_OLD_PASSWORD.equals(heldLock)) {
            var _ = isTrue("get_lock(" + OLD_PASSWORD_REJECTED + ", 0)");
        }
    }

    /** Records a failure that does not count towards locking the account, such as a timeout. */
    void recordOtherFailure() {
        releaseLock();
    }

    private void releaseLock() {
        if (heldLock != null) {
            var _ = isTrue("release_lock(" + heldLock + ")");
            heldLock = null;
        }
    }

    /** Some Galera versions reject named locks. A password that may be wrong is then not tried. */
    private boolean isTrue(String expression) {
        try {
            return working.query("select " + expression).firstRowText(0).equals("1");
        } catch (SQLException unsupported) {
            return false;
        }
    }
}
