package dev.freno.server.group.mysql;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class BackendLoginHistoryTest {
    private static final long SECOND = 1_000_000_000;

    private final BackendLoginHistory logins = new BackendLoginHistory();

    /** Regression: each login to a frozen backend waited for 12 s, so the nodes found its successor 9 s late. */
    @Test
    void loginsAreExpectedToStayQuickOnlyEarlyInAnOutage() {
        logins.recordSuccess(SECOND / 100);
        assertThat(logins.expectsQuickLogin(1000 * SECOND)).isTrue();

        logins.recordFailure(1000 * SECOND, false);
        logins.recordFailure(1020 * SECOND, false);

        assertThat(logins.expectsQuickLogin(1029 * SECOND)).isTrue();
        assertThat(logins.expectsQuickLogin(1031 * SECOND)).isFalse();
    }

    @Test
    void firstLoginAndLoginsAfterASlowOneGetTheirFullTime() {
        assertThat(logins.expectsQuickLogin(0)).isFalse();
        logins.recordSuccess(5 * SECOND);
        assertThat(logins.expectsQuickLogin(6 * SECOND)).isFalse();
    }

    @Test
    void onlyARefusalPutsThePasswordInDoubt() {
        assertThat(logins.hasPasswordWorked()).isFalse();
        logins.recordSuccess(0);
        logins.recordFailure(SECOND, false);
        assertThat(logins.hasPasswordWorked()).isTrue();

        logins.recordFailure(2 * SECOND, true);
        logins.recordFailure(3 * SECOND, false);
        assertThat(logins.hasPasswordWorked()).isFalse();
    }
}
