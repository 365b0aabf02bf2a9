package dev.freno.cli.login;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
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

    private static final Pattern AROUND_GROUP_NAME = Pattern.compile("^\\[\\s*|\\s*].*$");
    private static final Pattern QUOTED = Pattern.compile("^([\"'])(.*)\\1$");
    private static final String LOOSE = "loose-";

    private static final Pattern ESCAPE = Pattern.compile("\\\\([btnrs\\\\\"'])");

    /**
     * One option from a MySQL option file.
     *
     * @param group the name of the option's {@code [group]}, in lower case
     * @param name the option's name in lower case, with hyphens instead of underscores, and without the prefix {@code
     *     loose-}
     * @param value the option's value; empty if the line has none
     * @param isLoose whether the name had the prefix {@code loose-}, with which a client ignores an unknown option
     */
    record Option(String group, String name, String value, boolean isLoose, Path file) {
        Option with(String fullName, String parsedValue) {
            return new Option(group, fullName, parsedValue, isLoose, file);
        }

        /** Names the option and its file for a message. Only the first word is shown, as the rest can be a password. */
        String describe() {
            return name.split("[^\\w-]", 2)[0] + " in " + file;
        }
    }

    private final SettingsCollector collector;
    private final List<Option> options = new ArrayList<>();
    private final List<Path> openFiles = new ArrayList<>();

    private MySqlOptionFiles(SettingsCollector collector) {
        this.collector = collector;
    }

    /**
     * Returns the options of all groups in these files, in the order in which {@code mysql} reads them. Skips missing
     * files.
     */
    static List<Option> read(List<Path> files, SettingsCollector collector) {
        MySqlOptionFiles reader = new MySqlOptionFiles(collector);
        files.forEach(reader::readFile);
        return List.copyOf(reader.options);
    }

    /** Returns the options in the lines of a file that the caller has read. */
    static List<Option> parse(Path file, List<String> lines, SettingsCollector collector) {
        MySqlOptionFiles reader = new MySqlOptionFiles(collector);
        reader.parseLines(
                file, lines.stream().map(MySqlOptionFiles::removeComment).toList());
        return List.copyOf(reader.options);
    }

    private void readFile(Path file) {
        if (FilePermissions.isWorldWritable(file)) {
            collector.warn(
                    "like mysql, freno ignores " + file + ", because everybody can write to it. Run chmod 600 " + file);
        } else if (openFiles.size() <= MAX_DEPTH && !openFiles.contains(file.normalize())) {
            openFiles.add(file.normalize());
            parseLines(file, TextFiles.readLines(file, MySqlOptionFiles::removeComment));
            openFiles.removeLast();
        }
    }

    private void parseLines(Path file, List<String> lines) {
        String group = null;
        for (int i = 0; i < lines.size(); i++) {
            String text = lines.get(i).strip();
            if (text.isEmpty()) {
                continue;
            }
            String place = "line " + (i + 1) + " of " + file;
            Matcher include = INCLUDE.matcher(text);
            if (include.matches()) {
                Path included = Path.of(include.group("path"));
                (include.group("directory") == null ? List.of(included) : listOptionFiles(included))
                        .forEach(this::readFile);
            } else if (text.startsWith("!")) {
                collector.warn("freno ignores " + place + ", which is neither !include FILE nor !includedir DIRECTORY");
            } else if (text.startsWith("[")) {
                if (!text.contains("]")) {
                    throw new IllegalArgumentException(place + " begins a group, but has no ]");
                }
                group = AROUND_GROUP_NAME.matcher(text).replaceAll("").toLowerCase(Locale.ROOT);
            } else if (group == null) {
                throw new IllegalArgumentException(
                        place + " has an option outside of a group. Write [client] above it");
            } else {
                String[] parts = text.split("=", 2);
                String name = parts[0].strip().toLowerCase(Locale.ROOT).replace('_', '-');
                String value = parts.length == 1 ? "" : unquote(parts[1].strip());
                boolean isLoose = name.startsWith(LOOSE);
                options.add(new Option(group, isLoose ? name.substring(LOOSE.length()) : name, value, isLoose, file));
            }
        }
    }

    private static String removeComment(String line) {
        if (line.startsWith("#") || line.stripLeading().startsWith(";")) {
            return "";
        }
        // Each login reads the files again, and most of their lines need no regular expression.
        if (line.indexOf('#') < 0) {
            return line;
        }
        Matcher beforeComment = WITHOUT_COMMENT.matcher(line);
        return beforeComment.lookingAt() ? beforeComment.group() : "";
    }

    private List<Path> listOptionFiles(Path directory) {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> file.toString().endsWith(".cnf"))
                    .sorted()
                    .toList();
        } catch (IOException missingOrForbidden) {
            collector.warn("freno cannot list the option files in " + directory + ", which !includedir names");
            return List.of();
        }
    }

    private static String unquote(String text) {
        String bare = QUOTED.matcher(text).replaceFirst("$2");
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
