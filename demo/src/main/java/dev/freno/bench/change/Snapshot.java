package dev.freno.bench.change;

import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The rows of a database between two steps of a job.
 *
 * @param orders by their column {@code n}, in ascending order
 * @param items by their {@code id}, in ascending order
 * @param archive the rows of {@code old_orders}, ordered by {@code n}
 * @param matching the {@code n} of each order for which the job's condition is true
 */
record Snapshot(Map<Integer, Row> orders, Map<Integer, Row> items, List<Row> archive, Set<Integer> matching) {}
