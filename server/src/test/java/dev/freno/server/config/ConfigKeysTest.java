package dev.freno.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.server.Features;
import dev.freno.server.config.ConfigLoader.ConfigResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/** Checks that the documented table of keys matches what the configuration loader accepts. */
class ConfigKeysTest {
    /** The table whose keys stand beside the text about each source of hosts, in {@code docs/hosts.md}. */
    private static final String HOST_SOURCES = "sources";

    private static final Path SOURCES = Path.of("src", "main", "java", "dev", "freno", "server");
    private static final Pattern LITERAL = Pattern.compile("\"([A-Za-z]\\w+)\"");
    private static final Pattern BOUNDS = Pattern.compile("integer(?:, (-?\\d+)–(\\d+)| from (\\d+))");
    private static final String CLUSTER = "Stores.MySQL.Clusters.c";

    /** One cluster with every kind of host discovery. */
    private static final String BASE = """
        {"RaftDataDir": "/d", "Stores": {"MySQL": {"ThrottleThreshold": 1, "ProxySQLAddresses": ["p"], "Clusters": {"c": {
          "HAProxySettings": {"Addresses": "p", "PoolName": "x"},
          "ProxySQLSettings": {"User": "u", "HostgroupID": 1},
          "VitessSettings": {"API": "http://v", "Keyspace": "k"},
          "DnsSettings": {"Name": "n"},
          "StaticHostsSettings": {"Hosts": ["h"]}}}}}}
        """;

    @TempDir
    private Path directory;

    private ConfigFixture fixture;

    /** A key and its path in the configuration file. */
    record Placed(String path, ConfigKeys.KeyDescription key) {
        static Placed of(ConfigKeys.KeyTable table, ConfigKeys.KeyDescription key) {
            int dot = key.name().lastIndexOf('.');
            String around = dot < 0 ? "" : key.name().substring(0, dot);
            String path = table.path()
                    .replace("Stores.MySQL.Clusters.<name>", CLUSTER)
                    .replace("<name>", "m");
            return new Placed(path.isEmpty() || around.isEmpty() ? path + around : path + "." + around, key);
        }

        String name() {
            return key.name().substring(key.name().lastIndexOf('.') + 1);
        }

        @Override
        public String toString() {
            return path.isEmpty() ? name() : path + "." + name();
        }
    }

    private static List<Placed> keys() {
        return new ConfigKeys(Features.PLUGINS.features())
                .documentationTables().stream()
                        .flatMap(table -> table.keys().stream().map(key -> Placed.of(table, key)))
                        .toList();
    }

    @BeforeEach
    void prepare() {
        fixture = new ConfigFixture(directory);
    }

    private static ObjectNode base() {
        return (ObjectNode) JsonMapper.shared().readTree(BASE);
    }

    /**
     * Returns the object at a path, with its required surroundings. Keeps only the kind of host discovery that the path
     * names.
     */
    private static ObjectNode at(ObjectNode root, String path) {
        if (path.startsWith(CLUSTER + ".") && path.endsWith("Settings")) {
            at(root, CLUSTER).retain(path.substring(CLUSTER.length() + 1));
        }
        ObjectNode object = root;
        for (String name : path.isEmpty() ? new String[0] : path.split("\\.", -1)) {
            object = object.withObjectProperty(name);
        }
        if (path.endsWith(".Prometheus") || path.endsWith(".Json")) {
            object.put("URL", "http://p").put(path.endsWith("Json") ? "Value" : "Query", "/q");
        }
        return object;
    }

    private ConfigResult load(ObjectNode root) {
        return fixture.load(root.toString());
    }

    private ConfigResult load(Placed placed, String json) {
        ObjectNode root = base();
        ObjectNode object = at(root, placed.path());
        if (placed.toString().endsWith("HAProxySettings.Port")) {
            object.put("Host", "p");
        }
        object.set(placed.name(), JsonMapper.shared().readTree(json));
        return load(root);
    }

    private List<String> problemsOf(Placed placed, String json) {
        return fixture.problemMessages(load(placed, json)).stream()
                .filter(problem -> problem.contains(" " + placed))
                .toList();
    }

    @ParameterizedTest
    @MethodSource("keys")
    void everyKeyRejectsAValueOfTheWrongType(Placed placed) {
        String takes = placed.key().timeUnit() == null ? placed.key().typeAndBounds() : "number";
        String wrong = takes.startsWith("string") || takes.startsWith("`") ? "5" : "\"nonsense\"";
        String expected = takes.startsWith("list of strings")
                ? "a list of strings"
                : takes.startsWith("string") || takes.startsWith("`")
                        ? "a string"
                        : takes.startsWith("integer")
                                ? "an integer"
                                : takes.startsWith("number")
                                        ? "a number"
                                        : takes.startsWith("boolean") ? "true or false" : "an object";
        assertThat(problemsOf(placed, wrong))
                .isNotEmpty()
                .anyMatch(problem -> problem.contains("expected " + expected));
    }

    @ParameterizedTest
    @MethodSource("keys")
    void everyKeyRejectsAValueOutsideItsDocumentedBounds(Placed placed) {
        String takes = placed.key().typeAndBounds();
        Matcher bounds = BOUNDS.matcher(takes);
        if (bounds.matches()) {
            long least = Long.parseLong(bounds.group(1) == null ? bounds.group(3) : bounds.group(1));
            long most = bounds.group(2) == null ? Integer.MAX_VALUE : Long.parseLong(bounds.group(2));
            for (long outside : List.of(least - 1, most + 1)) {
                assertThat(problemsOf(placed, "" + outside))
                        .anyMatch(problem -> problem.contains("is not within " + least + " to " + most));
            }
        } else if (takes.startsWith("`")) {
            assertThat(problemsOf(placed, "\"nonsense\"")).isNotEmpty();
            LITERAL.matcher(takes.replace('`', '"'))
                    .results()
                    .map((MatchResult value) -> value.group())
                    .forEach(value -> assertThat(problemsOf(placed, value))
                            .as(value)
                            .noneMatch(problem -> problem.contains("'" + value.replace("\"", "") + "' is n")));
        }
    }

    @ParameterizedTest
    @MethodSource("keys")
    void omittedKeyEqualsItsDocumentedDefault(Placed placed) {
        if (!placed.key().defaultValue().isEmpty()) {
            ObjectNode without = base();
            at(without, placed.path()).remove(placed.name());

            ConfigResult missing = load(without);
            ConfigResult given = load(placed, placed.key().defaultValue());

            assertThat(fixture.problemMessages(given)).isEqualTo(fixture.problemMessages(missing));
            if (missing instanceof ConfigResult.Loaded) {
                assertThat(ConfigFixture.requireValidConfig(given))
                        .isEqualTo(ConfigFixture.requireValidConfig(missing));
            }
        }
    }

    /**
     * Tries every candidate name at every path. A null value gets another warning for a valid key than for an unknown
     * one.
     */
    @Test
    @Tag("slow")
    void documentedKeysAreExactlyTheAcceptedKeys() throws IOException {
        Set<String> names = keys().stream().map(Placed::path).collect(Collectors.toCollection(TreeSet::new));
        names.addAll(List.of(CLUSTER, CLUSTER + ".Metrics.m"));
        for (String path : names) {
            assertThat(acceptedKeys(path)).as("keys in '%s'", path).isEqualTo(documented(path));
        }
    }

    private Set<String> acceptedKeys(String path) throws IOException {
        ObjectNode root = base();
        ObjectNode object = at(root, path);
        Set<String> known = new TreeSet<>();
        object.propertyNames().forEach(name -> known.add(name.toLowerCase(Locale.ROOT)));
        for (String name : literals()) {
            if (!known.contains(name)) {
                object.putNull(name);
            }
        }
        String start = path.isEmpty() ? "" : path + ".";
        fixture.warningMessages(load(root)).stream()
                .filter(warning -> warning.endsWith(": null is the same as leaving the key out"))
                .map(warning -> warning.split(": ", -1)[1])
                .filter(key -> key.startsWith(start) && key.indexOf('.', start.length()) < 0)
                .forEach(key -> known.add(key.substring(start.length()).toLowerCase(Locale.ROOT)));
        return known;
    }

    private static Set<String> literals() throws IOException {
        List<String> literals = new ArrayList<>();
        for (String folder : List.of("config", "sources", "stores/mysql", "stores/postgresql", "features")) {
            try (Stream<Path> files = Files.walk(SOURCES.resolve(folder))) {
                for (Path file : files.filter(
                                file -> file.toString().endsWith(".java") && !file.endsWith("ConfigKeys.java"))
                        .toList()) {
                    LITERAL.matcher(Files.readString(file))
                            .results()
                            .forEach(name -> literals.add(name.group(1).toLowerCase(Locale.ROOT)));
                }
            }
        }
        return new TreeSet<>(literals);
    }

    private static Set<String> documented(String path) {
        List<String> names = new ArrayList<>(keys().stream()
                .filter(placed -> placed.path().equals(path))
                .map(Placed::name)
                .toList());
        switch (path) {
            case "" -> names.add("Stores");
            case "Stores.MySQL" -> names.add("Clusters");
            case "Stores.PostgreSQL" -> {
                names.add("Clusters");
                keys().stream()
                        .filter(placed -> placed.path().equals("Stores.MySQL"))
                        .map(Placed::name)
                        .filter(name -> !Set.of("Collation", "Primary").contains(name))
                        .forEach(names::add);
            }
            case CLUSTER + ".Metrics.m" ->
                names.addAll(List.of(
                        "MetricQuery",
                        "Prometheus",
                        "Json",
                        "MetricIsAge",
                        "ThrottleThreshold",
                        "Watch",
                        "Foresight",
                        "FreshnessMillis",
                        "Ask"));
            case CLUSTER -> {
                names.add("Metrics");
                keys().stream()
                        .filter(placed -> placed.path().equals("Stores.MySQL"))
                        .map(Placed::name)
                        .filter(name -> !name.equals("FallbackCluster"))
                        .forEach(names::add);
                keys().stream()
                        .filter(placed -> placed.path().startsWith(CLUSTER + ".")
                                && !placed.path().contains(".Metrics"))
                        .forEach(placed -> names.add(placed.path().substring(CLUSTER.length() + 1)));
            }
            default -> {}
        }
        return names.stream().map(name -> name.toLowerCase(Locale.ROOT)).collect(Collectors.toCollection(TreeSet::new));
    }

    private static String rendered(List<ConfigKeys.KeyDescription> keys) {
        return "| key | value | meaning |\n|---|---|---|\n"
                + keys.stream()
                        .map(key -> "| `" + key.name() + "` | " + value(key) + " | " + key.description() + " |\n")
                        .collect(Collectors.joining());
    }

    /** Returns the key's default value, which shows its type, and its other permitted values. */
    private static String value(ConfigKeys.KeyDescription key) {
        String byDefault = "`" + key.defaultValue() + "`";
        if (key.defaultValue().isEmpty()) {
            return key.typeAndBounds();
        }
        if (key.typeAndBounds().startsWith("`")) {
            String chosen = byDefault.replace("\"", "");
            return key.typeAndBounds().replace(chosen, "**" + chosen + "**");
        }
        String others = key.typeAndBounds().replaceFirst("^(string|boolean|integer|list of strings)[:,]? ?", "");
        return byDefault + (others.isEmpty() ? "" : " (" + others + ")");
    }

    private static String withTable(String page, String name, List<ConfigKeys.KeyDescription> keys) {
        String begin = "<!-- begin: " + name + ", rendered from ConfigKeys -->\n";
        assertThat(page).contains(begin);
        int from = page.indexOf(begin) + begin.length();
        return page.substring(0, from) + rendered(keys) + page.substring(page.indexOf("<!-- end -->", from));
    }

    private static String withTables(String page, Map<String, List<ConfigKeys.KeyDescription>> tables) {
        String changed = page;
        for (Map.Entry<String, List<ConfigKeys.KeyDescription>> table : tables.entrySet()) {
            changed = withTable(changed, table.getKey(), table.getValue());
        }
        return changed;
    }

    /** Returns the keys of a page, by the name of the table that lists them. */
    private static Map<String, List<ConfigKeys.KeyDescription>> tablesOf(String fileName) {
        Map<String, List<ConfigKeys.KeyDescription>> tables = new TreeMap<>();
        for (ConfigKeys.KeyTable table : new ConfigKeys(Features.PLUGINS.features()).documentationTables()) {
            boolean isSource = table.name().equals(HOST_SOURCES);
            if (fileName.equals(isSource ? "hosts.md" : "configuration.md")) {
                for (ConfigKeys.KeyDescription key : table.keys()) {
                    String name = isSource
                            ? key.name().substring(0, key.name().indexOf('.'))
                            : (key.marks().contains("rare") ? "rare " : "") + table.name();
                    tables.computeIfAbsent(name, _ -> new ArrayList<>()).add(key);
                }
            }
        }
        return tables;
    }

    @Tag("all-features")
    @ParameterizedTest
    @ValueSource(strings = {"configuration.md", "hosts.md"})
    void pageContainsTheGeneratedKeyTables(String fileName) throws IOException {
        String page = Files.readString(Path.of("..", "docs", fileName));
        String expected = withTables(page, tablesOf(fileName));
        Path written = Path.of("target", "golden", fileName);
        Files.createDirectories(written.getParent());
        Files.writeString(written, expected);

        assertThat(tablesOf(fileName)).hasSizeGreaterThan(5);
        assertThat(page).as("docs/" + fileName + ", against " + written).isEqualTo(expected);
    }
}
