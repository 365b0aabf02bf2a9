package dev.freno.lab;

import java.io.PrintStream;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * Limits a process to a share of one core, as the CPU limit of a container does, but without root. The process gets a
 * quota of CPU time for each period of 100 ms, and is stopped with SIGSTOP while that quota is used up. Unused quota is
 * lost, and an overdraft is deducted from the next periods.
 */
final class CpuQuota implements AutoCloseable {
    private static final long PERIOD_NANOS = 100_000_000;

    /** Linux reports the CPU time of a process in steps of 10 ms, so shorter intervals would gain nothing. */
    private static final long POLL_NANOS = 10_000_000;

    /** The shell script that sends each signal whose name it reads. One shell for all signals avoids 20 forks a second. */
    private static final String SIGNAL_SCRIPT = "while read -r signal; do kill -s \"$signal\" \"$1\"; done";

    private final ProcessHandle process;
    private final long quotaNanos;
    private final Process shell;
    private final Thread thread;
    private volatile boolean isClosed;

    /** Starts to limit the process to the given share of one core, such as 0.1. */
    CpuQuota(ProcessHandle process, double share) {
        this.process = process;
        quotaNanos = (long) (share * PERIOD_NANOS);
        shell = ChildProcess.startShellScript(SIGNAL_SCRIPT, List.of("" + process.pid()), Redirect.DISCARD);
        thread = Thread.ofPlatform().daemon().name("cpu-quota").start(this::enforceQuota);
    }

    private void enforceQuota() {
        try (PrintStream signals = new PrintStream(shell.getOutputStream(), true, StandardCharsets.US_ASCII)) {
            long allowedCpuNanos = usedCpuNanos();
            long periodEnd = System.nanoTime();
            boolean isStopped = false;
            while (!isClosed && process.isAlive()) {
                long usedCpuNanos = usedCpuNanos();
                // If this thread was delayed on a busy machine, the process still gets the quota of each period.
                long newPeriods = Math.ceilDiv(System.nanoTime() - periodEnd, PERIOD_NANOS);
                if (newPeriods > 0) {
                    periodEnd += newPeriods * PERIOD_NANOS;
                    allowedCpuNanos = Math.min(allowedCpuNanos + newPeriods * quotaNanos, usedCpuNanos + quotaNanos);
                }
                boolean isExhausted = usedCpuNanos >= allowedCpuNanos;
                if (isExhausted != isStopped) {
                    signals.println(isExhausted ? "STOP" : "CONT");
                    isStopped = isExhausted;
                }
                LockSupport.parkNanos(isStopped ? periodEnd - System.nanoTime() : POLL_NANOS);
            }
        }
    }

    private long usedCpuNanos() {
        return process.info().totalCpuDuration().orElse(Duration.ZERO).toNanos();
    }

    /** Waits until the last signal has been sent. The process may be left stopped, so the caller must send SIGCONT. */
    @Override
    public void close() {
        isClosed = true;
        LockSupport.unpark(thread);
        var _ = shell.onExit().join();
    }
}
