package dev.freno.server.sources;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.rules.Rules;
import dev.freno.core.rules.SkippedHost;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.StoreKey;
import dev.freno.core.time.Moment;
import dev.freno.core.time.TimeSource;
import dev.freno.server.events.Event;
import dev.freno.server.files.AtomicFiles;
import dev.freno.server.json.JsonFields;
import dev.freno.server.json.JsonWriter;
import dev.freno.server.net.fetch.FetchException;
import dev.freno.server.sources.StoreHostInventory.DiscoveryStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StoreHostInventoryTest {
    private static final InstanceKey ONE = new InstanceKey("db1", 3306);
    private static final InstanceKey TWO = new InstanceKey("db2", 3306);
    private static final InstanceKey THREE = new InstanceKey("db3", 3306);
    private static final StoreKey MAIN = new StoreKey("mysql", "main");
    private static final long SECOND = Duration.ofSeconds(1).toNanos();
    private static final long MINUTE = Duration.ofMinutes(1).toNanos();
    private static final HostSighting REPLICA = new HostSighting(HostSighting.State.MEASURED);
    private static final HostSighting DEAD = new HostSighting(HostSighting.State.UNREACHABLE);

    private final ScriptedSource source = new ScriptedSource();
    private final List<List<InstanceKey>> heard = new ArrayList<>();
    private final List<Event> events = new ArrayList<>();
    private final Set<InstanceKey> dead = new HashSet<>();
    /** The fetches that were submitted to the executor and have not run yet. */
    private final Deque<Runnable> fetches = new ArrayDeque<>();

    private long nowMillis = Duration.ofDays(1).toMillis();
    private final TimeSource clock = () -> new Moment(0, nowMillis);
    private InventoryFiles files = new InventoryFiles(null, clock);
    private final FormerStoreFiles formerStores = new FormerStoreFiles();
    private StoreKey store = MAIN;
    private Rules rules = Rules.NONE;
    private boolean isFull;
    private boolean isPaused;
    private StoreHostInventory inventory = inventory(source);

    private StoreHostInventory inventory(HostDiscoverySource asked) {
        StoreHostInventory made = new StoreHostInventory(
                store,
                asked,
                new StoreHostInventory.HostInventoryDependencies(
                        events::add,
                        new SplittableRandom(3),
                        Runnable::run,
                        fetch -> {
                            if (isFull) {
                                throw new RejectedExecutionException();
                            }
                            fetches.add(fetch);
                        },
                        fetches::add,
                        files,
                        () -> rules,
                        clock));
        made.addSubscriber(store, new ScriptedProbes(), heard::add);
        return made;
    }

    private final class ScriptedProbes implements HostProbeStatus {
        @Override
        public HostSighting describeHost(InstanceKey host) {
            return dead.contains(host) ? DEAD : REPLICA;
        }

        @Override
        public boolean isPaused() {
            return isPaused;
        }
    }

    /** A host discovery that returns the result which the test has set last. */
    private static final class ScriptedSource implements HostDiscoverySource {
        DiscoveredHosts answer = DiscoveredHosts.of(List.of());

        @Nullable String failure;

        Duration deadline = DEFAULT_TIMEOUT;

        @Override
        public DiscoveredHosts fetchHosts(Duration given) throws FetchException {
            assertThat(given).isEqualTo(deadline);
            if (failure != null) {
                throw new FetchException(failure);
            }
            return answer;
        }

        @Override
        public Duration fetchTimeout() {
            return deadline;
        }

        @Override
        public String describe() {
            return "script";
        }
    }

    /** Makes host discovery return these hosts from now on, and runs a refresh. */
    private void answers(long atNanos, InstanceKey... hosts) {
        answers(atNanos, DiscoveredHosts.of(List.of(hosts)));
    }

    private void answers(long atNanos, DiscoveredHosts answer) {
        source.failure = null;
        source.answer = answer;
        inventory.refreshIfDue(atNanos);
        fetches.remove().run();
    }

    private void fails(long atNanos, String why) {
        source.failure = why;
        inventory.refreshIfDue(atNanos);
        fetches.remove().run();
    }

    private List<String> publishedEvents(Class<? extends Event> kind) {
        return events.stream().filter(kind::isInstance).map(Event::toString).toList();
    }

    @Test
    void firstRefreshIsImmediateAndPublishesSortedHosts() {
        answers(0, TWO, ONE);
        assertThat(heard).containsExactly(List.of(ONE, TWO));
    }

    @Test
    void periodicRefreshPublishesOnlyChanges() {
        answers(0, ONE);
        // The second fetch is due after the refresh interval plus a random jitter.
        answers(12 * SECOND, ONE);
        inventory.refreshIfDue(20 * SECOND);
        assertThat(fetches).isEmpty();
        answers(24 * SECOND, ONE, TWO);
        assertThat(heard).containsExactly(List.of(ONE), List.of(ONE, TWO));
    }

    @Test
    void failedDiscoveryKeepsTheKnownHosts() {
        answers(0, ONE);
        fails(12 * SECOND, "down");
        answers(24 * SECOND, ONE);
        assertThat(heard).containsExactly(List.of(ONE));
        assertThat(publishedEvents(Event.HostDiscoveryFailed.class)).hasSize(1);
        assertThat(publishedEvents(Event.HostDiscoveryRecovered.class)).hasSize(1);
    }

    @Test
    void hangingDiscoveryIsReportedAndNotStartedTwice() {
        inventory.refreshIfDue(0);
        inventory.refreshIfDue(4 * SECOND);
        assertThat(inventory.state().failure()).isNull();
        inventory.refreshIfDue(5 * SECOND);
        inventory.refreshIfDue(60 * SECOND);
        assertThat(inventory.state().failure()).isEqualTo("no answer within 5 s");
        assertThat(publishedEvents(Event.HostDiscoveryFailed.class)).hasSize(1);
        assertThat(fetches).hasSize(1);
        source.answer = DiscoveredHosts.of(List.of(ONE));
        fetches.remove().run();
        assertThat(heard).containsExactly(List.of(ONE));
        assertThat(inventory.state()).isEqualTo(new DiscoveryStatus("script", 1, 0L, null, null));
    }

    @Test
    void discoveryWithItsOwnTimeoutIsGivenThatLong() {
        source.deadline = Duration.ofSeconds(30);
        inventory.refreshIfDue(0);
        inventory.refreshIfDue(29 * SECOND);
        assertThat(inventory.state().failure()).isNull();
        inventory.refreshIfDue(30 * SECOND);
        assertThat(inventory.state().failure()).isEqualTo("no answer within 30 s");
    }

    @Test
    void refreshOverTheConcurrencyLimitIsRetriedAtTheNextTick() {
        isFull = true;
        inventory.refreshIfDue(0);
        isFull = false;
        answers(1, ONE);
        assertThat(heard).containsExactly(List.of(ONE));
    }

    @Test
    void discoveryIsRetriedQuicklyUntilItFirstSucceeds() {
        fails(0, "down");
        fails(2 * SECOND, "down");
        assertThat(heard).isEmpty();
        assertThat(inventory.state()).isEqualTo(new DiscoveryStatus("script", 0, null, null, "down"));
    }

    /** Regression: the log had only the first reason, which could be a transient one from the node's startup. */
    @Test
    void changedFailureReasonIsPublishedAtMostOnceAMinute() {
        fails(0, "no answer");
        fails(2 * SECOND, "no such pool");
        fails(4 * SECOND, "no such pool");
        assertThat(publishedEvents(Event.HostDiscoveryFailed.class)).hasSize(1);
        fails(MINUTE, "no such pool");
        fails(3 * MINUTE, "no such pool");
        assertThat(publishedEvents(Event.HostDiscoveryFailed.class))
                .hasSize(2)
                .last()
                .asString()
                .contains("no such pool");
    }

    @Test
    void emptyHostListIsPublished() {
        answers(0);
        assertThat(heard).containsExactly(List.of());
    }

    @Test
    void tooManyHostsAreADiscoveryFailure() {
        answers(
                0,
                DiscoveredHosts.of(IntStream.rangeClosed(0, StoreHostInventory.MAX_HOSTS)
                        .mapToObj(i -> new InstanceKey("db" + i, 3306))
                        .toList()));
        assertThat(heard).isEmpty();
        assertThat(inventory.state().failure()).contains("10001 hosts");
    }

    @Test
    void requestedRefreshRunsAtTheNextTickButNeverConcurrently() {
        answers(0, ONE);
        inventory.refreshSoon();
        inventory.refreshIfDue(SECOND);
        inventory.refreshSoon();
        inventory.refreshIfDue(2 * SECOND);
        assertThat(fetches).hasSize(1);
    }

    @Test
    void statusReportsHostCountAgeWarningAndFailure() {
        assertThat(inventory.state()).isEqualTo(new DiscoveryStatus("script", 0, null, null, null));
        DiscoveredHosts both =
                new DiscoveredHosts(Set.of(ONE, TWO), Map.of(), Set.of(), Duration.ofSeconds(1), "one of two is dead");
        answers(5 * SECOND, both);
        assertThat(inventory.state())
                .isEqualTo(new DiscoveryStatus("script", 2, 4 * SECOND, "one of two is dead", null));
        fails(20 * SECOND, "down");
        assertThat(inventory.state())
                .isEqualTo(new DiscoveryStatus("script", 2, 4 * SECOND, "one of two is dead", "down"));
        answers(40 * SECOND, ONE, TWO);
        assertThat(inventory.state()).isEqualTo(new DiscoveryStatus("script", 2, 40 * SECOND, null, null));
    }

    /** Regression: a stalled replica stopped counting as soon as its proxy took it out of the pool. */
    @Test
    void hostMissingFromDiscoveryIsKeptWhileItIsReachable() {
        answers(0, ONE, TWO);
        answers(12 * SECOND, ONE);
        inventory.refreshIfDue(20 * SECOND);
        assertThat(heard).containsExactly(List.of(ONE, TWO));
        assertThat(events.getLast().text())
                .isEqualTo("mysql/main has 2 hosts; kept while they answer: db2:3306 (missing)");
        assertThat(inventory.state())
                .isEqualTo(new DiscoveryStatus(
                        "script",
                        2,
                        12 * SECOND,
                        "kept while they answer: db2:3306 (missing)",
                        null,
                        HostControls.CONFIGURATION.withKeptHosts(Set.of(TWO))));
        dead.add(TWO);
        inventory.refreshIfDue(21 * SECOND);
        inventory.refreshIfDue(22 * SECOND);
        assertThat(heard).hasSize(1);
        inventory.refreshIfDue(23 * SECOND);
        assertThat(heard).containsExactly(List.of(ONE, TWO), List.of(ONE));
        assertThat(inventory.state().warning()).isNull();
    }

    /**
     * Regression: a lagging replica stopped throttling jobs, because the node's machine had paused for four seconds.
     */
    @Test
    void pauseOfTheNodeDoesNotCountAsAHostBeingUnreachable() {
        answers(0, ONE, TWO);
        answers(12 * SECOND, ONE);
        dead.add(TWO);
        inventory.refreshIfDue(13 * SECOND);
        inventory.refreshIfDue(18 * SECOND);
        assertThat(heard).containsExactly(List.of(ONE, TWO));
        inventory.refreshIfDue(19 * SECOND);
        inventory.refreshIfDue(20 * SECOND);
        assertThat(heard).containsExactly(List.of(ONE, TWO), List.of(ONE));
    }

    /**
     * Regression: after a Patroni failover, jobs waited ten more seconds for a dead server that Patroni no longer
     * listed.
     */
    @Test
    void unreachableHostSpeedsUpDiscoveryAndIsDroppedOnceUnlisted() {
        answers(0, ONE, TWO);
        answers(12 * SECOND, ONE, TWO);
        dead.add(TWO);
        inventory.refreshIfDue(13 * SECOND);
        inventory.refreshIfDue(14 * SECOND);
        assertThat(fetches).isEmpty();
        answers(15 * SECOND, ONE, TWO);
        inventory.refreshIfDue(16 * SECOND);
        assertThat(fetches).isEmpty();
        answers(17 * SECOND, ONE);
        assertThat(heard).containsExactly(List.of(ONE, TWO), List.of(ONE));
    }

    @Test
    void longUnreachableHostNoLongerSpeedsUpDiscovery() {
        answers(0, ONE);
        dead.add(ONE);
        int lately = 0;
        for (long at = SECOND; at < 6 * MINUTE; at += SECOND) {
            inventory.refreshIfDue(at);
            lately += at > 5 * MINUTE + 5 * SECOND ? fetches.size() : 0;
            fetches.forEach(Runnable::run);
            fetches.clear();
        }
        assertThat(lately).as("in the last 55 s").isBetween(4, 7);
    }

    @Test
    void failedRefreshDoesNotRestoreARemovedHost() {
        answers(0, ONE, TWO);
        answers(12 * SECOND, new DiscoveredHosts(Set.of(ONE), Map.of(), Set.of(TWO), Duration.ZERO, null));
        fails(24 * SECOND, "down");
        answers(36 * SECOND, ONE, TWO);
        fails(48 * SECOND, "down");
        assertThat(heard).containsExactly(List.of(ONE, TWO), List.of(ONE), List.of(ONE, TWO));
    }

    /** Regression: a host list that had not been refreshed for hours still counted as current. */
    @Test
    void hostListExpiresAfterAnHourOfFailedDiscovery() {
        answers(0, ONE);
        fails(12 * SECOND, "404 page not found");
        inventory.refreshIfDue(60 * MINUTE - 1);
        assertThat(heard).containsExactly(List.of(ONE));
        inventory.refreshIfDue(60 * MINUTE);
        assertThat(heard).containsExactly(List.of(ONE), List.of());
        assertThat(inventory.state().failure())
                .isEqualTo("404 page not found; discovery has failed for an hour, so the list of hosts has expired");
        fetches.remove().run();
        answers(61 * MINUTE, ONE);
        assertThat(heard).containsExactly(List.of(ONE), List.of(), List.of(ONE));
    }

    /** Regression: any reload dropped a host that its proxy had excluded for overload, so writes continued. */
    @Test
    void newSubscriberKeepsAMissingHost() {
        answers(0, ONE, TWO);
        answers(20 * SECOND, ONE);
        List<List<InstanceKey>> heardByNext = new ArrayList<>();
        inventory.addSubscriber(MAIN, host -> DEAD, heardByNext::add);
        assertThat(heardByNext).as("before the source is asked again").containsExactly(List.of(ONE, TWO));
        answers(60 * MINUTE, ONE);
        assertThat(heardByNext.getLast()).containsExactly(ONE, TWO);
    }

    private void restart(Path directory) {
        files.close();
        files = new InventoryFiles(directory, formerStores, clock);
        inventory = inventory(source);
    }

    /** Regression: after a restart of freno, a replica that HAProxy no longer listed got 200 however far behind it was. */
    @Test
    void restartKeepsAReplicaThatWasOmittedBeforeOrMeanwhile(@TempDir Path directory) {
        restart(directory);
        answers(0, ONE, TWO, THREE);
        answers(20 * SECOND, ONE, TWO);
        restart(directory);
        fails(0, "down");
        answers(20 * SECOND, ONE);
        assertThat(heard).containsExactly(List.of(ONE, TWO, THREE), List.of(ONE, TWO, THREE));
        files.close();
    }

    /** Restarts as a store of another name, after the store {@code main} has saved a replica that its inventory omits. */
    private void restartAsOtherStore(Path directory, boolean isMainStillConfigured) {
        restart(directory);
        answers(0, ONE, TWO);
        answers(20 * SECOND, ONE);
        store = new StoreKey("mysql", "orders");
        formerStores.setConfiguredStores(isMainStillConfigured ? Set.of(MAIN, store) : Set.of(store));
        restart(directory);
        heard.clear();
    }

    /** Regression: a store that was renamed across a restart allowed writes beside a replica that its inventory omitted. */
    @Test
    void renamedStoreKeepsAnOmittedReplica(@TempDir Path directory) {
        restartAsOtherStore(directory, false);
        answers(0, ONE);
        files.close();
        assertThat(heard).containsExactly(List.of(ONE, TWO));
    }

    /** Regression: the store read its outdated file, and forgot the replica that it had learnt under the other name. */
    @Test
    void storeThatIsRenamedBackKeepsAnOmittedReplica(@TempDir Path directory) {
        restartAsOtherStore(directory, false);
        answers(0, ONE, THREE);
        store = MAIN;
        formerStores.setConfiguredStores(Set.of(MAIN));
        restart(directory);
        answers(0, ONE);
        files.close();
        assertThat(heard.getLast()).containsExactly(ONE, TWO, THREE);
    }

    /** Regression: the store that started first overwrote the hosts of the other, and a reload did not read them at all. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void storesThatSwapNamesKeepAnOmittedReplica(boolean isReload, @TempDir Path directory) {
        StoreKey orders = new StoreKey("mysql", "orders");
        new StoreRenamings(directory).recordConfiguration(Map.of(MAIN, "a", orders, "b"));
        restartAsOtherStore(directory, true);
        answers(0, THREE);
        StoreHostInventory formerOrders = inventory;
        restart(directory);

        new StoreRenamings(directory).recordConfiguration(Map.of(MAIN, "b", orders, "a"));
        store = MAIN;
        inventory = inventory(source);
        answers(0, THREE);
        assertThat(heard.getLast()).containsExactly(THREE);
        store = orders;
        inventory = inventory(source);
        if (isReload) {
            inventory.inheritHostsFrom(formerOrders);
        }
        answers(0, ONE);
        files.close();
        assertThat(heard.getLast()).containsExactly(ONE, TWO);
    }

    /** Regression: a cutover that added the new name first lost the replica once the old name got other servers. */
    @Test
    void newStoreWithTheHostSettingsOfAnotherKeepsAnOmittedReplica(@TempDir Path directory) {
        new StoreRenamings(directory).recordConfiguration(Map.of(MAIN, "a"));
        restartAsOtherStore(directory, true);

        new StoreRenamings(directory).recordConfiguration(Map.of(MAIN, "a", store, "a"));
        restart(directory);
        answers(0, ONE);
        files.close();

        assertThat(heard.getLast()).containsExactly(ONE, TWO);
    }

    @Test
    void storeThatIsRenamedInMemoryLeavesNoCopyThatWouldGetOutdated(@TempDir Path directory) {
        StoreKey orders = new StoreKey("mysql", "orders");
        new StoreRenamings(directory).recordConfiguration(Map.of(MAIN, "a"));
        restart(directory);
        answers(0, ONE, TWO);
        restart(directory);
        answers(0, ONE);
        new StoreRenamings(directory).recordConfiguration(Map.of(orders, "a"));
        Path copy = directory.resolve(AtomicFiles.toFileName(orders.toString()) + ".inventory.renamed");
        assertThat(copy).exists();
        inventory.addSubscriber(orders, new ScriptedProbes(), heard::add);
        files.close();
        assertThat(copy).doesNotExist();
    }

    @Test
    void storeAdoptsNoHostOfAnotherConfiguredStore(@TempDir Path directory) {
        restartAsOtherStore(directory, true);
        answers(0, ONE);
        files.close();
        assertThat(heard).containsExactly(List.of(ONE));
    }

    /** Regression: after an undone cutover, the store allowed writes beside the replica that its inventory omitted. */
    @Test
    void storeThatReturnsToAnInventoryKeepsAnOmittedReplica(@TempDir Path directory) {
        restart(directory);
        answers(0, ONE, TWO);
        restart(directory);
        answers(0, ONE);

        reloadAndAnswer(THREE);
        assertThat(heard.getLast()).containsExactly(THREE);
        restart(directory);
        answers(0, THREE);

        reloadAndAnswer(ONE);
        files.close();
        assertThat(heard.getLast()).containsExactly(ONE, TWO);
    }

    private void reloadAndAnswer(InstanceKey host) {
        StoreHostInventory before = inventory;
        inventory = inventory(source);
        inventory.inheritHostsFrom(before);
        answers(0, host);
    }

    @Test
    void storeAdoptsNoHostOfAFormerStoreWithOtherServers(@TempDir Path directory) {
        restartAsOtherStore(directory, false);
        answers(0, THREE);
        files.close();
        assertThat(heard).containsExactly(List.of(THREE));
    }

    @Test
    void damagedFileLeavesTheStoreWithoutHostsUntilItIsDeleted(@TempDir Path directory) throws IOException {
        Path file = directory.resolve(AtomicFiles.toFileName(MAIN.toString()) + ".inventory");
        Files.writeString(file, "{");
        restart(directory);
        answers(0, ONE);
        assertThat(heard).isEmpty();
        assertThat(inventory.state().failure()).contains(file.toString(), "Delete that file");
        Files.delete(file);
        answers(2 * SECOND, ONE);
        assertThat(heard).containsExactly(List.of(ONE));
        files.close();
    }

    private void forgetHost(String host) {
        rules = Rules.of(List.of(new SkippedHost(
                SkippedHost.toForgetCommand(host), Expiry.NEVER, RuleOrigin.ofTimestampOnly(nowMillis))));
    }

    @Test
    void forgetHostRemovesAnOmittedHostOnlyOnce() {
        answers(0, ONE, TWO);
        forgetHost("db2");
        answers(20 * SECOND, ONE, TWO);
        assertThat(heard.getLast()).as("while it is listed").containsExactly(ONE, TWO);
        answers(40 * SECOND, ONE);
        assertThat(heard.getLast()).containsExactly(ONE);

        nowMillis += Duration.ofSeconds(20).toMillis();
        answers(60 * SECOND, ONE, TWO);
        answers(80 * SECOND, ONE);
        assertThat(heard.getLast()).as("after it was listed again").containsExactly(ONE, TWO);
    }

    /** Replaces the inventory by that of a new node, and returns what the former inventory exports. */
    private JsonFields switchToNewNode() throws IOException {
        JsonWriter exported = JsonWriter.startObject(
                Objects.requireNonNull(inventory.sharedServers().orElseThrow().exportKnownServers()));
        files = new InventoryFiles(null, clock);
        inventory = inventory(source);
        heard.clear();
        return JsonFields.parse(exported.finish().getBytes());
    }

    private boolean importHosts(JsonFields exported) throws IOException {
        return inventory.sharedServers().orElseThrow().importKnownServers(exported);
    }

    /** Regression: a new leader allowed writes beside a replica that HAProxy had dropped before that node started. */
    @Test
    void newNodeImportsOmittedHostsWhichLeaveOnceUnreachable() throws IOException {
        answers(0, ONE, TWO, THREE);
        answers(20 * SECOND, ONE, TWO);
        JsonFields exported = switchToNewNode();
        assertThat(importHosts(exported)).as("before the first fetch").isFalse();
        answers(0, ONE);
        assertThat(importHosts(exported)).isTrue();
        assertThat(heard.getLast()).containsExactly(ONE, TWO, THREE);

        dead.add(TWO);
        IntStream.rangeClosed(1, 3).forEach(second -> inventory.refreshIfDue(second * SECOND));
        assertThat(heard.getLast()).containsExactly(ONE, THREE);
    }

    @Test
    void importBringsBackNoHostThatAnOperatorHasRemoved() throws IOException {
        answers(0, ONE, TWO, THREE);
        nowMillis += Duration.ofMinutes(1).toMillis();
        forgetHost("db2");
        nowMillis += Duration.ofMinutes(1).toMillis();
        // The member was paused, and notices only now that the forgotten host is omitted.
        answers(20 * SECOND, ONE, THREE);
        JsonFields exported = switchToNewNode();
        answers(0, new DiscoveredHosts(Set.of(ONE), Map.of(), Set.of(THREE), Duration.ZERO, null));
        assertThat(importHosts(exported)).isTrue();
        assertThat(heard).containsExactly(List.of(ONE));
    }

    @Test
    void hostThatWasListedAgainAfterForgetHostIsImported() throws IOException {
        forgetHost("db2");
        nowMillis += Duration.ofMinutes(1).toMillis();
        answers(0, ONE, TWO);
        answers(20 * SECOND, ONE);
        JsonFields exported = switchToNewNode();
        answers(0, ONE);
        assertThat(importHosts(exported)).isTrue();
        assertThat(heard.getLast()).containsExactly(ONE, TWO);
    }

    @Test
    void hostsOfAnUnrelatedInventoryAreNotImported() throws IOException {
        answers(0, TWO, THREE);
        JsonFields exported = switchToNewNode();
        exported.put("Source", "another pool");
        answers(0, ONE);
        assertThat(importHosts(exported)).isTrue();
        assertThat(heard).containsExactly(List.of(ONE));
    }

    /**
     * Regression: after a store's configuration had changed, webhooks got no further event about its failing host
     * discovery.
     */
    @Test
    void ongoingDiscoveryFailureIsPublishedAgainForANewSubscriber() {
        fails(0, "refused");
        fails(20 * SECOND, "refused");
        assertThat(publishedEvents(Event.HostDiscoveryFailed.class)).hasSize(1);
        inventory.addSubscriber(MAIN, host -> REPLICA, hosts -> {});
        fails(40 * SECOND, "refused");
        assertThat(publishedEvents(Event.HostDiscoveryFailed.class)).hasSize(2);
    }

    /**
     * Regression: during a reload, the old and the new store ran host discovery separately, so the store that answered
     * checks learned of a moved host long after the other one.
     */
    @Test
    void removingOneSubscriberKeepsUpdatesFlowingToTheOther() {
        answers(0, ONE);
        HostProbeStatus next = host -> REPLICA;
        List<List<InstanceKey>> heardByNext = new ArrayList<>();
        inventory.addSubscriber(MAIN, next, heardByNext::add);
        answers(20 * SECOND, ONE, TWO);
        assertThat(heard).containsExactly(List.of(ONE), List.of(ONE, TWO));
        assertThat(heardByNext).isEqualTo(heard);

        assertThat(inventory.removeSubscriber(next)).as("nobody has them").isFalse();
        answers(40 * SECOND, ONE, TWO, THREE);
        assertThat(heard).hasSize(3);
        assertThat(heardByNext).hasSize(2);
    }

    @Test
    void changedDiscoveryKeepsUnlistedHostsOnlyIfTheListsOverlap() {
        answers(0, ONE, TWO);
        ScriptedSource other = new ScriptedSource();
        other.answer = DiscoveredHosts.of(List.of(ONE));
        StoreHostInventory next = inventory(other);
        next.inheritHostsFrom(inventory);
        assertThat(heard).as("it has not said anything yet").hasSize(1);
        next.refreshIfDue(SECOND);
        fetches.remove().run();
        assertThat(heard.getLast()).containsExactly(ONE, TWO);

        other.answer = DiscoveredHosts.of(List.of(THREE));
        StoreHostInventory ofOthers = inventory(other);
        ofOthers.inheritHostsFrom(inventory);
        ofOthers.refreshIfDue(SECOND);
        fetches.remove().run();
        assertThat(heard.getLast()).as("of other servers").containsExactly(THREE);
    }

    @Test
    void switchToAStaticListKeepsNoOtherHost() {
        answers(0, ONE, TWO);
        StoreHostInventory next = inventory(new HostDiscoveryFactory.StaticDiscovery(List.of(ONE)));
        next.inheritHostsFrom(inventory);
        next.refreshIfDue(SECOND);
        assertThat(heard.getLast()).containsExactly(ONE);
    }

    /** Regression: a store without checks dropped an omitted, lagging replica because one round had not reached it. */
    @Test
    void oneFailedRoundBetweenPausesDropsNoHostButSeveralDo() {
        answers(0, ONE, TWO);
        answers(12 * SECOND, ONE);
        dead.add(TWO);

        runRoundAfterPauseUntil(40 * SECOND);
        runRoundAfterPauseUntil(70 * SECOND);
        assertThat(heard).containsExactly(List.of(ONE, TWO));

        runRoundAfterPauseUntil(100 * SECOND);
        assertThat(heard).containsExactly(List.of(ONE, TWO), List.of(ONE));
    }

    private void runRoundAfterPauseUntil(long nanos) {
        isPaused = true;
        assertThat(inventory.skipIfPaused(nanos)).isTrue();
        isPaused = false;
        answers(nanos, ONE);
    }
}
