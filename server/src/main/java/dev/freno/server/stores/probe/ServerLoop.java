package dev.freno.server.stores.probe;

import dev.freno.core.reading.FailureKind;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.Moments;
import dev.freno.server.net.BoundedSocket;
import dev.freno.server.net.LoginQueue;
import dev.freno.server.net.Retry;
import dev.freno.server.stores.probe.ProbeRequest.Subject;
import java.net.InetAddress;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Talks to one server of a store, from when it joins until it leaves: connects, asks what the store wants to know,
 * hands over the answer, and waits until the next question is due. All that it decides is when to connect.
 *
 * <p>Runs on a thread of its own; {@link #askAt}, {@link #tryAgain} and {@link #close} may be called from any.
 */
public final class ServerLoop implements Runnable {
    /** How often it is looked whether the server's name still means the one that is connected. */
    private static final Duration NAME = Duration.ofSeconds(20);

    /**
     * How long a silent server is waited for at most before another connection is made. Up to then it is as long as the
     * silence has lasted: a server that was frozen for minutes finds a few connections, and the last one notices at
     * once that it is back.
     */
    private static final long LONGEST_PATIENCE_NANOS = Duration.ofMinutes(10).toNanos();

    private static final long NEVER = Long.MAX_VALUE;
    private static final long AT_ONCE = 0;
    private static final Logger LOG = LoggerFactory.getLogger(ServerLoop.class);

    private final InstanceKey server;
    private final ProbeListener store;
    private final ServerSettings.Connector connector;
    private final ServerThreads threads;
    private final Moments moments;
    private final Backoff backoff;
    private final AtomicLong askAtNanos = new AtomicLong(NEVER);
    private volatile boolean isOpen = true;
    private volatile boolean mayTryAgain;
    private volatile boolean isAwaitedByMany;
    private volatile @Nullable Thread thread;

    private @Nullable ServerSession session;
    /** The last one, if it broke: the server may still work on what it was asked. */
    private @Nullable ServerSession broken;
    /** When the last connection was made. */
    private long connectedNanos;
    /** Whether everything was answered on it once. */
    private boolean isTried;
    /** Since when each login has ended in silence; {@link #NEVER} if the last one did not. */
    private long silentNanos = NEVER;
    /** When to connect again. */
    private volatile long connectNanos = AT_ONCE;
    /** When it is this server's turn to connect, of all that have to; {@link #NEVER} until it has asked for one. */
    private long turnNanos = NEVER;
    /** Whether there was no connection when it was last tried. */
    private boolean hasFailed;
    /** Whether the server refuses the login, and is left alone until then, whoever asks. */
    private boolean isRefused;

    /**
     * The last bug, without its text, which may be another one each time. It may come back with each question, and
     * would fill the log.
     */
    private String lastBug = "";

    /** When to look up the server's name again. */
    private long nameNanos;

    private @Nullable CompletableFuture<List<InetAddress>> addresses;

    public ServerLoop(
            InstanceKey server,
            ProbeListener store,
            ServerSettings.Connector connector,
            ServerThreads threads,
            Moments moments,
            Backoff backoff) {
        this.server = server;
        this.store = store;
        this.connector = connector;
        this.threads = threads;
        this.moments = moments;
        this.backoff = backoff;
    }

    public InstanceKey server() {
        return server;
    }

    @Override
    public void run() {
        thread = Thread.currentThread();
        while (isOpen) {
            boolean isUrgent = isAwaitedByMany;
            if (threads.isMisplaced(isUrgent)) {
                threads.start(Thread.currentThread().getName(), isUrgent, this);
                return;
            }
            long planned = step();
            long wait = dueNanos(planned) - now();
            boolean waits = wait > 0;
            while (wait > 0) {
                LockSupport.parkNanos(this, wait);
                wait = dueNanos(planned) - now();
            }
            if (waits && isOpen && !mayTryAgain) {
                threads.woke(-wait);
            }
        }
        disconnect();
    }

    /** When the next step is due, if the last one gave this instant: somebody may have asked for one since. */
    public long dueNanos(long plannedNanos) {
        return isOpen && !mayTryAgain ? Math.min(plannedNanos, askAtNanos.get()) : 0;
    }

    /** Connects if there is no connection, asks one question if one is due, and returns when there is more to do. */
    public long step() {
        long hastened = askAtNanos.getAndSet(NEVER);
        connectNanos = isRefused ? connectNanos : Math.min(connectNanos, hastened);
        if (mayTryAgain) {
            mayTryAgain = false;
            connectNanos = AT_ONCE;
            if (session != null) {
                session.tryAgain();
            }
        }
        long beganNanos = now();
        if (session == null) {
            if (beganNanos < connectNanos) {
                return connectNanos;
            }
            turnNanos = turnNanos == NEVER ? threads.nextConnectNanos(hasFailed) : turnNanos;
            if (beganNanos < turnNanos) {
                return turnNanos;
            }
            turnNanos = NEVER;
        }
        try {
            ServerSession connected = session;
            if (connected == null) {
                connected = connect(beganNanos);
            } else if (hasMoved(connected)) {
                disconnect();
                return AT_ONCE;
            }
            ProbeRequest question = store.next(this);
            if (question.atNanos() > connectedNanos) {
                isTried = true;
                hasFailed = false;
                isRefused = false;
                backoff.reset();
            }
            long askedNanos = now();
            if (askedNanos < question.atNanos()) {
                return question.atNanos();
            }
            if (question.subject() == Subject.CONNECT_AGAIN) {
                disconnect();
                return AT_ONCE;
            }
            return store.accept(this, question, ServerAnswer.to(question, connected, askedNanos), askedNanos);
        } catch (ServerException lost) {
            if (isTried && (lost.kind() == FailureKind.QUERY || lost.kind() == FailureKind.AUTH)) {
                // Servers end connections for many reasons, and rights that were granted meanwhile need a new one. It
                // is a
                // failure if the next one breaks, too.
                giveUp();
                return AT_ONCE;
            }
            return lost(lost, beganNanos);
        } catch (RuntimeException | Error bug) {
            StackTraceElement[] trace = bug.getStackTrace();
            String place = bug.getClass().getName() + (trace.length == 0 ? "" : " " + trace[0]);
            if (!place.equals(lastBug)) {
                lastBug = place;
                LOG.error("asking {} failed", server, bug);
            }
            return lost(new ServerException(FailureKind.QUERY, "unexpected: " + bug, Retry.SOON), beganNanos);
        }
    }

    private ServerSession connect(long beganNanos) throws ServerException {
        isTried = false;
        long patienceNanos = silentNanos == NEVER ? 0 : Math.min(beganNanos - silentNanos, LONGEST_PATIENCE_NANOS);
        try {
            ServerSession made = ScopedValue.where(LoginQueue.CURRENT, threads.logins(hasFailed))
                    .where(BoundedSocket.PATIENCE, () -> waitsOn(beganNanos + patienceNanos))
                    .call(() -> connector.connectAfter(broken, server));
            silentNanos = NEVER;
            broken = null;
            session = made;
            connectedNanos = now();
            nameNanos = connectedNanos + NAME.toNanos();
            store.connected(this);
            return made;
        } catch (ServerException lost) {
            silentNanos = lost.kind() != FailureKind.TIMEOUT ? NEVER : Math.min(silentNanos, beganNanos);
            throw lost;
        }
    }

    /** The server has taken the connection and says nothing. That is reported as often as if it were tried again. */
    private boolean waitsOn(long untilNanos) {
        long nowNanos = now();
        boolean waits = isOpen && !mayTryAgain && nowNanos < untilNanos;
        if (waits) {
            store.failed(this, new ServerException(FailureKind.TIMEOUT, "no answer in time", Retry.SOON), nowNanos);
        }
        return waits;
    }

    /** There is no connection, or no longer one. Returns when to make another. */
    private long lost(ServerException lost, long beganNanos) {
        // One that lets freno in and leaves a question without an answer is not to get the next one at once.
        Retry retry = session != null && lost.kind() == FailureKind.TIMEOUT ? Retry.SLOWLY : lost.retry();
        giveUp();
        connectNanos = backoff.retryAt(retry, beganNanos, now());
        hasFailed = true;
        isRefused = retry != Retry.SOON;
        store.failed(this, lost, beganNanos);
        return connectNanos;
    }

    private void giveUp() {
        broken = session == null ? broken : session;
        disconnect();
    }

    private void disconnect() {
        ServerSession former = session;
        session = null;
        if (former != null) {
            former.close();
        }
    }

    /** Whether the server's name stands for another one than the one that is connected. */
    private boolean hasMoved(ServerSession connected) {
        InetAddress present = connected.address();
        if (present == null || now() < nameNanos) {
            return false;
        }
        CompletableFuture<List<InetAddress>> asked = addresses;
        if (asked == null) {
            addresses = threads.addresses(server.host());
            return false;
        }
        if (!asked.isDone()) {
            return false;
        }
        addresses = null;
        nameNanos = now() + NAME.toNanos();
        List<InetAddress> found = asked.join();
        boolean hasMoved = !found.isEmpty() && !found.contains(present);
        if (hasMoved) {
            LOG.info("{} is another server now: its name stands for {} in place of {}", server, found, present);
        }
        return hasMoved;
    }

    /** When the next connection is due if there is none; any thread. */
    public long nextLoginNanos() {
        return connectNanos;
    }

    /**
     * Asks at this instant whether there is a question, and connects by then if the server lets freno in; any thread.
     */
    public void askAt(long atNanos) {
        askAtNanos.accumulateAndGet(atNanos, Math::min);
        LockSupport.unpark(thread);
    }

    /**
     * Whether the lag of many is measured by where this one is, so that its thread must not queue behind theirs; any
     * thread.
     */
    public void isAwaitedByMany(boolean latest) {
        isAwaitedByMany = latest;
    }

    /** Somebody may have changed what the server refused: it is tried at once. Any thread. */
    public void tryAgain() {
        mayTryAgain = true;
        LockSupport.unpark(thread);
    }

    public boolean isOpen() {
        return isOpen;
    }

    /** Ends it soon: what is asked at present is waited for, within the deadline. Any thread. */
    public void close() {
        isOpen = false;
        LockSupport.unpark(thread);
    }

    private long now() {
        return moments.now().nanos();
    }

    /**
     * How long to wait before the next attempt to connect: doubling, between half and the whole of the step by chance,
     * for each {@link Retry} by itself. The wait counts from the beginning of the attempt that failed, so that an
     * attempt that used up its deadline is followed by the next one almost at once. Confined to one thread.
     */
    public static final class Backoff {
        private final RandomGenerator random;
        private final Map<Retry, Long> stepNanos = new EnumMap<>(Retry.class);

        public Backoff(RandomGenerator random) {
            this.random = random;
        }

        /** When to try again after an attempt that began and ended at these instants. */
        long retryAt(Retry retry, long beganNanos, long nowNanos) {
            long step = stepNanos.getOrDefault(retry, retry.firstNanos());
            stepNanos.put(retry, Math.min(2 * step, retry.longestNanos()));
            return Math.max(beganNanos + jittered(step), nowNanos + jittered(Retry.SOON.firstNanos()));
        }

        /** The host answers: the next failure begins with the shortest wait. */
        void reset() {
            stepNanos.clear();
        }

        private long jittered(long nanos) {
            return nanos / 2 + random.nextLong(nanos / 2 + 1);
        }
    }
}
