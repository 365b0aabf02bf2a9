package dev.freno.lab;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;

/**
 * Delays each {@code fsync} of the JVMs that were started with {@link #jvmOption()}. A Java agent inserts the delay into
 * the JDK, so the program is unchanged, and neither root nor a C compiler is needed. Reads and buffered writes keep
 * their speed. Not thread-safe.
 */
public final class SlowDisk {
    /** The agent is not referenced as a class, because this JVM may lack the module {@code java.instrument}. */
    private static final String AGENT_CLASS = "dev.freno.lab.SlowDiskAgent";

    private final Path directory;
    private final Path agentJar;
    private final Path delayFile;

    /** Writes the agent's files into the given directory. The delay is initially zero. */
    public SlowDisk(Path directory) throws IOException {
        this.directory = directory;
        agentJar = directory.resolve("slow-disk.jar");
        delayFile = directory.resolve("slow-disk-millis");
        writeAgentJar();
        setFsyncDelay(Duration.ZERO);
    }

    private void writeAgentJar() throws IOException {
        Manifest manifest = new Manifest();
        manifest.getMainAttributes().put(Attributes.Name.MANIFEST_VERSION, "1.0");
        manifest.getMainAttributes().putValue("Premain-Class", AGENT_CLASS);
        manifest.getMainAttributes().putValue("Can-Redefine-Classes", "true");
        String classFile = AGENT_CLASS.replace('.', '/') + ".class";
        try (JarOutputStream jar = new JarOutputStream(Files.newOutputStream(agentJar), manifest);
                InputStream bytes = Objects.requireNonNull(SlowDisk.class.getResourceAsStream("/" + classFile))) {
            jar.putNextEntry(new JarEntry(classFile));
            bytes.transferTo(jar);
        }
    }

    /** Returns the option that makes a JVM use this disk, for its command line or for {@code JAVA_TOOL_OPTIONS}. */
    public String jvmOption() {
        return "-javaagent:" + agentJar + "=" + delayFile;
    }

    /**
     * Returns true if the command succeeds with the agent. The reduced Java runtime in freno's packages cannot load
     * agents, and does not start with {@link #jvmOption()}.
     *
     * @param command a command that starts a JVM and exits, such as {@code freno --version}
     */
    public boolean worksWith(List<String> command) {
        List<String> environment = List.of("/usr/bin/env", "JAVA_TOOL_OPTIONS=" + jvmOption());
        try (ChildProcess process = ChildProcess.start(
                ChildProcess.appendArguments(environment, command), directory.resolve("slow-disk.log"))) {
            return process.awaitSuccessfulExit(Duration.ofMinutes(5));
        }
    }

    /** Sets the delay of each {@code fsync} that begins from now on, also in JVMs that are already running. */
    public void setFsyncDelay(Duration delay) {
        try {
            Path written = Files.writeString(directory.resolve("slow-disk-millis.new"), "" + delay.toMillis());
            Files.move(written, delayFile, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
