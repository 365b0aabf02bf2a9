package dev.freno.bench.change;

import java.util.ArrayList;
import java.util.List;

/** Generates concurrent application writes, aimed at the rows and columns that the job's condition depends on. */
final class OtherSessions {
    private static final List<String> COLUMNS = List.of("customer", "shop", "created", "total", "state", "mail");

    private final Dice dice;
    private final RowGenerator rows;
    private final List<String> readTables = new ArrayList<>(List.of("orders"));
    private final List<String> readColumns;

    OtherSessions(Dice dice, RowGenerator rows, String condition) {
        this.dice = dice;
        this.rows = rows;
        for (String table : List.of("items", "shops")) {
            if (condition.contains(table)) {
                readTables.addAll(List.of(table, table));
            }
        }
        List<String> named = COLUMNS.stream().filter(condition::contains).toList();
        readColumns = named.isEmpty() ? COLUMNS : named;
    }

    /** Generates one INSERT, UPDATE or DELETE that fits the current contents of the tables. */
    String write(Snapshot now) {
        if (now.orders().isEmpty()) {
            return RowGenerator.insertOrders(List.of(rows.order()));
        }
        return switch (dice.pick(dice.oneIn(6) ? List.of("orders", "items", "shops") : readTables)) {
            case "items" -> writeItems(now);
            case "shops" -> writeShops();
            default -> writeOrders(now);
        };
    }

    /**
     * Generates an update of {@code stage} in the primary key {@code (stage, id)}, which can move a row past a job's
     * position.
     */
    String changeKey(Snapshot now) {
        int n = now.orders().isEmpty() ? 0 : order(now).number("n");
        return "update orders set stage = '" + rows.value("stage") + "' where n = " + n;
    }

    private String writeOrders(Snapshot now) {
        Row target = order(now);
        String column = dice.pick(dice.oneIn(5) ? COLUMNS : readColumns);
        // Copying the value from another matching order keeps the row matching, but moves the row within an index.
        Row changed = target.with(column, dice.oneIn(2) ? order(now).get(column) : rows.value(column));
        return switch (dice.between(1, 8)) {
            case 1 -> RowGenerator.insertOrders(List.of(rows.order().with("follows", target.get("n"))));
            case 2 -> RowGenerator.insertOrders(List.of(rows.order().with(column, target.get(column))));
            case 3, 4 ->
                "delete from orders where n = "
                        + dice.pick(List.copyOf(now.orders().keySet()));
            default ->
                "update orders set " + column + " = " + changed.literal(column) + " where n = " + target.get("n");
        };
    }

    private String writeItems(Snapshot now) {
        int order = order(now).number("n");
        return switch (dice.between(1, 4)) {
            case 1 ->
                "delete from items where ordered = "
                        + dice.pick(List.copyOf(now.orders().keySet()));
            case 2 -> "update items set note = '" + dice.pick(List.of("late", "sent")) + "' where ordered = " + order;
            default -> "insert into items values " + rows.item(order);
        };
    }

    private String writeShops() {
        int id = dice.between(1, RowGenerator.SHOPS + 2);
        return switch (dice.between(1, 5)) {
            case 1 -> "delete from shops where id = " + id;
            case 2 -> "insert into shops values " + rows.shop(RowGenerator.SHOPS + dice.between(1, 2));
            default -> dice.line("update shops set region = ?, quota = ~ where id = " + id);
        };
    }

    /** Picks a random row of {@code orders}, usually one that matches the job's condition. */
    private Row order(Snapshot now) {
        List<Row> matching = now.orders().values().stream()
                .filter(order -> now.matching().contains(order.number("n")))
                .toList();
        return dice.pick(
                matching.isEmpty() || dice.oneIn(4) ? List.copyOf(now.orders().values()) : matching);
    }
}
