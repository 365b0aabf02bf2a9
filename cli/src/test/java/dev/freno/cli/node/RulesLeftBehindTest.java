package dev.freno.cli.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.Pause;
import dev.freno.core.rules.Rule;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.rules.Rules;
import dev.freno.core.rules.SkippedHost;
import dev.freno.core.rules.Throttle;
import dev.freno.server.Features;
import dev.freno.server.config.ConfigLoader;
import dev.freno.server.group.raft.RulesFile;
import dev.freno.server.net.AtomicFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Regression: the move from {@code serve --database} to a file dropped all rules without a warning. */
class RulesLeftBehindTest {
    @TempDir
    private Path state;

    private List<String> findWarnings(String savedFor, Rule... rules) throws IOException {
        Path directory =
                Files.createDirectories(state.resolve("freno/databases").resolve(AtomicFiles.toFileName(savedFor)));
        new RulesFile(directory.resolve("rules")).write(Rules.of(List.of(rules)));
        String stores = """
                {"MySQL": {"Clusters": {"shop": {"ReplicationSettings": {"Seeds": ["db1"]}}}}}""";
        return RulesLeftBehind.findWarnings(
                ConfigLoader.parseStores(stores, Map.of(), Features.PLUGINS),
                Map.of("XDG_STATE_HOME", state.toString()),
                60_000);
    }

    @Test
    void warningHasACommandForEachRuleEvenIfTheAddressDiffers() throws IOException {
        assertThat(findWarnings(
                        "mysql/shop/10.0.0.1:3306",
                        new Throttle("archiver", null, 1, Expiry.NEVER, RuleOrigin.UNKNOWN),
                        new Pause(null, List.of("urgent"), Expiry.afterMinutes(0, 31), RuleOrigin.UNKNOWN),
                        new SkippedHost("db2", Expiry.afterMinutes(0, 6), RuleOrigin.UNKNOWN)))
                .singleElement()
                .asString()
                .contains(
                        "freno throttle archiver --ratio 1 --for 0\n",
                        "freno pause --except urgent --for 30m\n",
                        "freno skip-host db2 --for 5m\n");
    }

    @Test
    void expiredRulesAndRulesOfOtherDatabasesCauseNoWarning() throws IOException {
        assertThat(findWarnings(
                        "mysql/shop/db1:3306", new Throttle("archiver", null, 1, new Expiry(1), RuleOrigin.UNKNOWN)))
                .isEmpty();
        assertThat(findWarnings(
                        "mysql/shop2/db1:3306", new Throttle("archiver", null, 1, Expiry.NEVER, RuleOrigin.UNKNOWN)))
                .isEmpty();
    }
}
