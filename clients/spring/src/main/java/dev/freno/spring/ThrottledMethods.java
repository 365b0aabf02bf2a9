package dev.freno.spring;

import dev.freno.client.Freno;
import dev.freno.client.Throttler;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/** Intercepts each call of a {@link Throttled} method, and waits for freno's permission first. Thread-safe. */
final class ThrottledMethods implements MethodInterceptor {
    private static final boolean HAS_TRANSACTIONS = ClassUtils.isPresent(
            "org.springframework.transaction.support.TransactionSynchronizationManager",
            ThrottledMethods.class.getClassLoader());

    private final Supplier<Freno> freno;
    private final Supplier<String> app;
    private final Map<Method, MethodThrottle> chunks = new ConcurrentHashMap<>();

    /** The throttler of one annotated method, and the duration of that method's last call. */
    private static final class MethodThrottle {
        final Throttler throttler;
        volatile Duration took = Duration.ZERO;

        MethodThrottle(Throttler throttler) {
            this.throttler = throttler;
        }
    }

    /**
     * Creates the interceptor that all throttled methods share.
     *
     * @param app supplies the app name for methods whose annotation does not specify one
     */
    ThrottledMethods(Supplier<Freno> freno, Supplier<String> app) {
        this.freno = freno;
        this.app = app;
    }

    @Override
    public @Nullable Object invoke(MethodInvocation call) throws Throwable {
        Object target = call.getThis();
        Method method = target == null
                ? call.getMethod()
                : AopUtils.getMostSpecificMethod(call.getMethod(), AopUtils.getTargetClass(target));
        if (HAS_TRANSACTIONS && TransactionSynchronizationManager.isActualTransactionActive()) {
            throw new IllegalStateException(
                    "called within a transaction, whose locks would be held while it waits: " + method);
        }
        MethodThrottle chunk = chunks.computeIfAbsent(method, this::createMethodThrottle);
        Throttler.Turn turn = awaitTurn(chunk, method);
        long beganNanos = System.nanoTime();
        try {
            return call.proceed();
        } finally {
            chunk.took = Duration.ofNanos(System.nanoTime() - beganNanos);
            turn.close();
        }
    }

    private MethodThrottle createMethodThrottle(Method method) {
        Throttled throttled = AnnotatedElementUtils.findMergedAnnotation(method, Throttled.class);
        if (throttled == null) {
            throw new IllegalStateException("not throttled: " + method);
        }
        Throttler throttler =
                freno.get().throttler(throttled.app().isEmpty() ? app.get() : throttled.app(), throttled.value());
        return new MethodThrottle(throttled.lowPriority() ? throttler.withLowPriority() : throttler);
    }

    private static Throttler.Turn awaitTurn(MethodThrottle chunk, Method method) throws InterruptedException {
        try {
            return chunk.throttler.awaitTurn(chunk.took);
        } catch (InterruptedException e) {
            if (Arrays.asList(method.getExceptionTypes()).contains(InterruptedException.class)) {
                throw e;
            }
            Thread.currentThread().interrupt();
            throw new CancellationException("interrupted while " + chunk.throttler + " had to wait");
        }
    }
}
