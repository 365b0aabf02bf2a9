package dev.freno.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.freno.client.Answer;
import dev.freno.client.FakeFreno;
import dev.freno.client.Freno;
import dev.freno.client.ThrottleListener;
import dev.freno.client.Wait;
import dev.freno.client.micrometer.ThrottleMetrics;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionTemplate;

class FrenoAutoConfigurationTest {
    private final FakeFreno server = FakeFreno.start();
    private final ApplicationContextRunner context = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(FrenoAutoConfiguration.class, FrenoHealthAutoConfiguration.class))
            .withUserConfiguration(Application.class)
            .withPropertyValues("freno.url=" + server.address(), "freno.timeout=20s", "spring.application.name=shop");

    @AfterEach
    void stop() {
        server.close();
    }

    /** Records throttling, transaction and method events in the order in which they occur. */
    static class Events extends CopyOnWriteArrayList<String> {}

    static class Purge {
        private final Events events;

        Purge(Events events) {
            this.events = events;
        }

        @Throttled("mysql/main1")
        @Transactional
        public void deleteChunk() {
            events.add("deleted");
        }

        @Throttled(
                value = {"mysql/main1", "mysql/main2"},
                app = "archiver",
                lowPriority = true)
        public void plain() throws InterruptedException {
            events.add("plain");
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableTransactionManagement(proxyTargetClass = true)
    static class Application {
        @Bean
        Events events() {
            return new Events();
        }

        @Bean
        Purge purge(Events events) {
            return new Purge(events);
        }

        @Bean
        ThrottleListener listener(Events events) {
            return new ThrottleListener() {
                @Override
                public void refused(Answer answer) {
                    events.add(answer.reason());
                }
            };
        }

        @Bean
        PlatformTransactionManager transactions(Events events) {
            return new RecordingTransactions(events);
        }
    }

    @SuppressWarnings("serial")
    static final class RecordingTransactions extends AbstractPlatformTransactionManager {
        private final transient Events events;

        RecordingTransactions(Events events) {
            this.events = events;
        }

        @Override
        protected Object doGetTransaction() {
            return this;
        }

        @Override
        protected void doBegin(Object transaction, TransactionDefinition definition) {
            events.add("begin");
        }

        @Override
        protected void doCommit(DefaultTransactionStatus status) {
            events.add("commit");
        }

        @Override
        protected void doRollback(DefaultTransactionStatus status) {
            events.add("rollback");
        }
    }

    @Test
    void throttledMethodWaitsBeforeItsTransactionBegins() {
        context.run(started -> {
            server.respondWith(FakeFreno.BEHIND);
            Purge purge = started.getBean(Purge.class);
            CompletableFuture<Void> done = CompletableFuture.runAsync(purge::deleteChunk);
            Wait.until("a question that waits", () -> server.longPollCount() > 0);
            assertThat(started.getBean(Events.class)).containsExactly("THRESHOLD_EXCEEDED");

            server.respondWith(FakeFreno.OK);
            done.join();

            assertThat(started.getBean(Events.class))
                    .containsExactly("THRESHOLD_EXCEEDED", "begin", "deleted", "commit");
            assertThat(server.requests.get(0).targetWithoutWorker()).isEqualTo("/check/shop/mysql/main1");
        });
    }

    @Test
    void throttledMethodEndsItsTurnWhenItReturns() {
        context.run(started -> {
            server.respondWith(FakeFreno.TURN);

            started.getBean(Purge.class).deleteChunk();

            Wait.until("the end of the turn", () -> server.requests.size() == 2);
            assertThat(server.requests.get(1).target())
                    .isEqualTo(server.requests.get(0).target() + "&done");
        });
    }

    @EnableAsync
    static class Later {
        @Autowired
        Events events;

        @Async
        @Throttled("mysql/main1")
        public void delete() {
            events.add("deleted");
        }
    }

    /**
     * Regression: the calling thread waited for permission, and the method ran much later, regardless of the store's
     * state by then.
     */
    @Test
    void asyncThrottledMethodWaitsOnItsOwnThread() {
        context.withBean(Later.class).run(started -> {
            server.respondWith(FakeFreno.BEHIND);
            assertThat(CompletableFuture.runAsync(
                            () -> started.getBean(Later.class).delete()))
                    .succeedsWithin(Duration.ofMinutes(1));
            Wait.until("a long poll of the method's thread", () -> server.longPollCount() > 0);
            assertThat(started.getBean(Events.class)).containsExactly("THRESHOLD_EXCEEDED");

            server.respondWith(FakeFreno.OK);
            Wait.until("the deletion", () -> started.getBean(Events.class).contains("deleted"));
        });
    }

    @Test
    void throttledMethodChecksTheAppStoresAndPriorityOfItsAnnotation() {
        context.run(started -> {
            started.getBean(Purge.class).plain();

            assertThat(server.requests)
                    .extracting(FakeFreno.Request::targetWithoutWorker)
                    .containsExactly("/check/archiver/mysql/main1?p=low", "/check/archiver/mysql/main2?p=low");
        });
    }

    @Test
    void throttledMethodIsRefusedInsideATransaction() {
        context.run(started -> {
            TransactionTemplate transaction =
                    new TransactionTemplate(started.getBean(PlatformTransactionManager.class));
            assertThatIllegalStateException()
                    .isThrownBy(() -> transaction.executeWithoutResult(
                            status -> started.getBean(Purge.class).deleteChunk()))
                    .withMessageContaining("within a transaction")
                    .withMessageContaining("deleteChunk");
            assertThat(started.getBean(Events.class)).containsExactly("begin", "rollback");
        });
    }

    @Test
    void throttledMethodIsNotInvokedOnAnInterruptedThread() {
        context.run(started -> {
            Thread.currentThread().interrupt();
            assertThat(catchThrowable(started.getBean(Purge.class)::deleteChunk))
                    .isInstanceOf(CancellationException.class);
            assertThat(Thread.interrupted()).isTrue();

            Thread.currentThread().interrupt();
            assertThat(catchThrowable(started.getBean(Purge.class)::plain)).isInstanceOf(InterruptedException.class);
            assertThat(started.getBean(Events.class)).isEmpty();
        });
    }

    private static Throwable catchThrowable(org.assertj.core.api.ThrowableAssert.ThrowingCallable call) {
        return org.assertj.core.api.Assertions.catchThrowable(call);
    }

    @Test
    void throttledMethodReportsAMissingFrenoUrlProperty() {
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(FrenoAutoConfiguration.class))
                .withUserConfiguration(Application.class)
                .run(started -> assertThatIllegalStateException()
                        .isThrownBy(started.getBean(Purge.class)::deleteChunk)
                        .withMessageContaining("freno.url"));
    }

    @Test
    void frenoBeanIsConfiguredFromProperties() {
        context.withPropertyValues("freno.token=freno_x").run(started -> {
            assertThat(started.getBean(Freno.class).isWritable("a", "mysql/m")).isTrue();
            assertThat(server.requests.get(0).login()).isEqualTo("Bearer freno_x");
        });
        context.withPropertyValues("freno.url=http://127.0.0.1:1", "freno.fail-open-after=0s")
                .run(started -> assertThat(started.getBean(Freno.class).isWritable("a", "mysql/m"))
                        .isTrue());
    }

    /** Regression: no {@code Freno} bean was created if {@code freno.url} was a YAML list. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "freno.url=http://127.0.0.1:1, %s",
                "freno.url[0]=http://127.0.0.1:1 freno.url[1]=%s",
                "FRENO_URL=http://127.0.0.1:1,%s",
                "FRENO_URL_0=http://127.0.0.1:1 FRENO_URL_1=%s",
                "FRENO_URL_0_=%s",
            })
    void frenoBeanIsCreatedForEveryNotationOfTheUrlProperty(String settings) {
        Map<String, Object> values = new HashMap<>();
        for (String setting : settings.formatted(server.address()).split(" (?=[fF])")) {
            values.put(setting.split("=")[0], setting.split("=")[1]);
        }
        PropertySource<?> source = settings.startsWith("FRENO")
                ? new SystemEnvironmentPropertySource(
                        StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME, values)
                : new MapPropertySource("application.yaml", values);
        new ApplicationContextRunner()
                .withInitializer(
                        started -> started.getEnvironment().getPropertySources().addFirst(source))
                .withConfiguration(AutoConfigurations.of(FrenoAutoConfiguration.class))
                .withPropertyValues("freno.timeout=20s")
                .run(started -> assertThat(started.getBean(Freno.class).isWritable("a", "mysql/m"))
                        .isTrue());
    }

    @Test
    void healthIndicatorReportsWhetherFrenoIsReachable() {
        context.run(started -> {
            assertThat(status(started)).isEqualTo(Status.UP);
            server.close();
            assertThat(status(started)).isEqualTo(Status.DOWN);
        });
        context.withPropertyValues("management.health.freno.enabled=false")
                .run(started -> assertThat(started).doesNotHaveBean(HealthIndicator.class));
    }

    private static Status status(ApplicationContext started) {
        HealthIndicator indicator = started.getBean("frenoHealthIndicator", HealthIndicator.class);
        return Objects.requireNonNull(indicator.health()).getStatus();
    }

    @Test
    void metricsAreRegisteredOnlyWithAMeterRegistry() {
        context.run(started -> assertThat(started).doesNotHaveBean(ThrottleMetrics.class));
        context.withBean(SimpleMeterRegistry.class).run(started -> {
            server.respondWith(FakeFreno.BEHIND);
            started.getBean(Freno.class).check("a", "mysql/m");
            assertThat(started.getBean(SimpleMeterRegistry.class)
                            .get("freno.client.refusals")
                            .counter()
                            .count())
                    .isEqualTo(1);
        });
    }

    @Test
    void propertiesToStringHidesSecrets() {
        assertThat(new FrenoProperties(
                        List.of("http://job:secret@freno"),
                        null,
                        "secret",
                        null,
                        "secret",
                        null,
                        Duration.ofSeconds(1),
                        null))
                .asString()
                .isEqualTo("freno at [http://freno]");
    }
}
