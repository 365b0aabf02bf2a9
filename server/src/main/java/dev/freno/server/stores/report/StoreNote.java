package dev.freno.server.stores.report;

import dev.freno.server.net.JsonWriter;
import org.jspecify.annotations.Nullable;

/** Information that a feature adds to a store's report, for people and programs. It never affects checks. Immutable. */
public interface StoreNote {
    /** Returns the one-word label of this note's step in the explanation of a check. */
    String name();

    /** Writes this note's fields into the store's JSON object, which the caller has opened. */
    void put(JsonWriter json);

    /** Returns a value that changes exactly when the web page should redraw this note. */
    Object look();

    /** Returns the whole note as one sentence. */
    String text();

    /**
     * Returns the first thing to show when explaining why the store refuses writes, without a full stop; null for
     * nothing.
     */
    @Nullable String headline();
}
