package dev.freno.server.group.mysql;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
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
    void budgetAppliesAgainOnlyAfterARefusal() {
        assertThat(logins.takeLoginBeyondBudget(0)).isFalse();
        logins.recordSuccess(0);
        logins.recordFailure(SECOND, false);
        assertThat(logins.takeLoginBeyondBudget(2 * SECOND)).isTrue();

        logins.recordFailure(2 * SECOND, true);
        logins.recordFailure(3 * SECOND, false);
        assertThat(logins.takeLoginBeyondBudget(3600 * SECOND)).isFalse();
    }

    /** Regression: a node that had started while the logins hung tried no further one for an hour. */
    @Test
    void untestedPasswordGetsAFewLoginsBeyondTheBudget() {
        logins.recordFailure(0, false);

        assertThat(LongStream.range(0, 3600).filter(second -> logins.takeLoginBeyondBudget(second * SECOND)))
                .containsExactly(15L, 30L, 60L, 120L, 240L, 480L, 960L, 1920L);
    }
}
