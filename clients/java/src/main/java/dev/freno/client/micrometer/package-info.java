/** Publishes the client's waits, refusals and outages as Micrometer metrics. Requires Micrometer at run time. */
@NullMarked
package dev.freno.client.micrometer;

import org.jspecify.annotations.NullMarked;
