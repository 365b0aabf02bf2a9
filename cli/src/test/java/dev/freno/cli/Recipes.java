package dev.freno.cli;

import java.io.IOException;
import java.nio.file.Files;

/** Reads the files in {@code examples/recipes}, which the manual gives to users to copy. */
final class Recipes {
    private Recipes() {}

    static String read(String fileName) throws IOException {
        return Files.readString(FrenoProcess.PROJECT.resolve("examples/recipes").resolve(fileName));
    }
}
