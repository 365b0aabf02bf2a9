package dev.freno.lab;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * A MySQL server with an empty data directory, {@code caching_sha2_password} accounts and a binary log. The server is
 * stopped and its files are removed by {@link #close}, or when this JVM ends.
 */
public final class MySqlServer extends DatabaseServer implements AutoCloseable {
    /** Switches off what InnoDB does for the sake of a disk, which saves a quarter of the CPU time of a short-lived server. */
    private static final List<String> OPTIONS_WITHOUT_DISK = List.of(
            "--innodb-log-writer-threads=OFF",
            "--innodb-log-buffer-size=4M",
            "--innodb-doublewrite=OFF",
            "--innodb-use-native-aio=OFF");

    private final TemporaryDirectory directory = new TemporaryDirectory();
    private final DatabaseAccount replicator = DatabaseAccount.withRandomPassword("replicator");
    private final DatabaseAccount probe = DatabaseAccount.withRandomPassword("freno");
    private final List<String> command;

    private MySqlServer(Path system, int id, DatabaseAccount root, String... options) {
        super("MySQL " + id, root);
        Path data = directory.path().resolve("data");
        Path accounts = directory.path().resolve("accounts.sql");
        command = commandLine(system, data);
        try {
            TemporaryDirectory.copyRecursively(initializedDataDirectory(system), data);
            // mysqld runs this init file at every start, so the statements must be idempotent.
            String creations =
                    root.createUserStatement() + replicator.createUserStatement() + probe.createUserStatement();
            Files.writeString(
                    accounts,
                    "set sql_log_bin = 0;\n"
                            + creations.replace("create user", "create user if not exists")
                            + "grant all on *.* to 'root'@'%' with grant option;\n"
                            + "grant replication slave on *.* to 'replicator'@'%';\n");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        command.addAll(List.of(
                "--init-file=" + accounts,
                "--bind-address=" + host(),
                "--server-id=" + id,
                "--socket=" + directory.path().resolve("socket"),
                "--mysqlx=OFF",
                "--skip-name-resolve",
                "--log-bin=binlog",
                "--relay-log=relay",
                "--innodb-flush-log-at-trx-commit=2"));
        if (directory.isInMemory()) {
            command.addAll(OPTIONS_WITHOUT_DISK);
        }
        command.addAll(List.of(options));
    }

    /**
     * Starts a MySQL server. This takes a second or two, and longer the first time for each build of MySQL.
     *
     * @param root the location of MySQL: an unpacked archive, {@code /} for this system, or the root of another system
     *     such as a debootstrap, whose own libraries are then used
     * @param id the {@code server_id}
     * @param options additional options of {@code mysqld}
     * @throws LabException if MySQL is not found or fails to start, with the server's log in the message
     */
    public static MySqlServer start(Path root, int id, String... options) {
        MySqlServer server = new MySqlServer(root, id, DatabaseAccount.withRandomPassword("root"), options);
        server.start();
        return server;
    }

    /**
     * Returns an empty data directory from the user's cache, because {@code mysqld --initialize} takes seconds of CPU.
     */
    private Path initializedDataDirectory(Path system) throws IOException {
        Path daemon = findMysqld(system);
        int build = Objects.hash(Files.size(daemon), Files.getLastModifiedTime(daemon));
        return DirectoryCache.OF_USER.getOrCreate("mysql-data-" + Integer.toHexString(build), target -> {
            ChildProcess.run(
                    ChildProcess.appendArguments(commandLine(system, target), "--initialize-insecure"),
                    ChildProcess.DEV_NULL,
                    directory.path().resolve("install.log"));
            // Delete auto.cnf, so that each server started from a copy of this directory generates its own server_uuid.
            Files.delete(target.resolve("auto.cnf"));
        });
    }

    private static Path findMysqld(Path system) {
        return Stream.of("usr/sbin/mysqld", "bin/mysqld", "sbin/mysqld")
                .map(system::resolve)
                .filter(Files::isExecutable)
                .findFirst()
                .orElseThrow(() -> new LabException("no mysqld in " + system));
    }

    private List<String> commandLine(Path system, Path data) {
        Path daemon = findMysqld(system);
        Path base = daemon.resolveSibling("..").normalize();
        Path loader = system.resolve("usr/lib64/ld-linux-x86-64.so.2");
        List<String> words = new ArrayList<>();
        if (system.getNameCount() > 0 && Files.isExecutable(loader)) {
            words.addAll(List.of(loader.toString(), "--library-path", "" + system.resolve("usr/lib/x86_64-linux-gnu")));
        }
        words.addAll(List.of(
                daemon.toString(),
                "--no-defaults",
                "--basedir=" + base,
                "--datadir=" + data,
                "--innodb-buffer-pool-size=16M",
                "--innodb-redo-log-capacity=16M",
                "--secure-file-priv="));
        if (Files.isDirectory(base.resolve("share/mysql"))) {
            words.add("--lc-messages-dir=" + base.resolve("share/mysql"));
        }
        words.addAll(directory.mysqldUserOption());
        return words;
    }

    @Override
    protected ChildProcess launch(int port) {
        return ChildProcess.start(
                ChildProcess.appendArguments(command, "--port=" + port),
                directory.path().resolve("log"));
    }

    @Override
    String jdbcUrl(Duration connectLimit) {
        return MariaDbInstallation.jdbcUrl(address(), connectLimit);
    }

    /** Returns the temporary directory with the server's files. Removed on close. */
    public Path directory() {
        return directory.path();
    }

    /** Returns the account that replicas use to connect to this server. */
    public DatabaseAccount replicationUser() {
        return replicator;
    }

    /** Returns the database account for freno, which has no privileges until a test grants some. */
    public DatabaseAccount probeUser() {
        return probe;
    }

    @Override
    public void close() {
        kill();
        directory.close();
    }
}
