package dev.freno.server.group.mysql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.rules.Exemption;
import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.Rule;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.rules.SkippedHost;
import dev.freno.core.rules.Throttle;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RuleTableTest {
    private static final RuleOrigin ORIGIN = RuleOrigin.ofTimestampOnly(5_000);
    private static final Expiry SOON = new Expiry(9_000);

    private static Optional<Rule> rule(RuleTable table, String key, Expiry expiry) {
        return table.toRule(key, 0.5, "", expiry, ORIGIN);
    }

    private static Expiry whole(Expiry expiry) {
        return RuleTable.roundToSeconds(new SkippedHost("h", expiry, ORIGIN)).expiry();
    }

    @Test
    void expiryIsRoundedUpToWholeSecondsUnlessPermanent() {
        assertThat(whole(new Expiry(1_001))).isEqualTo(new Expiry(2_000));
        assertThat(whole(new Expiry(2_000))).isEqualTo(new Expiry(2_000));
        assertThat(whole(Expiry.NEVER)).isEqualTo(Expiry.NEVER);
    }

    @Test
    void rowNameIsSplitIntoAppAndStoreAtTheFirstSlash() {
        assertThat(rule(RuleTable.THROTTLES, "a:b/main", SOON))
                .contains(new Throttle("a:b", "main", 0.5, SOON, ORIGIN));
        assertThat(rule(RuleTable.EXEMPTIONS, "a", SOON)).contains(new Exemption("a", null, SOON, ORIGIN));
    }

    /** Other programs, such as the original freno, write to the tables too. */
    @Test
    void invalidRowYieldsNoRule() {
        assertThat(rule(RuleTable.THROTTLES, "/main", SOON)).isEmpty();
        assertThat(rule(RuleTable.EXEMPTIONS, "a", Expiry.NEVER)).isEmpty();
        assertThat(rule(RuleTable.HOSTS, "", SOON)).isEmpty();
    }
}
