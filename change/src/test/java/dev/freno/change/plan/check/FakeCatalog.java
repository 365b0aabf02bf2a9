package dev.freno.change.plan.check;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.ForeignKey;
import dev.freno.change.catalog.ForeignKey.ReferentialAction;
import dev.freno.change.catalog.Routine;
import dev.freno.change.catalog.Routine.Behavior;
import dev.freno.change.catalog.TableId;
import dev.freno.change.plan.effects.Names;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A catalog in memory, with the single schema {@code shop}. A name that it does not have is no table and no routine. */
final class FakeCatalog implements Catalog {
    private final Map<String, TableId> tables = new HashMap<>();
    private final Map<String, List<ColumnDefinition>> columns = new HashMap<>();
    private final Map<String, @Nullable String> views = new HashMap<>();
    private final Map<String, List<Routine>> triggers = new HashMap<>();
    private final Map<String, String> policies = new HashMap<>();
    private final List<ForeignKey> foreignKeys = new ArrayList<>();
    private final List<Routine> routines = new ArrayList<>();

    FakeCatalog table(String name, String... columnNames) {
        tables.put(name, new TableId(name, name, TableId.Kind.TABLE, Set.of(name)));
        columns.put(name, new ArrayList<>());
        for (String column : columnNames) {
            column(name, new ColumnDefinition(column, "", "", false));
        }
        return this;
    }

    FakeCatalog column(String table, ColumnDefinition column) {
        columns.get(table).add(column);
        return this;
    }

    /** Adds a view; a null definition is hidden from the account. */
    FakeCatalog view(String name, @Nullable String definition) {
        tables.put(name, new TableId(name, name, TableId.Kind.VIEW, Set.of(name)));
        views.put(name, definition);
        return this;
    }

    FakeCatalog foreignKey(String child, String column, String parent, ReferentialAction onDelete) {
        foreignKeys.add(new ForeignKey(
                child + "_" + column,
                child,
                List.of(column),
                parent,
                List.of("id"),
                onDelete,
                ReferentialAction.RESTRICT));
        return this;
    }

    FakeCatalog trigger(String table, TriggerEvent event, Routine.Kind kind, String source) {
        triggers.computeIfAbsent(table + event, key -> new ArrayList<>())
                .add(new Routine("watch", "shop", kind, Behavior.AS_IN_SOURCE, source));
        return this;
    }

    FakeCatalog policy(String table, String condition) {
        policies.put(table, condition);
        return this;
    }

    FakeCatalog function(String name, String source) {
        routines.add(new Routine(name, "shop", Routine.Kind.FUNCTION, Behavior.AS_IN_SOURCE, source));
        return this;
    }

    FakeCatalog function(String name, Behavior behavior) {
        routines.add(Routine.withoutSource(name, behavior));
        return this;
    }

    FakeCatalog aggregate(String name) {
        routines.add(new Routine(name, "", Routine.Kind.AGGREGATE, Behavior.ROW_ONLY, null));
        return this;
    }

    @Override
    public @Nullable TableId resolve(String table) {
        return tables.get(Names.normalize(table).replaceFirst("^shop\\.", ""));
    }

    @Override
    public List<TableId> findTables(Collection<Name> names, Set<String> schemas) {
        return names.stream()
                .filter(name -> Set.of("", "shop").contains(name.schema()) && tables.containsKey(name.name()))
                .map(name -> tables.get(name.name()))
                .toList();
    }

    @Override
    public List<String> tablesInSameSchema(String table) {
        return List.copyOf(columns.keySet());
    }

    @Override
    public List<ColumnDefinition> columns(TableId table) {
        return columns.getOrDefault(table.name(), List.of());
    }

    @Override
    public List<ForeignKey> foreignKeysTo(String table) {
        return foreignKeys.stream().filter(key -> key.parent().equals(table)).toList();
    }

    @Override
    public List<Routine> triggers(String table, TriggerEvent event) {
        return triggers.getOrDefault(table + event, List.of());
    }

    @Override
    public List<Routine> routines(Collection<Name> names) {
        return routines.stream()
                .filter(routine -> names.stream().anyMatch(name -> name.name().equals(routine.name())))
                .toList();
    }

    @Override
    public List<String> rowSecurityConditions(TableId table) {
        return policies.containsKey(table.name()) ? List.of(policies.get(table.name())) : List.of();
    }

    @Override
    public @Nullable String viewDefinition(TableId view) {
        return views.get(view.name());
    }

    @Override
    public boolean hasRestrictingSelfReference(String table) {
        return false;
    }

    @Override
    public boolean hasKey(TableId table) {
        return true;
    }
}
