package dev.freno.server.http.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.reading.KnownProblem;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Keeps a new remedy from naming a command that no test has run. */
class AdviceCoverageTest {
    /** A command in backticks. {@link SkipAdviceTest} follows each {@code freno skip-host} by itself. */
    private static final Pattern COMMAND = Pattern.compile(
            "`(?i:(sudo )?freno (?!skip-host`)|(select|set|alter|grant|create|drop|start|stop|reset|change) |kill`"
                    + "|pg_basebackup|pg_rewind)");

    @Test
    void eachRemedyThatNamesACommandIsFollowedOnRealServers() {
        List<KnownProblem> followed = Stream.of(AdviceMariaDbIT.class, AdviceMySqlIT.class, AdvicePostgresIT.class)
                .flatMap(test -> Stream.of(test.getDeclaredMethods()))
                .map(method -> method.getAnnotation(Follows.class))
                .filter(Objects::nonNull)
                .flatMap(follows -> Stream.of(follows.value()))
                .toList();

        assertThat(KnownProblem.values())
                .filteredOn(problem -> COMMAND.matcher(problem.remedy()).find())
                // No test can start Aurora. AuroraIT in the module cli follows this remedy on an imitation.
                .filteredOn(problem -> problem != KnownProblem.AURORA_READER_STALE)
                .as("add a test with @Follows for each problem that is missing")
                .hasSizeGreaterThan(15)
                .isSubsetOf(followed);
    }
}
