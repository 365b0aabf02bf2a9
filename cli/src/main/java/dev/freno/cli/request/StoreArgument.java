package dev.freno.cli.request;

import dev.freno.cli.request.NodeClient.NoAnswerException;
import dev.freno.cli.request.NodeClient.NodeResponse;
import dev.freno.server.responses.SuggestedStore;
import java.time.Duration;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The store that {@code --store} names. A name without a type means the MySQL store, until a node answers that only a
 * store of another type has that name. Not thread-safe.
 */
public final class StoreArgument {
    private String store;

    public StoreArgument(String store) {
        this.store = store;
    }

    /**
     * Sends a request about the store, and repeats it once if the node corrects the missing type.
     *
     * @param request builds the request for a store's name, with or without a type
     * @param wait how long the node may hold the request
     */
    public NodeResponse sendRequest(NodeClient node, Function<String, NodeRequest> request, Duration wait)
            throws NoAnswerException {
        NodeResponse answer = node.sendRequest("GET", request.apply(store).toString(), wait);
        String suggested = SuggestedStore.of(answer.fields());
        if (suggested == null || store.contains("/")) {
            return answer;
        }
        store = suggested;
        return node.sendRequest("GET", request.apply(store).toString(), wait);
    }

    /**
     * Returns whether a filter such as {@code --store main1} selects a store.
     *
     * @param filter a name with or without a type; null selects all stores
     * @param store {@code type/name}
     */
    public static boolean selects(@Nullable String filter, String store) {
        return filter == null
                || store.equals(filter)
                || store.substring(store.indexOf('/') + 1).equals(filter);
    }

    /** Returns the name for requests, which has a type if the user or a node has supplied one. */
    public String name() {
        return store;
    }
}
