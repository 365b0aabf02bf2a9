package dev.freno.spring.batch;

import dev.freno.client.NotPermittedException;
import dev.freno.client.Throttler;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.springframework.batch.core.job.JobExecution;
import org.springframework.batch.core.job.JobInterruptedException;
import org.springframework.batch.core.repository.JobRepository;
import org.springframework.batch.core.step.StepExecution;
import org.springframework.batch.core.step.StepInterruptionPolicy;
import org.springframework.batch.core.step.ThreadStepInterruptionPolicy;

/**
 * Makes a Spring Batch step wait for freno's permission before each chunk:
 *
 * <pre>{@code
 * new StepBuilder("archive", jobRepository)
 *         .<Order, Order>chunk(500)
 *         .interruptionPolicy(new ThrottledSteps(jobRepository, freno.throttler("archiver", "mysql/main1")))
 * }</pre>
 *
 * <p>Spring Batch calls the interruption policy between chunks, outside of their transactions. A chunk listener would
 * wait inside the transaction, holding its connection and locks. Stopping the job, from any process, ends the wait. If
 * the throttler gives up, the job stops after its last complete chunk, and can be restarted.
 *
 * <p>Thread-safe: several steps can share an instance.
 */
public final class ThrottledSteps implements StepInterruptionPolicy {
    /** The age after which a permission to write is considered stale, and is requested again. */
    private static final long PERMISSION_NANOS = Duration.ofMillis(250).toNanos();

    private static final Duration STOP_NOTICED_WITHIN = Duration.ofSeconds(1);

    private final JobRepository jobs;
    private final Throttler throttler;
    private final StepInterruptionPolicy stops = new ThreadStepInterruptionPolicy();
    private final ThreadLocal<Long> permittedNanos = new ThreadLocal<>();

    /**
     * Creates an interruption policy that waits for the permissions of this throttler.
     *
     * @param jobs the job repository of the steps, which is polled to detect a request to stop the job
     */
    public ThrottledSteps(JobRepository jobs, Throttler throttler) {
        this.jobs = jobs;
        this.throttler = throttler;
    }

    @Override
    public void checkInterrupted(StepExecution step) throws JobInterruptedException {
        stops.checkInterrupted(step);
        Long permitted = permittedNanos.get();
        CompletableFuture<Void> permission = throttler.permissionForCurrentThread(
                Duration.ofNanos(permitted == null ? 0 : System.nanoTime() - permitted));
        try {
            while (!awaitPermissionBriefly(permission, step)) {
                stops.checkInterrupted(step);
                long asked = System.nanoTime();
                if (isStopping(step.getJobExecution().getId())) {
                    throw new JobInterruptedException("stopped while it had to wait");
                }
                boolean isGranted = permission.isDone() && !permission.isCompletedExceptionally();
                // The permission may have become stale during a slow query of the job repository.
                if (isGranted && System.nanoTime() - asked > PERMISSION_NANOS) {
                    permission.cancel(true);
                    permission = throttler.permissionForCurrentThread(Duration.ZERO);
                }
            }
        } finally {
            permission.cancel(true);
        }
        permittedNanos.set(System.nanoTime());
    }

    /**
     * Returns whether the job was asked to stop. Errors are ignored, because the job repository is often in the
     * throttled database, and may be unavailable for the whole wait.
     */
    private boolean isStopping(long id) {
        try {
            JobExecution job = jobs.getJobExecution(id);
            return job != null && job.isStopping();
        } catch (RuntimeException away) {
            return false;
        }
    }

    private static boolean awaitPermissionBriefly(CompletableFuture<Void> permission, StepExecution step)
            throws JobInterruptedException {
        try {
            permission.get(STOP_NOTICED_WITHIN.toMillis(), TimeUnit.MILLISECONDS);
            return true;
        } catch (TimeoutException stillWaiting) {
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new JobInterruptedException("interrupted while it had to wait");
        } catch (ExecutionException e) {
            if (e.getCause() instanceof NotPermittedException refused) {
                // Spring Batch does not keep the cause of an interruption, so record the refusal on the step.
                step.addFailureException(refused);
                throw new JobInterruptedException(refused.answer().toString());
            }
            throw new IllegalStateException(e.getCause());
        }
    }
}
