package dev.freno.change.syntax;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Helpers for the implementations of {@link Node}. */
final class Nodes {
    private Nodes() {}

    /** Lists the children of a node. Each argument is a node, a list of nodes, or null. */
    static List<Node> of(@Nullable Object... parts) {
        List<Node> nodes = new ArrayList<>();
        for (Object part : parts) {
            if (part instanceof List<?> list) {
                list.forEach(item -> nodes.add((Node) item));
            } else if (part != null) {
                nodes.add((Node) part);
            }
        }
        return nodes;
    }

    /** Searches without recursion, because a chain of joins is as deep as it is long. */
    static <T> List<T> find(Node root, Class<T> type, boolean entersSubqueries) {
        List<T> found = new ArrayList<>();
        Deque<Node> pending = new ArrayDeque<>(List.of(root));
        for (boolean isRoot = true; !pending.isEmpty(); isRoot = false) {
            Node node = pending.pop();
            if (type.isInstance(node)) {
                found.add(type.cast(node));
            }
            if (isRoot || entersSubqueries || !(node instanceof SqlStatement)) {
                List<Node> children = node.children();
                for (int i = children.size() - 1; i >= 0; i--) {
                    pending.push(children.get(i));
                }
            }
        }
        return found;
    }
}
