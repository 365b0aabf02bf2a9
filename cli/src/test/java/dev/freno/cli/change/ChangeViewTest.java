package dev.freno.cli.change;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.cli.terminal.Terminal;
import dev.freno.cli.terminal.WindowSize;
import dev.freno.client.Answer;
import dev.freno.client.CheckService;
import dev.freno.client.Freno;
import dev.freno.client.change.Step;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ChangeViewTest {
    private static final String BEHIND = """
            {"StatusCode":429,"Value":4.2,"Threshold":1,"Message":"Threshold exceeded","Reason":"THRESHOLD_EXCEEDED","Host":"%s","Metric":"%s"}""";

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private long now = 1_000_000;
    private final ChangeView view = new ChangeView(terminal(), "deleted", () -> now);

    private Terminal terminal() {
        return new Terminal(new PrintStream(out, true, StandardCharsets.UTF_8), false, false, Optional::empty);
    }

    private static Answer answer(String host, String metric) {
        return Freno.in(target ->
                        CompletableFuture.completedFuture(new CheckService.Reply(429, BEHIND.formatted(host, metric))))
                .check("job", "mysql/main");
    }

    /** The job only said "access denied (standbys)". */
    @Test
    void heldBecause_whenTheAccountMaySeeNoStandby_saysWhatToGrant() {
        assertThat(HeldBecause.of(answer("standbys", "standbys"))).contains("GRANT pg_monitor");
    }

    private void progressed(long changed, boolean finished) {
        view.progressed(new Step.Done(2, changed, 2_000, changed, "", Duration.ZERO, finished, List.of(), 0));
    }

    /** Passes half a minute, after which there is a line. */
    private String line() {
        out.reset();
        now += 30_000;
        view.tick();
        return said();
    }

    /** Without the time at the beginning. */
    private String said() {
        return out.toString(StandardCharsets.UTF_8).strip().replaceFirst("^[-\\d ]*\\d\\d:\\d\\d:\\d\\d +", "");
    }

    /** With --gentle, the job rested for --chunk-time after each chunk, however short that was. */
    @Test
    void rest_isAsLongAsTheChunkWithoutItsWait_upToALimit() {
        Duration most = Duration.ofMillis(50);
        now += 10;
        assertThat(view.rest(most)).isEqualTo(Duration.ofMillis(10));
        now += 10 + 300 + 20;
        view.waited(Duration.ofMillis(300), answer("db2:3306", "lag"));
        assertThat(view.rest(most)).isEqualTo(Duration.ofMillis(20));
        now += 20 + 400;
        assertThat(view.rest(most)).isEqualTo(most);
        now -= 3_600_000;
        assertThat(view.rest(most)).isZero();
    }

    @Test
    void line_hasTheShareThePaceAndTheEnd() {
        progressed(0, false);
        view.counted(2_000, 0);
        now += 60_000;
        progressed(600, false);
        assertThat(line()).startsWith("30 %  600 deleted  10/s  done at ");
    }

    /** Jobs on new tables of PostgreSQL stood at 0 % until they were done. */
    @Test
    void line_ofATableOfUnknownSize_hasNoShare() {
        view.progressed(new Step.Done(2, 600, 0, 600, "", Duration.ZERO, false, List.of(), 0));
        assertThat(line()).startsWith("600 deleted  ");
        out.reset();
        view.end("");
        assertThat(said()).startsWith("Stopped: 600 rows deleted.");
    }

    /** It is on the pages, too. */
    @Test
    void bar_isWhatTheManualShows() throws IOException {
        Terminal live = new Terminal(
                new PrintStream(out, true, StandardCharsets.UTF_8), true, false, () -> Optional.of(WindowSize.USUAL));
        ChangeView drawn = new ChangeView(live, "deleted", () -> now);
        drawn.progressed(new Step.Done(1, 0, 2_000_000, 0, "", Duration.ZERO, false, List.of(), 0));
        drawn.counted(1_200_000, 0);
        now += 60_000;
        drawn.progressed(new Step.Done(2, 600_000, 2_000_000, 600_000, "", Duration.ZERO, false, List.of(), 0));

        String line = "[############............]   50 %  600,000 deleted  10,000/s  done at ";
        assertThat(out.toString(StandardCharsets.UTF_8)).contains(line);
        for (String page : List.of("../README.md", "../docs/change.md")) {
            assertThat(Files.readString(Path.of(page))).contains(line);
        }
    }

    @Test
    void line_whileTheJobIsHeld_saysBecauseOfWhatAndForHowLong() {
        progressed(600, false);
        view.refused(answer("db3:3306", "lag"));
        now += 12_000;
        assertThat(line()).isEqualTo("30 %  held for 42 s: db3 is 4.2 s behind");
        view.refused(answer("slot.cdc", "slots"));
        assertThat(line()).contains("held for 1 min: the replication slot cdc keeps 420 %");
        progressed(700, false);
        assertThat(line()).doesNotContain("held");
    }

    @Test
    void counted_whenMoreRowsArriveThanLeave_saysSo() {
        progressed(0, false);
        view.counted(1_000, 0);
        progressed(200, false);
        view.counted(900, 200);
        assertThat(out.toString(StandardCharsets.UTF_8)).isEmpty();
        progressed(300, false);
        view.counted(950, 300);
        assertThat(out.toString(StandardCharsets.UTF_8))
                .contains("More rows arrive than leave: 150 new ones match, and 100 were deleted meanwhile.");
    }

    /**
     * The rows that were deleted while the database counted were added again, and the end of a job came much earlier
     * than its forecast.
     */
    @Test
    void counted_whileRowsAreDeleted_hasEachOnce() {
        view.progressed(new Step.Done(1, 0, 2_000, 0, "", Duration.ZERO, false, List.of(), 0));
        long before = view.changed();
        progressed(500, false);
        view.counted(1_000, before);
        assertThat(line()).startsWith("50 %  500 deleted");
    }

    /** The rows of the run before were missing in the total if the count had begun before the first chunk. */
    @Test
    void counted_inAContinuedJob_addsWhatTheRunBeforeHasDone() {
        view.begins(new Step.Ready("", "", 1_000, 1_000, false, false, List.of(), Step.AfterStop.RESUMES));
        long before = view.changed();
        progressed(1_000, false);
        view.counted(1_000, before);
        assertThat(line()).startsWith("50 %  1,000 deleted");
    }

    /** The end was shown as now for as long as the job read the rows after the last one that matches. */
    @Test
    void line_afterTheLastRowThatMatches_forecastsByTheRowsThatWereRead() {
        view.progressed(new Step.Done(1, 0, 4_000, 0, "", Duration.ZERO, false, List.of(), 0));
        view.counted(1_000, 0);
        now += 60_000;
        view.progressed(new Step.Done(2, 1_000, 4_000, 1_000, "", Duration.ZERO, false, List.of(), 0));
        assertThat(line()).contains("done by");
    }

    /** The error that followed said to look at the table first. */
    @Test
    void end_beforeAnErrorThatSaysWhatToDo_saysNothingOfTheNextRun() {
        progressed(600, false);
        view.end("");
        assertThat(said()).isEqualTo("Stopped at 30 %: 600 rows deleted.");
    }

    @Test
    void end_tellsHoldsFromRests() {
        progressed(600, false);
        progressed(1_200, true);
        now += 34_000;
        view.waited(Duration.ofMillis(900), answer("db3", "lag"));
        out.reset();
        view.end("");
        assertThat(said()).isEqualTo("Done: 1,200 rows deleted in 34 s. Held for 0.9 s.");
    }

    /** It was the total of all runs, with the time of the last one. */
    @Test
    void end_ofAContinuedJob_hasTheRowsOfThisRun() {
        view.begins(new Step.Ready(
                "7000", "2026-12-22 02:10:00", 5_000, 4_600, false, false, List.of(), Step.AfterStop.RESUMES));
        assertThat(said())
                .isEqualTo("continues behind the key 7000, from 2026-12-22 02:10:00: 4,600 rows were deleted before");
        out.reset();
        progressed(5_000, true);
        view.end("");
        assertThat(said()).isEqualTo("Done: 400 rows deleted in 0.0 s. Earlier runs had deleted 4,600.");
    }

    @Test
    void end_whenAnEarlierRunHadDoneAll_saysSo() {
        view.begins(new Step.Ready("", "", 1_200, 1_200, false, true, List.of(), Step.AfterStop.RESUMES));
        view.end("");
        assertThat(said()).contains("An earlier run finished this job: 1,200 rows deleted.");
    }
}
