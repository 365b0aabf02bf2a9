package dev.freno.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.lab.HaProxyConfig.Server;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@NeedsProgram(Program.HAPROXY)
@Tag("slow")
class HaProxyLabIT {
    private static final Server ONE = new Server("127.0.0.2", "127.0.0.2:1", "");
    private static final Server TWO = new Server("127.0.0.3", "127.0.0.3:1", "");

    private static String stat(HaProxy proxy) {
        return proxy.command("show stat");
    }

    @Test
    void statsPageShowsDisabledDrainedAndEnabledServers() {
        try (HaProxy proxy = HaProxy.start(HaProxyConfig.of("main", ONE, TWO))) {
            assertThat(stat(proxy)).contains("main,127.0.0.2", "main,127.0.0.3").doesNotContain("MAINT", "DRAIN");
            proxy.disable("main", "127.0.0.2");
            proxy.drain("main", "127.0.0.3");
            assertThat(stat(proxy)).contains("MAINT", "DRAIN");
            proxy.enable("main", "127.0.0.2");
            proxy.enable("main", "127.0.0.3");
            assertThat(stat(proxy)).doesNotContain("MAINT", "DRAIN");
        }
    }

    @Test
    void reloadServesTheNewPoolsOnTheSameAddress() {
        try (HaProxy proxy = HaProxy.start(HaProxyConfig.of("main", ONE))) {
            String address = proxy.address();
            proxy.reload(HaProxyConfig.of("main", TWO).withPool("more", List.of(ONE)));
            Eventually.eventually( // on a busy machine, the old worker still responds for a moment
                    Eventually.DEFAULT_TIMEOUT,
                    () -> assertThat(stat(proxy))
                            .contains("main,127.0.0.3", "more,127.0.0.2")
                            .doesNotContain("main,127.0.0.2"));
            assertThat(proxy.address()).isEqualTo(address);
        }
    }

    @Test
    void killedProxyIsUnreachableUntilItIsRestarted() {
        try (HaProxy proxy = HaProxy.start(HaProxyConfig.of("main", ONE))) {
            proxy.kill();
            assertThatThrownBy(() -> stat(proxy)).isInstanceOf(LabException.class);
            proxy.restart();
            Eventually.eventually(
                    "an answer", Eventually.DEFAULT_TIMEOUT, () -> stat(proxy).contains("main,127.0.0.2"));
        }
    }

    @Test
    void invalidConfigurationFailsTheStartWithHaProxysLog() {
        assertThatThrownBy(() -> HaProxy.start(HaProxyConfig.of("main", new Server("a b", "nowhere", ""))))
                .isInstanceOf(LabException.class)
                .hasMessageContaining("unknown keyword 'nowhere'");
    }
}
