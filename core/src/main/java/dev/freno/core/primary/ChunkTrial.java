package dev.freno.core.primary;

/**
 * Tests by the duration of an app's chunks whether the app may work during a surge. On an overloaded primary, the chunks
 * queue with the application's statements, so they are slower than before the surge, and further turns slow them more.
 *
 * <p>One turn is allowed if single chunks are as quick as before. The turns then double for as long as the chunks get no
 * slower. After slower chunks, or a further surge, the app starts anew, and rests before it tries several turns again.
 * Scene: {@code calm reports}.
 */
public final class ChunkTrial {
    private enum State {
        /** No surge is on. Some chunks are timed, for a later comparison. */
        NO_SURGE,
        /** The trial allows no turn. The app's chunks run at the floor, or when the queue has drained. */
        HELD,
        /**
         * The first chunks of a sample are quick, so one turn runs without the floor's rests to complete the sample.
         * Scene: {@code calm reports six-apps}.
         */
        TRYING_ONE_TURN,
        /** Single chunks are as quick as before the surge. */
        ONE_TURN_PROVEN,
        /** Twice the proven turns run, and at least two, for as long as their chunks get no slower. */
        TRYING_MORE_TURNS
    }

    /** Beside an exhausted pool of 16, four turns are a fifth slower than one. */
    private static final double TOLERATED_SLOWDOWN = 1.12;

    /** The few chunks from before a surge have changed other rows, so later chunks may take this many times as long. */
    private static final double TOLERATED_DRIFT = 1.12;

    /** Chunks that become this many times as quick were first timed during a stall. */
    private static final double SPEEDUP_AFTER_STALL = 2;

    /** The turns grow by this factor, so that a slowdown is large enough to be seen. */
    private static final int GROWTH = 2;

    /** The rests after failed trials are the powers of this many seconds, because the first failure may be chance. */
    private static final double REST_BASE = 5;

    /** The chunks in a sample outside of a surge. */
    private static final int CHUNKS_BEFORE_SURGE = 10;

    /** The chunks in a sample, for each turn that runs at once. More would keep a harmless job at the floor for long. */
    private static final int CHUNKS_PER_TURN = 5;

    /** So many chunks complete a sample in a surge, however many turns run. */
    private static final int SUFFICIENT_CHUNKS = 10;

    /** A sample in a surge lasts at least this many seconds, because short chunks may all fall into one lull. */
    private static final double MIN_SAMPLE_SECONDS = 1;

    /** Outside of trials, an app times one chunk in this many seconds. A timed turn cannot be reused, which costs a request. */
    private static final double TIMING_INTERVAL = 1;

    private final boolean pacesItself;

    private State state = State.NO_SURGE;
    /** The chunks from before the surge: the last complete sample, or the first chunks of the job. */
    private Sample before = Sample.EMPTY;
    /** The time of a chunk in this surge while the app has run one turn. */
    private double singleChunkTime;
    /** The application's sessions before the app was allowed to work in this surge. */
    private double sessionsAtStart;

    private Sample sample = Sample.EMPTY;
    private double sampleSince = Double.NEGATIVE_INFINITY;
    private int mostRunning;
    private double timedAt = Double.NaN;
    private boolean hasSeveralWorkers;
    private int provenTurns;
    private double rest;
    private double restUntil = Double.NEGATIVE_INFINITY;

    /** Creates the trial of an app. A job that already pauses for the application needs no trial for its one turn. */
    public ChunkTrial(boolean pacesItself) {
        this.pacesItself = pacesItself;
    }

    /** Returns whether the app may start another turn despite the surge. */
    boolean requestRoom(int running, Surge surge, double now) {
        followSurge(surge, now);
        hasSeveralWorkers |= running > 0;
        return running < allowedTurns() || (pacesItself && running == 0);
    }

    private int allowedTurns() {
        return switch (state) {
            case NO_SURGE, HELD -> 0;
            case TRYING_ONE_TURN, ONE_TURN_PROVEN -> 1;
            case TRYING_MORE_TURNS -> GROWTH * Math.max(1, provenTurns);
        };
    }

    private boolean isSurging() {
        return state != State.NO_SURGE;
    }

    /** Returns whether a complete sample has allowed the app to work in this surge. */
    private boolean isAdmitted() {
        return state == State.ONE_TURN_PROVEN || state == State.TRYING_MORE_TURNS;
    }

    private void followSurge(Surge surge, double now) {
        if (isSurging() != surge.isOn()) {
            state = surge.isOn() ? State.HELD : State.NO_SURGE;
            provenTurns = 0;
            rest = 0;
            startSample(now);
        } else if (!isAdmitted()) {
            sessionsAtStart = surge.sessions();
        } else if (surge.sessions() > UsualSessions.queueLevelAbove(sessionsAtStart)) {
            // Test: furtherSurgeStopsAnAppThatHasPassedItsTrial.
            fail(now);
        }
    }

    /** Returns whether the app's chunks have shown that they do not queue in this surge. */
    boolean hasPassed() {
        return provenTurns > 0 || pacesItself;
    }

    /**
     * Returns whether the turn is to be timed.
     *
     * @param running the app's turns, including the new one
     * @param meetsSurge false if the queue has just drained. A chunk is always quick then, and proves nothing. Scene:
     *     {@code one-lane one-worker long-chunks stall}
     */
    boolean recordStart(int running, boolean meetsSurge, double now) {
        if (isSurging() && running > mostRunning) {
            startSample(now);
            mostRunning = running;
        }
        if (state == State.HELD && !meetsSurge) {
            return false;
        }
        boolean isTimed =
                (isSurging() && running > provenTurns) || now - timedAt > TIMING_INTERVAL / Math.max(1, provenTurns);
        timedAt = isTimed || Double.isNaN(timedAt) ? now : timedAt;
        return isTimed;
    }

    /** Records the end of a timed turn. */
    void recordChunk(double startedAt, Surge surge, double now) {
        followSurge(surge, now);
        if (startedAt < sampleSince) {
            return;
        }
        sample = sample.plus(now - startedAt);
        if (!isSurging()) {
            before = sample.size() >= before.size() ? sample : before;
            sample = sample.size() < CHUNKS_BEFORE_SURGE ? sample : Sample.EMPTY;
        } else if (isSampleComplete(now)) {
            if (state == State.TRYING_MORE_TURNS) {
                judgeSeveralTurns(now);
            } else {
                judgeSingleTurn(surge, now);
            }
            startSample(now);
        } else if (!isAdmitted()) {
            state = allowsOneTurn(surge) ? State.TRYING_ONE_TURN : State.HELD;
        }
    }

    private boolean isSampleComplete(double now) {
        int chunks = Math.min(CHUNKS_PER_TURN * mostRunning, SUFFICIENT_CHUNKS);
        return sample.size() >= chunks && now - sampleSince > MIN_SAMPLE_SECONDS;
    }

    private boolean allowsOneTurn(Surge surge) {
        if (before.size() == 0) {
            // The job has started during the surge. Scene: jobThatStartsDuringAParallelBackupKeepsItsSpeed.
            return surge.isLikeBackgroundWork();
        }
        return !isSlowerThan(TOLERATED_DRIFT * before.mean() + before.standardError());
    }

    private void judgeSingleTurn(Surge surge, double now) {
        singleChunkTime = sample.mean() + sample.standardError();
        provenTurns = allowsOneTurn(surge) ? 1 : 0;
        // A job without earlier chunks can still compare several turns with one.
        // Scene: applicationThatIsOnlyBusierLeavesAJobPartOfItsSpeed.
        boolean mayTry = hasSeveralWorkers && now >= restUntil && (provenTurns > 0 || before.size() == 0);
        if (mayTry) {
            state = State.TRYING_MORE_TURNS;
        } else {
            state = provenTurns > 0 ? State.ONE_TURN_PROVEN : State.HELD;
        }
    }

    private void judgeSeveralTurns(double now) {
        // Much quicker chunks show that the turns were tried during a stall, which hid their effect on each other.
        // Test: chunksThatBecomeMuchQuickerDoNotProveMoreTurns.
        if (isSlowerThan(singleChunkTime) || sample.mean() < singleChunkTime / SPEEDUP_AFTER_STALL) {
            fail(now);
        } else if (mostRunning > provenTurns && sample.mean() <= TOLERATED_SLOWDOWN * singleChunkTime) {
            provenTurns = Math.min(mostRunning, allowedTurns());
            singleChunkTime = Math.min(singleChunkTime, sample.mean() + sample.standardError());
        }
    }

    private void fail(double now) {
        rest = REST_BASE * Math.max(1, rest);
        restUntil = now + rest;
        provenTurns = 0;
        state = State.HELD;
        startSample(now);
    }

    /**
     * Turns that have passed need clear evidence to fail, because their chunks are judged again and again. Scene:
     * {@code applicationThatIsOnlyBusierLeavesAJobPartOfItsSpeed}.
     */
    private boolean isSlowerThan(double chunkTime) {
        double doubt = isAdmitted() ? Sample.SIGNIFICANCE * sample.standardError() : 0;
        return sample.mean() - doubt > TOLERATED_SLOWDOWN * chunkTime;
    }

    private void startSample(double now) {
        sample = Sample.EMPTY;
        sampleSince = now;
        mostRunning = 0;
    }
}
