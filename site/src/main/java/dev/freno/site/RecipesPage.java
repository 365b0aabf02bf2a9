package dev.freno.site;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.commonmark.ext.heading.anchor.IdGenerator;

/** Shows the files in {@code examples/recipes} on one page, so that the reader of a node's manual needs no checkout. */
final class RecipesPage {
    private RecipesPage() {}

    static String toMarkdown(List<Path> recipes) throws IOException {
        StringBuilder page = new StringBuilder("""
                # Recipes

                These files are in `examples/recipes` of a checkout, and in `/usr/share/freno/examples/recipes` with the Debian package.
                Copy one, and replace its names and addresses.
                """);
        for (Path recipe :
                recipes.stream().filter(Files::isRegularFile).sorted().toList()) {
            page.append("\n## `%s`\n\n````\n%s````\n".formatted(recipe.getFileName(), Files.readString(recipe)));
        }
        return page.toString();
    }

    /** Returns the anchor of the section that shows this file. */
    static String anchorOf(Path recipe) {
        return IdGenerator.builder().build().generateId(recipe.getFileName().toString());
    }
}
