package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DatabaseClientFlagsTest {
    /** Regression: freno read the host flag {@code -h} as its help flag, printed the help, and exited with 0. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "change -h db1 -P 3307 -u job shop DELETE | --database mysql://job@db1:3307/shop",
                "change -hdb1 -ujob -psecret -D shop --file a.sql | --database mysql://job@db1/shop",
                "change --file a --host=db1 --user=a@b --password=secret shop | --database mysql://a%40b@db1/shop",
                "change -h db1 -p 5433 -U job -d shop DELETE | --database postgresql://job@db1:5433/shop",
                "change -h db1 | --database postgresql://db1/DATABASE",
                "serve -h db1 -u freno | --database mysql://freno@db1/DATABASE",
                "config init -h ::1 -U freno | --database postgresql://freno@[::1]/DATABASE",
                "check -h node1 --app job --store main1 | --server http://",
                "wait -h node1 --app job --store main1 | --server http://",
            })
    void loginFlagsOfDatabaseClientsExitWith2AndAreTranslated(String line, String advice) {
        var result = CommandNode.runWithoutServer(line.split(" "));

        assertThat(result.exitCode()).isEqualTo(2);
        assertThat(result.out()).isEmpty();
        assertThat(result.err()).contains(advice).doesNotContain("secret");
    }

    @ParameterizedTest
    @ValueSource(strings = {"change -h", "change --database shop -h", "change -h --dry-run", "serve -help", "check -h"})
    void helpFlagWithoutAHostPrintsTheHelp(String line) {
        var result = CommandNode.runWithoutServer(line.split(" "));

        assertThat(result.exitCode()).isZero();
        assertThat(result.out()).contains("Usage:");
    }
}
