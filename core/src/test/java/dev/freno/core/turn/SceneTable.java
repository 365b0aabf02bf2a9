package dev.freno.core.turn;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;

/**
 * Compares the figures of each scene with its row in {@code scenes.txt}, so that a change of the rule shows its gains and
 * losses in a diff. {@code -Dturns.update} rewrites the rows of the scenes that run.
 */
final class SceneTable implements InvocationInterceptor {
    private static final Path FILE = Path.of("src/test/resources/scenes.txt");
    private static final String SEPARATOR = " | ";
    private static final ScopedValue<List<String>> FIGURES = ScopedValue.newInstance();

    /** Adds a figure to the row of the running test. */
    static void addFigure(String name, double median, double nineInTen) {
        FIGURES.get().add(String.format(Locale.ROOT, "%s %.2f (%.2f)", name, median, nineInTen));
    }

    @Override
    public void interceptTestTemplateMethod(
            Invocation<Void> test, ReflectiveInvocationContext<Method> call, ExtensionContext context)
            throws Throwable {
        interceptTestMethod(test, call, context);
    }

    @Override
    public void interceptTestMethod(
            Invocation<Void> test, ReflectiveInvocationContext<Method> call, ExtensionContext context)
            throws Throwable {
        String scene = call.getExecutable().getName() + call.getArguments();
        List<String> figures = new ArrayList<>();
        try {
            ScopedValue.where(FIGURES, figures).call(test::proceed);
        } finally {
            if (System.getProperty("turns.update") != null && !figures.isEmpty()) {
                writeRow(scene, String.join(SEPARATOR, figures));
            }
        }
        if (SceneRuns.HAS_DEFAULT_SEEDS && !figures.isEmpty()) {
            assertThat(String.join(SEPARATOR, figures))
                    .as("the row of %s in %s; -Dturns.update rewrites it", scene, FILE)
                    .isEqualTo(readRows().get(scene));
        }
    }

    private static synchronized SortedMap<String, String> readRows() throws IOException {
        SortedMap<String, String> rows = new TreeMap<>();
        for (String line : Files.readAllLines(FILE)) {
            int end = line.indexOf(SEPARATOR);
            rows.put(line.substring(0, end).strip(), line.substring(end + SEPARATOR.length()));
        }
        return rows;
    }

    private static synchronized void writeRow(String scene, String figures) throws IOException {
        SortedMap<String, String> rows = readRows();
        rows.put(scene, figures);
        List<String> lines = new ArrayList<>();
        rows.forEach((name, row) -> lines.add("%-100s%s%s".formatted(name, SEPARATOR, row)));
        Files.write(FILE, lines);
    }
}
