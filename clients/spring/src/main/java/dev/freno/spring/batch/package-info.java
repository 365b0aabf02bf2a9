/** Throttles Spring Batch steps, by waiting for freno's permission between chunks. */
@NullMarked
package dev.freno.spring.batch;

import org.jspecify.annotations.NullMarked;
