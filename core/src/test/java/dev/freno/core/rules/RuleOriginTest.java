package dev.freno.core.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class RuleOriginTest {
    private static final String EMOJI = "\uD83E\uDDEF";

    /** The limits bound the memory that the origins of 10,000 rules can use. */
    @Test
    void overlongReasonUserOrAddressIsRejected() {
        assertThat(new RuleOrigin(null, null, 0, EMOJI.repeat(RuleOrigin.MAX_REASON)).reason())
                .startsWith(EMOJI);
        assertThatThrownBy(() -> new RuleOrigin(null, null, 0, "x".repeat(RuleOrigin.MAX_REASON + 1)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("reason");
        assertThatThrownBy(() -> new RuleOrigin("x".repeat(RuleOrigin.MAX_WHO + 1), null, 0, null))
                .hasMessageContaining("user");
        assertThatThrownBy(() -> new RuleOrigin(null, "x".repeat(RuleOrigin.MAX_FROM + 1), 0, null))
                .hasMessageContaining("address");
    }
}
