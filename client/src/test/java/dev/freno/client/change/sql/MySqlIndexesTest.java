package dev.freno.client.change.sql;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class MySqlIndexesTest {
    /** The text of such a key is the same for two instants, so a job went back an hour. */
    @Test
    void mayRepeatHours_ofAZoneWithDaylightSavingTime_isTrue() {
        assertThat(MySqlIndexes.mayRepeatHours("Europe/Berlin")).isTrue();
        assertThat(MySqlIndexes.mayRepeatHours("CET")).isTrue();
        assertThat(MySqlIndexes.mayRepeatHours("UTC")).isFalse();
        assertThat(MySqlIndexes.mayRepeatHours("+02:00")).isFalse();
    }
}
