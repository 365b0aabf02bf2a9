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
 * One object of the configuration: the objects of all sources at its path on top of each other, the latest uppermost, and below them,
 * where it inherits, another section. A key is found in any case, and a null counts as absent.
 *
 * <p>Type, bounds and default of a key come from {@link ConfigKeys}. A value that is wrong is reported, and the default returned in its
 * place; the configuration is of no use then. What is asked for is known; {@link #warnOfUnknownKeys} tells what nobody asked for.
 */
public final class Section {
    static final String NULL = "null is the same as leaving the key out";

    private static final Pattern COLLATION = Pattern.compile("[A-Za-z0-9_]{0,64}");

    private final Place place;
    private final String object;
    private final Context context;
    private final @Nullable Section parent;

    /** What the sources say of each key, which is in lower case here; the latest first. */
    private final Map<String, List<Json>> given = new LinkedHashMap<>();

    private final Map<String, Section> sections = new LinkedHashMap<>();
    private final Map<String, Map<String, Section>> families = new LinkedHashMap<>();
    private final Set<String> asked = new HashSet<>();

    /** @param object the key of the object, by which {@link ConfigKeys} knows what is in it; empty where it has a name of its own */
    private Section(Place place, String object, List<Json> latestFirst, @Nullable Section parent, Context context) {
        this.place = place;
        this.object = object;
        this.parent = parent;
        this.context = context;
        latestFirst.forEach(source -> byName(source, true)
                .forEach((key, value) ->
                        given.computeIfAbsent(key, first -> new ArrayList<>()).add(value)));
    }

    /**
     * The whole configuration.
     *
     * @param sources a later one overrides an earlier one
     */
    static Section root(List<Json> sources, String name, Context context) {
        return new Section(new Place(name, 0, ""), "", sources.reversed(), null, context);
    }

    /** The members of an object: keys in any case, or names that are told apart by it. */
    private Map<String, Json> byName(Json source, boolean areKeys) {
        Map<String, Json> byName = new LinkedHashMap<>();
        for (Json member : source.members()) {
            Json first = byName.putIfAbsent(areKeys ? fold(member.name()) : member.name(), member);
            if (first != null) {
                String as = areKeys ? "as " + first.name() + " " : "";
                context.problem(
                        member.place(),
                        "given twice: also " + as + "in line " + first.place().line());
            }
        }
        return byName;
    }

    private static String fold(String name) {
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

    /** The names of the keys that are here, in lower case. */
    public Set<String> names() {
        return given.keySet();
    }

    /** The value of a key, here or inherited; null where there is none. */
    @Nullable Json find(String key) {
        List<Json> own = values(key);
        if (!own.isEmpty()) {
            return own.getFirst();
        }
        return parent == null || context.keys().isOfClustersAlone(key) ? null : parent.find(key);
    }

    /** What the sources say, the latest first. */
    private List<Json> values(String key) {
        asked.add(fold(key));
        List<Json> values = new ArrayList<>();
        for (Json source : given.getOrDefault(fold(key), List.of())) {
            Json value = source.at(place.key(key));
            if (value.isNull()) {
                context.warning(value.place(), NULL);
            } else {
                values.add(value);
            }
        }
        return values;
    }

    /** Whether a key has a value, here or inherited, that is not empty, 0 or false. */
    public boolean isSet(String key) {
        Json value = find(key);
        return value != null && !value.isEmpty();
    }

    /** Whether a key has a value, here or inherited. */
    public boolean isGiven(String key) {
        return find(key) != null;
    }

    /** Whether a key stands here, and is not only inherited. */
    public boolean has(String key) {
        return given.getOrDefault(fold(key), List.of()).stream().anyMatch(value -> !value.isNull());
    }

    /** This section, or the one that it inherits a key from; null where there is none. */
    @Nullable Section giver(String key) {
        return has(key) ? this : parent == null ? null : parent.giver(key);
    }

    /** An object below the one at a key that is not there, so that it inherits everything. */
    public Section missing(String key, String name) {
        return new Section(place.key(key).key(name), "", List.of(), this, context);
    }

    public String text(String key) {
        return parsed(key, context.keys().of(object, key).defaultText(), text -> text);
    }

    /** A text that must not be empty; empty where it is, or is wrong. */
    public String required(String key, String otherwise) {
        return required(key, otherwise, "", text -> text);
    }

    /** The same as what the parser makes of it; the other one where it is empty or wrong. */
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

    /** A text that is shown nowhere; none by default. */
    public Secret secret(String key) {
        return read(key, Json::secret, Secret.NONE);
    }

    public int integer(String key) {
        ConfigKeys.Key known = context.keys().of(object, key);
        return read(key, value -> value.integer((int) known.min(), (int) known.max(), known.timeUnit()), (int)
                known.defaultNumber());
    }

    public Duration millis(String key) {
        return Duration.ofMillis(integer(key));
    }

    public double number(String key) {
        return number(key, context.keys().of(object, key).defaultNumber());
    }

    /** Reads a number whose default depends on other keys. */
    public double number(String key, double byDefault) {
        ConfigKeys.Key known = context.keys().of(object, key);
        return read(key, value -> value.number(known.min()), byDefault);
    }

    public boolean flag(String key) {
        return read(key, Json::flag, context.keys().of(object, key).byDefault().equals("true"));
    }

    /**
     * One of the values that the key takes, in any case. The constants are called like them, with _ for -; the first one is the default
     * where that is no value.
     */
    public <E extends Enum<E>> E choice(String key, Class<E> type) {
        ConfigKeys.Key known = context.keys().of(object, key);
        Function<String, E> parser = text -> {
            if (text.isEmpty() && known.defaultText().isEmpty()) {
                return type.getEnumConstants()[0];
            }
            if (known.choices().stream().noneMatch(text::equalsIgnoreCase)) {
                throw new IllegalArgumentException("'" + text + "' is none of " + String.join(", ", known.choices()));
            }
            return Enum.valueOf(type, text.toUpperCase(Locale.ROOT).replace('-', '_'));
        };
        return parsed(key, parser.apply(known.defaultText()), parser);
    }

    /** The text of a key as what the parser makes of it; it refuses by {@link IllegalArgumentException}. */
    public <T extends @Nullable Object> T parsed(String key, T byDefault, Function<String, T> parser) {
        return read(key, value -> parser.apply(value.text()), byDefault);
    }

    /** The same, or null where the key is not there. */
    public <T> @Nullable T parsed(String key, Function<String, T> parser) {
        return read(key, value -> parser.apply(value.text()), null);
    }

    /** The same where an empty text means none. */
    public <T> @Nullable T maybe(String key, Function<String, T> parser) {
        return read(key, value -> value.text().isEmpty() ? null : parser.apply(value.text()), null);
    }

    /** A file, relative to the one that names it; null for none. */
    public @Nullable Path file(String key) {
        String source = at(key).source();
        return maybe(key, text -> Path.of(source).resolveSibling(text));
    }

    /** A file or directory, relative to the directory in which freno is started; null for none. */
    public @Nullable Path path(String key) {
        Path path = maybe(key, text -> Path.of(text));
        boolean isFlag = at(key).source().startsWith("--"); // a shell completes it for the directory that it is in
        if (path != null && !path.isAbsolute() && !isFlag) {
            warning(
                    key,
                    "'" + path + "' is another path if freno is started in another directory: here it is "
                            + path.toAbsolutePath().normalize() + "; write the absolute path");
        }
        return path;
    }

    /** The entries of a list that the parser takes. */
    public <T> List<T> items(String key, Function<String, T> parser) {
        return read(key, value -> value.items(parser), List.of());
    }

    /** The lists that an object names freely, in their order. */
    public Map<String, List<String>> lists(String key) {
        Map<String, List<String>> lists = new LinkedHashMap<>();
        for (Json list : read(key, Json::members, List.<Json>of())) {
            List<String> items = list.read(value -> value.items(text -> text));
            lists.put(list.name(), items == null ? List.of() : items);
        }
        return lists;
    }

    /** The name of a collation, which goes into a statement as it is; empty for none. */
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

    /** Says what is wrong with a key, and that the configuration is of no use. */
    public void problem(String key, String text) {
        context.problem(at(key), text);
    }

    void problem(String text) {
        context.problem(place, text);
    }

    void warning(String text) {
        context.warning(place, text);
    }

    /** Says what an operator should know of a key. */
    public void warning(String key, String text) {
        context.warning(at(key), text);
    }

    /** Warns that a store or a TLS setting at this key has no effect. See {@link Problem#isIgnoredSetting}. */
    void ignored(String key, String text) {
        context.ignored(at(key), text);
    }

    /** The object at a key, which inherits what it lacks from the one that this section would inherit. */
    public Section inheriting(String key) {
        return section(key, parent == null ? null : parent.inheriting(key));
    }

    /** The object at a key, not inherited; an empty one where there is none. */
    public Section section(String key) {
        return section(key, null);
    }

    /** The object at a key, which inherits what it lacks. */
    Section section(String key, @Nullable Section inherited) {
        return sections.computeIfAbsent(key, name -> of(key, place.key(key), values(key), inherited));
    }

    /** Of the values that are objects; others are problems. */
    private Section of(String key, Place otherwise, List<Json> values, @Nullable Section inherited) {
        List<Json> found = objects(values);
        return new Section(found.isEmpty() ? otherwise : found.getFirst().place(), key, found, inherited, context);
    }

    private static List<Json> objects(List<Json> values) {
        return values.stream()
                .filter(value -> value.read(Json::members) != null)
                .toList();
    }

    /**
     * The objects that the object at a key names freely, in the order of the sources. Their names, other than keys, are told apart by
     * case.
     *
     * @param inherited has what they lack; null for nothing
     * @param only a member that is no object but a text means an object with that text at this key; null where it is wrong
     */
    public Map<String, Section> members(String key, @Nullable Section inherited, @Nullable String only) {
        return families.computeIfAbsent(key, family -> {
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
                    members.put(name, of("", place, found, inherited));
                }
            });
            return members;
        });
    }

    /** Warns of each key of this section, and of those below it, that nobody has asked for; some of them are problems. */
    void warnOfUnknownKeys() {
        given.forEach((key, values) -> {
            if (!asked.contains(key)) {
                values.forEach(value -> context.keys().reportUnknown(value, asked, context));
            }
        });
        sections.values().forEach(Section::warnOfUnknownKeys);
        families.values().forEach(members -> members.values().forEach(Section::warnOfUnknownKeys));
    }
}
