package dev.freno.change.syntax;

import java.util.List;
import java.util.Locale;
import java.util.Set;

/** Recognises the catalogs of PostgreSQL from which triggers take names and types. A user's table may begin with {@code pg_}, too. */
public final class SystemCatalogs {
    private static final Set<String> NAMES =
            Set.of(("pg_attrdef pg_attribute pg_class pg_constraint pg_database pg_depend"
                            + " pg_enum pg_index pg_indexes pg_inherits pg_matviews pg_namespace pg_partitioned_table pg_proc"
                            + " pg_roles pg_sequence pg_sequences pg_tables pg_tablespace pg_trigger pg_type pg_user pg_views")
                    .split(" ", -1));

    private SystemCatalogs() {}

    /** Returns whether the parts of a table's name, with or without its schema, name such a catalog. */
    public static boolean includes(List<String> name) {
        String first = name.isEmpty() ? "" : name.get(0).toLowerCase(Locale.ROOT);
        return name.size() == 1
                ? NAMES.contains(first)
                : first.equals("pg_catalog") || first.equals("information_schema");
    }
}
