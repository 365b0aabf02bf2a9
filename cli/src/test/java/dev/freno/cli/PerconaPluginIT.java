package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.ChildProcess;
import dev.freno.lab.NeedsProgram;
import dev.freno.lab.Program;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what the plugin for the Percona tools prints. {@code PtArchiverIT} tests the plugin inside of those tools. */
@NeedsProgram(Program.PT_ARCHIVER)
@Tag("slow")
class PerconaPluginIT {
    /** Each request takes three seconds on the plugin's clock. The arguments are the reasons of the first answers. */
    private static final String JOB = """
        my $seconds = 0;
        *Freno::_now = sub { $seconds };
        *Freno::_get = sub {
            return { status => 200, TurnReuseMillis => 0 } unless @ARGV;
            $seconds += 3;
            my $reason = shift @ARGV;
            return { status => $reason eq 'OK' ? 200 : 429, Reason => $reason, Message => $reason, TurnReuseMillis => 0 };
        };
        *Freno::end_turns = sub { $_[0]{turns} = {} };
        my $plugin = Freno->for_app('archiver');
        $plugin->wait_for_permission for 1, 2;
        """;

    @TempDir
    private Path directory;

    private String printedByTwoWaits(String url, String stores, String reasons) {
        List<String> command = List.of(
                "/usr/bin/env",
                "FRENO_URL=" + url,
                "FRENO_STORE=" + stores,
                "PERL5LIB=" + FrenoProcess.PROJECT.resolve("packaging/pt-archiver"),
                "sh",
                "-c",
                "exec perl -MFreno -e \"$0\" " + reasons,
                JOB);
        try (ChildProcess job = ChildProcess.start(command, directory.resolve("log"))) {
            assertThat(job.awaitSuccessfulExit(NodeUnderTest.SOON))
                    .as(job::logTail)
                    .isTrue();
            return job.logTail().strip();
        }
    }

    @Test
    void frenoUrlOffAllowsWritesAndIsReportedOnce() {
        assertThat(printedByTwoWaits("off", "main1", "APP_DENIED"))
                .isEqualTo("freno: FRENO_URL is off, so archiver writes to main1 without asking");
    }

    @Test
    void halfAMinuteWithoutATurnIsReportedOnce() {
        assertThat(printedByTwoWaits("", "main1", "NO_TURN ".repeat(25)))
                .isEqualTo("freno: archiver has had no turn on main1 for 30 seconds");
    }

    /** Regression: after its turn on the second store, the tool slept for a second if Foresight held the first store. */
    @Test
    void foresightOnAStoreThatHasGivenItsTurnIsNormalPacing() {
        assertThat(printedByTwoWaits("", "main1,main2", "OK OK THRESHOLD_AHEAD THRESHOLD_AHEAD"))
                .isEmpty();
    }

    @Test
    void shorterWaitsForTurnsPrintNothing() {
        assertThat(printedByTwoWaits("", "main1", ("NO_TURN ".repeat(9) + "OK ").repeat(2)))
                .isEmpty();
    }
}
