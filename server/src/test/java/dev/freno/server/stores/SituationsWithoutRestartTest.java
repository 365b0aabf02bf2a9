package dev.freno.server.stores;

import dev.freno.server.stores.ScriptedCluster.Flavor;
import dev.freno.server.stores.ScriptedCluster.Interruption;
import dev.freno.server.stores.ScriptedCluster.Variant;
import java.util.List;
import org.junit.jupiter.api.Tag;

/** Runs the runbooks of {@link SituationsTest} with a new leader in the middle, and without any interruption. */
@Tag("slow")
class SituationsWithoutRestartTest extends SituationsTest {
    SituationsWithoutRestartTest(Variant variant) {
        super(variant);
    }

    /** Hides the method of the superclass, so that JUnit takes the arguments from here. */
    static List<Variant> variants() {
        return variantsOf(Flavor.MYSQL, Flavor.MARIADB).stream()
                .filter(variant -> variant.interruption() != Interruption.RESTART)
                .toList();
    }
}
