package dev.freno.server.config;

import dev.freno.server.config.Problem.Place;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * One JSON object of the configuration, merged from all files and flags. Later sources override earlier ones, and
 * missing keys can be inherited from a parent section. Keys are case-insensitive, and null counts as absent.
 *
 * <p>The type, bounds and default of a key come from {@link ConfigKeys}. An invalid value is reported as a problem,
 * which makes the configuration invalid, and the default is returned instead. The section tracks which keys were read,
 * and {@link #warnOfUnknownKeys} reports the others.
 */
public final class Section {
    static final String NULL = "null is the same as leaving the key out";

    private static final Pattern COLLATION = Pattern.compile("[A-Za-z0-9_]{0,64}");

    private final Place place;
    private final String object;
    private final Context context;
    private final @Nullable Section parent;

    /** The values of each lower-case key from all configuration sources, the overriding source first. */
    private final Map<String, List<Json>> valuesByKey = new LinkedHashMap<>();

    private final Map<String, Section> sections = new LinkedHashMap<>();
    private final Map<String, Map<String, Section>> namedSections = new LinkedHashMap<>();
    private final Set<String> readKeys = new HashSet<>();

    /**
     * Creates a configuration section by merging the JSON objects that all files and flags have at one key path.
     *
     * @param object the key of this JSON object, for look-ups in {@link ConfigKeys}; empty if the user chooses its name
     */
    private Section(Place place, String object, List<Json> latestFirst, @Nullable Section parent, Context context) {
        this.place = place;
        this.object = object;
        this.parent = parent;
        this.context = context;
        latestFirst.forEach(source -> byName(source, true)
                .forEach((key, value) -> valuesByKey
                        .computeIfAbsent(key, first -> new ArrayList<>())
                        .add(value)));
    }

    /**
     * Creates the top-level section of the configuration.
     *
     * @param sources a later source overrides an earlier source
     */
    static Section root(List<Json> sources, String name, Context context) {
        return new Section(new Place(name, 0, ""), "", sources.reversed(), null, context);
    }

    /**
     * Indexes an object's members, and reports duplicates. Keys ignore case, but user-chosen names are case-sensitive.
     */
    private Map<String, Json> byName(Json source, boolean areKeys) {
        Map<String, Json> byName = new LinkedHashMap<>();
        for (Json member : source.members()) {
            Json first = byName.putIfAbsent(areKeys ? foldCase(member.name()) : member.name(), member);
            if (first != null) {
                String as = areKeys ? "as " + first.name() + " " : "";
                context.problem(
                        member.place(),
                        "given twice: also " + as + "in line " + first.place().line());
            }
        }
        return byName;
    }

    private static String foldCase(String name) {
        return name.toLowerCase(Locale.ROOT);
    }

    Place place() {
        return place;
    }

    Context context() {
        return context;
    }

    Place at(String key) {
        Json value = find(key);
        return value == null ? place.key(key) : value.place();
    }

    /** Returns the lower-case keys of this section, without inherited keys. */
    public Set<String> names() {
        return valuesByKey.keySet();
    }

    /** Returns a key's own or inherited value, or null if the key is absent. */
    @Nullable Json find(String key) {
        List<Json> own = values(key);
        if (!own.isEmpty()) {
            return own.getFirst();
        }
        return parent == null || context.keys().isClusterOnlyKey(key) ? null : parent.find(key);
    }

    /**
     * Returns a key's values from all configuration sources, the overriding source first, and marks the key as read.
     */
    private List<Json> values(String key) {
        readKeys.add(foldCase(key));
        List<Json> values = new ArrayList<>();
        for (Json source : valuesByKey.getOrDefault(foldCase(key), List.of())) {
            Json value = source.at(place.key(key));
            if (value.isNull()) {
                context.warning(value.place(), NULL);
            } else {
                values.add(value);
            }
        }
        return values;
    }

    /** Returns true if a key's own or inherited value is present, and is not empty, 0 or false. */
    public boolean isSet(String key) {
        Json value = find(key);
        return value != null && !value.isEmpty();
    }

    /** Returns true if a key has a value in this section, or inherits one. */
    public boolean isGiven(String key) {
        return find(key) != null;
    }

    /** Returns true if this section itself sets the key. An inherited value does not count. */
    public boolean has(String key) {
        return valuesByKey.getOrDefault(foldCase(key), List.of()).stream().anyMatch(value -> !value.isNull());
    }

    /** Returns the section that sets a key: this section or the nearest ancestor; null if the key is absent. */
    @Nullable Section findDefiningSection(String key) {
        return has(key) ? this : parent == null ? null : parent.findDefiningSection(key);
    }

    /**
     * Creates a configuration section for an object that the files omit, such as a default metric. The section has the
     * path {@code key.name}, and inherits all its values from this section.
     */
    public Section missing(String key, String name) {
        return new Section(place.key(key).key(name), "", List.of(), this, context);
    }

    public String text(String key) {
        return parsed(key, context.keys().of(object, key).defaultText(), text -> text);
    }

    /**
     * Reads a required string. If the string is missing or empty, reports {@code otherwise} as a problem and returns
     * "".
     */
    public String required(String key, String otherwise) {
        return required(key, otherwise, "", text -> text);
    }

    /**
     * Parses a required string. If the string is missing, empty or invalid, reports a problem and returns {@code none}.
     */
    public <T> T required(String key, String otherwise, T none, Function<String, T> parser) {
        if (find(key) == null) {
            problem(key, otherwise);
        }
        return parsed(key, none, text -> {
            if (text.isEmpty()) {
                throw new IllegalArgumentException(otherwise);
            }
            return parser.apply(text);
        });
    }

    /** Reads a password or another secret, which no message may show. The default is empty. */
    public Secret secret(String key) {
        return read(key, Json::secret, Secret.NONE);
    }

    public int integer(String key) {
        ConfigKeys.Key description = context.keys().of(object, key);
        return read(
                key,
                value -> value.integer((int) description.min(), (int) description.max(), description.timeUnit()),
                (int) description.defaultNumber());
    }

    public Duration millis(String key) {
        return Duration.ofMillis(integer(key));
    }

    public double number(String key) {
        return number(key, context.keys().of(object, key).defaultNumber());
    }

    /** Reads a number whose default depends on other keys. */
    public double number(String key, double byDefault) {
        ConfigKeys.Key description = context.keys().of(object, key);
        return read(key, value -> value.number(description.min()), byDefault);
    }

    public boolean flag(String key) {
        return read(key, Json::flag, context.keys().of(object, key).byDefault().equals("true"));
    }

    /**
     * Reads a key as an enum constant, ignoring case, and with {@code -} standing for {@code _}. If the key has no
     * default, the first constant is the default.
     */
    public <E extends Enum<E>> E choice(String key, Class<E> type) {
        ConfigKeys.Key description = context.keys().of(object, key);
        Function<String, E> parser = text -> {
            if (text.isEmpty() && description.defaultText().isEmpty()) {
                return type.getEnumConstants()[0];
            }
            if (description.choices().stream().noneMatch(text::equalsIgnoreCase)) {
                throw new IllegalArgumentException(
                        "'" + text + "' is none of " + String.join(", ", description.choices()));
            }
            return Enum.valueOf(type, text.toUpperCase(Locale.ROOT).replace('-', '_'));
        };
        return parsed(key, parser.apply(description.defaultText()), parser);
    }

    /** Converts a key's string with the parser, which rejects a value by throwing {@link IllegalArgumentException}. */
    public <T extends @Nullable Object> T parsed(String key, T byDefault, Function<String, T> parser) {
        return read(key, value -> parser.apply(value.text()), byDefault);
    }

    /** Converts a key's string with the parser. Returns null if the key is absent or invalid. */
    public <T> @Nullable T parsed(String key, Function<String, T> parser) {
        return read(key, value -> parser.apply(value.text()), null);
    }

    /** Converts a key's string with the parser. Returns null if the key is absent, empty or invalid. */
    public <T> @Nullable T maybe(String key, Function<String, T> parser) {
        return read(key, value -> value.text().isEmpty() ? null : parser.apply(value.text()), null);
    }

    /**
     * Reads a path that is relative to the configuration file containing the key. Returns null if the key is not set.
     */
    public @Nullable Path file(String key) {
        String source = at(key).source();
        return maybe(key, text -> Path.of(source).resolveSibling(text));
    }

    /** Reads a path that is relative to freno's working directory. Returns null if the key is not set. */
    public @Nullable Path path(String key) {
        Path path = maybe(key, text -> Path.of(text));
        // Do not warn of a relative path in a command-line flag, where it is normal.
        boolean isFlag = at(key).source().startsWith("--");
        if (path != null && !path.isAbsolute() && !isFlag) {
            warning(
                    key,
                    "'" + path + "' is another path if freno is started in another directory: here it is "
                            + path.toAbsolutePath().normalize() + "; write the absolute path");
        }
        return path;
    }

    /** Parses each string in a key's list. An item that the parser rejects is reported and omitted. */
    public <T> List<T> items(String key, Function<String, T> parser) {
        return read(key, value -> value.items(parser), List.of());
    }

    /** Reads a JSON object that maps user-chosen names to lists of strings, keeping their order. */
    public Map<String, List<String>> lists(String key) {
        Map<String, List<String>> lists = new LinkedHashMap<>();
        for (Json list : read(key, Json::members, List.<Json>of())) {
            List<String> items = list.read(value -> value.items(text -> text));
            lists.put(list.name(), items == null ? List.of() : items);
        }
        return lists;
    }

    /** Reads and validates a collation name, which is inserted into SQL unescaped. Returns "" if the key is not set. */
    public String collation(String key) {
        String name = text(key);
        if (!COLLATION.matcher(name).matches()) {
            problem(key, "'" + name + "' is not the name of a collation");
        }
        return name;
    }

    <T extends @Nullable Object> T read(String key, Function<Json, @Nullable T> reader, T byDefault) {
        Json value = find(key);
        T found = value == null ? null : value.read(reader);
        T result = found == null ? byDefault : found;
        context.remember(place.key(key).path(), result);
        return result;
    }

    /** Reports an error in the value of a configuration key. Any error makes the whole configuration invalid. */
    public void problem(String key, String text) {
        context.problem(at(key), text);
    }

    void problem(String text) {
        context.problem(place, text);
    }

    void warning(String text) {
        context.warning(place, text);
    }

    /** Reports a warning about the value of a configuration key. The configuration stays valid. */
    public void warning(String key, String text) {
        context.warning(at(key), text);
    }

    /**
     * Reports a warning that the store or TLS setting at a configuration key has no effect. See
     * {@link Problem#isIgnoredSetting}.
     */
    void ignored(String key, String text) {
        context.ignored(at(key), text);
    }

    /**
     * Returns the nested object at a key, which inherits missing values from the parent section's object at that key.
     */
    public Section inheriting(String key) {
        return section(key, parent == null ? null : parent.inheriting(key));
    }

    /** Returns the nested object at a key, without inheritance. The section is empty if the key is absent. */
    public Section section(String key) {
        return section(key, null);
    }

    /** Returns the nested object at a key, which takes missing values from the section {@code inherited}. */
    Section section(String key, @Nullable Section inherited) {
        return sections.computeIfAbsent(key, name -> mergeObjects(key, place.key(key), values(key), inherited));
    }

    /** Merges JSON objects into one section. A value that is not an object is reported as a problem. */
    private Section mergeObjects(String key, Place otherwise, List<Json> values, @Nullable Section inherited) {
        List<Json> found = objects(values);
        return new Section(found.isEmpty() ? otherwise : found.getFirst().place(), key, found, inherited, context);
    }

    private static List<Json> objects(List<Json> values) {
        return values.stream()
                .filter(value -> value.read(Json::members) != null)
                .toList();
    }

    /**
     * Reads an object whose members have user-chosen names, such as {@code Clusters}, as one section per member in
     * source order. Unlike keys, these names are case-sensitive.
     *
     * @param inherited supplies the values that a member lacks; null for no inheritance
     * @param only a member given as a string is shorthand for an object with the string at this key; null to forbid the
     *     shorthand
     */
    public Map<String, Section> members(String key, @Nullable Section inherited, @Nullable String only) {
        return namedSections.computeIfAbsent(key, family -> {
            Map<String, List<Json>> byName = new LinkedHashMap<>();
            for (Json source : objects(values(key)).reversed()) {
                byName(source, false)
                        .forEach((name, value) -> byName.computeIfAbsent(name, first -> new ArrayList<>())
                                .addFirst(only != null && value.isText() ? value.as(only) : value));
            }
            Map<String, Section> members = new LinkedHashMap<>();
            byName.forEach((name, values) -> {
                List<Json> found = objects(values);
                if (!found.isEmpty()) {
                    members.put(name, mergeObjects("", place, found, inherited));
                }
            });
            return members;
        });
    }

    /** Reports each key of this section and its subsections that no code has read, as a warning or as an error. */
    void warnOfUnknownKeys() {
        valuesByKey.forEach((key, values) -> {
            if (!readKeys.contains(key)) {
                values.forEach(value -> context.keys().reportUnknown(value, readKeys, context));
            }
        });
        sections.values().forEach(Section::warnOfUnknownKeys);
        namedSections.values().forEach(members -> members.values().forEach(Section::warnOfUnknownKeys));
    }
}
