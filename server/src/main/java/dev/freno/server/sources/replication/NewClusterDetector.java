package dev.freno.server.sources.replication;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.topology.ServerMatcher;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Decides whether the seeds lead to another MySQL or MariaDB cluster than the known one, such as a new container. The
 * seeds and the known servers must have been polled.
 */
record NewClusterDetector(KnownServers servers, List<InstanceKey> seeds, ServerPoller<?> poller) {
    /**
     * Returns false while a known server still answers, because the seed may be a former primary that is being rebuilt.
     *
     * @param hasOtherSeeds whether the operator has changed the seeds, and so may mean another cluster
     */
    boolean isClusterNew(boolean hasOtherSeeds) {
        if (seeds.stream().allMatch(seed -> poller.reportOf(seed) == null)) {
            return false;
        }
        if (hasOtherSeeds) {
            return findSeedsAndTheirSources().stream().noneMatch(this::leadsToKnownCluster);
        }
        return servers.anyMatch(server -> server.identity().isKnown())
                && Stream.concat(seeds.stream(), servers.addresses().stream())
                        .noneMatch(address -> leadsToKnownCluster(address) || leadsToKnownLocation(address));
    }

    /** {@code RESET MASTER} or a restore erases a server's history, but the server's replicas still serve reads. */
    private boolean leadsToKnownLocation(InstanceKey address) {
        ServerPoller.Report report = poller.reportOf(address);
        return report != null
                && servers.anyMatch(server -> ServerMatcher.hasSameLocation(server.identity(), report.identity()));
    }

    /** A new seed may be a new replica, which on MariaDB shows the known history only through its sources. */
    private List<InstanceKey> findSeedsAndTheirSources() {
        List<InstanceKey> found = new ArrayList<>(seeds);
        for (int i = 0; i < found.size(); i++) {
            ServerPoller.Report report = poller.reportOf(found.get(i));
            if (report != null) {
                poller.poll(report.sources());
                report.sources().stream()
                        .filter(source -> !found.contains(source))
                        .forEach(found::add);
            }
        }
        return found;
    }

    private boolean leadsToKnownCluster(InstanceKey address) {
        ServerPoller.Report report = poller.reportOf(address);
        ServerPoller.PollFailure failure = poller.failureOf(address);
        return report == null
                // A server that refuses the login is running, and may well be the known one.
                ? (failure != null && failure.isServerRunning()) || isSourceOfAnsweringSeed(address)
                : Stream.concat(
                                servers.all().stream().map(KnownServer::identity),
                                servers.forgotten().values().stream())
                        .anyMatch(known -> ServerMatcher.isSameCluster(known, report.identity()));
    }

    private boolean isSourceOfAnsweringSeed(InstanceKey address) {
        return servers.hasAddress(address)
                && seeds.stream()
                        .flatMap(seed -> Stream.ofNullable(poller.reportOf(seed)))
                        .anyMatch(seed -> seed.sources().contains(address));
    }
}
