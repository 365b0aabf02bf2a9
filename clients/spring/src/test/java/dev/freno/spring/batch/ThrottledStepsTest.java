package dev.freno.spring.batch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.client.FakeFreno;
import dev.freno.client.Freno;
import dev.freno.client.Throttler;
import dev.freno.client.Wait;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.springframework.batch.core.BatchStatus;
import org.springframework.batch.core.configuration.support.MapJobRegistry;
import org.springframework.batch.core.job.Job;
import org.springframework.batch.core.job.JobExecution;
import org.springframework.batch.core.job.builder.JobBuilder;
import org.springframework.batch.core.job.parameters.JobParameters;
import org.springframework.batch.core.launch.JobOperator;
import org.springframework.batch.core.launch.support.TaskExecutorJobOperator;
import org.springframework.batch.core.repository.JobRepository;
import org.springframework.batch.core.repository.support.ResourcelessJobRepository;
import org.springframework.batch.core.step.builder.StepBuilder;
import org.springframework.batch.infrastructure.item.support.ListItemReader;
import org.springframework.batch.infrastructure.support.transaction.ResourcelessTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;

class ThrottledStepsTest {
    private final FakeFreno server = FakeFreno.start();
    private final Throttler throttler =
            Freno.at(server.address()).withTimeout(Duration.ofMinutes(1)).throttler("archiver", "mysql/main1");
    private final JobRepository jobs = new ResourcelessJobRepository();
    private final List<List<Integer>> written = new CopyOnWriteArrayList<>();
    private final List<Boolean> withinTransaction = new CopyOnWriteArrayList<>();

    @AfterEach
    void stop() {
        server.close();
    }

    private Job job(Throttler permissions) {
        ThrottledSteps policy = new ThrottledSteps(jobs, permissions);
        return new JobBuilder("archive", jobs)
                .start(new StepBuilder("orders", jobs)
                        .<Integer, Integer>chunk(10)
                        .reader(new ListItemReader<>(
                                IntStream.range(0, 35).boxed().toList()))
                        .writer(chunk -> written.add(List.copyOf(chunk.getItems())))
                        .transactionManager(new ResourcelessTransactionManager())
                        .interruptionPolicy(step -> {
                            withinTransaction.add(TransactionSynchronizationManager.isActualTransactionActive());
                            policy.checkInterrupted(step);
                        })
                        .build())
                .build();
    }

    private JobOperator operator() throws Exception {
        TaskExecutorJobOperator operator = new TaskExecutorJobOperator();
        operator.setJobRepository(jobs);
        operator.setJobRegistry(new MapJobRegistry());
        operator.afterPropertiesSet();
        return operator;
    }

    @Test
    void stepChecksBeforeEachChunkOutsideTheTransaction() throws Exception {
        JobExecution done = operator().start(job(throttler), new JobParameters());

        assertThat(done.getStatus()).isEqualTo(BatchStatus.COMPLETED);
        assertThat(written).hasSize(4);
        assertThat(withinTransaction).hasSizeGreaterThanOrEqualTo(4).containsOnly(false);
        assertThat(server.requests).isNotEmpty();
    }

    @Test
    void stepStopsWithoutWritingWhenTheThrottlerGivesUp() throws Exception {
        server.respondWith(FakeFreno.BEHIND);

        JobExecution done =
                operator().start(job(throttler.withLongestWait(Duration.ofMillis(50))), new JobParameters());

        assertThat(done.getStatus()).isEqualTo(BatchStatus.STOPPED);
        assertThat(written).isEmpty();
    }

    @Test
    void stoppingTheJobEndsTheWaitForPermission() throws Exception {
        server.respondWith(FakeFreno.BEHIND);
        JobOperator operator = operator();
        Job job = job(throttler);
        CompletableFuture<JobExecution> running = CompletableFuture.supplyAsync(() -> {
            try {
                return operator.start(job, new JobParameters());
            } catch (Exception e) {
                throw new IllegalStateException(e);
            }
        });
        Wait.until("a question that waits", () -> server.longPollCount() > 0);

        operator.stop(Objects.requireNonNull(jobs.getLastJobExecution("archive", new JobParameters())));

        assertThat(running)
                .succeedsWithin(Duration.ofMinutes(1))
                .extracting(JobExecution::getStatus)
                .isEqualTo(BatchStatus.STOPPED);
        assertThat(written).isEmpty();
    }
}
