package dev.freno.lab;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The programs that tests and benchmarks use, but that a minimal Linux lacks. A test names those that it needs in
 * {@link NeedsProgram}, and is skipped if one is missing.
 */
public enum Program {
    ALERTMANAGER("prometheus-alertmanager", "prometheus-alertmanager"),
    CELERY("celery", "celery python3-redis"),
    CHROMIUM("chromium", "chromium"),
    CURL("curl", "curl"),
    ETCD("etcd", "etcd-server"),
    GALERA("libgalera_smm.so", "galera-4"),
    GO("go", "golang-go"),
    HAPROXY("haproxy", "haproxy"),
    MARIADB_CLIENT("mariadb", "mariadb-client"),
    MEMCACHED("memcached", "memcached"),
    MYSQL_CLIENT("mysql", "mariadb-client"),
    NODE("node", "nodejs"),
    OPENSSL("openssl", "openssl"),
    PAM_WRAPPER("pam_matrix.so", "libpam-wrapper"),
    PATRONI("patroni", "patroni"),
    PGBOUNCER("pgbouncer", "pgbouncer"),
    /** A complete installation of PostgreSQL. The copy from Maven Central lacks programs such as pg_basebackup. */
    POSTGRES("postgres", "postgresql"),
    PROMETHEUS("prometheus", "prometheus"),
    PROMTOOL("promtool", "prometheus"),
    PSQL("psql", "postgresql-client"),
    PT_ARCHIVER("pt-archiver", "percona-toolkit"),
    PYTHON("python3", "python3"),
    REDIS("redis-server", "redis-server"),
    RUBY("ruby", "ruby"),
    SIDEKIQ("sidekiq", "ruby-sidekiq ruby-activejob");

    private final String fileName;
    private final String debianPackage;

    Program(String fileName, String debianPackage) {
        this.fileName = fileName;
        this.debianPackage = debianPackage;
    }

    /** Searches for the program on the PATH, or where Linux distributions install it. */
    public Optional<Path> find() {
        if (this == GALERA) {
            return findIn(Stream.of("/usr/lib/galera", "/usr/lib64/galera-4"));
        }
        if (this == PAM_WRAPPER) {
            return findIn(Stream.of("lib/x86_64-linux-gnu", "lib/aarch64-linux-gnu", "lib64")
                    .map(libraries -> "/usr/" + libraries + "/pam_wrapper"));
        }
        if (this == POSTGRES) {
            return findIn(PostgresCluster.majorVersions().mapToObj(major -> "/usr/lib/postgresql/" + major + "/bin"));
        }
        return ChildProcess.findExecutable(fileName);
    }

    private Optional<Path> findIn(Stream<String> directories) {
        return directories
                .map(directory -> Path.of(directory, fileName))
                .filter(Files::exists)
                .findFirst();
    }

    /**
     * Returns the program's path, for a command line.
     *
     * @throws LabException if the program is not installed
     */
    public String path() {
        return find().orElseThrow(() -> new LabException(describeInstallation()))
                .toString();
    }

    /** Names the first of these programs that is missing, and how to install it; empty if all are installed. */
    public static Optional<String> describeMissing(List<Program> programs) {
        return programs.stream()
                .filter(program -> program.find().isEmpty())
                .findFirst()
                .map(Program::describeInstallation);
    }

    private String describeInstallation() {
        return fileName + " is not installed; on Debian: apt-get install " + debianPackage;
    }
}
