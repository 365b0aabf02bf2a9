package dev.freno.cli.terminal;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class WordWrapTest {
    @Test
    void sentencesAndRowsBreakBetweenWords() {
        assertThat(WordWrap.wrap(
                        "the job's id and the jobs' table need --name now:\n  id = 1, note = a long one\n", 20))
                .isEqualTo("the job's id and the\njobs' table need\n--name now:\n  id = 1, note = a\n    long one\n");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "'a b c d e f'",
                "E'it''s a b c d'",
                "'a b\nc d e f g h i j k l m'",
                "\"a b c d e f\"",
                "`a b c d e f`",
                "$x$ a b c d e $x$",
                "'it\\'s a b c d e'",
                "-- AND a = 1 OR b = 2",
                "--AND a = 1 OR b = 2",
                "# AND a = 1 OR b = 2"
            })
    void stringsAndCommentsOfSqlAreNeverBroken(String part) {
        for (int columns = 10; columns < 50; columns++) {
            assertThat(WordWrap.wrap("Run the job's SQL:\n  DELETE FROM t WHERE a = " + part, columns))
                    .contains(part);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "  "})
    void shellReadsTheSameArgumentsFromABrokenCommand(String indent) throws IOException {
        String command = indent + "freno change --database shop \"DELETE FROM t WHERE a = 'b  c d'\n AND e = 1\""
                + " 'UPDATE `t` SET a = '\\''b c d'\\'' WHERE true' --dry-run";
        for (int columns = 20; columns < 60; columns += 3) {
            String wrapped = WordWrap.wrap(command, columns);
            assertThat(wrapped.lines().mapToInt(String::length).max().orElseThrow())
                    .isLessThanOrEqualTo(columns);
            assertThat(readArguments(wrapped)).contains("[--dry-run]").isEqualTo(readArguments(command));
        }
    }

    @Test
    void scriptOnStandardInputIsNotBroken() {
        String command = "freno change --file - <<'SQL'\nDELETE FROM orders WHERE total < 35 AND id > 1000;\nSQL\n";
        assertThat(WordWrap.wrap(command + "The sentence after it is broken as usual.", 35))
                .isEqualTo(command + "The sentence after it is broken as\nusual.");
    }

    private static String readArguments(String command) throws IOException {
        Process shell = new ProcessBuilder("/bin/sh", "-c", "freno() { printf '[%s]' \"$@\"; }\n" + command).start();
        return new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
}
