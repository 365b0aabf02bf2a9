package dev.freno.core.turn;

import dev.freno.core.turn.AppTurns.Turn;

/**
 * Limits an app's running turns during a {@link SessionSurge}, by the duration of the app's own chunks. On an overloaded
 * primary, those chunks queue with the application's statements, so further turns slow both alike.
 *
 * <p>The limit starts at one turn, and doubles after each sample of chunks that are no slower than the best sample,
 * which may be from before the surge. After a slower sample, the app rests at one turn, and then starts anew.
 * Scenes: {@code OverloadSimulationTest}.
 */
final class SurgeLimit {
    /** Beside an exhausted pool of 16, four turns are a fifth slower than one. */
    private static final double TOLERATED_SLOWDOWN = 1.12;

    /** The first rest of a surge, in seconds. Further rests are four times as long. */
    private static final double FIRST_REST = 30;

    private Sample sample = Sample.startingAt(Double.NEGATIVE_INFINITY, 0);
    private double bestChunkTime = Double.POSITIVE_INFINITY;
    /** The most turns that have run at once in this surge without slowing each other. */
    private int provenTurns;

    private double restUntil = Double.NEGATIVE_INFINITY;

    /** The run times of the turns that were granted since {@code mostRunning} turns first ran at once. */
    private record Sample(double since, int turns, double sum, double squares, int mostRunning) {
        static Sample startingAt(double now, int running) {
            return new Sample(now, 0, 0, 0, running);
        }

        Sample plus(double runTime) {
            return new Sample(since, turns + 1, sum + runTime, squares + runTime * runTime, mostRunning);
        }

        /** Uneven chunks need a larger sample, but must not keep a harmless job at one turn for long. */
        boolean isComplete(double tolerated, double now) {
            boolean isPrecise =
                    error() < Math.max(0.05 * mean(), mean() - tolerated) || turns >= 60 || now - since > 15;
            return isPrecise && turns >= 10 + mostRunning && now - since > 0.25;
        }

        double mean() {
            return sum / turns;
        }

        /** Returns two standard errors of the mean. */
        double error() {
            return 2 * Math.sqrt(Math.max(0, squares / turns - mean() * mean()) / (turns - 1));
        }
    }

    boolean hasRoom(int running) {
        return running < 2 * provenTurns;
    }

    /** @param running the app's running turns, including the new one */
    void recordGrant(int running, double now) {
        if (running > sample.mostRunning) {
            sample = Sample.startingAt(now, running);
        }
    }

    /** Returns whether unproven turns run. Their reuse would hide the duration of single chunks. */
    boolean isOnTrial() {
        return sample.mostRunning > provenTurns;
    }

    void recordEnd(Turn turn, boolean isSurging, double now) {
        if (turn.grantedAt() < sample.since) {
            return;
        }
        sample = sample.plus(now - turn.grantedAt());
        double tolerated = TOLERATED_SLOWDOWN * bestChunkTime;
        if (!sample.isComplete(tolerated, now)) {
            return;
        }
        double atMost = sample.mean() + sample.error() / 2;
        double atLeast = sample.mean() - sample.error();
        // Much faster chunks show that the turns were proven during a stall, which hid their effect on each other.
        if (!isSurging || now < restUntil || atMost < bestChunkTime / 2) {
            provenTurns = 0;
            bestChunkTime = atMost;
            restUntil = isSurging ? restUntil : Double.NEGATIVE_INFINITY;
        } else if (sample.mostRunning == 1 && provenTurns > 1) {
            provenTurns = 0; // the sessions have risen again, so the primary's limit has fallen to one turn
        } else if (isOnTrial() && atLeast > tolerated) {
            provenTurns = 0;
            restUntil = now + (Double.isFinite(restUntil) ? 4 : 1) * FIRST_REST;
        } else if (isOnTrial() && sample.mean() > tolerated) {
            provenTurns /= 2; // uneven chunks leave a doubt
        } else if (isOnTrial()) {
            provenTurns = Math.min(sample.mostRunning, Math.max(1, 2 * provenTurns));
            bestChunkTime = Math.min(bestChunkTime, atMost);
        }
        sample = Sample.startingAt(now, 0);
    }
}
