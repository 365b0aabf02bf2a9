package dev.freno.cli.terminal;

import dev.freno.server.responses.PauseEntry;
import dev.freno.server.responses.RulesResponse;

/** The sentence with which {@code freno status}, {@code watch} and {@code throttled} report a pause. */
public final class PauseText {
    private PauseText() {}

    /** Returns the sentence without a full stop. */
    public static String describe(PauseEntry pause) {

        return "All apps" + (pause.exceptApps().isEmpty() ? "" : " except " + String.join(", ", pause.exceptApps()))
                + " are paused" + (pause.store() == null ? "" : " on " + pause.store())
                + (pause.expireAt().equals(RulesResponse.NEVER_EXPIRES)
                        ? ", without an end"
                        : " until " + DisplayFormat.localizeTimestamps(pause.expireAt()))
                + DisplayFormat.formatAuthorAndReason(
                        DisplayFormat.nullToEmpty(pause.by() == null ? pause.from() : pause.by()),
                        DisplayFormat.nullToEmpty(pause.reason()));
    }
}
