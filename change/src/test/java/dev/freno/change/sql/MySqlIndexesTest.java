package dev.freno.change.sql;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class MySqlIndexesTest {
    /** The text of such a key is the same for two instants, so a job went back an hour. */
    @Test
    void namedTimeZonesExceptUtcMayHaveDaylightSavingTime() {
        assertThat(MySqlIndexes.mayHaveDaylightSavingTime("Europe/Berlin")).isTrue();
        assertThat(MySqlIndexes.mayHaveDaylightSavingTime("CET")).isTrue();
        assertThat(MySqlIndexes.mayHaveDaylightSavingTime("UTC")).isFalse();
        assertThat(MySqlIndexes.mayHaveDaylightSavingTime("+02:00")).isFalse();
    }
}
