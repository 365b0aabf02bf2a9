package dev.freno.cli;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Installs freno from the current build's jars as a package would, with the launcher script and the JVM's class
 * archives. The archives save most of the CPU time of a start, and the tests start many processes. If the build has not
 * provided jars, as in an IDE, the command runs with the tests' class path instead.
 */
public final class InstalledProgram {
    /** The system property in which the build passes the path of freno's jar. */
    private static final String JAR = "freno.jar";

    /** Recording the archives costs more than it saves in the few processes that the quick tests start. */
    private static final boolean SKIPS_ARCHIVES = Boolean.getBoolean("freno.skipArchives");

    private InstalledProgram() {}

    /** Returns the command line that starts freno in a separate JVM, without freno's arguments. */
    public static List<String> commandLine() {
        return commandLine(List.of());
    }

    /** @param jvmOptions further options for the JVM, which must not contain spaces */
    static List<String> commandLine(List<String> jvmOptions) {
        List<String> options = new ArrayList<>(jvmOptions);
        // A dozen of these processes run at once, each for seconds, so the optimizing compiler would only waste CPU.
        options.add("-XX:TieredStopAtLevel=1");
        if (System.getProperty(JAR) != null) {
            return List.of(
                    "/usr/bin/env", "FRENO_JAVA_OPTS=" + String.join(" ", options), installDirectory() + "/bin/freno");
        }
        List<String> line = new ArrayList<>();
        line.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        line.add("@" + FrenoProcess.PROJECT.resolve("packaging/tree/lib/node.options"));
        line.add("@" + FrenoProcess.PROJECT.resolve("packaging/tree/lib/glibc.options"));
        line.addAll(options);
        line.add("--enable-native-access=ALL-UNNAMED"); // The jar's manifest would set this.
        line.addAll(List.of("-cp", System.getProperty("java.class.path"), "dev.freno.cli.Freno"));
        return line;
    }

    /** Returns the installation directory. The first test process to call this installs freno; the others wait. */
    static synchronized Path installDirectory() {
        Path jar = Path.of(System.getProperty(JAR));
        Path home = jar.resolveSibling(SKIPS_ARCHIVES ? "../../installed-without-archives" : "../../installed")
                .normalize();
        Path complete = home.resolve("complete");
        try (FileChannel lock = openLock(home);
                var _ = lock.lock()) {
            File[] jars = jar.resolveSibling("").toFile().listFiles();
            long newest = Stream.of(Objects.requireNonNull(jars))
                    .mapToLong(File::lastModified)
                    .max()
                    .orElseThrow();
            if (complete.toFile().lastModified() < newest) {
                install(jar.resolveSibling(""), home);
                Files.writeString(complete, "The installation is complete.\n");
            }
            return home;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static FileChannel openLock(Path home) throws IOException {
        Files.createDirectories(home);
        return FileChannel.open(home.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    }

    private static void install(Path jars, Path home) throws IOException {
        copyFiles(FrenoProcess.PROJECT.resolve("packaging/tree"), "", home);
        Path lib = home.resolve("lib");
        copyFiles(jars, ".jar", lib);
        try {
            Files.createSymbolicLink(home.resolve("runtime"), Path.of(System.getProperty("java.home")));
        } catch (FileAlreadyExistsException e) {
            // The previous build has already created the link.
        }
        CommandsJar.main(new String[] {lib.toString()});
        if (SKIPS_ARCHIVES) {
            return;
        }
        Process training = new ProcessBuilder(lib.resolve("train").toString())
                .redirectErrorStream(true)
                .redirectOutput(home.resolve("train.log").toFile())
                .start();
        try {
            training.waitFor();
        } catch (InterruptedException e) {
            training.destroyForcibly();
            Thread.currentThread().interrupt();
        }
    }

    private static void copyFiles(Path from, String suffix, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.filter(Files::isRegularFile)
                    .filter(path -> path.toString().endsWith(suffix))
                    .toList()) {
                Path copy = to.resolve(from.relativize(file).toString());
                Files.createDirectories(copy.resolveSibling(""));
                Files.copy(file, copy, StandardCopyOption.REPLACE_EXISTING, StandardCopyOption.COPY_ATTRIBUTES);
            }
        }
    }
}
