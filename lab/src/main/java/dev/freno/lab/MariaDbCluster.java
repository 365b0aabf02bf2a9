package dev.freno.lab;

import java.time.Duration;

/**
 * A MariaDB primary with replicas in GTID replication. The methods inject real faults into one server, such as stopping
 * replication or killing the process, and return when the fault is in effect. Undo the faults with {@link #repairReplica(int)}.
 */
public final class MariaDbCluster extends DatabaseCluster<MariaDbTestServer> {
    /** Frequent heartbeats cost CPU, and only serve to measure the lag of a replica precisely. */
    private static final Duration HEARTBEAT_WITHOUT_REPLICAS = Duration.ofMillis(200);

    /** The account that replicas use to connect to their replication source. */
    final DatabaseAccount replicator = DatabaseAccount.withRandomPassword("replicator");

    private final PrimaryHeartbeatWriter heartbeat;

    /** The server that is currently the primary, which changes with each promotion. */
    private volatile MariaDbTestServer currentPrimary;

    /** The GTID position of the current primary at the time of its promotion. */
    private String promotionPosition = "";

    private MariaDbCluster(TestClusterConfig config, MariaDbInstallation mariaDb) {
        super(new TemporaryDirectory(), "root", config.tls());
        for (int id = 1; id <= config.replicas() + 1; id++) {
            servers.add(new MariaDbTestServer(id, config, mariaDb, this));
        }
        currentPrimary = primary();
        heartbeat = new PrimaryHeartbeatWriter(currentPrimary);
        if (config.replicas() == 0) {
            heartbeat.setInterval(HEARTBEAT_WITHOUT_REPLICAS);
        }
    }

    /**
     * Starts a MariaDB cluster. This takes a few seconds, and longer the first time, when MariaDB is unpacked into the
     * user's cache.
     *
     * @throws LabException if MariaDB is not found or fails to start, with the server's log in the message
     */
    public static MariaDbCluster start(TestClusterConfig config) {
        MariaDbInstallation mariaDb = MariaDbInstallation.findOrUnpack();
        MariaDbCluster cluster = new MariaDbCluster(config, mariaDb);
        cluster.startAndCloseOnFailure(() -> {
            mariaDb.initializeDataDirectory(cluster.primary().dataDirectory(), cluster, cluster.replicator);
            cluster.startServers();
        });
        return cluster;
    }

    private void startServers() {
        replicas()
                .forEach(replica ->
                        TemporaryDirectory.copyRecursively(primary().dataDirectory(), replica.dataDirectory()));
        forEachInParallel(servers, MariaDbTestServer::start);
        forEachInParallel(replicas(), replica -> replica.replicateFrom(currentPrimary.port()));
        heartbeat.start();
        forEachInParallel(replicas(), MariaDbTestServer::awaitCaughtUp);
    }

    /** Returns the server that is currently the primary, which may be a promoted replica. */
    MariaDbTestServer currentPrimary() {
        return currentPrimary;
    }

    public PrimaryHeartbeatWriter heartbeatWriter() {
        return heartbeat;
    }

    /** Stops a replica's SQL thread, so that changes arrive but are not applied. Seconds_Behind_Master becomes NULL. */
    public void stopReplicaSqlThread(int index) {
        replica(index).execute("STOP SLAVE SQL_THREAD");
    }

    /** Stops a replica's I/O thread, so that changes no longer arrive. Seconds_Behind_Master becomes NULL. */
    public void stopReplicaIoThread(int index) {
        replica(index).execute("STOP SLAVE IO_THREAD");
    }

    /** Delays a replica by whole seconds with MASTER_DELAY. A delay of zero restores normal replication. */
    public void delayReplica(int index, Duration delay) {
        replica(index).setReplicationDelay(delay);
    }

    /**
     * Limits the bandwidth of a replica's replication link. The replica still responds to queries at full speed, but
     * lags when the primary writes more than the limit.
     *
     * @param kilobytesPerSecond the positive value for {@code read_binlog_speed_limit}
     */
    public void limitReplicaBandwidth(int index, int kilobytesPerSecond) {
        replica(index).execute("SET GLOBAL read_binlog_speed_limit=" + kilobytesPerSecond);
    }

    /** Freezes a replica with SIGSTOP. The kernel keeps and accepts connections, but the server never responds. */
    public void freezeReplica(int index) {
        replica(index).freezeProcess();
    }

    /**
     * Slows down a replica's process by sending SIGSTOP and SIGCONT ten times a second. The resulting lag depends on
     * the write rate.
     *
     * @param share the fraction of time that the process runs, between 0 and 1 exclusive
     */
    public void slowDownReplica(int index, double share) {
        replica(index).slowDown(replica(index).pid(), share);
    }

    /**
     * Restores a replica to full speed after {@link #slowDownReplica}, {@link #limitReplicaBandwidth} or {@link #freezeReplica}, without
     * waiting for the replica to catch up.
     */
    public void restoreReplicaSpeed(int index) {
        replica(index).restoreSpeed();
    }

    /** Kills a replica with SIGKILL, so that its connections are reset and new connections are refused. */
    public void killReplica(int index) {
        replica(index).kill();
    }

    /**
     * Undoes all faults on a replica, and waits until the replica has caught up with the primary. A dead replica is
     * restarted with the same port and data. Harmless for a healthy replica. The primary must be up.
     *
     * @throws LabException if the replica has not caught up after two minutes
     */
    public void repairReplica(int index) {
        replica(index).repairReplication();
    }

    public void freezePrimary() {
        primary().freezeProcess();
    }

    public void killPrimary() {
        primary().kill();
    }

    /** Points a replica at another replication source on 127.0.0.1, such as a {@link FaultProxy} for the primary. */
    public void changeReplicationSource(int index, int port) {
        replica(index).replicateFrom(port);
    }

    /** Makes a replica replicate from another replica, the relay. Replication must be running on the relay. */
    public void chainReplica(int index, int relayIndex) {
        // If the replica is ahead of the relay, replication stops with error 1236 and is not retried.
        stopReplicaIoThread(index);
        replica(relayIndex).awaitCaughtUp();
        replica(index).replicateFrom(replica(relayIndex).port());
    }

    /**
     * Promotes a replica to primary. The replica first applies its relay log, and catches up fully if the old primary
     * is responsive. The other replicas and the heartbeat then switch to the new primary. The old primary is left
     * unchanged, dead or writable; see {@link #demotePrimary()}. All replicas must be up, but their SQL threads may be
     * stopped.
     */
    public synchronized void promote(int index) {
        promote(replica(index));
    }

    private void promote(MariaDbTestServer next) {
        MariaDbTestServer before = currentPrimary;
        heartbeat.disconnectFromPrimary();
        if (before.isAlive() && !before.isFrozen()) {
            next.awaitCaughtUp();
        }
        promotionPosition = next.promote();
        currentPrimary = next;
        for (MariaDbTestServer other : replicas()) {
            if (other != before && other != next) {
                other.rejoinAsReplica(promotionPosition);
            }
        }
        // Start writing heartbeats on the new primary only after the replicas have been repointed. On a busy machine
        // repointing takes a second, during which freno could not detect that the replicas lack the new primary's
        // writes.
        heartbeat.switchToPrimary(next);
    }

    /** After {@link #promote}, makes the old primary a read-only replica of the new primary, restarting it if dead. */
    public synchronized void demotePrimary() {
        primary().resumeOrRestart();
        primary().rejoinAsReplica(promotionPosition);
    }

    /**
     * Resumes the original primary if it is frozen, restarts it if it is dead, and makes it the primary again if a
     * replica was promoted. Replicas reconnect by themselves within two seconds.
     */
    public synchronized void repairPrimary() {
        primary().resumeOrRestart();
        MariaDbTestServer promoted = currentPrimary;
        if (promoted != primary()) {
            replicas().forEach(MariaDbTestServer::resumeOrRestart);
            demotePrimary();
            promote(primary());
            promoted.rejoinAsReplica(promotionPosition);
        }
        primary().execute("SET GLOBAL read_only=0");
    }

    /** Undoes all faults on the primary and then on the replicas, and resumes the heartbeat. */
    public void repairAllServers() {
        repairPrimary();
        heartbeat.resume();
        forEachInParallel(replicas(), MariaDbTestServer::repairReplication);
    }

    @Override
    public void close() {
        heartbeat.close();
        super.close();
    }
}
