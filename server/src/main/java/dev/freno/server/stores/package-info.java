/**
 * The stores at work. {@link dev.freno.server.stores.RunningStore} owns all that is known of one: its servers and their roles, their
 * readings, which hosts count, since when a host fails, and since when the store refuses writes. Everything has one lock, and its parts, such as
 * {@code Servers} and {@code StoreWatch}, are used with that lock held. {@code ServerLoop} talks to one server on a thread of its own: it asks
 * what the store wants to know, and hands over the answer. {@link dev.freno.server.stores.check.LiveStore} is all that a check looks at. What a kind
 * of servers is asked is behind {@link dev.freno.server.stores.probe.ServerSession}, in a package of its own below.
 */
@NullMarked
package dev.freno.server.stores;

import org.jspecify.annotations.NullMarked;
