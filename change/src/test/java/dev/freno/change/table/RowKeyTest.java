package dev.freno.change.table;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class RowKeyTest {

    @Test
    void rowKeyRoundTripsThroughItsAsciiEncoding() {
        for (List<String> parts :
                List.of(List.of("42"), List.of("a,b", ""), List.of("", ""), List.of("%2C", "ß +\n", "x"))) {
            RowKey key = new RowKey(parts);
            assertThat(key.encode()).matches("[!-~]*");
            assertThat(RowKey.decode(key.encode())).isEqualTo(key);
        }
    }
}
