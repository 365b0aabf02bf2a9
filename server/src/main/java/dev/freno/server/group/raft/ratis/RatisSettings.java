package dev.freno.server.group.raft.ratis;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.config.NodeGroupSettings;
import dev.freno.server.config.PemFiles;
import dev.freno.server.config.PemFiles.PemException;
import dev.freno.server.group.CaFileTrustManager;
import dev.freno.server.group.GroupStartException;
import dev.freno.server.group.NodeCertificate;
import dev.freno.server.group.NodeTls;
import dev.freno.server.group.SharedSecretTrustManager;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslProvider;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/**
 * Builds the Ratis configuration. The defaults of Ratis suit neither a small state nor a two-core machine, and some are
 * unsafe; comments give the reasons for the less obvious settings.
 */
public final class RatisSettings {
    /** How long a node waits for a vote or an acknowledgement from another node. */
    static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(4);

    private RatisSettings() {}

    /**
     * Returns the transport security for raft connections of nodes and admin clients: TLS with the configured
     * certificates, otherwise TLS based on the group secret, otherwise plain text. Each call returns a new object,
     * which the caller may extend.
     *
     * @throws GroupStartException if a certificate or key is unusable; the message names the file
     */
    public static Parameters tlsParameters(NodeGroupSettings.Raft settings) throws GroupStartException {
        Parameters parameters = new Parameters();
        GrpcTlsConfig.Builder tls = GrpcTlsConfig.newBuilder();
        // Use the JDK's TLS implementation: raft sends too few messages to benefit from native OpenSSL.
        tls.setSslProvider(SslProvider.JDK);
        NodeGroupSettings.RaftTls files = settings.tls();
        if (files != null) {
            try {
                // Load the files now, so that a bad certificate or key fails the start.
                var _ = PemFiles.createKeyManager(files.certificate(), files.key());
                tls.setKeyManager(new NodeTls.ReloadingKeyManager(files.certificate(), files.key()));
                tls.setTrustManager(new CaFileTrustManager(files.ca()));
                tls.setMutualTls(files.mutual());
            } catch (PemException e) {
                throw new GroupStartException(String.valueOf(e.getMessage()), e);
            }
            GrpcConfigKeys.TLS.setConf(parameters, tls.build());
        } else if (!settings.secrets().isEmpty()) {
            tls.setKeyManager(
                    NodeCertificate.create(ConfiguredMembers.of(settings).ownName(), settings.secrets()));
            tls.setTrustManager(new SharedSecretTrustManager(settings.secrets()));
            tls.setMutualTls(true);
            tls.setProtocols("TLSv1.3"); // Older TLS versions send certificates, and so the node names, unencrypted.
            GrpcConfigKeys.TLS.setConf(parameters, tls.build());
        }
        return parameters;
    }

    static RaftProperties buildProperties(ConfiguredMembers members, Path storage, RaftTuning tuning) {
        RaftProperties properties = new RaftProperties();
        RaftConfigKeys.Rpc.setType(properties, new RaftRpc());
        GrpcConfigKeys.Server.setHost(
                properties,
                mustListenOnAllAddresses(members, RatisSettings::isLoopback)
                        ? ""
                        : members.listen().host());
        GrpcConfigKeys.Server.setPort(properties, members.listen().port());
        // Use Java NIO: raft sends too few messages to benefit from native epoll.
        GrpcConfigKeys.setUseEpoll(properties, false);
        // Use one connection to each member. With a second one for heartbeats, either could die alone, and a new leader
        // would begin with a TLS handshake.
        GrpcConfigKeys.Server.setHeartbeatChannel(properties, false);
        RaftServerConfigKeys.ThreadPool.setProxySize(properties, 1);
        RaftServerConfigKeys.ThreadPool.setServerSize(properties, 1);
        // Two threads for client requests, so that a blocked command does not block reads.
        RaftServerConfigKeys.ThreadPool.setClientSize(properties, 2);
        configureElections(properties, members.isSingleNode(), tuning);
        configureLog(properties, storage, tuning);
        return properties;
    }

    /**
     * Returns whether this node's host name resolves to a loopback address, as in Debian's {@code /etc/hosts}, while
     * its peers may be on other machines. The raft port must then listen on all addresses to be reachable.
     */
    static boolean mustListenOnAllAddresses(ConfiguredMembers members, Predicate<InstanceKey> isLoopback) {
        return isLoopback.test(members.listen())
                && !NodeGroupSettings.isLoopbackAddress(members.listen().host())
                && (members.isSingleNode() || !members.otherNodes().stream().allMatch(isLoopback));
    }

    private static boolean isLoopback(InstanceKey node) {
        try {
            return InetAddress.getByName(node.host()).isLoopbackAddress();
        } catch (UnknownHostException e) {
            return false;
        }
    }

    private static void configureElections(RaftProperties properties, boolean sole, RaftTuning tuning) {
        TimeDuration min = toTimeDuration(tuning.electionTimeout());
        TimeDuration max = toTimeDuration(tuning.maxElectionTimeout());
        RaftServerConfigKeys.Rpc.setTimeoutMin(properties, min);
        RaftServerConfigKeys.Rpc.setTimeoutMax(properties, max);
        // A single node has no competing candidates, so it holds its first election almost immediately. Any other node
        // must not: such a node may have promised its leader to wait, and its first votes may be as slow as later ones.
        RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(
                properties, sole ? toTimeDuration(Duration.ofMillis(5)) : min);
        RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(
                properties, sole ? toTimeDuration(Duration.ofMillis(15)) : max);
        RaftServerConfigKeys.Rpc.setRequestTimeout(properties, toTimeDuration(REQUEST_TIMEOUT));
        // A follower that oversleeps by this much skips its election. The default of 300 ms is usual with little CPU.
        RaftServerConfigKeys.setSleepDeviationThreshold(properties, toTimeDuration(REQUEST_TIMEOUT));
        RaftServerConfigKeys.LeaderElection.setPreVote(properties, true);
        // Shorten the time for which a leader that has stepped down stays out of elections; the default is 10 s. A
        // single node gains nothing by stepping down, but still needs a finite value, because it may get followers
        // while it runs. Ratis also makes a leader step down after a JVM pause of this length, so the value is not
        // below the election timeout.
        RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(
                properties, sole ? toTimeDuration(Duration.ofSeconds(30)) : max);
        // Keep the raft server running after a long JVM pause. By default, Ratis closes it after a pause of one minute,
        // but leaves the process running.
        RaftServerConfigKeys.setCloseThreshold(properties, toTimeDuration(Duration.ofDays(3650)));
        // Linearizable reads serve only administrative requests, which must reach the current leader.
        RaftServerConfigKeys.Read.setOption(properties, RaftServerConfigKeys.Read.Option.LINEARIZABLE);
        RaftServerConfigKeys.Read.setLeaderLeaseEnabled(properties, false);
        // Keep the retry cache short, because freno never resends a command with the same call id.
        RaftServerConfigKeys.RetryCache.setExpiryTime(properties, toTimeDuration(Duration.ofSeconds(5)));
    }

    private static void configureLog(RaftProperties properties, Path storage, RaftTuning tuning) {
        int threshold = tuning.snapshotThreshold();
        RaftServerConfigKeys.setStorageDir(properties, List.of(storage.toFile()));
        RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(properties, true);
        RaftServerConfigKeys.Snapshot.setAutoTriggerThreshold(properties, threshold);
        RaftServerConfigKeys.Snapshot.setCreationGap(properties, Math.max(1, threshold / 10));
        RaftServerConfigKeys.Snapshot.setRetentionFileNum(properties, 2);
        // Purge the log even if a follower lags. By default, one dead follower prevents purging forever.
        RaftServerConfigKeys.Log.setPurgeUptoSnapshotIndex(properties, true);
        RaftServerConfigKeys.Log.setPurgeGap(properties, threshold);
        // Keep the log back to the previous snapshot, which is the fallback if the newest one is damaged. Commands in
        // flight can put more entries than the threshold between two snapshots.
        RaftServerConfigKeys.Log.setPurgePreservationLogNum(properties, 3L * threshold);
        // Disable the composing of AppendEntries requests. With it, a follower that gets resent and new entries while
        // still writing the first batch acknowledges all of them but stores only the first batch. The rest would be
        // lost if the leader failed.
        RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(properties, false);
        // Disable the metadata entry that Ratis logs after each commit, because it would double the writes and fsyncs.
        RaftServerConfigKeys.Log.setLogMetadataEnabled(properties, false);
        RaftServerConfigKeys.Log.setSegmentSizeMax(properties, SizeInBytes.valueOf("256KB"));
        RaftServerConfigKeys.Log.setPreallocatedSize(properties, SizeInBytes.valueOf("64KB"));
        RaftServerConfigKeys.Log.setWriteBufferSize(properties, SizeInBytes.valueOf("128KB"));
        RaftServerConfigKeys.Log.Appender.setBufferByteLimit(properties, SizeInBytes.valueOf("64KB"));
        // Retry an unreachable follower every 400 ms, so that a restarted node hears its leader before it stands for
        // election. By default, Ratis retries a node that was down for long only every five seconds.
        RaftServerConfigKeys.Log.Appender.setRetryPolicy(properties, "1ms,3, 100ms,5, 400ms," + Integer.MAX_VALUE);
    }

    static TimeDuration toTimeDuration(Duration duration) {
        return TimeDuration.valueOf(duration.toMillis(), TimeUnit.MILLISECONDS);
    }
}
