package dev.freno.lab;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A PostgreSQL cluster managed by Patroni, with one primary and standbys that Patroni promotes if the primary dies.
 * Every local user may log in. The members keep their ports across restarts, and outlive this JVM by at most a minute.
 * <p>Not thread-safe. Each method blocks until its operation has finished.
 */
public final class Patroni implements AutoCloseable {
    /** How long the leader lock of a dead primary stays valid. */
    public static final Duration TTL = Duration.ofSeconds(20);

    private static final Duration LIMIT = Duration.ofMinutes(2);

    private final HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final PostgresDirectory files = new PostgresDirectory();
    private final int etcdPort = FreePorts.allocate();
    private final List<ChildProcess> programs = new ArrayList<>();
    private final List<Member> members;

    private record Member(int number, int apiPort, int port) {}

    private Patroni(List<String> tags) {
        members = IntStream.range(0, tags.size())
                .mapToObj(number -> new Member(number, FreePorts.allocate(), FreePorts.allocate()))
                .toList();
        try {
            for (int member = 0; member < members.size(); member++) {
                Files.writeString(config(members.get(member)), text(members.get(member), tags.get(member)));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private String text(Member member, String tags) {
        return """
        scope: lab
        name: member%1$d
        restapi: {listen: '127.0.0.1:%2$d', connect_address: '127.0.0.1:%2$d'}
        etcd3: {host: '127.0.0.1:%3$d'}
        bootstrap:
          dcs: {ttl: %4$d, loop_wait: 1, retry_timeout: 3, postgresql: {use_pg_rewind: true}}
          initdb: [{encoding: UTF8}, {auth: trust}, no-sync]
        postgresql:
          listen: '127.0.0.1:%5$d'
          connect_address: '127.0.0.1:%5$d'
          data_dir: %6$s/data%1$d
          bin_dir: %7$s
          pgpass: %6$s/pgpass%1$d
          authentication: {superuser: {username: postgres}, replication: {username: replicator}}
          parameters:
            {unix_socket_directories: '', shared_buffers: 16MB, fsync: 'off', wal_keep_size: 256MB, wal_retrieve_retry_interval: 500ms}
          pg_hba: [host all all 127.0.0.1/32 trust, host replication all 127.0.0.1/32 trust]
        tags: {%8$s}
        """.formatted(
                        member.number,
                        member.apiPort,
                        etcdPort,
                        TTL.toSeconds(),
                        member.port,
                        files.path(),
                        Path.of(Program.POSTGRES.path()).getParent(),
                        tags);
    }

    /**
     * Starts a cluster, and waits until all members are running.
     *
     * @param tags the Patroni tags of each member, in YAML; may be empty
     */
    public static Patroni start(String... tags) {
        Patroni cluster = new Patroni(List.of(tags));
        try {
            String peers = "http://127.0.0.1:" + FreePorts.allocate();
            String clients = "http://127.0.0.1:" + cluster.etcdPort;
            cluster.programs.add(cluster.run(
                    Program.ETCD,
                    "--data-dir=" + cluster.files.path().resolve("etcd"),
                    "--listen-client-urls=" + clients,
                    "--advertise-client-urls=" + clients,
                    "--listen-peer-urls=" + peers,
                    "--initial-advertise-peer-urls=" + peers,
                    "--initial-cluster=default=" + peers));
            for (Member member : cluster.members) {
                cluster.programs.add(
                        cluster.run(Program.PATRONI, cluster.config(member).toString()));
            }
            cluster.members.forEach(member -> cluster.awaitRunning(member.number));
            return cluster;
        } catch (RuntimeException | Error e) {
            cluster.close();
            throw e;
        }
    }

    private Path config(Member member) {
        return files.path().resolve("member" + member.number + ".yml");
    }

    private ChildProcess run(Program program, String... arguments) {
        List<String> command = new ArrayList<>(List.of(program.path()));
        command.addAll(List.of(arguments));
        return files.startProgram(command, files.path().resolve(program + ".log"));
    }

    /** Host and port of a member's REST API. */
    public String api(int member) {
        return "127.0.0.1:" + members.get(member).apiPort;
    }

    /** Host and port of a member's PostgreSQL, whose superuser is {@code postgres}. */
    public String address(int member) {
        return "127.0.0.1:" + members.get(member).port;
    }

    /** The member that accepts writes now; waits for one. */
    public int leader() {
        return Eventually.eventually(
                "a leader, log: " + log(),
                LIMIT,
                () -> IntStream.range(0, members.size())
                        .filter(member -> status(member, "/primary") == 200)
                        .findFirst()
                        .orElse(-1),
                member -> member >= 0);
    }

    /** Runs a planned switchover to another member, and returns when Patroni reports that it has finished. */
    public void switchover() {
        int leader = leader();
        HttpResponse<String> answer = send(HttpRequest.newBuilder(uri(leader, "/switchover"))
                .POST(BodyPublishers.ofString("{\"leader\": \"member" + leader + "\"}")));
        if (answer.statusCode() != 200) {
            throw new LabException("no switchover: " + answer.body());
        }
    }

    /** Ends a member's Patroni and PostgreSQL at once, as when its machine dies. */
    public void kill(int member) {
        programs.get(member + 1).kill();
        Path pidFile = files.path().resolve("data" + member).resolve("postmaster.pid");
        try (Stream<String> lines = Files.lines(pidFile)) {
            lines.findFirst()
                    .flatMap(pid -> ProcessHandle.of(Long.parseLong(pid.strip())))
                    .ifPresent(ProcessHandle::destroyForcibly);
        } catch (IOException | UncheckedIOException none) {
            // The process is not running.
        }
    }

    /**
     * Suspends a member's Patroni while its PostgreSQL keeps running, like a primary that is cut off from etcd but not
     * from clients.
     */
    public void freeze(int member) {
        programs.get(member + 1).sendSignal("STOP");
    }

    /** Resumes a Patroni that {@link #freeze} has suspended. */
    public void thaw(int member) {
        programs.get(member + 1).sendSignal("CONT");
    }

    /** Starts a killed member again. It rejoins as a standby of the current primary. */
    public void restart(int member) {
        programs.set(
                member + 1, run(Program.PATRONI, config(members.get(member)).toString()));
        awaitRunning(member);
    }

    private void awaitRunning(int member) {
        Eventually.eventually("member " + member + ", log: " + log(), LIMIT, () -> status(member, "/health") == 200);
    }

    private int status(int member, String path) {
        try {
            return send(HttpRequest.newBuilder(uri(member, path))).statusCode();
        } catch (LabException down) {
            return 0;
        }
    }

    private URI uri(int member, String path) {
        return URI.create("http://" + api(member) + path);
    }

    private HttpResponse<String> send(HttpRequest.Builder request) {
        try {
            return client.send(request.timeout(LIMIT).build(), BodyHandlers.ofString());
        } catch (IOException e) {
            throw new LabException("Patroni does not answer: " + e, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new LabException("interrupted", e);
        }
    }

    /** Returns the end of Patroni's log. */
    public String log() {
        return programs.isEmpty() ? "" : programs.getLast().logTail();
    }

    @Override
    public void close() {
        for (int member = 0; member + 1 < programs.size(); member++) {
            kill(member);
        }
        programs.forEach(ChildProcess::close);
        client.close();
        files.close();
    }
}
