package dev.freno.change.sql;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class MySqlIndexesTest {
    /**
     * When daylight saving time ends, two TIMESTAMP keys have the same text. A job's cursor once jumped back by an
     * hour.
     */
    @Test
    void namedTimeZonesExceptUtcMayHaveDaylightSavingTime() {
        assertThat(MySqlIndexes.mayHaveDaylightSavingTime("Europe/Berlin")).isTrue();
        assertThat(MySqlIndexes.mayHaveDaylightSavingTime("CET")).isTrue();
        assertThat(MySqlIndexes.mayHaveDaylightSavingTime("UTC")).isFalse();
        assertThat(MySqlIndexes.mayHaveDaylightSavingTime("+02:00")).isFalse();
    }
}
