package dev.freno.cli.terminal;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class TerminalTest {
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    private final PrintStream out = new PrintStream(bytes, true, StandardCharsets.UTF_8);
    private WindowSize size = new WindowSize(20, 5);

    private Terminal live(boolean coloured) {
        return new Terminal(out, true, coloured, () -> Optional.of(size));
    }

    /** Returns the output since the last call, with each escape character replaced by {@code ^}. */
    private String written() {
        String text = bytes.toString(StandardCharsets.UTF_8).replace('\u001b', '^');
        bytes.reset();
        return text;
    }

    @Test
    void redrawReplacesThePreviousLines() {
        Terminal terminal = live(false);
        terminal.redraw(List.of("a", "b"));
        assertThat(written()).isEqualTo("^[?25l^[2Ka\n^[2Kb\n^[J");
        terminal.redraw(List.of("c"));
        assertThat(written()).isEqualTo("^[?25l\r^[2A^[2Kc\n^[J");
        terminal.printLine("stays");
        assertThat(written()).isEqualTo("\r^[1A^[J^[?25hstays\n");
        terminal.close();
        assertThat(written()).isEmpty();
    }

    /** Regression: lines longer than the window wrapped, so each redraw moved the display down by one line. */
    @Test
    void redrawTruncatesLinesToTheWidthAndHeightOfTheWindow() {
        Terminal terminal = live(false);
        terminal.redraw(List.of("1", "2", "x".repeat(30), "4", "5"));
        assertThat(written()).doesNotContain("Kx".repeat(2), "1\n").contains("K" + "x".repeat(18) + "…\n");
        size = new WindowSize(10, 5);
        terminal.redraw(List.of("a"));
        assertThat(written()).as("the line of 19 characters has two rows now").contains("\r^[4A");
    }

    @Test
    void truncationCountsOnlyVisibleCharacters() {
        String red = Colour.RED.applyTo("abcd");
        assertThat(Terminal.truncate(red + "efgh", 6)).isEqualTo(red + "ef");
        assertThat(Terminal.truncate(red + "efgh", 2)).isEqualTo(Colour.RED.applyTo("ab"));
        assertThat(Terminal.truncate("ab", 6)).isEqualTo("ab");
    }

    @Test
    void textIsNotColouredIfColoursAreDisabled() {
        assertThat(live(true).colourize(Colour.RED, "a")).isEqualTo("\u001b[31ma\u001b[0m");
        assertThat(live(false).colourize(Colour.RED, "a")).isEqualTo("a");
    }

    @Test
    void redirectedOutputGetsOnlyPlainLines() {
        Terminal plain = new Terminal(out, false, true, Optional::empty);
        plain.redraw(List.of("a"));
        plain.printLine(plain.colourize(Colour.RED, "b"));
        plain.close();
        assertThat(written()).isEqualTo("b\n");
        assertThat(plain.windowSize()).isEqualTo(WindowSize.USUAL);
    }

    /** Regression: text from a database or a client could move the cursor, and set the title of the terminal. */
    @Test
    void untrustedEscapeSequencesAreRemovedButOwnColoursStay() {
        Terminal terminal = live(true);
        terminal.printLine(terminal.colourize(Colour.RED, "a\u001b]0;t\u0007b") + "\u001b[2Jc\u009bd");
        assertThat(written()).isEqualTo("^[31ma?]0;t?b^[0m?[2Jc?d\n");
        terminal.redraw(List.of("a\u001b[Hb"));
        assertThat(written()).isEqualTo("^[?25l^[2Ka?[Hb\n^[J");
    }
}
