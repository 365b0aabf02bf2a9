package dev.freno.change.run;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FailureReactionTest {
    @ParameterizedTest(name = "{0} in {3}")
    @CsvSource({
        "statement timeout, 57014, 0, SHRINKABLE_CHUNK, SHRINK_CHUNK",
        "statement timeout, 57014, 0, OTHER_STATEMENT, ALLOW_MORE_TIME",
        "KILL QUERY, 70100, 1317, SHRINKABLE_CHUNK, SHRINK_CHUNK",
        "KILL QUERY, 70100, 1317, UNREPEATABLE_COMMIT, FAIL_IN_DOUBT",
        "lock timeout, 55P03, 0, SHRINKABLE_CHUNK, PASS_LOCKED_ROWS",
        "lock timeout, HY000, 1205, OTHER_STATEMENT, PASS_LOCKED_ROWS",
        "lock timeout, 55P03, 0, REPEATABLE_COMMIT, RETRY",
        "deadlock, 40P01, 0, SHRINKABLE_CHUNK, RETRY",
        "lost connection, 08006, 0, SHRINKABLE_CHUNK, RECONNECT",
        "lost connection, 08006, 0, REPEATABLE_COMMIT, RECONNECT",
        "lost connection, 08006, 0, UNREPEATABLE_COMMIT, FAIL_IN_DOUBT",
        "duplicate key, 23505, 0, SHRINKABLE_CHUNK, FAIL",
        "duplicate key, 23505, 0, UNREPEATABLE_COMMIT, FAIL"
    })
    void errorAndItsPlaceDecideTheReaction(
            String error, String state, int code, FailureReaction.Place place, FailureReaction expected) {
        assertThat(FailureReaction.to(new SQLException(error, state, code), place))
                .isEqualTo(expected);
    }
}
