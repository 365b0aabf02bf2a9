package dev.freno.server.stores;

import dev.freno.server.stores.ScriptedCluster.Flavor;
import dev.freno.server.stores.ScriptedCluster.ScriptedDatabase;
import dev.freno.server.stores.ScriptedCluster.Variant;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Promotions on MariaDB without {@code log_slave_updates}, where the binary log of the new primary is empty. The old
 * primary seemed to have more transactions, and was said to have replaced the new one.
 */
class MariaDbDefaultsTest {
    static List<Variant> variants() {
        return SituationsTest.variantsOf(Flavor.MARIADB_WITHOUT_LOG_SLAVE_UPDATES);
    }

    @ParameterizedTest
    @MethodSource("variants")
    void promotionAllowsWritesWhenTheOldPrimaryIsDown(Variant variant) {
        promote(variant, ScriptedDatabase::shutDown);
    }

    @ParameterizedTest
    @MethodSource("variants")
    void promotionAllowsWritesWhenTheOldPrimaryIsReadOnly(Variant variant) {
        promote(variant, old -> old.setReadOnly(true));
    }

    @ParameterizedTest
    @MethodSource("variants")
    void promotionAllowsWritesWhenTheOldPrimaryStaysWritable(Variant variant) {
        promote(variant, old -> old.setReadOnly(true).setReadOnly(false));
    }

    private static void promote(Variant variant, Consumer<ScriptedDatabase> endWrites) {
        try (ScriptedCluster cluster = new ScriptedCluster(variant)) {
            ScriptedDatabase primary =
                    cluster.addServer().becomeWritablePrimary().write();
            ScriptedDatabase first = cluster.addServer().changeSource(primary);
            ScriptedDatabase second = cluster.addServer().changeSource(primary);
            cluster.startWatching(first, second);
            endWrites.accept(primary);
            cluster.advanceMillis(1_500);
            first.resetReplicaAll().becomeWritablePrimary();
            cluster.interruptFreno();
            second.changeSource(first);
            cluster.expectAllowed();
            second.stallApplier(true);
            first.write();
            cluster.expectRefused();
        }
    }
}
