package dev.freno.spring;

import dev.freno.client.Freno;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;

/** Adds freno to Spring Boot's health endpoint, unless {@code management.health.freno.enabled} is false. */
@AutoConfiguration(after = FrenoAutoConfiguration.class)
@ConditionalOnClass(HealthIndicator.class)
@ConditionalOnBean(Freno.class)
@ConditionalOnEnabledHealthIndicator("freno")
public final class FrenoHealthAutoConfiguration {

    @Bean
    @ConditionalOnMissingBean(name = "frenoHealthIndicator")
    HealthIndicator frenoHealthIndicator(Freno freno) {
        return new FrenoHealthIndicator(freno);
    }
}
