/**
 * The Spring Boot starter for freno's client. It creates the client from properties, throttles methods annotated with
 * {@link dev.freno.spring.Throttled}, and provides an interruption policy for Spring Batch steps.
 */
@NullMarked
package dev.freno.spring;

import org.jspecify.annotations.NullMarked;
