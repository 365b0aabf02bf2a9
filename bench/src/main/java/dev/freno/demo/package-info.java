/**
 * The command {@code freno demo}. It starts a real primary with a replica, and runs one scene of
 * {@code freno bench workers} three times: without freno, with plain checks, and with turns.
 *
 * <p>On MariaDB, for example, eight workers write eight times as fast as the replica applies. Plain checks stop the
 * workers at a lag of one second, but by then the replica has about eight seconds of work left. Turns limit that work.
 */
@NullMarked
package dev.freno.demo;

import org.jspecify.annotations.NullMarked;
