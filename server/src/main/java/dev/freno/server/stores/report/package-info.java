/**
 * Information about a store for people: reports, and events such as "db2 has been unreachable since 12:00". No check
 * is decided by anything in this package.
 */
@NullMarked
package dev.freno.server.stores.report;

import org.jspecify.annotations.NullMarked;
