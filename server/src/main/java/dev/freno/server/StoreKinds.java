package dev.freno.server;

import dev.freno.server.config.StoreKind;
import dev.freno.server.stores.mysql.MySqlStoreKind;
import dev.freno.server.stores.postgresql.PostgresStoreKind;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

public final class StoreKinds {
    public static final List<StoreKind> ALL = List.of(new MySqlStoreKind(), new PostgresStoreKind());

    private StoreKinds() {}

    /** Returns the store types that are valid in URLs, such as {@code mysql}, even if no such store is configured. */
    static Set<String> typeNames() {
        return ALL.stream().map(StoreKind::type).collect(Collectors.toUnmodifiableSet());
    }
}
