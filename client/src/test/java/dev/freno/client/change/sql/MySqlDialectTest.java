package dev.freno.client.change.sql;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class MySqlDialectTest {
    /** The text of such a key is the same for two instants, so a job went back an hour. */
    @Test
    void mayRepeatHours_ofAZoneWithDaylightSavingTime_isTrue() {
        assertThat(MySqlDialect.mayRepeatHours("Europe/Berlin")).isTrue();
        assertThat(MySqlDialect.mayRepeatHours("CET")).isTrue();
        assertThat(MySqlDialect.mayRepeatHours("UTC")).isFalse();
        assertThat(MySqlDialect.mayRepeatHours("+02:00")).isFalse();
    }
}
