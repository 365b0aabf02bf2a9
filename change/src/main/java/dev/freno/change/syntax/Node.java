package dev.freno.change.syntax;

import java.util.List;

/** A part of a parsed statement. All nodes are immutable. */
public interface Node {
    Span span();

    /** Returns the nodes directly below this node. */
    List<Node> children();

    default String text() {
        return span().text();
    }

    /** Returns all nodes of a type at or below this node, including those in subqueries; parents first. */
    default <T> List<T> descendants(Class<T> type) {
        return Nodes.find(this, type, true);
    }

    /** Returns the nodes of a type at or below this node, without entering subqueries and derived tables. */
    default <T> List<T> descendantsOutsideOfSubqueries(Class<T> type) {
        return Nodes.find(this, type, false);
    }
}
