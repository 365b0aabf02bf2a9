package dev.freno.server.stores.report;

import dev.freno.server.net.JsonWriter;
import org.jspecify.annotations.Nullable;

/** What a feature knows of a store at one instant, for people and programs. Nothing is ever decided by it. Immutable. */
public interface StoreNote {
    /** Its step in an explanation, in a word. */
    String name();

    /** Puts it into the object of the store that is open. */
    void put(JsonWriter json);

    /** Changes if, and only if, the page should show it again. */
    Object look();

    /** All of it in a sentence. */
    String text();

    /** What those should hear first who ask why the store refuses writes, without a full stop; null for nothing. */
    @Nullable String headline();
}
