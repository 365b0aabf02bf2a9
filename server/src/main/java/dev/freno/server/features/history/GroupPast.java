package dev.freno.server.features.history;

import dev.freno.server.http.nodes.OtherNodes;
import dev.freno.server.http.routes.RouteTable;
import dev.freno.server.http.routes.RouteTable.Call;
import dev.freno.server.http.wire.NodeParts;
import dev.freno.server.http.wire.Rejected;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs one client's history query on all nodes of the group and merges the results. A node that fails to respond is
 * skipped for the rest of the query. Used by one thread, which may block.
 *
 * @param path the HTTP route on which the other nodes are queried
 * @param query selects the store, app and time steps
 * @param fromMillis start of the requested range, limited to the retention period
 * @param toMillis end of the requested range, which may lie within the last step; later times never count as missing
 */
record GroupPast(
        NodeParts node,
        History history,
        RouteTable routes,
        Call call,
        String path,
        History.Query query,
        long fromMillis,
        long toMillis,
        Map<String, String> silent) {
    /** Value of the {@code format} query parameter with which one node requests another node's local history. */
    static final String FOR_NODES = "node";

    /**
     * Maximum number of time steps that {@link #replay} processes for one query: about 53 hours of ten-second steps.
     */
    private static final int MAX_STEPS = 19_200;

    /** Time steps to load at once when replaying the history of one store or app: eight history files. */
    static final int STEPS_OF_ONE = 960;

    /** Time steps to load at once when replaying the history of all stores: one history file. */
    static final int STEPS_OF_ALL = 120;

    /** Builds a result from the merged history of all nodes. */
    @FunctionalInterface
    interface Teller<T> {
        T tell(Merge.Merged known) throws Rejected;
    }

    /** Creates an empty tally of throttled time for the query's range, to be filled during {@link #replay}. */
    HeldApps tally(@Nullable Trial trial) {
        return new HeldApps(fromMillis, toMillis, trial);
    }

    /** Fetches the whole time range from all nodes in one round, and passes the merged history to the handler. */
    <T> T ask(Teller<T> teller) throws Rejected {
        return ask(query, toMillis, teller);
    }

    private <T> T ask(History.Query about, long endMillis, Teller<T> teller) throws Rejected {
        if (call.context().isOver()) {
            throw Rejected.general(HttpResponseStatus.SERVICE_UNAVAILABLE, "nobody waits for the answer any more");
        }
        // Send absolute timestamps, because the clocks of the nodes differ.
        Steps steps = about.steps();
        String store = about.app() == null ? null : about.store();
        String question =
                path + "?format=" + FOR_NODES + "&from=" + steps.fromMillis() + "&to=" + endMillis + "&points="
                        + steps.count() + (about.hosts() ? "" : "&hosts=false")
                        + (store == null ? "" : "&store=" + URLEncoder.encode(store, StandardCharsets.UTF_8));
        List<OtherNodes.PeerReply> answers =
                routes.askOthers(call, question, member -> !silent.containsKey(member.name()));
        return routes.makeOfPast(
                () -> teller.tell(merged(history.tell(about), answers, Math.min(endMillis, toMillis))));
    }

    private Merge.Merged merged(Story own, List<OtherNodes.PeerReply> answers, long endMillis) {
        List<Merge.NodeStory> told = new ArrayList<>();
        told.add(new Merge.NodeStory(node.group().status().serviceId(), own));
        for (OtherNodes.PeerReply answer : answers) {
            String name = answer.member().name();
            switch (answer) {
                case OtherNodes.PeerReply.Silent none -> silent.put(name, none.why());
                case OtherNodes.PeerReply.Answered body -> {
                    try {
                        told.add(
                                new Merge.NodeStory(name, Story.read(body.body().getBytes(), own.steps())));
                    } catch (IOException e) {
                        silent.put(name, "answers in a way that this node does not understand");
                    }
                }
            }
        }
        return Merge.of(told, silent, endMillis);
    }

    /**
     * Reads the requested range in batches at ten-second resolution, without per-host values. Batching keeps memory use
     * low and lets other reports run in between. Ranges of more than about two days use longer steps.
     *
     * @param pieceSteps maximum number of time steps in a batch
     * @param taker receives each batch, oldest first
     * @return the gaps in the history
     */
    List<Merge.Missing> replay(int pieceSteps, Consumer<Story> taker) throws Rejected {
        long longest = (long) MAX_STEPS * History.TEN_SECONDS;
        int step = Math.toIntExact(Math.ceilDiv(toMillis - fromMillis, longest) * History.TEN_SECONDS);
        long piece = (long) pieceSteps * step;
        List<Merge.Missing> missing = new ArrayList<>();
        long from = fromMillis / step * step;
        while (from < toMillis) {
            // Align batches with the boundaries of history files, so that no file is read twice.
            long end = Math.min(from / piece * piece + piece, Math.ceilDiv(toMillis, step) * step);
            Steps steps = new Steps(from, step, Math.toIntExact((end - from) / step));
            List<Merge.Missing> more = ask(new History.Query(query.store(), query.app(), steps, false), end, known -> {
                taker.accept(known.story());
                return known.missing();
            });
            more.forEach(part -> add(missing, part));
            from = end;
        }
        return missing;
    }

    /**
     * Records a gap in the history, and joins it with a gap of the same node and cause at the end of the previous
     * batch.
     */
    private static void add(List<Merge.Missing> missing, Merge.Missing part) {
        for (int i = 0; i < missing.size(); i++) {
            Merge.Missing before = missing.get(i);
            if (before.node().equals(part.node())
                    && before.why().equals(part.why())
                    && before.span().to() == part.span().from()) {
                Spans.Span both =
                        new Spans.Span(before.span().from(), part.span().to());
                missing.set(i, new Merge.Missing(part.node(), both, part.why()));
                return;
            }
        }
        missing.add(part);
    }
}
