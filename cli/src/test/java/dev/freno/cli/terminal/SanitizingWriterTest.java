package dev.freno.cli.terminal;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class SanitizingWriterTest {
    /** The errors of a command stayed in a buffer when the program ended. */
    @Test
    void printlnFlushesImmediately() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        PrintWriter program = new PrintWriter(bytes, true, StandardCharsets.UTF_8);
        new SanitizingWriter(program).println("Gr\u00fcn");
        assertThat(bytes.toString(StandardCharsets.UTF_8)).isEqualTo("Gr\u00fcn" + System.lineSeparator());
    }
}
