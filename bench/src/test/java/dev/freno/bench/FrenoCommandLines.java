package dev.freno.bench;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * Builds the command lines with which tests start freno as a child process. The child process uses the jar that Maven
 * has built, or the tests' own class path if that jar does not exist, for example in an IDE.
 */
public final class FrenoCommandLines {
    private static final Path MODULE = Path.of(System.getProperty("basedir", ""));
    private static final Path JAR = MODULE.resolve("../cli/target/freno/lib/freno.jar");

    /** Disables the optimizing JIT compiler, which only wastes CPU in a process that runs for a few seconds. */
    private static final String QUICK_START_JVM_OPTION = "-XX:TieredStopAtLevel=1";

    private FrenoCommandLines() {}

    /** Returns a {@code java} command line that runs freno with the given arguments, as {@code bin/freno} does. */
    public static List<String> javaCommand(String... words) {
        String classPath = Files.exists(JAR)
                ? JAR + ":" + MODULE.resolve("target/lib") + "/*"
                : System.getProperty("java.class.path");
        List<String> java = List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "@" + MODULE.resolve("../packaging/tree/lib/node.options"),
                QUICK_START_JVM_OPTION,
                "--enable-native-access=ALL-UNNAMED",
                "-cp",
                classPath,
                "dev.freno.cli.Freno");
        return Stream.concat(java.stream(), Stream.of(words)).toList();
    }

    /** Returns the command line that starts a node. The path of a configuration file must be appended. */
    public static List<String> serveCommand() {
        return Stream.concat(launcherCommand().stream(), Stream.of("serve", "--config"))
                .toList();
    }

    /**
     * Returns the command line that starts freno. If the tests of the module {@code cli} have installed the program, that
     * installation is used, because its class archives save most of the CPU of a start.
     */
    public static List<String> launcherCommand() {
        Path home = MODULE.resolve("../cli/target/installed");
        boolean isInstalled = JAR.toFile().exists()
                && home.resolve("lib/.trained").toFile().lastModified()
                        >= JAR.toFile().lastModified();
        return isInstalled
                ? List.of(
                        "/usr/bin/env",
                        "FRENO_JAVA_OPTS=" + QUICK_START_JVM_OPTION,
                        home.resolve("bin/freno").toString())
                : javaCommand();
    }
}
