package dev.freno.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a method that writes one chunk of a job. Each call waits for its turn, and ends the turn when it returns.
 *
 * <pre>{@code
 * @Throttled("mysql/main1")
 * @Transactional
 * public int deleteChunk() { … }
 * }</pre>
 *
 * <p>The wait happens before the method's transaction begins. Calling the method inside a transaction is an error,
 * because that transaction would hold its locks during the wait. As with Spring's other proxy-based annotations, calls
 * from within the same object are not intercepted.
 *
 * <p>An interrupt ends the wait with an {@link InterruptedException} if the method declares that exception, and
 * otherwise with a {@link java.util.concurrent.CancellationException}.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface Throttled {
    /** The stores that the method writes to, such as {@code mysql/main1}. */
    String[] value();

    /** The app name to send in checks. Defaults to the property {@code freno.app}. */
    String app() default "";

    /** If true, the method is held back while apps with normal priority wait for the same store. */
    boolean lowPriority() default false;
}
