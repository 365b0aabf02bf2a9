package dev.freno.server.config;

import dev.freno.server.config.NodeConfig.WebSettings;
import dev.freno.server.config.Problem.Place;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads a node's configuration. Reads the files named by its arguments and no other state of the machine. */
public final class ConfigLoader {
    private ConfigLoader() {}

    /**
     * Reads files and flags into a configuration, or finds everything that is wrong with them. Blocks for reading the
     * files; never throws for what is in them.
     *
     * @param environment the variables that <code>${NAME}</code> can name
     * @param plugins what else than the core can be configured
     */
    public static ConfigResult load(
            ConfigSources from, Overrides flags, Map<String, String> environment, Plugins plugins) {
        Context context = new Context(environment, from.stateDirectory(), new ConfigKeys(plugins.features()));
        List<Json> sources = files(from, context);
        if (!context.problems().isEmpty()) {
            return new ConfigResult.Invalid(context.problems(), context.warnings());
        }
        String name =
                sources.isEmpty() ? "configuration" : sources.getFirst().place().source();
        if (sources.isEmpty()) {
            String looked = from.files().stream().map(Path::toString).collect(Collectors.joining(", "));
            context.warning(new Place(name, 0, ""), "no file found, looked for " + looked);
        }
        addAccessFile(sources, context);
        sources.addAll(flags.sources(context));

        Section root = Section.root(sources, name, context);
        NodeConfig config = NodeConfig.read(root, plugins, GroupSettings::read);
        root.warnOfUnknownKeys();
        return context.problems().isEmpty()
                ? new ConfigResult.Loaded(config, context.warnings())
                : new ConfigResult.Invalid(context.problems(), context.warnings());
    }

    /**
     * Returns the configuration of a single node that reads no file and writes none. It has no stores yet, and all
     * other keys have their defaults.
     *
     * @param host the address for HTTP
     * @throws IllegalArgumentException naming the flag, if the port is not valid
     */
    public static NodeConfig inMemory(String host, int port, Plugins plugins) {
        Context context = new Context(Map.of(), null, new ConfigKeys(plugins.features()));
        List<Json> flags = List.of(
                Overrides.flag(context, "--http-host", "ListenHost", host),
                Overrides.flag(context, "--http-port", "ListenPort", port));
        NodeConfig config = NodeConfig.read(
                Section.root(flags, "configuration", context), plugins, (_, _) -> new GroupSettings.InMemory());
        if (!context.problems().isEmpty()) {
            throw new IllegalArgumentException(context.problems().getFirst().toString());
        }
        return config;
    }

    /**
     * Reads stores that are configured in no file.
     *
     * @param text the value of the key {@code Stores}
     * @param variables those that <code>${NAME}</code> can name, so that no password has to be in the text
     * @throws IllegalArgumentException naming everything that is wrong
     */
    public static List<StoreConfig> stores(String text, Map<String, String> variables, Plugins plugins) {
        Context context = new Context(variables, null, ConfigKeys.CORE);
        String name = "stores";
        try {
            Json stores = JsonFile.parse(text.getBytes(StandardCharsets.UTF_8), new Place(name, 0, ""), context);
            List<StoreConfig> read = stores == null
                    ? List.of()
                    : StoreReader.readAll(
                            Section.root(List.of(stores.as("Stores")), name, context)
                                    .section("Stores"),
                            plugins);
            if (context.problems().isEmpty()) {
                return read;
            }
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        throw new IllegalArgumentException(context.problems().stream()
                .map(problem -> problem.place().path() + ": " + problem.text())
                .collect(Collectors.joining("; ")));
    }

    /** The {@code AccessFile} that a configuration names, be it there or not, and whatever else is wrong; null for none. */
    public static @Nullable Path accessFile(ConfigSources from, Map<String, String> environment) {
        Context context = new Context(environment, null, ConfigKeys.CORE);
        return Section.root(files(from, context), "", context).file(AccessSettings.FILE);
    }

    /** The logins of a configuration and of its {@code AccessFile}, whatever else is wrong. */
    public static AccessSettings access(ConfigSources from, Map<String, String> environment) {
        Context context = new Context(environment, null, ConfigKeys.CORE);
        List<Json> sources = files(from, context);
        addAccessFile(sources, context);
        return AccessSettings.read(Section.root(sources, "", context));
    }

    /** Where the node of a configuration can be reached from its own machine, whatever else is wrong or may not be read. */
    public static LocalSettings local(ConfigSources from, Map<String, String> environment) {
        Context context = new Context(environment, from.stateDirectory(), ConfigKeys.CORE);
        List<Json> sources = files(from, context);
        String name = sources.isEmpty() ? "" : sources.getLast().place().source();
        List<Problem> unreadable = context.problems();
        addAccessFile(sources, context); // it can have the certificate
        Section root = Section.root(sources, name, context);
        String file = root.at("ListenPort").source();
        return new LocalSettings(
                file.isEmpty() ? null : Path.of(file),
                unreadable.isEmpty() ? null : unreadable.getFirst(),
                WebSettings.read(root),
                root.integer("ListenPort"),
                NodeConfig.stateDirectory(root));
    }

    private static List<Json> files(ConfigSources from, Context context) {
        return from.files().stream()
                .map(file -> JsonFile.read(file, from.mustExist(), context))
                .filter(Objects::nonNull)
                .map(TlsAliases::translate)
                .collect(Collectors.toCollection(ArrayList::new));
    }

    private static void addAccessFile(List<Json> sources, Context context) {
        Json access = AccessSettings.source(Section.root(sources, "", context));
        if (access != null) {
            sources.add(access);
        }
    }

    /**
     * What a configuration is read from: its files, and the machine's place for the state of programs.
     *
     * @param files a later one overrides keys of an earlier one
     * @param mustExist whether a missing file is an error, or passed over
     * @param stateDirectory the {@code RaftDataDir} of a node whose configuration names none; null where it must name one
     */
    public record ConfigSources(
            List<Path> files, boolean mustExist, @Nullable Path stateDirectory) {
        /** Where freno looks when it is told no file. */
        public static final ConfigSources USUAL =
                new ConfigSources(List.of(Path.of("/etc/freno.conf.json"), Path.of("conf/freno.conf.json")), false);

        public ConfigSources {
            files = List.copyOf(files);
        }

        public ConfigSources(List<Path> files, boolean mustExist) {
            this(files, mustExist, null);
        }

        public static ConfigSources only(Path file) {
            return new ConfigSources(List.of(file), true);
        }

        public ConfigSources withState(@Nullable Path directory) {
            return new ConfigSources(files, mustExist, directory);
        }
    }

    /**
     * The flags that change configuration, each in place of the key of its name. They count before it is validated, so a flag can
     * supply what the files lack. A flag that is null, empty, false or 0 changes nothing.
     *
     * @param raftNodes a comma list
     */
    public record Overrides(
            @Nullable Integer httpPort,
            @Nullable String raftDataDir,
            @Nullable String raftBind,
            @Nullable String raftNodes,
            boolean forceLeadership) {
        public static final Overrides NONE = new Overrides(null, null, null, null, false);

        /** Each flag as if it were a file of its own with one key. */
        private List<Json> sources(Context context) {
            List<String> nodes = Stream.of(raftNodes == null ? new String[0] : raftNodes.split(","))
                    .map(String::strip)
                    .filter(node -> !node.isEmpty())
                    .toList();
            return Stream.of(
                            flag(context, "--http-port", "ListenPort", httpPort),
                            flag(context, "--raft-datadir", "RaftDataDir", raftDataDir),
                            flag(context, "--raft-bind", "RaftBind", raftBind),
                            flag(context, "--raft-nodes", "RaftNodes", nodes),
                            flag(context, "--force-leadership", "ForceLeadership", forceLeadership))
                    .filter(flag -> !flag.isEmpty())
                    .toList();
        }

        private static Json flag(Context context, String flag, String key, @Nullable Object value) {
            return Json.of(context, new Place(flag, 0, ""), value == null ? "" : value)
                    .as(key);
        }
    }

    /** What came of reading the configuration. Problems and warnings are ordered by source and line. */
    public sealed interface ConfigResult {
        List<Problem> warnings();

        /** The warnings about stores and TLS settings that have no effect. */
        default List<Problem> ignoredSettings() {
            return warnings().stream().filter(Problem::isIgnoredSetting).toList();
        }

        record Loaded(NodeConfig config, List<Problem> warnings) implements ConfigResult {
            public Loaded {
                warnings = List.copyOf(warnings);
            }
        }

        /**
         * No configuration.
         *
         * @param problems every reason, one or more
         */
        record Invalid(List<Problem> problems, List<Problem> warnings) implements ConfigResult {
            public Invalid {
                problems = List.copyOf(problems);
                warnings = List.copyOf(warnings);
            }
        }
    }

    /**
     * What of a node's configuration its own machine needs to reach it, as far as that can be read.
     *
     * @param file names the port; null where no file could be read
     * @param unreadable why a file could not be read; null where each could be
     * @param dataDirectory null where none is named, and there is no usual one
     */
    public record LocalSettings(
            @Nullable Path file,
            @Nullable Problem unreadable,
            WebSettings web,
            int port,
            @Nullable Path dataDirectory) {}

    /**
     * By what one sees that a file has changed, without reading it. Links are followed: Kubernetes swaps one to change many files.
     *
     * @param readable whether this process may read it
     * @param identity of the file that is meant at last, null where the system has none
     */
    public record FileStamp(
            long size,
            long modifiedMillis,
            boolean readable,
            @Nullable Object identity) {
        /** What is there of these files; those that cannot be looked at are left out. */
        public static Map<Path, FileStamp> of(Collection<Path> files) {
            Map<Path, FileStamp> found = new HashMap<>();
            for (Path file : files) {
                try {
                    BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
                    long modified = attributes.lastModifiedTime().toMillis();
                    found.put(
                            file,
                            new FileStamp(attributes.size(), modified, Files.isReadable(file), attributes.fileKey()));
                } catch (IOException missing) {
                    found.remove(file);
                }
            }
            return found;
        }
    }

    /**
     * Whether a node runs what its files say.
     *
     * @param files where it looks, be they there or not
     * @param readMillis when it last read them, wall clock; 0 if it has not since its start
     * @param sinceMillis from when on it does not run what they say, wall clock; null while it does
     * @param refused why they cannot be used, so that it goes on as before; empty where they can
     * @param afterRestart the keys that differ and take effect only when the node is started again
     */
    public record ConfigStatus(
            List<Path> files,
            long readMillis,
            @Nullable Long sinceMillis,
            List<String> refused,
            List<String> afterRestart) {
        public ConfigStatus {
            files = List.copyOf(files);
            refused = List.copyOf(refused);
            afterRestart = List.copyOf(afterRestart);
        }

        /** Of a node that runs what it was started with. */
        public static ConfigStatus started(List<Path> files) {
            return new ConfigStatus(files.stream().map(Path::toAbsolutePath).toList(), 0, null, List.of(), List.of());
        }

        public ConfigStatus read(long atMillis, List<String> nowRefused, List<String> nowAfterRestart) {
            boolean isTrue = nowRefused.isEmpty() && nowAfterRestart.isEmpty();
            boolean isNews = sinceMillis == null || (refused.isEmpty() && !nowRefused.isEmpty());
            Long since = isTrue ? null : isNews ? Long.valueOf(atMillis) : sinceMillis;
            return new ConfigStatus(files, atMillis, since, nowRefused, nowAfterRestart);
        }
    }
}
