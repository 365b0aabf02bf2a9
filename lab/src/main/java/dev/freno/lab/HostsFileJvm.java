package dev.freno.lab;

import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/** Runs part of a test in a new JVM with its own hosts file, because a running JVM cannot change its resolver. */
public final class HostsFileJvm {
    private static final int LIMIT_MINUTES = 3;

    private HostsFileJvm() {}

    /**
     * Calls a static method, and throws an {@link AssertionError} with the JVM's output if the method fails.
     *
     * @param directory a temporary directory, which is the method's only argument
     * @param hosts the content of the hosts file. Other names do not resolve
     */
    public static void run(Path directory, String hosts, Class<?> type, String method)
            throws IOException, InterruptedException {
        Path output = directory.resolve("output");
        Process jvm = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:+UseSerialGC",
                        "-XX:TieredStopAtLevel=1",
                        "-Djdk.net.hosts.file=" + Files.writeString(directory.resolve("hosts"), hosts),
                        "-cp",
                        System.getProperty("java.class.path"),
                        HostsFileJvm.class.getName(),
                        type.getName(),
                        method,
                        directory.toString())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            if (!jvm.waitFor(LIMIT_MINUTES, TimeUnit.MINUTES) || jvm.exitValue() != 0) {
                throw new AssertionError(method + " failed:\n" + Files.readString(output));
            }
        } finally {
            jvm.destroyForcibly();
        }
    }

    /** Runs in the new JVM, and ends it even if the method has left threads behind. */
    public static void main(String[] arguments) {
        try {
            Method method = Class.forName(arguments[0]).getDeclaredMethod(arguments[1], Path.class);
            method.setAccessible(true);
            method.invoke(null, Path.of(arguments[2]));
            System.exit(0);
        } catch (ReflectiveOperationException failure) {
            failure.printStackTrace();
            System.exit(1);
        }
    }
}
