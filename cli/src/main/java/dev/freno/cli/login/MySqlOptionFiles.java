package dev.freno.cli.login;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Parses MySQL's option files, such as {@code ~/.my.cnf}, and follows {@code !include} and {@code !includedir}. */
final class MySqlOptionFiles {
    /**
     * The maximum nesting of {@code !include}, as in {@code mysql}. The limit stops an option file that includes
     * itself.
     */
    private static final int MAX_DEPTH = 10;

    private static final Pattern INCLUDE = Pattern.compile("(?i)!\\s*include(?<directory>dir)?\\s+(?<path>.+)");

    /**
     * Matches a line of an option file up to its comment. In quotes, {@code #} starts no comment and a backslash
     * escapes.
     */
    private static final Pattern WITHOUT_COMMENT =
            Pattern.compile("(?:\"(?:\\\\.|[^\"])*+(?:\"|$)|'(?:\\\\.|[^'])*+(?:'|$)|[^#'\"])*+");

    private static final Pattern ESCAPE = Pattern.compile("\\\\([btnrs\\\\\"'])");

    /**
     * One option from a MySQL option file.
     *
     * @param group the name of the option's {@code [group]}, in lower case
     * @param name the option's name in lower case, with hyphens instead of underscores, and without the prefix {@code
     *     loose-}
     * @param value the option's value; empty if the line has none
     */
    record Option(String group, String name, String value, Path file) {}

    private final List<Option> options = new ArrayList<>();
    private final List<Path> openFiles = new ArrayList<>();

    private MySqlOptionFiles() {}

    /**
     * Returns the options of all groups in these files, in the order in which {@code mysql} reads them. Skips missing
     * files.
     */
    static List<Option> read(List<Path> files) {
        MySqlOptionFiles reader = new MySqlOptionFiles();
        files.forEach(reader::readFile);
        return List.copyOf(reader.options);
    }

    /**
     * Whether every user may write to an option file. {@code mysql} ignores such a file, because anyone could redirect
     * the login.
     */
    static boolean isWorldWritable(Path file) {
        try {
            return Files.isRegularFile(file)
                    && Files.getPosixFilePermissions(file).contains(PosixFilePermission.OTHERS_WRITE);
        } catch (IOException | UnsupportedOperationException unknown) {
            return false;
        }
    }

    private void readFile(Path file) {
        if (openFiles.size() > MAX_DEPTH || openFiles.contains(file.normalize()) || isWorldWritable(file)) {
            return;
        }
        openFiles.add(file.normalize());
        String group = "";
        for (String line : TextFiles.readLines(file)) {
            Matcher beforeComment = WITHOUT_COMMENT.matcher(line);
            String text = beforeComment.lookingAt() ? beforeComment.group().strip() : "";
            Matcher include = INCLUDE.matcher(text);
            if (include.matches()) {
                Path included = Path.of(include.group("path"));
                (include.group("directory") == null ? List.of(included) : listOptionFiles(included))
                        .forEach(this::readFile);
            } else if (text.startsWith("[")) {
                group = text.replaceAll("^\\[\\s*|\\s*].*$", "").toLowerCase(Locale.ROOT);
            } else if (!text.isEmpty() && !text.startsWith(";")) {
                String[] parts = text.split("=", 2);
                String name = parts[0].strip().toLowerCase(Locale.ROOT).replace('_', '-');
                String value = parts.length == 1 ? "" : unquote(parts[1].strip());
                options.add(new Option(group, name.replaceFirst("^loose-", ""), value, file));
            }
        }
        openFiles.removeLast();
    }

    private static List<Path> listOptionFiles(Path directory) {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> file.toString().endsWith(".cnf"))
                    .sorted()
                    .toList();
        } catch (IOException missingOrForbidden) {
            return List.of();
        }
    }

    private static String unquote(String text) {
        String bare = text.replaceFirst("^([\"'])(.*)\\1$", "$2");
        return ESCAPE.matcher(bare)
                .replaceAll(escape -> Matcher.quoteReplacement(
                        switch (escape.group(1)) {
                            case "b" -> "\b";
                            case "t" -> "\t";
                            case "n" -> "\n";
                            case "r" -> "\r";
                            case "s" -> " ";
                            default -> escape.group(1);
                        }));
    }
}
