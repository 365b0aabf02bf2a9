package dev.freno.lab;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;

/**
 * A database primary and its replicas, running on free loopback ports of this machine. Replicas are numbered from 0.
 * Thread-safe.
 *
 * <p>{@link #close()} kills all servers and removes all files. If this JVM ends without closing the cluster, even by
 * SIGKILL, the same cleanup happens within seconds.
 */
public abstract class DatabaseCluster<S extends DatabaseServer> implements AutoCloseable {
    final TemporaryDirectory files;

    /**
     * The test cluster's servers: the primary, then the replicas. Filled once, before other threads see the cluster.
     */
    final List<S> servers = new ArrayList<>();

    private final DatabaseAccount root;
    private final DatabaseAccount probe = DatabaseAccount.withRandomPassword("freno");
    private final Optional<LabCertificates> certificates;

    DatabaseCluster(TemporaryDirectory files, String root, boolean tls) {
        this.files = files;
        this.root = DatabaseAccount.withRandomPassword(root);
        this.certificates = tls ? Optional.of(LabCertificates.create(files.path())) : Optional.empty();
    }

    /** Returns the server that started as the primary, even after a failover. */
    public final S primary() {
        return servers.getFirst();
    }

    public final S replica(int index) {
        return replicas().get(index);
    }

    public final List<S> replicas() {
        return servers.subList(1, servers.size());
    }

    /** Returns all servers of the cluster: the original primary, followed by the replicas. */
    public final List<S> servers() {
        return Collections.unmodifiableList(servers);
    }

    /** Returns the database account for freno, which has only the privileges that freno's probes need. */
    public final DatabaseAccount probeUser() {
        return probe;
    }

    /** Returns the superuser account of all servers, which {@link DatabaseServer#connect()} uses. */
    public final DatabaseAccount rootUser() {
        return root;
    }

    /** Returns the cluster's TLS certificates, or empty if the servers do not offer TLS. */
    public final Optional<LabCertificates> certificates() {
        return certificates;
    }

    /** Returns the temporary directory with the cluster's files, which the servers may write to. Removed on close. */
    public final Path directory() {
        return files.path();
    }

    @Override
    public void close() {
        try {
            forEachInParallel(servers, DatabaseServer::kill);
        } finally {
            files.close();
        }
    }

    /** Runs the startup steps of the cluster, and closes the cluster if a step fails. */
    final void startAndCloseOnFailure(Runnable startup) {
        try {
            startup.run();
        } catch (RuntimeException | Error e) {
            close();
            throw e;
        }
    }

    /** Runs the action on all items in parallel. Waits for every action even if one fails, so none is left running. */
    static <T> void forEachInParallel(List<T> all, Consumer<T> action) {
        try {
            CompletableFuture.allOf(all.stream()
                            .map(each ->
                                    CompletableFuture.runAsync(() -> action.accept(each), Thread::startVirtualThread))
                            .toArray(CompletableFuture[]::new))
                    .join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
    }
}
