package dev.freno.server.sources;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.net.FetchException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What every source of hosts promises to the inventory, whatever it asks. */
public abstract class HostDiscoverySourceContract {
    public static final String SECRET = "s3cret-of-the-source";
    private static final Duration DEADLINE = Duration.ofSeconds(1);

    /** For what does answer, however busy the machine is. */
    private static final Duration PATIENCE = Duration.ofSeconds(50);

    private static final long LIMIT_SECONDS = 60;

    private final InstanceKey one = new InstanceKey("db1.example", 3306);
    private final InstanceKey two = new InstanceKey("db2.example", 3306);
    private Backend backend;

    /** What a source asks, as a test commands it. Accounts in its settings have {@link #SECRET} as password. */
    protected interface Backend extends AutoCloseable {
        /** A new source that asks this backend. */
        HostDiscoverySource newDiscovery();

        /** From now on exactly these hosts are listed, all of port 3306. */
        void setHosts(List<InstanceKey> hosts);

        /** From now on questions are answered by nonsense or by an error. */
        void startFailing();

        /** From now on questions are taken and not answered, or not to the end. */
        void startHanging();

        /** Questions find nobody there. */
        void becomeUnreachable();

        @Override
        void close();
    }

    protected abstract Backend backend();

    @BeforeEach
    void open() {
        backend = backend();
    }

    @AfterEach
    protected void close() {
        backend.close();
    }

    /** A fetch on a thread of its own. */
    public static CompletableFuture<DiscoveredHosts> fetchAsync(HostDiscoverySource source, Duration deadline) {
        CompletableFuture<DiscoveredHosts> answer = new CompletableFuture<>();
        Thread.ofPlatform().daemon().name("fetching").start(() -> {
            try {
                answer.complete(source.fetchHosts(deadline));
            } catch (FetchException | RuntimeException | Error e) {
                answer.completeExceptionally(e);
            }
        });
        return answer.orTimeout(LIMIT_SECONDS, SECONDS);
    }

    protected static Set<InstanceKey> fetchHosts(HostDiscoverySource source) throws FetchException {
        return source.fetchHosts(PATIENCE).hosts();
    }

    protected static void assertFails(HostDiscoverySource source, String message) {
        assertThatThrownBy(() -> fetchHosts(source))
                .isInstanceOf(FetchException.class)
                .hasMessageContaining(message);
    }

    private static void assertFails(HostDiscoverySource source) {
        assertThatThrownBy(() -> fetchAsync(source, DEADLINE).get())
                .cause()
                .isInstanceOf(FetchException.class)
                .message()
                .isNotBlank()
                .doesNotContain(SECRET);
    }

    @Test
    void fetch_whenHostsAreListed_givesThemAndWhatBecomesOfThem() throws Exception {
        HostDiscoverySource source = backend.newDiscovery();
        backend.setHosts(List.of(one, two));
        assertThat(fetchHosts(source)).containsExactlyInAnyOrder(one, two);
        backend.setHosts(List.of(two));
        assertThat(fetchHosts(source)).containsExactly(two);
    }

    @Test
    void fetch_whenTheBackendFails_failsAndGivesHostsOnceItIsHealed() throws Exception {
        HostDiscoverySource source = backend.newDiscovery();
        backend.startFailing();
        assertFails(source);
        backend.setHosts(List.of(one));
        assertThat(fetchHosts(source)).containsExactly(one);
    }

    @Test
    void fetch_whenTheBackendHangs_failsByItselfAndGivesHostsOnceItIsHealed() throws Exception {
        HostDiscoverySource source = backend.newDiscovery();
        backend.startHanging();
        assertFails(source);
        backend.setHosts(List.of(one));
        assertThat(fetchHosts(source)).containsExactly(one);
    }

    @Test
    void fetch_whenNobodyIsThere_fails() {
        HostDiscoverySource source = backend.newDiscovery();
        backend.becomeUnreachable();
        assertFails(source);
    }

    @Test
    void fetch_ofTwoSources_doNotDisturbEachOther() throws Exception {
        HostDiscoverySource first = backend.newDiscovery();
        HostDiscoverySource second = backend.newDiscovery();
        backend.setHosts(List.of(one, two));
        var pending = fetchAsync(first, PATIENCE);
        assertThat(fetchHosts(second)).containsExactlyInAnyOrder(one, two);
        assertThat(pending.get().hosts()).containsExactlyInAnyOrder(one, two);
    }

    @Test
    void describe_hasNoSecrets() {
        assertThat(backend.newDiscovery().describe()).isNotBlank().doesNotContain(SECRET);
    }
}
