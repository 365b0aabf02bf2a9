package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Tests the spellings of flags that occur in service files for the original freno. */
class FlagSpellingsTest {
    @TempDir
    private Path directory;

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    private int run(String... args) {
        CommandLine line = Freno.commandLine();
        line.setOut(new PrintWriter(out, true));
        line.setErr(new PrintWriter(err, true));
        return line.execute(args);
    }

    @Test
    void booleanFlagsAcceptAllSpellingsOfTheOriginalFreno() {
        for (String word : List.of("1", "t", "T", "true", "TRUE", "True", "0", "f", "F", "false", "FALSE", "False")) {
            assertThat(run("--stack=" + word, "-quiet=" + word, "-version"))
                    .as(word)
                    .isZero();
        }
        assertThat(run("serve", "--debug=1", "--help")).isZero();
        assertThat(run("-version=0", "--http=F", "--help=T")).isZero();
        assertThat(err.toString()).isEmpty();
    }

    @Test
    void invalidBooleanFlagValueExitsWith2() {
        assertThat(run("--stack=yes", "--version")).isEqualTo(2);
        assertThat(out.toString()).isEmpty();
        assertThat(err.toString()).contains("'yes' is not true or false");
    }

    @Test
    void unexpectedArgumentAfterTheFlagsExitsWith2() {
        assertThat(run("--version", "nonsense")).isEqualTo(2);
        assertThat(run("--stack", "-http-port", "80", "serve-all")).isEqualTo(2);
        assertThat(run("version", "now")).isEqualTo(2);
        assertThat(out.toString()).isEmpty();
        assertThat(err.toString()).contains("'nonsense'", "'serve-all'", "'now'");
    }

    @Test
    void numericFlagsAcceptOnlyDecimalIntegers() {
        assertThat(run("-http-port=8087", "--version")).isZero();
        for (String port : List.of("0x50", "0b11", "8_087", "80.5", "")) {
            assertThat(run("-http-port=" + port, "--version")).as(port).isEqualTo(2);
        }
        assertThat(err.toString()).contains("'0x50' is not an int");
    }

    @Test
    void eachSpellingOfHelpPrintsToStandardOutput() {
        for (String word : List.of("-help", "--help", "-h", "help")) {
            assertThat(run(word)).as(word).isZero();
            assertThat(out.toString()).as(word).contains("Usage: freno COMMAND", "demo");
            out.getBuffer().setLength(0);
        }
        assertThat(run("help", "serve")).isZero();
        assertThat(out.toString()).contains("-raft-datadir");
        assertThat(err.toString()).isEmpty();
    }

    @Test
    void mainHelpEndsWithAnExampleAndTheUrlOfTheManual() {
        assertThat(run("--help")).isZero();

        assertThat(out.toString())
                .containsSubsequence("import-rules", "Example:", "freno change --database", "Manual:")
                .doesNotContain("-raft-bind", "-http-port");
        assertThat(out.toString().strip()).endsWith("http://localhost:9777/docs");
    }

    @Test
    void quickHelpEqualsTheHelpOfTheWholeCommandLine() {
        assertThat(Freno.commandLine("--help").getUsageMessage())
                .isEqualTo(Freno.commandLine().getUsageMessage());
    }

    @Test
    void helpOfServeListsTheFlagsOfTheOriginalFreno() {
        assertThat(run("serve", "--help")).isZero();

        assertThat(out.toString()).contains("-raft-bind, --raft-bind", "-http-port", "--quiet  ", "freno --http FLAGS");
    }

    /** Regression: one command had no {@code --help}, although its error message recommended that flag. */
    @Test
    @Tag("slow")
    void everyCommandAcceptsTheHelpFlag() {
        Freno.commandLine().getSubcommands().forEach((name, command) -> {
            boolean isHere =
                    !(command.getCommand() instanceof ExtraCommand.MissingCommandPlaceholder) && !name.equals("help");
            if (isHere && !command.getCommandSpec().usageMessage().hidden()) {
                assertThat(run(name, "--help")).as(name).isZero();
            }
        });
        assertThat(err.toString()).isEmpty();
    }

    @Test
    void helpHidesTheInternalTrainCommand() {
        assertThat(run("--help")).isZero();
        assertThat(out.toString()).contains("version").doesNotContain("train");
    }

    @Test
    void unknownOptionIsNotBuriedByALongSynopsis() {
        assertThat(run("change", "--chunk-tim", "5s")).isEqualTo(2);
        assertThat(err.toString()).contains("'--chunk-tim'", "--chunk-time").doesNotContain("Usage:");
    }

    @Test
    void configWithoutASubcommandExitsWith2() {
        assertThat(run("config")).isEqualTo(2);
        assertThat(out.toString()).isEmpty();
        assertThat(err.toString()).contains("Usage: freno config");
    }

    @Test
    void configCheckOfAMissingFileExitsWith1() {
        assertThat(run("config", "check", directory.resolve("none.json").toString()))
                .isEqualTo(1);
        assertThat(out.toString()).startsWith("error: ").contains("none.json");
    }
}
