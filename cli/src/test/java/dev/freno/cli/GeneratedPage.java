package dev.freno.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Compares the generated blocks of a page in {@code docs} with the text that a test has rendered from the code. */
public final class GeneratedPage {
    private static final String END = "<!-- end -->";

    private GeneratedPage() {}

    /**
     * Asserts that the page has {@code rendered} between {@code <!-- begin: LABEL -->} and the next end marker. Also
     * writes the expected page to {@code target/golden}, from where it can be copied to {@code docs}.
     */
    public static void assertBlockEquals(String fileName, String label, String rendered) throws IOException {
        String page = Files.readString(FrenoProcess.PROJECT.resolve("docs").resolve(fileName));
        String begin = "<!-- begin: " + label + " -->\n";
        assertThat(page).as("docs/" + fileName).contains(begin);
        int from = page.indexOf(begin) + begin.length();
        String expected =
                page.substring(0, from) + "\n" + rendered.strip() + "\n\n" + page.substring(page.indexOf(END, from));
        Path written = Path.of("target", "golden", fileName);
        Files.createDirectories(written.getParent());
        Files.writeString(written, expected);

        assertThat(page).as("docs/" + fileName + ", against cli/" + written).isEqualTo(expected);
    }
}
