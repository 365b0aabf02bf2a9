package dev.freno.cli;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@link ChangeFaultsIT} on a real MySQL: see CONTRIBUTING.md. */
@Tag("mysql")
class ChangeFaultsMySqlIT {
    @Test
    void killedOrDuplicatedJobChangesEachRowOnce(@TempDir Path directory) throws Exception {
        ChangeFaultsIT.disturb(TwinDatabases.ServerProduct.MYSQL, directory);
    }
}
