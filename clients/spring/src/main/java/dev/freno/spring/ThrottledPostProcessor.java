package dev.freno.spring;

import org.aopalliance.aop.Advice;
import org.springframework.aop.framework.autoproxy.AbstractBeanFactoryAwareAdvisingPostProcessor;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.annotation.AnnotationMatchingPointcut;

/** Proxies beans with {@link Throttled} methods, so that the wait precedes other advice such as a transaction. */
@SuppressWarnings("serial") // This bean is never serialized.
final class ThrottledPostProcessor extends AbstractBeanFactoryAwareAdvisingPostProcessor {

    ThrottledPostProcessor(Advice advice) {
        setProxyTargetClass(true);
        setBeforeExistingAdvisors(true);
        // The post-processors of @Async and @Retryable run later, so their advice wraps the throttling advice. Each
        // retry therefore waits for freno's permission, on the thread that writes.
        setOrder(LOWEST_PRECEDENCE - 2);
        this.advisor = new DefaultPointcutAdvisor(new AnnotationMatchingPointcut(null, Throttled.class, true), advice);
    }
}
