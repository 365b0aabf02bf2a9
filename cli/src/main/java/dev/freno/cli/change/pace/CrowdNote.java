package dev.freno.cli.change.pace;

/** Explains a slowdown for which {@link SpeedController#isSlowedByCrowd} is true, and names the way out. */
public final class CrowdNote {
    private CrowdNote() {}

    /** Returns the note. A job that asks the service gets other advice, because it does not accept {@code --max-busy}. */
    public static String describe(boolean asksService) {
        return "Note: the primary has more than " + SpeedController.CROWD
                + " active sessions, which slows the job even if the server has idle cores. If the server has more cores than that, "
                + (asksService
                        ? "set their number as the store's capacity, and then add --ignore load."
                        : "set --max-busy to their number.");
    }
}
