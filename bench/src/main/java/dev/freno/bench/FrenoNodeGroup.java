package dev.freno.bench;

import dev.freno.lab.ChildProcess;
import dev.freno.lab.Eventually;
import dev.freno.lab.FaultProxy;
import dev.freno.lab.FreePorts;
import dev.freno.lab.OneWayProxyLink;
import dev.freno.server.config.GroupSecret;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A raft group of freno processes whose network can be disrupted. Every ordered pair of nodes has one proxy for raft
 * and one for HTTP. Node i reaches node j at {@code 127.77.i.j}, and binds {@code 127.77.i.i} itself. Each node has its
 * own hosts file that maps the other nodes' names to these addresses, so neither root nor network namespaces are
 * needed. Nodes are numbered from 1. Thread-safe.
 */
public final class FrenoNodeGroup implements AutoCloseable {
    private static final Duration LEADER_LIMIT = Duration.ofSeconds(90);

    private final List<InterNodeProxy> proxyLinks = new ArrayList<>();
    private final List<FrenoNodeProcess> nodes = new ArrayList<>();

    /**
     * A fault-injecting TCP proxy for the connections that one freno node ({@code from}) opens to another ({@code to}).
     */
    public record InterNodeProxy(int from, int to, FaultProxy proxy) {
        /**
         * Returns the direction of this proxy that carries the given node's outgoing traffic, for injecting a one-way
         * fault.
         */
        public OneWayProxyLink outgoingTrafficOf(int node) {
            return from == node ? proxy.clientToServer() : proxy.serverToClient();
        }

        /**
         * Returns the direction of this proxy that carries the given node's incoming traffic, for injecting a one-way
         * fault.
         */
        public OneWayProxyLink incomingTrafficOf(int node) {
            return from == node ? proxy.serverToClient() : proxy.clientToServer();
        }
    }

    /**
     * Starts a raft group, and returns when one node is the leader and all others are followers. Faults must not be
     * injected earlier, because a node that has not joined yet cannot help to form a majority.
     *
     * @param serveCommandLines for each node, the command line that starts it; the path of a configuration file is appended
     * @param stores a member of the configuration's JSON object {@code Stores}
     */
    public FrenoNodeGroup(List<List<String>> serveCommandLines, String stores, Path directory) throws IOException {
        this(serveCommandLines, Collections.nCopies(serveCommandLines.size(), ""), stores, directory);
    }

    /**
     * Starts a raft group whose JVMs get additional options.
     *
     * @param jvmOptions for each node, the options separated by spaces
     */
    public FrenoNodeGroup(List<List<String>> serveCommandLines, List<String> jvmOptions, String stores, Path directory)
            throws IOException {
        int size = serveCommandLines.size();
        int raft = FreePorts.allocate();
        int advertised = FreePorts.allocate();
        String secret = GroupSecret.random().reveal();
        String members = formatNodeList(size, node -> "\"n" + node + ":" + raft + "\"", ", ");
        for (int number = 1; number <= size; number++) {
            int self = number;
            int http = FreePorts.allocate();
            for (int from = 1; from <= size; from++) {
                if (from != self) {
                    InetSocketAddress served = new InetSocketAddress(InetAddress.getLoopbackAddress(), http);
                    proxyLinks.add(new InterNodeProxy(
                            from,
                            self,
                            FaultProxy.start(socketAddress(from, self, raft), socketAddress(self, self, raft))));
                    proxyLinks.add(new InterNodeProxy(
                            from, self, FaultProxy.start(socketAddress(from, self, advertised), served)));
                }
            }
            Path home = Files.createDirectories(directory.resolve("node-" + self));
            String hosts = "127.0.0.1 localhost\n"
                    + formatNodeList(size, node -> address(self, node) + " n" + node + "\n", "");
            List<String> command = ChildProcess.appendArguments(
                    List.of(
                            "/usr/bin/env",
                            "JAVA_TOOL_OPTIONS=-Djdk.net.hosts.file=" + Files.writeString(home.resolve("hosts"), hosts)
                                    + " " + jvmOptions.get(self - 1)),
                    serveCommandLines.get(self - 1).toArray(String[]::new));
            nodes.add(new FrenoNodeProcess(self, http, command, home, """
                    {"ListenPort": %1$d, "HttpAdvertise": "n%2$d:%3$d", "RaftBind": "n%2$d:%4$d", "RaftNodes": [%5$s],
                     "RaftDataDir": "%6$s", "GroupSecret": "%7$s", "Stores": {%8$s}}
                    """.formatted(
                            http, self, advertised, raft, members, home.resolve("raft"), secret, stores)));
        }
        try {
            nodes.forEach(FrenoNodeProcess::startWithoutWaiting);
            var _ = awaitLeader();
            awaitResponseFromAllNodes("/consensus/status", "\"Healthy\":true");
        } catch (AssertionError e) {
            String logs = logTails();
            close();
            throw new IllegalStateException("the group is not whole:\n" + logs, e);
        }
    }

    /** Builds a list for a configuration or hosts file: one entry for each freno node, joined with a separator. */
    private static String formatNodeList(int size, IntFunction<String> text, String between) {
        return IntStream.rangeClosed(1, size).mapToObj(text).collect(Collectors.joining(between));
    }

    private static String address(int from, int to) {
        return "127.77." + from + "." + to;
    }

    private static InetSocketAddress socketAddress(int from, int to, int port) {
        return new InetSocketAddress(InetAddress.ofLiteral(address(from, to)), port);
    }

    /** Returns the proxies between the given node and all other nodes, in both directions. */
    public List<InterNodeProxy> proxiesOfNode(int node) {
        return proxyLinks.stream()
                .filter(link -> link.from == node || link.to == node)
                .toList();
    }

    /** Delays all traffic between the nodes by half of the given time in each direction. */
    public void setRoundTrip(Duration roundTrip) {
        for (InterNodeProxy link : proxyLinks) {
            link.proxy.clientToServer().setLatency(roundTrip.dividedBy(2));
            link.proxy.serverToClient().setLatency(roundTrip.dividedBy(2));
        }
    }

    /** Removes all injected network faults between the nodes. */
    public void clearNetworkFaults() {
        proxyLinks.forEach(link -> link.proxy.clearFaults());
    }

    /** Returns all nodes, running or not, ordered by node number. */
    public List<FrenoNodeProcess> nodes() {
        return List.copyOf(nodes);
    }

    /** Returns the first node whose {@code /leader-check} returns 200. A frozen node times out after half a second. */
    public Optional<FrenoNodeProcess> leader() {
        return nodes.stream()
                .filter(FrenoNodeProcess::isAlive)
                .filter(node -> SimpleHttpClient.getOnNewConnection(node, "/leader-check")
                                .status()
                        == 200)
                .findFirst();
    }

    /** Waits until the raft group has a leader, and returns the leader. */
    public FrenoNodeProcess awaitLeader() {
        return Eventually.eventually("a leader", LEADER_LIMIT, this::leader, Optional::isPresent)
                .orElseThrow();
    }

    /** Waits until every node answers HTTP requests. */
    public void awaitAllNodesReady() {
        awaitResponseFromAllNodes("/lb-check", "");
    }

    private void awaitResponseFromAllNodes(String path, String part) {
        Eventually.eventually(LEADER_LIMIT, () -> {
            for (FrenoNodeProcess node : nodes) {
                TimedResponse answer = SimpleHttpClient.getOnNewConnection(node, path);
                if (answer.status() != 200 || !answer.body().contains(part)) {
                    throw new AssertionError(node + " answers to " + path + ": " + answer);
                }
            }
        });
    }

    /** Returns the last lines of every node's log, for failure messages. */
    public String logTails() {
        return nodes.stream().map(node -> node + ":\n" + node.logTail()).collect(Collectors.joining("\n"));
    }

    @Override
    public void close() {
        nodes.forEach(FrenoNodeProcess::close);
        proxyLinks.forEach(link -> link.proxy.close());
    }
}
