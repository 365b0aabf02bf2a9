package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.cli.request.NodeCommand;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests what must match the commands' definitions: man pages, shell completion, and the launcher's list of
 * fast-starting commands.
 */
class ManualTest {
    @TempDir
    private Path directory;

    @Test
    void manPageHasTheSynopsisOptionsAndExitStatusesOfItsCommand() throws IOException {
        assertThat(Freno.commandLine().execute("man", directory.toString())).isZero();
        assertThat(directory.resolve("freno-group-add.1")).exists();
        assertThat(directory.resolve("freno-train.1")).doesNotExist();
        assertThat(Files.readString(directory.resolve("freno-check.1")))
                .startsWith(".TH FRENO\\-CHECK 1\n.SH NAME\nfreno\\-check \\- Ask once")
                .contains(
                        ".SH SYNOPSIS\n.nf\nfreno check \\-a APP",
                        ".TP\n.B \\-a, \\-\\-app=APP\nName of the app",
                        ".SH EXIT STATUS\n.TP\n.B 0\nit may write\n")
                .doesNotContain("${", "%n");
    }

    @Test
    void shellCompletionListsVisibleCommandsAndOptions() {
        StringWriter out = new StringWriter();
        assertThat(Freno.commandLine().setOut(new PrintWriter(out)).execute("completion"))
                .isZero();
        assertThat(out.toString())
                .contains("_complete_freno", "skip-host", "'--token-file'")
                .doesNotContain("rehearse");
    }

    /** The fast start uses a smaller jar, which lacks the classes of all other commands. */
    @Test
    void launcherUsesTheFastStartExactlyForVersionAndCommandsThatQueryANode() throws IOException {
        String launcher = Files.readString(FrenoProcess.PROJECT.resolve("packaging/tree/lib/launch"));
        String quick = launcher.substring(launcher.indexOf("is_quick() {"), launcher.indexOf("*) return 1"));
        Freno.commandLine()
                .getSubcommands()
                .forEach((name, command) -> assertThat(quick.matches("(?s).*[ (]" + name + "( \\||\\)).*"))
                        .as(name)
                        .isEqualTo(command.getCommand() instanceof NodeCommand || name.equals("version")));
    }
}
