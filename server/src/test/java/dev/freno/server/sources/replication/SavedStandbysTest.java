package dev.freno.server.sources.replication;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.rules.Rules;
import dev.freno.core.rules.SkippedHost;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.StoreKey;
import dev.freno.server.json.JsonFields;
import dev.freno.server.json.JsonWriter;
import dev.freno.server.sources.FormerStoreFiles;
import dev.freno.server.sources.KnownStandbys;
import dev.freno.server.sources.StoreRenamings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SavedStandbysTest {
    private static final StoreKey SHOP = new StoreKey("postgresql", "shop");
    private static final StoreKey REPORTS = new StoreKey("postgresql", "reports");
    private static final StoreKey RENAMED = new StoreKey("postgresql", "renamed");
    private static final InstanceKey DB2 = new InstanceKey("standby.db2", InstanceKey.NO_PORT);
    private static final InstanceKey DB3 = new InstanceKey("standby.db3", InstanceKey.NO_PORT);

    private final FormerStoreFiles formerStores = new FormerStoreFiles();
    private Rules rules = Rules.NONE;

    @TempDir
    private Path directory;

    private SavedStandbys open(String systemId) {
        return open(SHOP, systemId);
    }

    private SavedStandbys open(StoreKey store, String systemId) {
        return new SavedStandbys(new KnownServersDirectory(directory, formerStores), store, systemId, () -> Rules.NONE);
    }

    /** A store with a list forgot a cut-off standby when freno restarted. */
    @Test
    void standbysAndSubscriptionsOfOneClusterOutlastARestart() throws IOException {
        KnownStandbys known = new KnownStandbys(
                "7/00000001",
                Set.of(new InstanceKey("standby.db2", InstanceKey.NO_PORT)),
                Set.of("db2"),
                null,
                Map.of("reports", "7/00000001"),
                Map.of("db3:5432", "standby.db3"),
                Set.of(),
                Map.of(new InstanceKey("10.0.0.2", 5432), new KnownStandbys.LastConnection(DB2, "10.0.0.2", "1.5")));
        SavedStandbys before = open("7");
        before.load(0).set(known);
        before.save();
        assertThat(open("7").load(0).get()).isEqualTo(known);
        assertThat(open("8").load(0).get()).isEqualTo(KnownStandbys.NONE);
    }

    private static KnownStandbys expecting(InstanceKey... names) {
        return new KnownStandbys("7/00000001", Set.of(names), Set.of());
    }

    /** Expects these standbys, after a probe has recognized the standby at a listed address. */
    private static KnownStandbys expectingBesideListedHost(String address, InstanceKey... names) {
        return new KnownStandbys(
                "7/00000001",
                Set.of(names),
                Set.of(),
                null,
                Map.of(),
                Map.of(address, "standby.listed"),
                Set.of(),
                Map.of());
    }

    private static SavedStandbys probe(SavedStandbys saved, KnownStandbys found) throws IOException {
        saved.load(0).set(found);
        saved.save();
        return saved;
    }

    /** Regression: a store with a list forgot a cut-off standby when the store was renamed. */
    @Test
    void renamedStoreAdoptsTheStandbysOfItsFormerNameOnce() throws IOException {
        probe(open(SHOP, "7"), expecting(DB2));
        formerStores.setConfiguredStores(Set.of(RENAMED));
        assertThat(open(RENAMED, "8").load(0).get()).as("another cluster").isEqualTo(KnownStandbys.NONE);
        assertThat(open(RENAMED, "7").load(0).get()).isEqualTo(expecting(DB2));

        probe(open(RENAMED, "7"), expecting());
        assertThat(open(RENAMED, "7").load(0).get()).isEqualTo(expecting());
    }

    @Test
    void storeAdoptsNoStandbyOfAnotherConfiguredStore() throws IOException {
        probe(open(SHOP, "7"), expecting(DB2));
        formerStores.setConfiguredStores(Set.of(SHOP, REPORTS));
        assertThat(open(REPORTS, "7").load(0).get()).isEqualTo(KnownStandbys.NONE);
    }

    @Test
    void noStandbyIsLostWhenTwoStoresOfOneClusterAreRenamed() throws IOException {
        formerStores.setConfiguredStores(Set.of(SHOP, REPORTS));
        probe(open(SHOP, "7"), expectingBesideListedHost("db3:5432", DB2));
        probe(open(REPORTS, "7"), expectingBesideListedHost("db2:5432", DB3));
        formerStores.setConfiguredStores(Set.of(RENAMED));
        assertThat(open(RENAMED, "7").load(0).get()).isEqualTo(expecting(DB2, DB3));
    }

    /** Restarts the node with one store. */
    private SavedStandbys restartAs(StoreKey store) {
        formerStores.setConfiguredStores(Set.of(store));
        return open(store, "7");
    }

    /** Regression: the store read its outdated file, and allowed writes beside the cut-off db3. */
    @Test
    void storeThatIsRenamedBackHasTheStandbysOfItsLastName() throws IOException {
        probe(restartAs(SHOP), expecting(DB2));
        probe(restartAs(RENAMED), expecting(DB3));
        assertThat(restartAs(SHOP).load(0).get()).isEqualTo(expecting(DB3));
        assertThat(restartAs(SHOP).load(0).get()).as("after another restart").isEqualTo(expecting(DB3));
        assertThat(restartAs(RENAMED).load(0).get()).isEqualTo(expecting(DB3));
    }

    /** Regression: the file of the first name brought back db3, which then held all jobs. */
    @Test
    void retiredStandbyDoesNotReturnWithANewStoreOrName() throws IOException {
        probe(restartAs(SHOP), expecting(DB2, DB3));
        probe(restartAs(RENAMED), expecting(DB2));
        formerStores.setConfiguredStores(Set.of(RENAMED, REPORTS));
        assertThat(open(REPORTS, "7").load(0).get()).isEqualTo(expecting(DB2));
        assertThat(restartAs(new StoreKey("postgresql", "orders")).load(0).get())
                .isEqualTo(expecting(DB2));
    }

    @Test
    void storeThatTakesTheNameOfARemovedStoreKeepsTheStandbysOfBoth() throws IOException {
        formerStores.setConfiguredStores(Set.of(SHOP, REPORTS));
        probe(open(REPORTS, "7"), expecting(DB2));
        try (Stream<Path> files = Files.list(directory.resolve("standbys-7"))) {
            Files.setLastModifiedTime(files.findFirst().orElseThrow(), FileTime.fromMillis(1_000));
        }
        probe(open(SHOP, "7"), expecting(DB3));
        assertThat(restartAs(REPORTS).load(0).get()).isEqualTo(expecting(DB2, DB3));
    }

    @Test
    void secondRenamedStoreGetsItsStandbysAlsoAfterARestart() throws IOException {
        formerStores.setConfiguredStores(Set.of(SHOP, REPORTS));
        probe(open(SHOP, "7"), expecting(DB2));
        probe(open(REPORTS, "7"), expecting(DB3));
        StoreKey second = new StoreKey("postgresql", "orders");
        formerStores.setConfiguredStores(Set.of(RENAMED, second));
        assertThat(open(RENAMED, "7").load(0).get()).isEqualTo(expecting(DB2, DB3));
        FormerStoreFiles restarted = new FormerStoreFiles();
        restarted.setConfiguredStores(Set.of(RENAMED, second));
        assertThat(new SavedStandbys(new KnownServersDirectory(directory, restarted), second, "7", () -> Rules.NONE)
                        .load(0)
                        .get())
                .isEqualTo(expecting(DB2, DB3));
    }

    /** Restarts the node with these stores and their host settings. */
    private void restartWith(Map<StoreKey, String> hostSettings) {
        formerStores.setConfiguredStores(hostSettings.keySet());
        new StoreRenamings(directory).recordConfiguration(hostSettings);
    }

    /** Regression: the renamed store allowed writes beside the cut-off db2. */
    @Test
    void renamedStoreKeepsItsStandbysWhenItsOldNameIsReused() throws IOException {
        restartWith(Map.of(SHOP, "old", REPORTS, "old"));
        probe(open(SHOP, "7"), expecting(DB2));
        probe(open(REPORTS, "7"), expecting(DB3));
        restartWith(Map.of(SHOP, "new", RENAMED, "old", REPORTS, "old"));
        assertThat(open(REPORTS, "7").load(0).get()).as("an unchanged store").isEqualTo(expecting(DB3));
        assertThat(open(SHOP, "8").load(0).get()).isEqualTo(KnownStandbys.NONE);
        assertThat(open(RENAMED, "7").load(0).get()).isEqualTo(expecting(DB2));

        probe(open(RENAMED, "7"), expecting());
        restartWith(Map.of(SHOP, "old", REPORTS, "old", new StoreKey("postgresql", "next"), "new"));
        assertThat(open(SHOP, "7").load(0).get())
                .as("after db2 was retired and the cutover undone")
                .isEqualTo(expecting());
    }

    @Test
    void storeThatTakesTheHostSettingsOfAnUnchangedOneKeepsOnlyItsOwnStandbys() throws IOException {
        restartWith(Map.of(SHOP, "a", REPORTS, "b"));
        probe(open(SHOP, "7"), expecting(DB2));
        probe(open(REPORTS, "7"), expecting(DB3));
        restartWith(Map.of(SHOP, "b", REPORTS, "b"));
        assertThat(open(SHOP, "7").load(0).get()).isEqualTo(expecting(DB2));
    }

    @Test
    void storesOfOneClusterThatSwapNamesEachKeepOnlyTheirOwnStandbys() throws IOException {
        restartWith(Map.of(SHOP, "a", REPORTS, "b"));
        probe(open(SHOP, "7"), expecting(DB2));
        probe(open(REPORTS, "7"), expecting(DB3));
        restartWith(Map.of(SHOP, "b", REPORTS, "a"));
        assertThat(open(SHOP, "7").load(0).get()).isEqualTo(expecting(DB3));
        assertThat(open(REPORTS, "7").load(0).get()).isEqualTo(expecting(DB2));
        try (Stream<Path> files = Files.list(directory.resolve("standbys-7"))) {
            assertThat(files).as("no copy or marker remains").hasSize(2);
        }
    }

    @Test
    void storeThatIsRenamedAgainBeforeItsFirstProbeKeepsItsStandbys() throws IOException {
        restartWith(Map.of(SHOP, "old"));
        probe(open(SHOP, "7"), expecting(DB2));
        restartWith(Map.of(SHOP, "new", REPORTS, "old"));
        restartWith(Map.of(SHOP, "new", RENAMED, "old"));
        assertThat(open(RENAMED, "7").load(0).get()).isEqualTo(expecting(DB2));
    }

    @Test
    void storesOfOneClusterWhoseListsChangeGetNoStandbyOfEachOther() throws IOException {
        restartWith(Map.of(SHOP, "a", REPORTS, "b"));
        probe(open(SHOP, "7"), expecting(DB2));
        probe(open(REPORTS, "7"), expecting(DB3));
        restartWith(Map.of(SHOP, "c", REPORTS, "d", RENAMED, "e"));
        assertThat(open(SHOP, "7").load(0).get()).isEqualTo(expecting(DB2));
        assertThat(open(REPORTS, "7").load(0).get()).isEqualTo(expecting(DB3));
        assertThat(open(RENAMED, "7").load(0).get()).isEqualTo(KnownStandbys.NONE);
    }

    private SavedStandbys startNode(KnownStandbys found) throws IOException {
        return probe(new SavedStandbys(new KnownServersDirectory(null, formerStores), SHOP, "7", () -> rules), found);
    }

    private static boolean importFrom(SavedStandbys member, SavedStandbys node) throws IOException {
        JsonWriter exported = JsonWriter.startObject(Objects.requireNonNull(member.exportKnownServers()));
        return node.importKnownServers(JsonFields.parse(exported.finish().getBytes()));
    }

    /** Regression: a new leader allowed writes beside a standby that had disconnected before that node started. */
    @Test
    void newNodeImportsAndSavesTheStandbysOfAMember() throws IOException {
        SavedStandbys member = startNode(expecting(DB2, DB3));
        SavedStandbys node = open("7");
        assertThat(importFrom(member, node)).as("before the first probe").isFalse();
        assertThat(importFrom(member, probe(node, expecting(DB2)))).isTrue();
        assertThat(open("7").load(0).get()).isEqualTo(expecting(DB2, DB3));
    }

    @Test
    void importWaitsUntilTheMemberHasAppliedForgetHost() throws IOException {
        SavedStandbys member = startNode(expecting(DB2, DB3));
        rules = Rules.of(List.of(new SkippedHost(
                SkippedHost.toForgetCommand("standby.db3"), Expiry.NEVER, RuleOrigin.ofTimestampOnly(0))));
        SavedStandbys node = startNode(expecting());
        assertThat(importFrom(member, node)).isFalse();
        var _ = member.load(0);
        member.save();
        assertThat(importFrom(member, node)).isTrue();
        assertThat(node.load(0).get()).isEqualTo(expecting(DB2));
    }

    @Test
    void importAddsNeitherAPromotedNorAListedStandby() throws IOException {
        SavedStandbys member = startNode(expecting(DB2));
        assertThat(importFrom(member, startNode(new KnownStandbys("7/00000002", Set.of(), Set.of()))))
                .isFalse();
        assertThat(importFrom(member, startNode(expectingBesideListedHost("db2:5432"))))
                .isFalse();
    }
}
