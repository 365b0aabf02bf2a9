package dev.freno.core.turn;

/**
 * The rule that limits turns. A turn <em>runs</em> until its worker asks again, and is <em>in flight</em> until the
 * replicas have applied everything that was written by its end. The time from a turn's end until then is its
 * <em>delay</em>.
 *
 * <ul>
 *   <li>A {@link Window} limits the turns in flight, like TCP's congestion window, so that the delay stays at a
 *       {@link Target}. Each app has a window, and the store has one for all apps together.
 *   <li>{@link ChunkWeight} lets a turn count as several if the app's chunks have become longer.
 *   <li>{@link UsualDelay} is the part of the delay that fewer turns would not remove.
 *   <li>{@link PrimaryLimit} limits the turns that run at once.
 *   <li>{@link TurnLength} decides when the turn of a silent worker ends.
 *   <li>{@link Activity} decides whether a pause resets an app's window.
 * </ul>
 */
final class TurnRule {
    /** Where an app's target lies between the usual delay (0) and the threshold (1). */
    private static final double APP_HEADROOM = 0.33;

    private static final double LOW_PRIORITY_HEADROOM = 0.2;

    /** Above the target of any app, so the store's window matters only if even one turn for each app is too much. */
    static final double STORE_HEADROOM = 0.5;

    /** With fewer apps in flight, the store's window does not apply, so the long turns of one app delay no other app. */
    static final int APPS_FOR_STORE_WINDOW = 4;

    /** The lag is measured to about a tenth of the threshold, so a smaller rise of the delay does not show a backlog. */
    private static final double NOISE_SHARE = 0.1;

    /**
     * The longest pause, in seconds, for replicas that have nothing left to apply. Pauses are computed from delays, and
     * a threshold of a minute would otherwise let one stall stop a job for a further minute.
     */
    static final double MAX_IDLE_PAUSE = 1;

    /** After this many thresholds without a backlog, windows grow faster, and silent workers lose their turns sooner. */
    static final double BACKLOG_MEMORY = 2;

    /** Long enough that a loop which asks before each row does not spend most of its time on requests. */
    private static final double REUSE = 0.02;

    private static final double MIN_UNLIMITED_REUSE = 0.05;
    private static final double MAX_UNLIMITED_REUSE = 0.15;

    private TurnRule() {}

    /**
     * Returns for how long a worker may start further chunks without asking again. The lag is certain to stay within
     * the threshold for that long.
     *
     * @param isUnlimited whether nothing has recently held the app back. The running turns then divide a quarter of the
     *     threshold, less the lag, among themselves: at a threshold of 1 s and a lag of 0.05 s, two turns get 0.1 s each
     */
    static double reuseTime(boolean isUnlimited, int running, double lag, double threshold) {
        double longest = isUnlimited
                ? Math.clamp((threshold / 4 - lag) / running, MIN_UNLIMITED_REUSE, MAX_UNLIMITED_REUSE)
                : REUSE;
        return Math.clamp(threshold - lag, 0, longest);
    }

    /**
     * Returns the share of the headroom that an app may use. An app with less work in flight than the average app gets
     * a higher target, so its window grows while the other windows shrink.
     *
     * @param work the app's turns in flight, times their {@link TurnLength#workPerTurn}
     */
    static double headroomOfApp(boolean isLowPriority, double work, double averageWork) {
        return isLowPriority
                ? LOW_PRIORITY_HEADROOM
                : APP_HEADROOM * Math.clamp(Math.sqrt(averageWork / work), 0.75, 1.4);
    }

    /**
     * Returns whether an app may exceed its window to keep up with writers that take no turns. Such writers drive the
     * lag above the threshold, which shrinks all windows. The work in flight stays below the last peak of the lag, less
     * half of what turns have contributed to that peak, so turns cannot keep up an overshoot by themselves.
     */
    static boolean mayMatchPlainWriters(int inFlight, double turnCost, Overshoot last, double threshold, double now) {
        return now - last.seenAt < 2 * threshold && (inFlight + 1 + last.inFlight / 2.0) * turnCost < last.peakLag;
    }

    /** Estimates the time that a replica needs for one turn. Other writes only add to a delay, so the lowest recent value counts. */
    static double estimateTurnCost(double estimate, Applied applied) {
        return Math.min(1.002 * estimate, applied.delay / Math.max(1, applied.queued - 1));
    }

    /** The last period in which the lag was above the threshold, and the turns in flight when it began. */
    record Overshoot(double peakLag, int inFlight, double seenAt) {
        static final Overshoot NONE = new Overshoot(0, 0, Double.NEGATIVE_INFINITY);

        Overshoot record(double lag, int turns, double threshold, double now) {
            if (lag <= threshold) {
                return this;
            }
            boolean continues = now - seenAt < threshold / 4;
            return continues ? new Overshoot(Math.max(peakLag, lag), inFlight, now) : new Overshoot(lag, turns, now);
        }
    }

    /** The delay that a window aims at: a share of the headroom between the usual delay and the threshold. */
    record Target(double usualDelay, double threshold, double headroom) {
        double delay() {
            return usualDelay + allowedBacklog();
        }

        private double allowedBacklog() {
            return headroom * Math.max(threshold - usualDelay, 0.15 * threshold);
        }

        boolean showsBacklog(double delay) {
            return delay - usualDelay > Math.max(NOISE_SHARE * threshold, allowedBacklog() / 2);
        }

        /** Returns the higher delay that a window may risk while the replicas show no backlog. */
        double delayWithoutBacklog() {
            return usualDelay + 2 * allowedBacklog();
        }
    }

    /**
     * The turns that one probe has found applied. Only the last of these turns is measured, because the earlier turns
     * have also waited for the probe.
     *
     * @param inFlight the turns in flight before this probe
     * @param queued the ended turns that were not yet applied when the last turn ended, including that turn
     * @param runTime for how long the last turn ran
     * @param isSilent whether no worker of the app has ended a turn so far. A chunk may then have committed at any
     *     time during its turn, or even later
     */
    record Applied(int turns, int inFlight, int queued, double runTime, double delay, boolean isSilent) {
        private static final double LONG_SHARE_OF_THRESHOLD = 0.25;

        /**
         * With at most this many turns in flight, {@link #rate} measures only from a turn's end. The backlog is small
         * then, and the lower rate since the grant would shrink the window without need.
         */
        private static final int FEW_TURNS = 4;

        /**
         * Returns whether one probe has found a whole queue applied, and few turns are left in flight, as after each beat
         * of a rare heartbeat on an idle replica. The chunks of silent workers may still be running then.
         */
        boolean hasCaughtUp() {
            return !isSilent && turns >= queued && turns >= 0.7 * inFlight;
        }

        /**
         * Returns for how long the last turn ran beyond a quarter of the threshold. A worker that computes after its chunk
         * ends its turn long after the commit, so the delays of such long turns hide a part of the backlog.
         */
        double excessRunTime(double threshold) {
            return isSilent ? 0 : Math.max(0, timeInFlight() - LONG_SHARE_OF_THRESHOLD * threshold);
        }

        /** Returns for how long the last turn ran before it ended or timed out. */
        double timeInFlight() {
            return Math.min(runTime, TurnLength.MAX_TIMEOUT);
        }

        /**
         * Estimates the turns that the replicas apply in a second. The chunk of a long turn may have committed soon after
         * the grant, so the lower of the rates since the grant and since the end counts.
         */
        double rate(double threshold) {
            double sinceEnd = queued / delay;
            double sinceGrant = inFlight / (timeInFlight() + delay);
            return inFlight > FEW_TURNS && excessRunTime(threshold) > 0 ? Math.min(sinceEnd, sinceGrant) : sinceEnd;
        }
    }

    /**
     * A limit on the turns in flight.
     *
     * @param backlogAt when a delay last showed a backlog on a replica
     * @param spacing the shortest mean time between two grants. Turns that start together queue up on the replica even
     *     if it has capacity to spare, and their delays would hide the usual delay
     * @param nextGrantAt the earliest time of the next grant
     */
    record Window(double size, double backlogAt, double spacing, double nextGrantAt) {
        static final Window INITIAL = new Window(2, Double.NEGATIVE_INFINITY, 0, Double.NEGATIVE_INFINITY);

        /** A window is at most this multiple of its use, which bounds the overshoot if chunks suddenly get heavy. */
        private static final double MAX_GROWTH = 2;

        /** A busy replica's speed fluctuates, so its window grows by at most this much for each applied turn. */
        private static final double GROWTH_WITH_BACKLOG = 0.125;

        /** Grants may follow each other this much faster than the window needs. */
        private static final double PACE = 1.2;

        /** Grants that are late by up to this time, as between two runs of a timer, are made up for. */
        private static final double CATCH_UP_SECONDS = 0.02;

        boolean hasRoom(double inFlight, double now) {
            return inFlight < Math.round(size) && now >= nextGrantAt;
        }

        /** Lets the window double again, because the supposed backlog has turned out to be a higher usual delay. */
        Window forgetBacklog() {
            return new Window(size, INITIAL.backlogAt, spacing, nextGrantAt);
        }

        /** A grant that came early, because this window did not apply, leaves no debt for later grants. */
        Window afterGrant(double now) {
            return new Window(size, backlogAt, spacing, Math.clamp(nextGrantAt, now - CATCH_UP_SECONDS, now) + spacing);
        }

        /**
         * Moves the window towards the size at which the delay would have met the target: the rate at which turns were
         * applied, times the wanted time in flight (Little's law). A distant replica leaves little headroom to grow by,
         * so until a backlog shows, the window may also grow to twice the turns that the replicas have coped with.
         */
        Window adjust(Applied applied, Target target, double now) {
            if (applied.delay > target.usualDelay + 2 * target.threshold) {
                return INITIAL; // a stall shows nothing about the capacity after the stall
            }
            double lastBacklog = target.showsBacklog(applied.delay) ? now : backlogAt;
            boolean isQuiet = now - lastBacklog > BACKLOG_MEMORY * target.threshold;
            if (isQuiet && size <= INITIAL.size) {
                lastBacklog = INITIAL.backlogAt;
            }
            boolean doubles = lastBacklog == INITIAL.backlogAt;
            double targetDelay = isQuiet ? target.delayWithoutBacklog() : target.delay();
            double wanted = applied.rate(target.threshold) * (applied.runTime + targetDelay);
            double weight = Math.min(1, applied.turns / size);
            double useLimit = MAX_GROWTH * applied.inFlight;
            double next;
            if (applied.delay > targetDelay) {
                next = size - weight * Math.max(0, size - wanted);
            } else if (size > useLimit) {
                next = size - weight * (size - useLimit) / 2;
            } else {
                double larger = doubles ? Math.max(wanted, MAX_GROWTH * applied.queued) : wanted;
                double growth = applied.turns * (isQuiet || applied.hasCaughtUp() ? 1 : GROWTH_WITH_BACKLOG);
                next = Math.clamp(larger, size, Math.min(size + growth, useLimit));
            }
            next = Math.max(1, next);
            double excessRunTime = applied.excessRunTime(target.threshold);
            boolean mayCommitEarly = applied.isSilent || excessRunTime > 0;
            double grantPeriod = Math.min(applied.delay, targetDelay) + (mayCommitEarly ? applied.timeInFlight() : 0);
            double nextSpacing = doubles ? excessRunTime / (MAX_GROWTH * next) : grantPeriod / (PACE * next);
            return new Window(next, lastBacklog, Math.min(nextSpacing, MAX_IDLE_PAUSE), nextGrantAt);
        }
    }

    /**
     * The chunk time at which an app's window has reached its size. A purge that passes empty key ranges in 5 ms each gets
     * a large window. Each chunk of 100 ms that follows counts as several turns, until the replicas keep up with such chunks.
     *
     * @param provenChunkTime a moving average of the chunk times, which rises only while the delay meets the target
     */
    record ChunkWeight(double provenChunkTime) {
        static final ChunkWeight UNKNOWN = new ChunkWeight(Double.POSITIVE_INFINITY);

        /** Equal chunks vary in duration, so a chunk that takes up to 50 % longer than usual still counts as one turn. */
        private static final double TOLERANCE = 1.5;

        /** Short chunks lower the average more slowly than long chunks raise it, so a job that has both is not slowed. */
        private static final double FORGETTING = 0.25;

        private static final double MIN_SHARE_OF_TURN = 0.25;
        private static final double MIN_CHUNK_TIME = 0.001;

        /** A turn that is longer than this share of the threshold often includes a pause of its worker. */
        private static final double MAX_SHARE_OF_THRESHOLD = 0.25;

        /**
         * Estimates the length of a turn's chunks. A worker starts further chunks during the reuse time, so only the
         * remaining time belongs to a single chunk. The remaining time can be short by chance, so it has a lower bound.
         */
        static double estimateChunkTime(double runTime, double reuseTime, double threshold) {
            double estimate = Math.max(runTime - reuseTime, MIN_SHARE_OF_TURN * runTime);
            return Math.max(MIN_CHUNK_TIME, Math.min(estimate, MAX_SHARE_OF_THRESHOLD * threshold));
        }

        /** Returns for how many turns a turn with this chunk time counts. */
        double weigh(double chunkTime) {
            return chunkTime > TOLERANCE * provenChunkTime ? chunkTime / (TOLERANCE * provenChunkTime) : 1;
        }

        /** @param shareOfWindow the turns that one probe has found applied, as a share of the window's size */
        ChunkWeight afterApplied(double chunkTime, double shareOfWindow, boolean metTarget) {
            if (equals(UNKNOWN)) {
                return new ChunkWeight(chunkTime);
            }
            double gain = chunkTime < provenChunkTime ? FORGETTING : metTarget ? 1 : 0;
            return new ChunkWeight(provenChunkTime + gain * Math.min(1, shareOfWindow) * (chunkTime - provenChunkTime));
        }
    }

    /**
     * The lowest delay in the present period and the one before. It includes a replica's distance, lag that the
     * application causes, and the time to apply one chunk.
     */
    record UsualDelay(long period, double lowest, double lowestBefore) {
        static final UsualDelay UNKNOWN = new UsualDelay(0, Double.POSITIVE_INFINITY, Double.POSITIVE_INFINITY);

        /** The length of a period, in thresholds. Periods follow the clock, so stores that share a replica drain together. */
        private static final double PERIOD = 4;

        double seconds() {
            return Math.min(lowest, lowestBefore);
        }

        boolean isClearlyAbove(UsualDelay before, double threshold) {
            return seconds() - before.seconds() > APP_HEADROOM * threshold;
        }

        UsualDelay record(double delay, double threshold, double now) {
            long present = (long) (now / (PERIOD * threshold));
            return present == period
                    ? new UsualDelay(period, Math.min(lowest, delay), lowestBefore)
                    : new UsualDelay(present, delay, lowest);
        }

        /**
         * Returns for how long no turn is granted at the start of a period, so that the next turn meets no backlog.
         * Otherwise the jobs' own backlog would become the usual delay, and the target would creep up to the threshold.
         * The replicas keep working meanwhile, so the pause costs little speed.
         */
        double drainTime(double delay, double threshold) {
            return delay > threshold ? 0 : 1.25 * (delay - seconds());
        }
    }

    /**
     * How long an app's turns run.
     *
     * @param longest the length of the longest recent turn; NaN while no worker has ended a turn
     * @param mean the mean length of the recent turns; NaN in the same case
     * @param timeout the silence after which a turn counts as ended
     */
    record TurnLength(double longest, double mean, double timeout) {
        static final TurnLength UNKNOWN = new TurnLength(Double.NaN, Double.NaN, 1.25);

        private static final double MIN_TIMEOUT = 0.05;
        private static final double MAX_TIMEOUT = 2;
        private static final double MAX_CHUNK_TIME = 60;
        private static final double MARGIN = 4;

        /** While the replicas have a backlog, silent workers get this timeout, or this share of a threshold below 1 s. */
        private static final double SILENT_TIMEOUT_WITH_BACKLOG = 0.2;

        private static final double MIN_WORK = 0.001;

        /** A longer turn often includes time in which its worker computes, which costs the replicas nothing. */
        private static final double MAX_WORK = 0.1;

        boolean isKnown() {
            return !Double.isNaN(longest);
        }

        /** Estimates a turn's work from its time on the primary, so that apps with short and long chunks can be compared. */
        double workPerTurn(double workIfUnknown) {
            return isKnown() ? Math.clamp(mean, MIN_WORK, MAX_WORK) : workIfUnknown;
        }

        /**
         * Forgets short turns, whose timeout would end the longer turns of the next job too early. If no worker has
         * ended a turn, the timeout is kept, because learning it again takes seconds.
         */
        TurnLength afterReset() {
            return isKnown() && longest <= MAX_TIMEOUT / 2 ? UNKNOWN : this;
        }

        TurnLength afterEnd(double runTime) {
            double latest = longest > runTime ? 0.9 * longest + 0.1 * runTime : runTime;
            double latestMean = isKnown() ? 0.9 * mean + 0.1 * runTime : runTime;
            return new TurnLength(latest, latestMean, Math.clamp(MARGIN * latest, MIN_TIMEOUT, MAX_TIMEOUT));
        }

        /**
         * Returns the timeout while the replicas have a backlog. A high threshold permits chunks of many seconds, and
         * waiting for such a chunk costs no speed while the replicas are busy.
         */
        double timeoutWithBacklog(double threshold) {
            if (!isKnown()) {
                return Math.max(timeout, SILENT_TIMEOUT_WITH_BACKLOG * Math.min(1, threshold));
            }
            return longest > MAX_TIMEOUT / 2 && longest < threshold
                    ? Math.max(timeout, Math.min(MARGIN * longest, threshold))
                    : timeout;
        }

        /** Limits a turn's reuse time, so that the turn does not time out while its worker still reuses it. */
        double limitReuse(double reuseTime) {
            return Math.min(reuseTime, Math.max(MIN_TIMEOUT, timeout / 2));
        }

        /** Shortens the timeout, because a job with a new process for each chunk never ends a turn. */
        TurnLength afterTimeout() {
            return new TurnLength(longest, mean, Math.max(MIN_TIMEOUT, timeout / 2));
        }

        /** Returns for how long the chunk of a silent worker may still be one of the primary's active sessions. */
        double longestChunkTime() {
            return isKnown() ? Math.clamp(MARGIN * longest, 1, MAX_CHUNK_TIME) : MAX_CHUNK_TIME;
        }
    }

    /**
     * An app's latest period of work without a pause. After a pause, another job with heavier chunks may be using the
     * app's name, so the window is reset. An app that pauses often keeps its window, because each reset costs speed.
     *
     * @param activeAt when a worker last got or ended a turn, or waited for the replicas or the primary
     * @param isWaiting whether that last event was a wait
     * @param roundTime the time in which a window can double. A distant replica or a rare heartbeat makes it long
     */
    record Activity(double beganAt, double activeAt, boolean isWaiting, double roundTime) {
        private static final double MIN_ROUND_TIME = 0.1;

        static final Activity NONE = new Activity(0, Double.NEGATIVE_INFINITY, false, MIN_ROUND_TIME);

        /**
         * Waiting workers are recorded at each run of the node's timer. A gap of less than this many seconds is therefore
         * a stall of the node, such as a garbage collection, and not a pause of the app.
         */
        private static final double MIN_PAUSE_WHILE_WAITING = 1;

        /**
         * A reset costs the time in which the window grows back. So a pause resets the window only if this multiple of
         * that time has passed since the app's previous pause.
         */
        private static final double TIME_PER_RESET = 10;

        boolean resetsWindow(TurnLength length, double now) {
            double typicalLoss = 4 * roundTime + 2 * length.longest;
            return hasPaused(length, now) && now - beganAt > TIME_PER_RESET * typicalLoss;
        }

        /** With turns of unknown length, a silence may only mean that all workers are running chunks. */
        private boolean hasPaused(TurnLength length, double now) {
            double silence = now - activeAt;
            return length.isKnown()
                    && silence > Math.max(2 * length.longest, roundTime)
                    && (!isWaiting || silence > MIN_PAUSE_WHILE_WAITING);
        }

        Activity record(TurnLength length, double now) {
            boolean continues = length.isKnown() && !hasPaused(length, now);
            return new Activity(continues ? beganAt : now, now, false, roundTime);
        }

        Activity waiting() {
            return new Activity(beganAt, activeAt, true, roundTime);
        }

        /** @param probedSpan the time between the ends of the first and the last turn that one probe has found applied */
        Activity afterProbe(double usualDelay, double probedSpan) {
            double mean = 0.75 * roundTime + 0.25 * (usualDelay + probedSpan);
            return new Activity(beganAt, activeAt, isWaiting, Math.max(MIN_ROUND_TIME, mean));
        }
    }

    /** The mean number of the application's active sessions, measured while each app runs at most one turn. */
    record NormalSessions(double mean, double variance, int samples) {
        static final NormalSessions UNKNOWN = new NormalSessions(0, 0, 0);

        /** A minute without workers, or three seconds with workers that are held at the floor. */
        private static final int MEMORY = 60;

        private static final int MIN_COUNTS = 2;
        private static final int MAX_COUNTS = 40;

        NormalSessions record(int sessions) {
            int weight = Math.min(MEMORY, samples + 1);
            double latest = mean + (sessions - mean) / weight;
            return new NormalSessions(
                    latest, variance + ((sessions - mean) * (sessions - latest) - variance) / weight, weight);
        }

        /**
         * Compares the mean of the latest counts with the tolerated sessions. Single counts scatter widely, so a small
         * difference needs more counts than a large one.
         */
        ApplicationState judge(double sessions, int counts) {
            double excess = sessions - (1.15 * mean + 0.25);
            double error = counts >= MAX_COUNTS ? 0 : Math.sqrt((variance + 0.05) / counts);
            double errorOfBursts = counts >= MAX_COUNTS ? 0 : Math.sqrt(Math.max(variance, sessions) / counts);
            if (counts < MIN_COUNTS || (excess > -error && excess <= 2 * errorOfBursts)) {
                return ApplicationState.UNCERTAIN;
            }
            return excess > 0 ? ApplicationState.OVERLOADED : ApplicationState.NORMAL;
        }
    }

    enum ApplicationState {
        NORMAL,
        UNCERTAIN,
        OVERLOADED
    }

    /**
     * A limit on the turns that run at once. Each app may run one turn, whatever the limit is.
     *
     * @param overloadAt when the application's sessions were last clearly above normal
     * @param rest for how long after an overload the limit does not grow
     */
    record PrimaryLimit(int turns, double overloadAt, double rest) {
        static final PrimaryLimit INITIAL = new PrimaryLimit(1, Double.NEGATIVE_INFINITY, 0);

        private static final double MIN_REST = 0.5;
        private static final double MAX_REST = 8;

        /** The step from one turn to two doubles the jobs' load, so that step is tried less often than the others. */
        private static final double MAX_REST_AT_FLOOR = 20;

        /**
         * Halves the limit while the application suffers, and otherwise raises a limit that holds workers back. Each
         * overload lengthens the rest before the next attempt, because each attempt slows the application.
         */
        PrimaryLimit adjust(boolean isOverloaded, boolean holdsWorkers, int running, double now) {
            if (isOverloaded) {
                int fewer = Math.max(1, Math.min(turns, running) / 2);
                return new PrimaryLimit(fewer, now, restAfterOverload(fewer));
            }
            if (now < overloadAt + rest) {
                return this;
            }
            int more = rest < MIN_REST ? 2 * turns : turns + Math.ceilDiv(turns, 4);
            return new PrimaryLimit(holdsWorkers ? more : turns, overloadAt, 0.8 * rest);
        }

        private double restAfterOverload(int fewer) {
            if (turns == 1) {
                return Math.max(rest, MIN_REST);
            }
            return fewer == 1
                    ? Math.min(5 * Math.max(rest, MIN_REST), MAX_REST_AT_FLOOR)
                    : Math.clamp(2 * rest, MIN_REST, MAX_REST);
        }
    }
}
