package dev.freno.spring;

import dev.freno.client.Freno;
import dev.freno.client.ThrottleListener;
import dev.freno.client.micrometer.ThrottleMetrics;
import io.micrometer.core.instrument.MeterRegistry;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionMessage;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.OnPropertyListCondition;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;

/**
 * Creates a {@link Freno} client from the {@code freno.*} properties, registers all {@link ThrottleListener} beans with
 * the client, and enables {@link Throttled} methods.
 */
@AutoConfiguration(
        afterName = {
            "org.springframework.boot.micrometer.metrics.autoconfigure.CompositeMeterRegistryAutoConfiguration",
            "org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration"
        })
@EnableConfigurationProperties(FrenoProperties.class)
public final class FrenoAutoConfiguration {

    /**
     * Matches if {@code freno.url} is set, as a string or a list. {@code @ConditionalOnProperty} misses lists.
     */
    static final class HasUrl extends OnPropertyListCondition {
        HasUrl() {
            super("freno.url", () -> ConditionMessage.forCondition("The address of freno"));
        }
    }

    @Bean
    @ConditionalOnMissingBean
    @Conditional(HasUrl.class)
    Freno freno(
            FrenoProperties properties,
            ObjectProvider<SslBundles> bundles,
            ObjectProvider<ThrottleListener> listeners) {
        Freno freno = Freno.at(properties.url().toArray(String[]::new)).withTimeout(properties.timeout());
        if (properties.token() != null) {
            freno = freno.withToken(properties.token());
        } else if (properties.user() != null) {
            freno = freno.withUser(properties.user(), properties.password() == null ? "" : properties.password());
        }
        if (properties.sslBundle() != null) {
            freno = freno.withTls(
                    bundles.getObject().getBundle(properties.sslBundle()).createSslContext());
        }
        if (properties.failOpenAfter() != null) {
            freno = freno.withFailOpenAfter(properties.failOpenAfter());
        }
        for (ThrottleListener listener : listeners.orderedStream().toList()) {
            freno = freno.withListener(listener);
        }
        return freno;
    }

    /**
     * Creates the post-processor for {@link Throttled} methods. The method is static and resolves the client lazily, so
     * that Spring does not create other beans too early.
     */
    @Bean
    static ThrottledPostProcessor throttledPostProcessor(ObjectProvider<Freno> freno, Environment environment) {
        return new ThrottledPostProcessor(new ThrottledMethods(
                () -> freno.getIfAvailable(() -> {
                    throw new IllegalStateException("a throttled method needs to know where freno is: set freno.url");
                }),
                () -> appName(environment)));
    }

    private static String appName(Environment environment) {
        String name = environment.getProperty("freno.app", environment.getProperty("spring.application.name", ""));
        if (name.isBlank()) {
            throw new IllegalStateException("a throttled method needs the name of its app: set freno.app");
        }
        return name;
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(MeterRegistry.class)
    static class Metrics {
        @Bean
        @ConditionalOnBean(MeterRegistry.class)
        @ConditionalOnMissingBean
        ThrottleMetrics frenoMetrics(MeterRegistry registry) {
            return new ThrottleMetrics(registry);
        }
    }
}
