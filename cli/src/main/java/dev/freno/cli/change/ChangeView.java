package dev.freno.cli.change;

import dev.freno.cli.terminal.Terminal;
import dev.freno.cli.terminal.Words;
import dev.freno.client.Answer;
import dev.freno.client.ThrottleListener;
import dev.freno.client.change.Step;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Shows how far a job is, for how long it was held, and because of what: as a line that is redrawn in a terminal, and
 * as a line each half minute elsewhere.
 *
 * <p>Thread-safe: the job, its checks and the clock call it.
 */
final class ChangeView implements ThrottleListener {
    private static final long LINE_MILLIS = 30_000;
    private static final int BAR = 24;

    /** The share that is shown before the end, which can come later than the numbers say. */
    private static final double MOST = 0.99;

    private static final int TENTHS_SECONDS = 10;

    /** A shorter wait is not worth a word. */
    private static final long HELD_MILLIS = 1_000;

    private final Terminal terminal;
    private final String verb;
    private final LongSupplier clock;
    private final long beganMillis;
    private final Forecast bySeen = new Forecast();
    private final Forecast byChanged = new Forecast();
    private long linedMillis;
    private Step.@Nullable Done progress;
    private long silentChunks = -1;
    /** How many rows this run will change in all; 0 while that is not known. */
    private long counted;

    /** How many rows were left when they were last counted, and how many had been changed then. */
    private long leftBefore;

    private long changedBefore;

    private Step.Ready earlier = new Step.Ready("", "", 0, 0, false, false, List.of(), Step.AfterStop.RESUMES);
    private boolean isOver;
    private @Nullable Answer refusal;
    private long refusedMillis;
    private Duration held = Duration.ZERO;
    private Duration slowed = Duration.ZERO;

    /** How much of {@link #worked} was over with the last {@link #rest}. */
    private Duration rested = Duration.ZERO;

    /**
     * Of a job that begins now.
     *
     * @param verb what becomes of its rows, such as {@code deleted}
     * @param clock milliseconds since 1970
     */
    ChangeView(Terminal terminal, String verb, LongSupplier clock) {
        this.terminal = terminal;
        this.verb = verb;
        this.clock = clock;
        this.beganMillis = clock.getAsLong();
        this.linedMillis = beganMillis;
    }

    /** Prints a line that stays. In a log, nobody knows when it was written. */
    synchronized void say(String line) {
        terminal.say(terminal.isLive() ? line : Words.time(clock.getAsLong()) + "  " + line);
    }

    /** How many rows this run has changed. */
    synchronized long changed() {
        return progress == null ? 0 : progress.changed() - earlier.changed();
    }

    /**
     * So many rows will still be changed, and perhaps more of them than before, although some were.
     *
     * @param changed how many this run had {@link #changed} when the database began to count
     */
    synchronized void counted(long left, long changed) {
        long gone = changed - changedBefore;
        long arrived = left - leftBefore + gone;
        if (leftBefore > 0 && arrived > gone) {
            say("More rows arrive than leave: " + number(arrived) + " new ones match, and " + number(gone) + " were "
                    + verb + " meanwhile.");
        }
        leftBefore = left;
        changedBefore = changed;
        counted = changed + left;
    }

    /** The job begins, or continues what earlier runs have done. */
    synchronized void begins(Step.Ready ready) {
        earlier = ready;
        if (!ready.since().isEmpty() && !ready.isDone()) {
            say("continues" + (ready.place().isEmpty() ? "" : " behind the key " + ready.place()) + ", from "
                    + ready.since() + ": " + number(ready.changed()) + " rows were " + verb + " before");
        }
    }

    synchronized void progressed(Step.Done latest) {
        progress = latest;
        refusal = null;
        bySeen.add(elapsed(), held, latest.seen() - earlier.seen());
        byChanged.add(elapsed(), held, latest.changed() - earlier.changed());
        tick();
    }

    @Override
    public synchronized void refused(Answer answer) {
        if (refusal == null) {
            refusedMillis = clock.getAsLong();
        }
        refusal = answer;
    }

    @Override
    public synchronized void failed(Answer answer) {
        refused(answer);
    }

    @Override
    public synchronized void waited(Duration time, Answer why) {
        if (why.isWritable()) {
            slowed = slowed.plus(time);
        } else {
            held = held.plus(time);
        }
    }

    /** Whether no chunk was done since the last call. */
    synchronized boolean isSilent() {
        long chunks = progress == null ? 0 : progress.chunks();
        boolean isSame = chunks == silentChunks;
        silentChunks = chunks;
        return isSame;
    }

    /** Whether the job is held at the moment. */
    synchronized boolean isHeld() {
        return refusal != null;
    }

    private Duration elapsed() {
        return Duration.ofMillis(clock.getAsLong() - beganMillis);
    }

    /** How long the job was not made to wait. */
    private Duration worked() {
        return elapsed().minus(held).minus(slowed);
    }

    /** How long to rest after a chunk: as long as it took, at most this. For one call after each. */
    synchronized Duration rest(Duration most) {
        Duration worked = worked();
        Duration chunk = worked.minus(rested);
        Duration rest = chunk.isNegative() ? Duration.ZERO : chunk.compareTo(most) < 0 ? chunk : most;
        rested = worked.plus(rest);
        return rest;
    }

    /** Shows what is new; to be called several times a second. */
    synchronized void tick() {
        if (isOver) {
            return;
        }
        if (terminal.isLive()) {
            terminal.redraw(List.of(bar() + line()));
        } else if (clock.getAsLong() - linedMillis >= LINE_MILLIS) {
            linedMillis = clock.getAsLong();
            say(line());
        }
    }

    private String bar() {
        if (!isShareKnown()) {
            return "";
        }
        int full = (int) (share() * BAR);
        return "[" + "#".repeat(full) + ".".repeat(BAR - full) + "]  ";
    }

    /** How many rows a table has, the database may know from long ago, or not at all. */
    private boolean isShareKnown() {
        Step.Done latest = progress;
        return latest == null || latest.isLast() || latest.about() > latest.seen() || counted > 0;
    }

    private double share() {
        Step.Done latest = progress;
        return latest == null
                ? 0
                : latest.isLast()
                        ? 1
                        : counted > 0
                                ? Math.min(MOST, (double) latest.changed() / (earlier.changed() + counted))
                                : latest.about() == 0 ? 0 : Math.min(MOST, (double) latest.seen() / latest.about());
    }

    private String line() {
        Answer why = refusal;
        long heldMillis = why == null ? 0 : clock.getAsLong() - refusedMillis;
        String share = isShareKnown() ? String.format(Locale.ROOT, "%3d %%  ", Math.round(100 * share())) : "";
        if (why != null && heldMillis >= HELD_MILLIS) {
            return share + "held for " + Words.span(heldMillis) + ": " + HeldBecause.of(why);
        }
        return share + number(progress == null ? 0 : progress.changed()) + " " + verb + "  "
                + number(Math.round(byChanged.speed())) + "/s" + end();
    }

    /** When the job will be done, as far as that can be known. */
    private String end() {
        Step.Done latest = progress;
        // After the last row that matches, the job still has to read the others.
        boolean isByChanged = changed() < MOST * counted;
        long all = latest == null ? 0 : isByChanged ? counted : latest.about() - earlier.seen();
        Duration rest = all <= 0 ? null : (isByChanged ? byChanged : bySeen).rest(all);
        return rest == null
                ? ""
                : "  done " + (isByChanged ? "at " : "by ") + clockTime(clock.getAsLong() + rest.toMillis());
    }

    private static String clockTime(long millis) {
        return Words.time(millis).replaceFirst(":\\d\\d$", "");
    }

    static String number(long count) {
        return String.format(Locale.ROOT, "%,d", count);
    }

    /**
     * Says what came of the job, as its last line.
     *
     * @param next what the same command does after a stop, as a sentence; empty if an error follows that says what to
     *     do
     */
    synchronized void end(String next) {
        if (isOver) {
            return;
        }
        isOver = true;
        Step.Done latest = progress;
        String rows = number(latest == null ? earlier.changed() : latest.changed()) + " rows " + verb;
        if (earlier.isDone()) {
            say("An earlier run finished this job: " + rows
                    + ". Nothing was changed now. Run the same command again for a new job.");
        } else if (latest != null && latest.isLast()) {
            say("Done: " + (earlier.seen() == 0 ? rows : number(changed()) + " rows " + verb) + " in "
                    + time(elapsed()) + "." + waits()
                    + (earlier.seen() == 0 ? "" : " Earlier runs had " + verb + " " + number(earlier.changed()) + "."));
        } else {
            say("Stopped" + (isShareKnown() ? " at " + Math.round(100 * share()) + " %" : "") + ": " + rows + "."
                    + waits() + (next.isEmpty() ? "" : " " + next));
        }
    }

    /** For example 0.4 s, 12 s or 3 h 05 min. */
    static String time(Duration time) {
        return time.toSeconds() < TENTHS_SECONDS
                ? Words.amount(time.toMillis() / 1e3, "s")
                : Words.span(time.toMillis());
    }

    private String waits() {
        Duration all = refusal == null ? held : held.plusMillis(clock.getAsLong() - refusedMillis);
        String text = all.toMillis() < 100 ? "" : "held for " + time(all);
        if (slowed.toMillis() >= 100) {
            text += (text.isEmpty() ? "" : ", ") + "slowed down for " + time(slowed);
        }
        return text.isEmpty() ? "" : " " + Character.toUpperCase(text.charAt(0)) + text.substring(1) + ".";
    }
}
