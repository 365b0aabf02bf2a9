package dev.freno.server.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

class HostNameResolverTest {
    private static <T> T onAVirtualThread(Callable<T> task) throws Exception {
        FutureTask<T> run = new FutureTask<>(task);
        Thread.startVirtualThread(run);
        return run.get();
    }

    @Test
    void virtualAndPlatformThreadsResolveNamesAlike() throws Exception {
        InetAddress[] found = HostNameResolver.resolve("127.0.0.1");
        assertThat(found[0].isLoopbackAddress()).isTrue();
        assertThat(onAVirtualThread(() -> HostNameResolver.resolve("127.0.0.1")))
                .isEqualTo(found);
        assertThatThrownBy(() -> onAVirtualThread(() -> HostNameResolver.resolve("[::1")))
                .hasCauseInstanceOf(UnknownHostException.class);
    }
}
