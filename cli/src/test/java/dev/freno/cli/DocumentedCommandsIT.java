package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs the commands of the README and the pages in {@code docs} against a running node. A block that is slow or needs
 * further setup is marked {@code sh by hand}, and is not run.
 */
@Tag("slow")
class DocumentedCommandsIT {
    private static final Pattern BLOCK = Pattern.compile("(?ms)^ *```(\\w*)( by hand)?$\\n(.*?)^ *```$");
    private static final Pattern TYPED = Pattern.compile("(?m)^\\$ (.*)$");
    private static final long LIMIT_SECONDS = 300;

    private final CommandNode node = CommandNode.shared();

    @TempDir
    private Path directory;

    /** A fenced code block. A {@code console} block contains the output of its commands, too. */
    record Block(String page, String language, boolean isByHand, String text) {
        String script() {
            return language.equals("console")
                    ? TYPED.matcher(text).results().map(line -> line.group(1)).collect(Collectors.joining("\n"))
                    : text;
        }

        @Override
        public String toString() {
            return page + ": " + script().lines().findFirst().orElse("");
        }
    }

    static List<Block> blocks() throws IOException {
        List<Block> blocks = new ArrayList<>();
        try (Stream<Path> docs = Files.list(FrenoProcess.PROJECT.resolve("docs"))) {
            for (Path page : Stream.concat(Stream.of(FrenoProcess.PROJECT.resolve("README.md")), docs)
                    .filter(file -> file.toString().endsWith(".md"))
                    .sorted()
                    .toList()) {
                Matcher found = BLOCK.matcher(Files.readString(page));
                while (found.find()) {
                    blocks.add(new Block(
                            page.getFileName().toString(), found.group(1), found.group(2) != null, found.group(3)));
                }
            }
        }
        return blocks;
    }

    private static List<Block> commands() throws IOException {
        return blocks().stream()
                .filter(block -> List.of("sh", "console").contains(block.language()) && !block.isByHand())
                .toList();
    }

    /** Commands in a block without a language would never be run by this test. */
    @Test
    void everyCodeBlockOfTheManualDeclaresItsLanguage() throws IOException {
        assertThat(blocks())
                .hasSizeGreaterThan(20)
                .noneMatch(block -> block.language().isEmpty());
    }

    @ParameterizedTest
    @MethodSource("commands")
    void documentedCommandsSucceedAsWritten(Block block) throws Exception {
        write("freno", freno());
        write("curl", curl());
        Path file = Path.of("clients/shell/freno-wait");
        Files.copy(FrenoProcess.PROJECT.resolve(file), directory.resolve(file.getFileName()));
        // The test's node has no PostgreSQL store, so the script uses a MySQL store instead.
        String script =
                block.script().replace("/etc/", directory + "/etc/").replace("postgresql/orders", "mysql/main1");
        Path out = directory.resolve("out");
        ProcessBuilder shell = new ProcessBuilder("bash", "-euo", "pipefail", "-c", script)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(out.toFile());
        shell.environment().put("PATH", directory + ":" + System.getenv("PATH"));
        shell.environment().put("HOME", directory.toString());
        shell.environment().put("FRENO_URL", node.url());
        shell.environment().put("XDG_STATE_HOME", directory.resolve("state").toString());
        shell.environment()
                .put("FRENO_TOKEN", Files.readString(node.tokenFile()).strip());
        Process process = shell.start();
        try {
            assertThat(process.waitFor(LIMIT_SECONDS, TimeUnit.SECONDS))
                    .as("it ends")
                    .isTrue();
            assertThat(process.exitValue()).as(Files.readString(out)).isZero();
        } finally {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }
    }

    @AfterEach
    void removeThrottle() {
        node.runAsOperator("unthrottle", "archiver");
    }

    /**
     * Returns a script that stands in for {@code freno}. Its commands ask this test's node. {@code freno serve} is stopped as soon as it
     * serves, and probes a closed port instead of the template's port 3306, on which the developer's own database may listen.
     */
    private String freno() {
        String java = InstalledProgram.commandLine().stream()
                .map(word -> "'" + word + "'")
                .collect(Collectors.joining(" "));
        return """
            #!/bin/sh
            export FRENO_URL=%s
            case " $* " in *" serve "*) ;; *) exec %s "$@" ;; esac
            sed -i 's/127.0.0.1:3306/127.0.0.1:%d/' etc/freno.conf.json || exit
            mkfifo log.$$
            %s "$@" --http-port %d --raft-bind 127.0.0.1:%d >log.$$ 2>&1 &
            grep -q 'serving .* on port' log.$$ && kill $! && wait $!
            """.formatted(node.url(), java, FreePorts.allocate(), java, FreePorts.allocate(), FreePorts.allocate());
    }

    private String curl() {
        return """
            #!/bin/sh
            PATH=${PATH#*:}
            exec curl --fail --connect-to ::127.0.0.1:%d -H "Authorization: Bearer $FRENO_TOKEN" "$@"
            """.formatted(node.port());
    }

    private void write(String name, String script) {
        try {
            Path file = Files.writeString(directory.resolve(name), script);
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
