package dev.freno.server.http.wire;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class CsvResponseTest {
    @Test
    void cellsAreFormattedAndQuotedForSpreadsheets() {
        CsvResponse csv = new CsvResponse(List.of("App", "Checks"));
        csv.addRow(Arrays.asList(null, 5, 0.25, 3.0, Double.NaN));
        csv.addRow(List.of("a \"b\", c", "line\nbreak", "-"));

        assertThat(csv.toHttpAnswer().body())
                .hasToString("App,Checks\r\n,5,0.25,3,\r\n\"a \"\"b\"\", c\",\"line\nbreak\",'-\r\n");
    }

    @Test
    void textThatLooksLikeAFormulaIsEscaped() {
        CsvResponse csv = new CsvResponse(List.of("=1+1", "+1", "-1", "@sum"));

        assertThat(csv.toHttpAnswer().body()).hasToString("'=1+1,'+1,'-1,'@sum\r\n");
    }
}
