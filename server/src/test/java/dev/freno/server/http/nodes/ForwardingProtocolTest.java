package dev.freno.server.http.nodes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.server.access.Caller;
import dev.freno.server.config.AccessLevel;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ForwardingProtocolTest {
    private static Caller caller(AccessLevel level) {
        return new Caller("jürg b", level, Set.of(), Caller.AuthenticationSource.NODE);
    }

    @Test
    void callerHeaderOfTheFirstReleaseRoundTripsUnchanged() {
        String text = "OPERATE j%C3%BCrg+b";
        assertThat(ForwardingProtocol.readOriginalCaller(text)).isEqualTo(caller(AccessLevel.OPERATE));
        assertThat(ForwardingProtocol.toHeaderValue(caller(AccessLevel.OPERATE), AccessLevel.OPERATE))
                .isEqualTo(text);
    }

    /** Regression: an unknown level failed the request without an explanation. */
    @Test
    void unknownAccessLevelGrantsNoRights() {
        assertThat(ForwardingProtocol.readOriginalCaller("OVERSEE j%C3%BCrg+b")).isEqualTo(caller(AccessLevel.OPEN));
    }
}
