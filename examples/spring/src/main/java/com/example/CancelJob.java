package com.example;

import dev.freno.client.Freno;
import dev.freno.spring.batch.ThrottledSteps;
import java.util.Map;
import javax.sql.DataSource;
import org.springframework.batch.core.job.Job;
import org.springframework.batch.core.job.builder.JobBuilder;
import org.springframework.batch.core.job.parameters.RunIdIncrementer;
import org.springframework.batch.core.repository.JobRepository;
import org.springframework.batch.core.step.Step;
import org.springframework.batch.core.step.builder.StepBuilder;
import org.springframework.batch.infrastructure.item.database.JdbcBatchItemWriter;
import org.springframework.batch.infrastructure.item.database.JdbcPagingItemReader;
import org.springframework.batch.infrastructure.item.database.Order;
import org.springframework.batch.infrastructure.item.database.builder.JdbcBatchItemWriterBuilder;
import org.springframework.batch.infrastructure.item.database.builder.JdbcPagingItemReaderBuilder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.transaction.PlatformTransactionManager;

/** Example: a Spring Batch job that cancels unpaid orders, and waits for freno's permission between chunks. */
@Configuration
public class CancelJob {

    @Bean
    Job cancelUnpaid(JobRepository jobs, Step cancel) {
        return new JobBuilder("cancel-unpaid", jobs)
                .incrementer(new RunIdIncrementer()) // Without a new run id, Spring Batch would run the job only once.
                .start(cancel)
                .build();
    }

    @Bean
    Step cancel(
            JobRepository jobs,
            PlatformTransactionManager transactions,
            Freno freno,
            JdbcPagingItemReader<Long> unpaid,
            JdbcBatchItemWriter<Long> cancelled) {
        return new StepBuilder("cancel", jobs)
                .<Long, Long>chunk(500)
                .reader(unpaid)
                .writer(cancelled)
                .transactionManager(transactions)
                .interruptionPolicy(new ThrottledSteps(jobs, freno.throttler("cancel-unpaid", "mysql/main1")))
                .build();
    }

    /**
     * Reads unpaid orders one page per chunk, after the wait for freno's permission. A cursor would hold its connection
     * during the wait, and return stale rows.
     */
    @Bean
    JdbcPagingItemReader<Long> unpaid(DataSource database) throws Exception {
        return new JdbcPagingItemReaderBuilder<Long>()
                .name("unpaid")
                .dataSource(database)
                .selectClause("SELECT id")
                .fromClause("FROM orders")
                .whereClause("WHERE status = 'new'")
                .sortKeys(Map.of("id", Order.ASCENDING))
                .pageSize(500)
                .rowMapper((row, number) -> row.getLong("id"))
                .build();
    }

    /** Cancels the orders of a chunk, except for orders that have been paid since they were read. */
    @Bean
    JdbcBatchItemWriter<Long> cancelled(DataSource database) {
        return new JdbcBatchItemWriterBuilder<Long>()
                .dataSource(database)
                .sql("UPDATE orders SET status = 'cancelled' WHERE id = ? AND status = 'new'")
                .assertUpdates(false)
                .itemPreparedStatementSetter((id, statement) -> statement.setLong(1, id))
                .build();
    }
}
