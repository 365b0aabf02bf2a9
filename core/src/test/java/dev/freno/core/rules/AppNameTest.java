package dev.freno.core.rules;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Regression: {@code Billing}, and {@code billing} with a trailing space, counted as different apps than {@code
 * billing}, and bypassed its throttle.
 */
class AppNameTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "billing",
                "Billing",
                "BILLING",
                " billing ",
                "billing\u00a0",
                "ｂilling",
                "bill\u200bing",
                "billing\ufe0f",
                "\u3164billing\u2028"
            })
    void variantsInCaseAndWhitespaceNormalizeToTheSameName(String name) {
        assertThat(AppName.normalize(name)).isEqualTo("billing");
    }

    @ParameterizedTest
    @ValueSource(strings = {"batch:café", "Batch : Caf\u00e9", "batch: cafe\u0301 ", "batch:cafe\u200b\u0301"})
    void compoundAndAccentedNamesNormalizeToOneForm(String name) {
        assertThat(AppName.normalize(name)).isEqualTo("batch:caf\u00e9");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "all", "gh-ost", "my_app.v2:job/7", "a b", "a::b", "café"})
    void normalizationIsIdempotent(String name) {
        assertThat(AppName.normalize(name)).isEqualTo(name);
    }

    @Test
    void differentNamesStayDifferentAfterNormalization() {
        assertThat(AppName.normalize("my-app")).isNotEqualTo(AppName.normalize("my_app"));
        assertThat(AppName.normalize("batch 1 2")).isNotEqualTo(AppName.normalize("batch 12"));
    }
}
