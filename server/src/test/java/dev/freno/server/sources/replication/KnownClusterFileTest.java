package dev.freno.server.sources.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.StoreKey;
import dev.freno.server.sources.FormerStoreFiles;
import dev.freno.server.sources.KnownStandbys;
import dev.freno.server.sources.StoreRenamings;
import dev.freno.server.topology.ServerIdentity;
import dev.freno.server.topology.ServerMatcher;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KnownClusterFileTest {
    private static final StoreKey STORE = new StoreKey("mysql", "shop");

    /** Later releases must find a file of this name, and read this text. */
    private static final String NAME = "mysql-shop-d67c8043.json";

    private static final String VERSION_1 = """
            {"Version":1,"Seeds":["vip:3306"],
             "Servers":[{"Address":"[::1]:3307","ServerId":"2","Uuid":"u2","Location":"db2:3307:/data/","Origins":["u1","u2"],
                         "Progress":8,"Aliases":["vip:3306"],"IsReplica":true,"LeastReplicaCount":2,
                         "UnreachedReplicas":[{"ServerId":"4","Uuid":"u4","ConfirmAtMillis":0}]}],
             "Forgotten":[{"Address":"db3:3306","ServerId":"","Uuid":"","Location":"","Origins":[],"Progress":0}],
             "Superseded":[{"Address":"db4:3306","ServerId":"4","Uuid":"","Location":"db4","Origins":[],"Progress":0}],
             "AppliedCommands":["1800000000000 db3@/forgotten"],
             "Timeline":"7/00000002","Standbys":["standby.b"],"UsedSlots":["b"]}
            """;

    private static final KnownCluster CLUSTER = new KnownCluster(
            List.of(new InstanceKey("vip", 3306)),
            List.of(new KnownServer(
                    new InstanceKey("::1", 3307),
                    Set.of(new InstanceKey("vip", 3306)),
                    new ServerIdentity("2", "u2", "db2:3307:/data/", Set.of("u1", "u2"), 8),
                    true,
                    new UnreachedReplicas(2, List.of(new UnreachedReplicas.Row("4", "u4", 0))))),
            Map.of(new InstanceKey("db3", 3306), ServerIdentity.UNKNOWN),
            Map.of(new InstanceKey("db4", 3306), new ServerIdentity("4", "", "db4", Set.of(), 0)),
            Set.of("1800000000000 db3@/forgotten"),
            new KnownStandbys("7/00000002", Set.of(new InstanceKey("standby.b", InstanceKey.NO_PORT)), Set.of("b")));

    @TempDir
    private Path directory;

    @Test
    void fileFormatVersion1IsReadAndWritten() throws IOException {
        Path file = Files.writeString(directory.resolve(NAME), VERSION_1);
        assertThat(new KnownClusterFile(directory, STORE).read()).isEqualTo(CLUSTER);
        Files.delete(file);
        assertThat(new KnownClusterFile(directory, STORE).write(CLUSTER)).isNull();
        assertThat(Files.readString(file)).isEqualToIgnoringWhitespace(VERSION_1);
    }

    @Test
    void roundThatOutlastsItsNodeLeavesTheFileAlone() throws IOException {
        KnownClusterFile file = new KnownClusterFile(directory, STORE);
        assertThat(file.write(CLUSTER)).isNull();

        file.stopWriting();

        assertThat(file.write(KnownCluster.NONE)).isNull();
        assertThat(new KnownClusterFile(directory, STORE).read()).isEqualTo(CLUSTER);
    }

    /** A node of 1.4.0 imports this text from its group, so the text may only gain fields. */
    @Test
    void locationOfAServerWithoutAnAddressIsAnOptionalFieldOfVersion1() throws IOException {
        String withLocation = VERSION_1.replace("\"ConfirmAtMillis\":0", "\"ConfirmAtMillis\":0,\"Location\":\"db4\"");
        KnownCluster cluster = KnownClusterFile.decode(withLocation.getBytes(StandardCharsets.UTF_8));
        assertThat(cluster.servers().getFirst().unreached().rows())
                .containsExactly(new UnreachedReplicas.Row("4", "u4", 0, "db4"));
        assertThat(new String(KnownClusterFile.encode(cluster), StandardCharsets.UTF_8))
                .isEqualToIgnoringWhitespace(withLocation);
    }

    /** Release 1.4.0 saved no location and no GTID history among the origins of a MariaDB server. */
    @Test
    void serverThatRelease140SavedIsRecognisedAfterARestartWithANewServerId() throws IOException {
        String saved = """
                {"Version":1,"Seeds":["db1:3306"],"Servers":[{"Address":"db1:3306","ServerId":"417","Uuid":"",
                 "Location":"db1:3306:/data/","Origins":["417:/data/","417@db1:3306"],"Progress":4}]}
                """;
        ServerIdentity known = KnownClusterFile.decode(saved.getBytes(StandardCharsets.UTF_8))
                .servers()
                .getFirst()
                .identity();
        Set<String> origins = Set.of("108:/data/", "108@db1:3306", "db1:3306:/data/", "417:/data/");
        assertThat(ServerMatcher.isRestartOf(known, new ServerIdentity("108", "", "db1:3306:/data/", origins, 4)))
                .isTrue();
    }

    @Test
    void renamedStoreAdoptsTheFileThatHasItsSeeds() throws IOException {
        Files.writeString(directory.resolve(NAME), VERSION_1);
        KnownClusterFile renamed = new KnownClusterFile(directory, new StoreKey("mysql", "orders"));
        renamed.adoptFileOfFormerName(CLUSTER.seeds());
        assertThat(renamed.read()).isEqualTo(CLUSTER);
        KnownClusterFile unrelated = new KnownClusterFile(directory, new StoreKey("mysql", "billing"));
        unrelated.adoptFileOfFormerName(List.of(new InstanceKey("billing", 3306)));
        assertThat(unrelated.read()).isEqualTo(KnownCluster.NONE);
    }

    /** Regression: the store read its outdated file, and forgot the replica that it had found under the other name. */
    @Test
    void storeThatIsRenamedBackHasTheServersOfItsLastName() throws IOException {
        KnownCluster first =
                new KnownCluster(CLUSTER.seeds(), List.of(), Map.of(), Map.of(), Set.of(), KnownStandbys.NONE);
        KnownClusterFile shop = new KnownClusterFile(directory, STORE);
        assertThat(shop.write(first)).isNull();
        KnownClusterFile orders = new KnownClusterFile(directory, new StoreKey("mysql", "orders"));
        orders.adoptFileOfFormerName(CLUSTER.seeds());
        assertThat(orders.write(CLUSTER)).isNull();

        shop.adoptFileOfFormerName(CLUSTER.seeds());
        assertThat(shop.read()).as("after a reload").isEqualTo(CLUSTER);
        assertThat(shop.write(first)).isNull();
        KnownClusterFile restarted = new KnownClusterFile(directory, new StoreKey("mysql", "orders"));
        restarted.adoptFileOfFormerName(CLUSTER.seeds());
        assertThat(restarted.read()).as("after the replica was retired").isEqualTo(first);
    }

    /** Regression: the store that started first overwrote the file that the other store needed. */
    @Test
    void storesThatSwapNamesKeepTheirServers() throws IOException {
        StoreKey orders = new StoreKey("mysql", "orders");
        KnownCluster other = new KnownCluster(
                List.of(new InstanceKey("other", 3306)), List.of(), Map.of(), Map.of(), Set.of(), KnownStandbys.NONE);
        FormerStoreFiles formerStores = new FormerStoreFiles();
        formerStores.setConfiguredStores(Set.of(STORE, orders));
        KnownClusterFile shopFile = new KnownServersDirectory(directory, formerStores).openFile(STORE);
        KnownClusterFile ordersFile = new KnownServersDirectory(directory, formerStores).openFile(orders);
        new StoreRenamings(directory).recordConfiguration(Map.of(STORE, "vip", orders, "other"));
        assertThat(shopFile.write(CLUSTER)).isNull();
        assertThat(ordersFile.write(other)).isNull();

        new StoreRenamings(directory).recordConfiguration(Map.of(STORE, "other", orders, "vip"));
        assertThat(shopFile.readAtStoreStart(other.seeds())).isEqualTo(other);
        assertThat(ordersFile.readAtStoreStart(CLUSTER.seeds())).isEqualTo(CLUSTER);

        // An earlier release does not update the index when names are swapped.
        new StoreRenamings(directory).recordConfiguration(Map.of(STORE, "vip", orders, "other"));
        assertThat(new KnownServersDirectory(directory, formerStores)
                        .openFile(orders)
                        .readAtStoreStart(CLUSTER.seeds()))
                .as("with an outdated index")
                .isEqualTo(CLUSTER);
    }

    @Test
    void storeRecallsItsOwnCopyOfALeftClusterBeforeTheNewerOneOfAnotherStore() {
        KnownCluster other = new KnownCluster(
                List.of(new InstanceKey("other", 3306)), List.of(), Map.of(), Map.of(), Set.of(), KnownStandbys.NONE);
        KnownCluster withoutStandbys = CLUSTER.withStandbys(KnownStandbys.NONE);
        KnownClusterFile shop = new KnownClusterFile(directory, STORE);
        KnownClusterFile reports = new KnownClusterFile(directory, new StoreKey("mysql", "reports"));
        assertThat(shop.write(CLUSTER)).isNull();
        assertThat(shop.write(other)).isNull();
        assertThat(reports.write(withoutStandbys)).isNull();
        assertThat(reports.write(other)).isNull();

        assertThat(shop.findLeftCluster(_ -> true)).isEqualTo(CLUSTER);
        assertThat(reports.findLeftCluster(_ -> true)).isEqualTo(withoutStandbys);
    }

    @Test
    void newerFileFormatIsRejectedNamingTheFile() throws IOException {
        Files.writeString(directory.resolve(NAME), VERSION_1.replace("\"Version\":1", "\"Version\":2"));
        assertThatThrownBy(new KnownClusterFile(directory, STORE)::read)
                .hasMessageContainingAll(NAME, "a newer freno wrote it");
    }

    /** After a restart on a full disk, freno warned only once the known servers had changed. */
    @Test
    void fileThatCannotBeReplacedIsReportedBeforeAnyChange() throws IOException {
        assertThat(new KnownClusterFile(directory, STORE).write(CLUSTER)).isNull();
        Files.createDirectory(directory.resolve(NAME + ".tmp"));

        KnownClusterFile restarted = new KnownClusterFile(directory, STORE);
        assertThat(restarted.write(restarted.read())).contains("a restart forgets");
    }

    @Test
    void unwritableDirectoryWarnsAndKeepsTheServersInMemory() throws IOException {
        KnownClusterFile file = new KnownClusterFile(Files.createFile(directory.resolve("no-directory")), STORE);
        assertThat(file.write(CLUSTER)).contains("a restart forgets");
        assertThat(file.read()).isEqualTo(CLUSTER);
    }
}
